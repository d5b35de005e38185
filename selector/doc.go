// Package selector chooses the members that a node communicates with: those
// that it probes, those that repeat a probe, those that it gossips with, and
// those that it compares its member list with.
//
// [RoundRobin] is the default. It limits the time that each member waits for
// its next probe. [Random] is SWIM's basic protocol, and a short example.
// [Zoned] is for clusters in several zones: most gossip stays within a zone. To
// prefer members by other metadata, embed one of them and redefine Pick. The
// embedding type also needs the methods Neighbours and NeighbourGossip of
// swim.MemberSelector, or the node does not use its neighbour on the ring.
//
// A selector belongs to one node, which never calls it concurrently. The same
// calls with the same random numbers choose the same members.
package selector
