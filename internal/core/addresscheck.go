package core

import (
	"slices"
	"strings"

	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/request"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// maxChecked is the part of params.MaxRelays that address checks can use, which any
// node may request.
const maxChecked = params.MaxRelays / 2

// receiveAddressCheck sends a ping to the address that the sender announces. The
// source of the request may be forged, and the address may be that of a third
// party, so the ping is not longer than the request.
func (m *Machine) receiveAddressCheck(from step.Path, msg *wire.Message) {
	if len(m.relays.pending) >= maxChecked || m.table.Self().State() != wire.Alive {
		m.env.Stats.RelaysShed++
		return
	}
	i := slices.IndexFunc(msg.Updates, func(u wire.Update) bool { return u.Name == msg.Sender.Name })
	if i < 0 || protocol.CheckUpdate(&msg.Updates[i]) != nil || msg.Updates[i].Addr == "" {
		m.env.Stats.MessagesInvalid++
		return
	}
	if from.Stream && !m.mayStreamTo(&msg.Updates[i]) {
		return
	}
	r := relay{
		asker: from.Addr, limit: m.out.Limit(), askerSeq: msg.Seq,
		seq: m.env.Requests.Next(), target: m.table.KeepName(msg.Target), isCheck: true,
		nackAt: m.env.Now() + m.nackDelay(), endAt: m.env.Now() + 2*m.ProbeInterval,
	}
	open := m.out.NewPacket
	if from.Stream {
		open = m.out.NewStream
	}
	ping := open(strings.Clone(msg.Updates[i].Addr), protocol.Ping)
	ping.Seq, ping.Target = r.seq, r.target
	limit := from.Bytes
	if limit == 0 { // the source is known, but not whether it has this address
		limit = m.env.Cfg.MessageSize(msg)
	}
	if m.env.Cfg.MessageSize(ping) > limit {
		m.out.Retract()
		return
	}
	if from.Stream {
		nack := m.out.NewResponse(from, protocol.Nack)
		nack.Seq, nack.Target, nack.Payload = msg.Seq, r.target, []byte(from.Addr)
		r.nacked, r.streamed = true, true
	}
	m.env.Requests.Await(r.seq, request.Request{Purpose: request.Relay})
	m.relays.add(r)
}

// maxStreamChecks is the number of pending address checks over streams. Their pings
// hang if the address is wrong. Many of them would replace the streams of probes, so
// that a dead member stays, and each other, so that a right address seems wrong.
const maxStreamChecks = 2

// mayStreamTo reports whether the member in an address check gets a ping over a stream.
// It has to be known, or be allowed to join: then it would get streams anyway.
func (m *Machine) mayStreamTo(u *wire.Update) bool {
	pending := 0
	for i := range m.relays.pending {
		if m.relays.pending[i].streamed {
			pending++
		}
	}
	if pending >= maxStreamChecks {
		m.env.Stats.RelaysShed++
		return false
	}
	ref, known := m.table.Find(u.Name)
	return known && m.table.Row(ref).SameIdentity(u) || m.admission.Admits(u)
}
