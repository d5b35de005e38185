package core

import (
	"math/rand/v2"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// env is the little that the Machine shares with all its parts: the settings,
// the time, one sequence of request numbers, one of random numbers, the
// counters and the sender of the message in hand. It has no state of the
// protocol.
type env struct {
	Params
	cfg   Config
	born  time.Duration
	now   time.Duration
	seq   uint32
	rng   *rand.Rand
	stats Stats
	in    input
}

// input describes the sender of the message that the Machine is processing. It
// is empty during a tick or a command.
type input struct {
	sender   string   // refers to the packet
	from     wire.Ref // of the sender, or wire.Self if it was no live member before this message
	newcomer bool     // the sender was no live member before this message
	replaced bool     // the sender's member has a later process
	answer   bool     // the message shows that the sender hears this node
	direct   bool     // the sender has turned to this process: it joins, or has a message for it
	unvetted bool     // the message is an ack that answers nothing; see vetRestart
	// overtaken is the number of a later request of the sender, or 0; see rollback.go.
	overtaken uint32
	refusal   error // the reason for which an update of the sender about itself is not admitted

	// vetted is the update that vetSender has passed to Config.Admit, or nil,
	// and verdict is the result.
	vetted  *wire.Update
	verdict error
}

func newEnv(cfg Config, now time.Duration) env {
	rng := rand.New(rand.NewPCG(cfg.Seed, cfg.Seed^0x9e3779b97f4a7c15))
	return env{Params: cfg.Params, cfg: cfg, born: now, now: now, rng: rng, seq: rng.Uint32() % protocol.FirstWatchSeq}
}

// advance begins an input at a time. A clock that runs backwards would extend
// all deadlines, so the time never decreases.
func (e *env) advance(now time.Duration) {
	e.now = max(now, e.now)
	e.in = input{}
}

// nextSeq returns the number for another request.
func (e *env) nextSeq() uint32 {
	if e.seq++; e.seq >= protocol.FirstWatchSeq {
		e.seq = 1 // 0 means that there is no request
	}
	return e.seq
}

// usedSince reports whether seq is the number first, or of a later request.
func (e *env) usedSince(first, seq uint32) bool {
	return seq < protocol.FirstWatchSeq && (seq-first)%protocol.FirstWatchSeq <= (e.seq-first)%protocol.FirstWatchSeq
}

// jitter returns a random part of d.
func (e *env) jitter(d time.Duration) time.Duration {
	if d <= 0 {
		return 0
	}
	return time.Duration(e.rng.Int64N(int64(d)))
}

// noDeadline is later than all times.
const noDeadline = time.Duration(1<<63 - 1)

// reconnectInterval returns ReconnectInterval ±25 %, so that nodes that lost
// each other at the same time do not retry at the same time.
func (e *env) reconnectInterval() time.Duration {
	return e.ReconnectInterval - e.ReconnectInterval/4 + e.jitter(e.ReconnectInterval/2)
}
