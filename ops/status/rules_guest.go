package status

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/guest"
)

// guest reports whether the cluster is one of memberlist.
func (r *Report) guest() bool { return r.Protocol == guestProtocol }

// either returns the text for a cluster of swim, or that for one of memberlist,
// which has other settings and whose programs take no commands.
func (e *examination) either(ofSwim, ofMemberlist string) string {
	if e.guest() {
		return ofMemberlist
	}
	return ofSwim
}

// guestSettings has the fields of memberlist's Config, by those of swim.Timing
// that they set. The other fields are not compared.
var guestSettings = map[string]string{
	"ProbeInterval": "ProbeInterval", "ProbeTimeout": "ProbeTimeout", "IndirectProbes": "IndirectChecks",
	"GossipInterval": "GossipInterval", "GossipFanout": "GossipNodes", "RetransmitMult": "RetransmitMult",
	"SuspicionMult": "SuspicionMult", "SyncInterval": "PushPullInterval", "ForgetAfter": "GossipToTheDeadTime",
}

// guestRemedies replaces the remedies in foreign.
var guestRemedies = map[string]string{
	"UnknownKey":   "add its key to the Config.Keyring of all members, or restart it with the key of the cluster",
	"OtherCluster": "give it the Config.Label of this cluster, or correct the addresses that it joins",
}

// hangsUpRemedy is for a member at portHangsUp. A process with another label
// responds to nothing, so it cannot be told from the other causes.
func hangsUpRemedy(addr string) string {
	return "a process at " + addr + " closes streams without a response: give it the Config.Label of this cluster, " +
		"unless it is a proxy or has another name"
}

// partitionTime is the time within which failures may be due to one partition.
const partitionTime = 30 * time.Second

// findRemoved notes failed members that the node has forgotten. Programs remove
// members for good without telling the node, as serf's force-leave does.
func findRemoved(e *examination) {
	failed := e.in(swim.Failed)
	lonely := !slices.ContainsFunc(e.Members, func(m swim.Peer) bool { return m.Name != e.By && live(m.State) })
	for _, m := range failed {
		if !e.forgotten[m.Name] {
			continue
		}
		together := slices.ContainsFunc(failed, func(o *swim.Peer) bool {
			return o != m && o.Since.Sub(m.Since).Abs() < partitionTime
		})
		// A closed port shows that the network works.
		if port := e.ports[m.Name]; port == portClosed || port == portUnknown && !together && !lonely {
			text, _ := e.failure(m)
			e.note("FAILED", text, "ignore this if it was removed on purpose; otherwise look at "+host(m.Addr), m.Name)
			delete(e.members, m.Name) // explained
		}
	}
}

// survivor reports whether the processes of all other members have ended, and
// their hosts are up. The network is not why this node hears nothing then.
func (e *examination) survivor() bool {
	open := func(m swim.Peer) bool { return m.Name != e.By && m.State != swim.Left && e.ports[m.Name] != portClosed }
	return len(e.Members) > 1 && !slices.ContainsFunc(e.Members, open)
}

// findOversized reports members that refuse the states of others.
func findOversized(e *examination) {
	for _, v := range e.Views {
		var from []string
		for _, r := range v.Refusals {
			if m := e.memberAt(r.From); m != nil && m.Addr == r.From && r.Reason == largeState {
				from = append(from, m.Name)
			}
		}
		if slices.SortFunc(from, compareNames); len(from) > 0 {
			e.find("STATE", fmt.Sprintf("%s refuses the state of %s: it is too large", v.Name, list(from)),
				"increase SWIM_STATE_BYTES, or interop.Config.StateBytes, at "+v.Name+"; its log has the limit", v.Name)
		}
	}
}

// findDeclined reports members that have responded to the question without a
// view.
func findDeclined(e *examination) {
	var busy, unaware, malformed []string
	for _, name := range e.Silent {
		switch err := e.declined[name]; {
		case errors.Is(err, guest.ErrBusy):
			busy = append(busy, name)
		case errors.Is(err, guest.ErrUnknown):
			unaware = append(unaware, name)
		case errors.Is(err, errBadView):
			malformed = append(malformed, name)
		}
	}
	if len(malformed) > 0 {
		e.find("SILENT", list(malformed)+" answered with a malformed view",
			"compare the versions of swim, and look for a program that answers the question "+viewQuestion+" itself", malformed...)
	}
	if len(busy) > 0 {
		e.note("BUSY", "too many questions arrive at "+list(busy), "ask again, and let fewer nodes poll the status", busy...)
	}
	text := e.By + " is not among the live members known to " + list(unaware)
	switch {
	case len(unaware) == 0:
	case e.changing():
		e.note("VIEWS", text, changingRemedy, unaware...)
	default:
		e.find("VIEWS", text, "read their logs, and check Config.CIDRsAllowed and the AliveDelegate there", unaware...)
	}
}
