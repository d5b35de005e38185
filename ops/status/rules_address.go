package status

import (
	"fmt"
	"slices"

	"github.com/swim-go/swim"
)

const addressRemedy = "set Config.Advertise to an address at which the hosts of all members reach "

func findBadAddress(e *examination) {
	e.find("ADDRESS", e.By+" "+e.badAddress, addressRemedy+"it", e.By)
}

// findSharedAddresses reports members with one address at which no node responds.
// A process that has replaced one with another name does respond there.
func findSharedAddresses(e *examination) {
	var addrs []string
	byAddr := make(map[string][]*swim.Peer)
	for i := range e.Members {
		if m := &e.Members[i]; m.State == swim.Failed && !fromHost(m.Reason) || live(m.State) && e.silent[m.Name] {
			if byAddr[m.Addr] = append(byAddr[m.Addr], m); len(byAddr[m.Addr]) == 2 {
				addrs = append(addrs, m.Addr)
			}
		}
	}
	for _, addr := range addrs {
		var names []string
		for _, m := range byAddr[addr] {
			if slices.ContainsFunc(byAddr[addr], func(other *swim.Peer) bool { return other != m && listedWith(m, other) && listedWith(other, m) }) {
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

// listedWith reports whether m was still live after other had started. An epoch
// is the time of a start.
func listedWith(m, other *swim.Peer) bool {
	return m.State != swim.Failed || uint64(m.Since.UnixNano()) > other.Epoch
}
