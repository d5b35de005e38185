// Package envelope frames the packets and stream frames of a cluster. The
// envelope tells packets of other clusters, corrupted packets and sealed
// packets apart before anything else reads them.
//
// The layout, in network byte order:
//
//	byte 0      version of the envelope, [OldestVersion] to [Version]
//	byte 1      flags; bit 0: the rest is sealed; the others are reserved
//	bytes 2-5   cluster tag, a hash of the cluster's name
//	bytes 6-9   CRC-32C of all other bytes, in unsealed packets only
//	the rest    the encoded message, sealed if the flags say so
//
// An unsealed envelope protects against accidents, not against attackers: a
// flipped bit, a packet of another program, two clusters with mixed-up
// addresses. A [Sealer] protects against attackers.
package envelope
