package port

import (
	"fmt"
	"strings"
	"time"

	"github.com/swim-go/swim/internal/net/netaddr"
	"github.com/swim-go/swim/internal/node/directory"
	"github.com/swim-go/swim/internal/node/ratelimit"
	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/internal/protocol"
)

// Rates are the rates of swim.Limits. A negative rate is no limit.
type Rates struct{ Member, Source, Stream int }

// limiterCells is the number of cells in each row of a limiter; see package
// security. It keeps a limiter within 8 KiB. The limiter of unknown sources, of
// which there can be any number, has more.
const limiterCells = 256

// messagePause is the time after which a host that sends messages too fast is
// checked again.
const messagePause = 5 * time.Millisecond

// rateLimits drop packets and streams that arrive too fast. Any goroutine may
// use them.
type rateLimits struct {
	members *ratelimit.Limiter // packets of each member
	unknown *ratelimit.Limiter // packets of each other host, and of all
	streams *ratelimit.Limiter // streams of each unknown host, and of all
	syncs   *ratelimit.Limiter // requests for the member list, of each unknown host
	// The same for each host with a member.
	memberStreams, memberSyncs *ratelimit.Limiter
	news                       *ratelimit.Limiter // updates for Config.Admit, of all members
	// messages of each host over streams. Faster messages are not dropped: the
	// host has to wait.
	messages   *ratelimit.Limiter
	released   time.Duration // when release last looked
	quietUntil time.Duration // see warnOfRate
}

// newRateLimits derives all limits from three rates. Each has a burst, the
// amount that may come at once after a pause.
func newRateLimits(r Rates) rateLimits {
	return rateLimits{
		members: newLimiter(rateOf(r.Member, 1, 2), unlimited),
		unknown: ratelimit.New(ratelimit.Limits{Source: rateOf(r.Source, 1, 4), Total: rateOf(r.Source, 10, 2)}),
		streams: newLimiter(rateOf(r.Stream, 1, 2), rateOf(r.Stream, 4, 2)),
		syncs:   newLimiter(rateOf(r.Stream, 0.2, 10), unlimited),

		memberStreams: newLimiter(rateOf(r.Stream, 4, 2), unlimited),
		memberSyncs:   newLimiter(rateOf(r.Stream, 1, 4), unlimited),

		news:     newLimiter(unlimited, rateOf(r.Source, 1, 4)),
		messages: newLimiter(rateOf(r.Member, 1, 1), unlimited),
	}
}

// unlimited is a rate that allows everything.
var unlimited = ratelimit.Rate{PerSecond: -1}

// rateOf returns a share of a rate of Rates, with a burst of that many seconds.
func rateOf(perSecond int, share float64, burst int) ratelimit.Rate {
	if perSecond < 0 {
		return unlimited
	}
	perSecond = max(int(float64(perSecond)*share), 1)
	return ratelimit.Rate{PerSecond: perSecond, Burst: perSecond * burst}
}

func newLimiter(source, total ratelimit.Rate) *ratelimit.Limiter {
	return ratelimit.New(ratelimit.Limits{Source: source, Total: total, Cells: limiterCells})
}

// shed returns the number of events that a limiter has not allowed.
func shed(l *ratelimit.Limiter) uint64 {
	s := l.Shed()
	return s.Source + s.Total
}

// limiterIdle is the time after which the memory of an unused limiter is freed.
const limiterIdle = 10 * time.Second

// release frees the memory of limiters that nothing has used of late: in a
// quiet cluster that is every limiter but members. Only the goroutine that
// holds the lock calls it.
func (r *rateLimits) release(now time.Duration) {
	if now-r.released < limiterIdle {
		return
	}
	r.released = now
	for _, l := range []*ratelimit.Limiter{r.unknown, r.streams, r.syncs, r.memberStreams, r.memberSyncs, r.messages} {
		l.Release(now, limiterIdle)
	}
}

// The packets of a member have three accounts, each with the whole rate. So
// payloads cannot use up the rate of probes, nor messages that of broadcasts.
const (
	protocolAccount = iota
	messageAccount
	broadcastAccount
)

// allowMember reports whether a packet of a member is within its rate.
func (r *rateLimits) allowMember(now time.Duration, a directory.Account, kind uint8) bool {
	account := protocolAccount
	switch {
	case kind == protocol.User, kind == protocol.Receipt:
		account = messageAccount
	case protocol.IsBroadcast(kind):
		account = broadcastAccount
	}
	// Not AllowHost: the members in one IPv6 network share its /64.
	return r.members.AllowAccount(now, a.Source, account)
}

// rateWarningPause is the time between two warnings of Limits.MemberRate.
const rateWarningPause = time.Minute

// warnOfRate logs that a member's packets are dropped. Only the reader calls it.
func (p *Port) warnOfRate(now time.Duration, in *Inbound) {
	if now < p.rates.quietUntil {
		return
	}
	p.rates.quietUntil = now + rateWarningPause
	p.Log.Warn("dropping packets of a member that exceeds its rate",
		"member", fmt.Sprintf("%.64s", support.Printable(in.Msg.Sender.Name)), "from", strings.Clone(in.From.Addr), "rate", p.cfg.Rates.Member,
		"remedy", "raise Limits.MemberRate on this node, or send fewer packets")
}

// allowStream reports whether a stream is within the rate of its host. Hosts of
// members have a larger rate, and do not compete with others: many nodes may
// start on one host, or behind one address translator.
func (r *rateLimits) allowStream(now time.Duration, from string, member bool) bool {
	if member {
		return r.memberStreams.Allow(now, netaddr.Host(from))
	}
	return r.streams.AllowHost(now, from)
}

// allowSync does the same for requests for the member list.
func (r *rateLimits) allowSync(now time.Duration, from string, member bool) bool {
	if member {
		return r.memberSyncs.Allow(now, netaddr.Host(from))
	}
	return r.syncs.AllowHost(now, from)
}

// count stores the numbers of rejections, which the limiters count.
func (r *rateLimits) count(c *support.Counters) {
	c.AdmitRate.Store(shed(r.news))
	c.MemberRate.Store(shed(r.members))
	c.SourceRate.Store(shed(r.unknown))
	c.StreamRate.Store(shed(r.streams) + shed(r.memberStreams))
	c.SyncRate.Store(shed(r.syncs) + shed(r.memberSyncs))
}

// AllowUpdates reports whether count updates in a packet of an unknown source
// are within its rate. Each counts as a packet.
func (p *Port) AllowUpdates(now time.Duration, from string, count int) bool {
	for range count {
		if !p.rates.unknown.AllowHost(now, from) {
			return false
		}
	}
	return true
}

// AllowNews reports whether Config.Admit may be asked about one more update in a
// packet.
func (p *Port) AllowNews(now time.Duration) bool { return p.rates.news.Allow(now, "") }
