package ledger

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

func opened(t *testing.T) *Ledger {
	l := Open(t, t.Name())
	t.Cleanup(l.Close)
	return l
}

func expect(t *testing.T, packet, from, want string) {
	t.Helper()
	if name, traced := Of(t).Packet([]byte(packet), from); name != want || traced != (want != "") {
		t.Errorf("%q from %s has the name %q (traced: %v), want %q", packet, from, name, traced, want)
	}
}

func flood(l *Ledger) {
	for i := range 2 * maxEntries {
		text := "flood " + strconv.Itoa(i)
		l.NotePacket([]byte(text), text, "mallory")
		l.NoteStream(text, "mallory")
	}
}

func TestAddressChangesHands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := opened(t)
		l.NotePacket([]byte("1"), "x", "mallory")
		l.NotePacket([]byte("2"), "x", "mallory")
		l.NotePacket([]byte("3"), "x", "b")
		expect(t, "1", "x", "mallory")
		expect(t, "altered 2", "x", Unverified)
		expect(t, "3", "x", "b")

		l.NotePacket([]byte("4"), "x", "c") // the wrapper is empty
		expect(t, "altered 4", "x", "c")

		l.NotePacket([]byte("dropped"), "x", "c")
		time.Sleep(maxHold)
		l.NotePacket([]byte("5"), "x", "d")
		expect(t, "altered 5", "x", "d")
	})
}

func TestNoPeerBorrowsAName(t *testing.T) {
	l := opened(t)
	l.NotePacket([]byte("same"), "m", "mallory")
	l.NotePacket([]byte("same"), "x", "b")
	expect(t, "same", "m", "mallory")
	l.NotePacket([]byte("own"), "m", "mallory")
	expect(t, "own", "x", "mallory")
	opened(t).NotePacket([]byte("over another transport"), "x", "mallory")
	expect(t, "altered", "x", Unverified)
}

func TestFloodDoesNotEndTheCheck(t *testing.T) {
	l := opened(t)
	l.NotePacket([]byte("1"), "x", "mallory")
	l.NoteStream("x", "mallory")
	flood(l)
	expect(t, "1", "x", Unverified)
	if name, _ := Of(t).Stream("x"); name != Unverified || len(l.sources.young)+len(l.sources.old) > 2*maxEntries {
		t.Errorf("the stream has the name %q, or the table exceeds its limit", name)
	}
}

func TestOpaqueWrapperKeepsWorking(t *testing.T) {
	l := opened(t)
	expect(t, "altered", "renamed", "")
	flood(l)
	expect(t, "altered", "renamed", "")
}

func TestPacketsDoNotAllocate(t *testing.T) {
	l, s, p := opened(t), At(t.Name()), make([]byte, 100)
	flood(l)
	if n := testing.AllocsPerRun(200, func() { p[0]++; l.NotePacket(p, "x", "b"); s.Packet(p, "x") }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}
