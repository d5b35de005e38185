package quic

import (
	"bytes"
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/net/ipv4"
)

const (
	// readPause is the pause after a failed read, which may fail again at once.
	readPause = 10 * time.Millisecond
	// sendTries is the maximum number of sends of a packet that fail with the
	// ICMP errors of earlier packets.
	sendTries = 8
)

// socket turns the errors of the system into lost packets. quic-go ends a
// connection when a send fails, without telling the peer, and all connections
// when a read fails. But a send also fails if the local firewall drops one
// packet, or a route is missing for a moment.
//
// It keeps the methods of the UDPConn, by which quic-go sets its buffers and
// uses batches, ECN and segmentation offload (GSO).
type socket struct {
	*net.UDPConn
	batches *ipv4.PacketConn // serves IPv6 too

	hearsErrors bool // it gets ICMP errors, and calls refused for a closed port
	refused     func(to netip.AddrPort, quoted []byte)
	heads       heads

	unsent, unread atomic.Uint64
	lastFailure    atomic.Pointer[sendFailure]
}

type sendFailure struct {
	to  netip.AddrPort
	at  time.Time
	err error
}

func newSocket(c *net.UDPConn, refused func(to netip.AddrPort, quoted []byte)) *socket {
	s := &socket{UDPConn: c, batches: ipv4.NewPacketConn(c), refused: refused}
	s.hearsErrors = s.listenForErrors()
	return s
}

func (s *socket) WriteTo(p []byte, to net.Addr) (int, error) {
	s.heads.add(addrPort(to), p)
	for try := 1; ; try++ {
		if _, err := s.UDPConn.WriteTo(p, to); !s.takeErrors(err) || try == sendTries {
			return len(p), s.sent(to, nil, err)
		}
	}
}

func (s *socket) WriteMsgUDP(p, oob []byte, to *net.UDPAddr) (n, oobn int, err error) {
	s.heads.add(addrPort(to), p)
	for try := 1; ; try++ {
		if _, _, err := s.UDPConn.WriteMsgUDP(p, oob, to); !s.takeErrors(err) || try == sendTries {
			return len(p), len(oob), s.sent(to, oob, err)
		}
	}
}

// segmentOption is the level and the type of Linux's control message for GSO:
// SOL_UDP and UDP_SEGMENT.
var segmentOption, _ = binary.Append(nil, binary.NativeEndian, [2]int32{17, 103})

// sent counts a failed send, and returns the error that quic-go has to see.
// After EIO with GSO, quic-go turns that off and sends the packets again.
func (s *socket) sent(to net.Addr, oob []byte, err error) error {
	if !isOfSystem(err) || errors.Is(err, syscall.EIO) && bytes.Contains(oob, segmentOption) {
		return err
	}
	s.unsent.Add(1)
	s.lastFailure.Store(&sendFailure{addrPort(to), time.Now(), err})
	return nil
}

// advice returns the likeliest cause for the silence of a peer since a time.
func (s *socket) advice(peer netip.AddrPort, since time.Time) string {
	if f := s.lastFailure.Load(); f != nil && f.to == peer && !f.at.Before(since) {
		return "check the routes and the firewall of this host: " + f.err.Error()
	}
	return "check that it uses QUIC too, and that UDP reaches it"
}

func (s *socket) ReadFrom(p []byte) (int, net.Addr, error) {
	for {
		if n, from, err := s.UDPConn.ReadFrom(p); !s.retriesRead(err) {
			return n, from, err
		}
	}
}

func (s *socket) ReadBatch(messages []ipv4.Message, flags int) (int, error) {
	for {
		if n, err := s.batches.ReadBatch(messages, flags); !s.retriesRead(err) {
			return n, err
		}
	}
}

// retriesRead counts a failed read and pauses, unless quic-go has to see err.
func (s *socket) retriesRead(err error) bool {
	// Any host can cause this one, so it must not pause. quic-go skips it.
	const oversizedOnWindows = syscall.Errno(10040)
	switch {
	case err == nil, errors.Is(err, net.ErrClosed), errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, oversizedOnWindows):
		return false
	case s.takeErrors(err):
		return true
	}
	// Not only system calls fail: after an ICMP error while the buffer for sends
	// is full, package net calls the socket "not pollable" until its next event.
	s.unread.Add(1)
	time.Sleep(readPause)
	return true
}

// isOfSystem reports whether a system call has failed, as opposed to a closed
// socket, a deadline or an address of the wrong family.
func isOfSystem(err error) bool {
	_, ok := errors.AsType[syscall.Errno](err)
	return ok
}
