//go:build !linux

package quic

// Only Linux reports the ICMP errors of an unconnected socket; see seekRefusal.

func (s *socket) listenForErrors() bool { return false }
func (s *socket) takeErrors(error) bool { return false }
