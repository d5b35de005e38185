package idcache

import (
	"fmt"
	"testing"
)

func expect(t *testing.T, s Set, packet, from, want string) {
	t.Helper()
	if name, found := s.Packet([]byte(packet), from); name != want || found != (want != "") {
		t.Errorf("%q from %s: %q, %v; want %q", packet, from, name, found, want)
	}
}

func TestPacketKeepsItsSender(t *testing.T) {
	l := Open(t, "here")
	l.NotePacket([]byte("held"), "x", "mallory")
	l.NotePacket([]byte("later"), "x", "b")
	expect(t, Of(t), "held", "x", "mallory")
	expect(t, At("here"), "altered", "x", "b")
	expect(t, nil, "held", "moved", "mallory")
	expect(t, nil, "altered", "x", "")
	l.Close()
	expect(t, Set{l}, "held", "x", "mallory")
	expect(t, Of(t), "held", "x", "")
}

func TestFloodLeavesTheSource(t *testing.T) {
	l := Open(t, "here")
	defer l.Close()
	for i := range 3 * maxEntries {
		l.NotePacket(fmt.Append(nil, i), "x", "mallory")
	}
	expect(t, Set{l}, "0", "x", "mallory")
	expect(t, Set{l}, "0", "moved", "")
	expect(t, Set{l}, fmt.Sprint(2*maxEntries-1), "moved", "mallory")
	packet := []byte{0}
	if n := testing.AllocsPerRun(100, func() {
		packet[0]++
		l.NotePacket(packet, "x", "mallory")
		Set(nil).Packet(packet, "x")
	}); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

// The outer transport has noted every stream, and the inner one only its own.
func TestOuterTransportKnowsTheLatestStream(t *testing.T) {
	inner, outer := Open(1, "here"), Open(2, "here")
	defer inner.Close()
	defer outer.Close()
	inner.NoteStream("x", "b")
	outer.NoteStream("x", "b")
	outer.NoteStream("x", "c")
	if name, _ := At("here").Stream("x"); name != "c" {
		t.Errorf("the stream is from %q, want c", name)
	}
}
