package core

import "time"

// The commands of the node and of its user. Each is an input, and goes to the part
// that owns its state.

// Send sends a payload to a member once, without an acknowledgement. It returns
// false if no live member has that name.
func (m *Machine) Send(now time.Duration, name string, payload []byte) bool {
	m.begin(now)
	return m.messages.send(name, payload)
}

// SendReliable sends a payload to a member until it is acknowledged. Then, or
// when it fails, there is an event Acknowledged, NotTaken or Undelivered with
// the returned number, unless Recall was called. It returns known = false if no
// live member has that name, and queued = false if the queue is full. The
// payload must not change until the end.
func (m *Machine) SendReliable(now time.Duration, name string, payload []byte) (seq uint32, known, queued bool) {
	m.begin(now)
	return m.messages.sendReliable(name, payload)
}

// Recall ends a SendReliable without an event. The payload may have arrived.
func (m *Machine) Recall(now time.Duration, seq uint32) {
	m.begin(now)
	m.messages.recall(seq)
}

// Ping pings a live member in one packet. An event Acknowledged follows if the
// member itself responds. It returns false if there is no such member.
func (m *Machine) Ping(now time.Duration, name string) (seq uint32, known bool) {
	m.begin(now)
	return m.messages.ping(name)
}

// StopPing ends a ping without an event.
func (m *Machine) StopPing(now time.Duration, seq uint32) {
	m.begin(now)
	m.messages.stopPing(seq)
}

// SetAckPayload sets the payload of all acks from now on. It copies the
// payload, up to MaxAckPayloadBytes.
func (m *Machine) SetAckPayload(now time.Duration, payload []byte) {
	m.begin(now)
	m.messages.setAckPayload(payload)
}
