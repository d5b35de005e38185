package status

import (
	"fmt"
	"slices"

	"github.com/swim-go/swim"
)

const addressRemedy = "set -advertise (Config.Advertise) to an address at which the hosts of all members reach "

func findBadAddress(e *examination) {
	e.find("ADDRESS", e.By+" "+e.badAddress, addressRemedy+"it", e.By)
}

// findSharedAddresses reports members with one address at which no node responds.
// A process that has replaced one with another name does respond there.
func findSharedAddresses(e *examination) {
	var addrs []string
	byAddr := make(map[string][]*swim.Peer)
	for i := range e.Members {
		if m := &e.Members[i]; m.State != swim.Left {
			if byAddr[m.Addr] = append(byAddr[m.Addr], m); len(byAddr[m.Addr]) == 2 {
				addrs = append(addrs, m.Addr)
			}
		}
	}
	for _, addr := range addrs {
		var names []string
		for _, m := range byAddr[addr] {
			if slices.ContainsFunc(byAddr[addr], func(other *swim.Peer) bool { return other != m && e.silentTogether(m, other) }) {
				names = append(names, m.Name)
			}
		}
		if len(names) == 0 {
			continue
		}
		e.find("ADDRESS", fmt.Sprintf("%s announce the same address, %s, and do not answer there", list(names), addr), addressRemedy+"each", names...)
		for _, name := range names {
			e.explained[name] = true
			delete(e.members, name)
		}
	}
}

// silentTogether reports whether two members do not answer, and both were listed at
// the same time.
func (e *examination) silentTogether(a, b *swim.Peer) bool {
	listedWith := func(m, other *swim.Peer) bool {
		if m.State == swim.Failed { // an epoch is the time of a start
			return !fromHost(m.Reason) && uint64(m.Since.UnixNano()) > other.Epoch
		}
		return slices.Contains(e.Silent, m.Name)
	}
	return listedWith(a, b) && listedWith(b, a)
}
