package metrics

import (
	"reflect"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"unicode"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/protocol/envelope"
)

// metric is one row of the table.
type metric struct {
	name   string // without the prefix
	kind   Type
	help   string
	labels []string
	values func(*swim.Stats) []value
}

// value is one sample of a metric, with a value for each of its labels.
type value struct {
	labels []string
	value  float64
}

// table has all metrics. A test fails if a field of swim.Stats is in none.
// docs/counters.md is generated from it; see TestCountersPage.
var table = []metric{
	split("members", Gauge, "Members by state, this node included.", "state", func(s *swim.Stats) []value {
		return []value{is("alive", s.Alive), is("suspect", s.Suspect), is("failed", s.Failed), is("left", s.Left)}
	}),
	single("view_digest", Gauge, "Hash of the live members that this node knows. Nodes that agree have the same.", func(s *swim.Stats) float64 {
		return float64(uint32(s.View ^ s.View>>32)) // a float64 cannot hold all 64 bits
	}),
	single("degraded_links", Gauge, "Live members that responded directly to fewer than half of this node's last probes.", func(s *swim.Stats) float64 { return float64(s.DegradedLinks) }),
	single("isolated", Gauge, "1 while no other member answers this node.", func(s *swim.Stats) float64 { return truth(s.Isolated) }),
	single("on_probation", Gauge, "1 while the node was declared failed and does not return yet.", func(s *swim.Stats) float64 { return truth(s.Delayed) }),
	single("health_score", Gauge, "0 if the node works normally, and up to 8 while it is slow to respond.", func(s *swim.Stats) float64 { return float64(s.Health) }),
	split("queue_length", Gauge, "Items that wait.", "queue", func(s *swim.Stats) []value {
		return []value{
			is("gossip", s.Updates.Len), is("inbox", s.Inbox.Len), is("outbox", s.Outbox.Len),
			is("messages", s.Messages.Len), is("broadcasts", s.Heard.Len),
		}
	}),
	split("queue_capacity", Gauge, "Items that can wait, for queues with a fixed capacity.", "queue", capacities),
	single("watched_members", Gauge, "Members that this node watches over an idle stream.", func(s *swim.Stats) float64 { return float64(s.Watched) }),
	split("streams", Gauge, "Open streams.", "direction", func(s *swim.Stats) []value { return inOut(s.StreamsIn, s.StreamsOut) }),

	split("packets_total", Counter, "Packets.", "direction", func(s *swim.Stats) []value { return inOut(s.PacketsIn, s.PacketsOut) }),
	split("packet_bytes_total", Counter, "Bytes in packets, without the headers of UDP and IP.", "direction", func(s *swim.Stats) []value { return inOut(s.PacketBytesIn, s.PacketBytesOut) }),
	split("frames_total", Counter, "Messages over streams.", "direction", func(s *swim.Stats) []value { return inOut(s.StreamMessagesIn, s.StreamMessagesOut) }),
	split("frame_bytes_total", Counter, "Bytes over streams, without the headers of TCP and IP.", "direction", func(s *swim.Stats) []value { return inOut(s.StreamBytesIn, s.StreamBytesOut) }),

	count("probes_begun_total", "Probes that were begun.", func(s *swim.Stats) uint64 { return s.Protocol.Probes }),
	split("probes_total", Counter, "Probes that ended, by what answered them.", "result", func(s *swim.Stats) []value {
		p := &s.Protocol
		return []value{
			is("direct", p.Answered-p.AnsweredByRelay-p.AnsweredByStream), is("relay", p.AnsweredByRelay), is("stream", p.AnsweredByStream),
			is("failed", p.Unanswered), is("unsent", p.Unsent), is("cut", p.Aborted),
		}
	}),
	single("probe_duration_seconds", Histogram, "Round-trip times of the direct responses to probes.", func(s *swim.Stats) float64 { return s.ProbeTime.Seconds() }),
	count("relays_asked_total", "Requests to other members to repeat a probe.", func(s *swim.Stats) uint64 { return s.Protocol.RelaysAsked }),
	count("nacks_missed_total", "Requests to repeat a probe that got no response.", func(s *swim.Stats) uint64 { return s.Protocol.RelaysSilent }),
	count("relays_served_total", "Probes that were repeated for other members.", func(s *swim.Stats) uint64 { return s.Protocol.RelaysServed }),
	count("reconnects_total", "Probes of failed members.", func(s *swim.Stats) uint64 { return s.Protocol.Reconnects }),
	count("streams_blocked_total", "Comparisons to which a member responded in packets, but not over a stream.", func(s *swim.Stats) uint64 { return s.Protocol.StreamsBlocked }),

	count("suspicions_raised_total", "Suspicions that began with a probe of this node.", func(s *swim.Stats) uint64 { return s.Protocol.Suspicions }),
	count("looks_total", "Checks whether a member runs, after an idle stream to it ended.", func(s *swim.Stats) uint64 { return s.Protocol.Looks }),
	count("crashes_total", "Ended processes that this node found by their streams.", func(s *swim.Stats) uint64 { return s.Protocol.Crashes }),
	count("suspicions_expired_total", "Suspicions that ended in a failure.", func(s *swim.Stats) uint64 { return s.Protocol.SuspicionsExpired }),
	count("verdicts_postponed_total", "Failures postponed because of a pause, an overload or too few responses of relays.", func(s *swim.Stats) uint64 { return s.Protocol.FailuresPostponed }),
	count("refutations_total", "Suspicions of this node that it refuted.", func(s *swim.Stats) uint64 { return s.Protocol.Refutations }),
	count("name_conflicts_total", "Encounters with another process of the same name.", func(s *swim.Stats) uint64 { return s.Protocol.NameConflicts }),
	split("member_changes_total", Counter, "Changes that this node saw, by kind.", "kind", changes),
	split("claims_total", Counter, "Updates about members, by what became of them.", "result", func(s *swim.Stats) []value {
		p := &s.Protocol
		return []value{
			is("applied", p.UpdatesApplied), is("stale", p.UpdatesStale), is("invalid", p.UpdatesInvalid),
			is("oversized", p.UpdatesOversized), is("refused", s.Drops.Refused),
		}
	}),
	split("syncs_total", Counter, "Exchanges of member lists.", "role", func(s *swim.Stats) []value { return roles(s.Protocol.Syncs, s.Protocol.SyncsServed) }),
	split("comparisons_total", Counter, "Comparisons of member lists by their digests.", "role", func(s *swim.Stats) []value { return roles(s.Protocol.Compares, s.Protocol.ComparesServed) }),
	split("deferrals_total", Counter, "Comparisons that were postponed.", "role", func(s *swim.Stats) []value { return roles(s.Protocol.Deferred, s.Protocol.Deferrals) }),
	count("differences_total", "Exchanges of member lists because two views differed.", func(s *swim.Stats) uint64 { return s.Protocol.Differences }),

	split("dropped_total", Counter, "Input and output that was dropped, by reason.", "reason", drops),
	split("messages_refused_total", Counter, "Messages that were decoded, but not used. All but late ones also count as dropped.", "reason", func(s *swim.Stats) []value {
		d := &s.Drops
		return []value{
			is("invalid", d.Invalid), is("misdirected", d.Misdirected), is("late", s.Protocol.Late),
			is("reflected", d.Looped), is("not_allowed", d.Unexpected), is("spoofed", d.Spoofed),
		}
	}),
	split("shed_total", Counter, "Entries that found a table full. They also count as dropped.", "table", func(s *swim.Stats) []value {
		return []value{is("members", s.Drops.MembersFull), is("relays", s.Drops.RelaysFull), is("joins", s.Drops.JoinsFull)}
	}),
	count("stalls_total", "Times that the process did not run when it should have.", func(s *swim.Stats) uint64 { return s.Stalls }),
	single("stall_seconds_total", Counter, "Time for which the process did not run when it should have.", func(s *swim.Stats) float64 { return s.Stalled.Seconds() }),
	count("seeds_asked_total", "Addresses that were contacted to find members.", func(s *swim.Stats) uint64 { return s.SeedsAsked }),
	count("seeds_silent_total", "Contacted addresses that did not accept this node.", func(s *swim.Stats) uint64 { return s.SeedsSilent }),
	split("snapshots_total", Counter, "Snapshots of the known members.", "result", func(s *swim.Stats) []value {
		return []value{is("written", s.Snapshots), is("failed", s.SnapshotErrors)}
	}),
	count("state_exchanges_total", "Exchanges of the state of the Delegate that this node began.", func(s *swim.Stats) uint64 { return s.StateExchanges }),
	count("states_sent_total", "States of the Delegate that were sent.", func(s *swim.Stats) uint64 { return s.StatesSent }),
	count("states_merged_total", "States of other members that were merged.", func(s *swim.Stats) uint64 { return s.StatesMerged }),

	split("broadcasts_total", Counter, "Broadcasts, by what happened to them. One broadcast can be in several.", "event", broadcasts),
	split("broadcasts_stored", Gauge, "Broadcasts in memory: to be sent, for repairs, and behind a missing one.", "purpose", func(s *swim.Stats) []value {
		b := &s.Broadcasts
		return []value{is("send", b.Queued), is("repair", b.Kept), is("wait", b.Held)}
	}),
	split("broadcasts_stored_bytes", Gauge, "Bytes of the broadcasts in memory.", "purpose", func(s *swim.Stats) []value {
		return []value{is("send", s.Broadcasts.QueuedBytes), is("repair", s.Broadcasts.KeptBytes)}
	}),
	{"build_info", Gauge, "Always 1, with the versions of the library, of Go and of the packets.", []string{"version", "goversion", "wire"}, func(*swim.Stats) []value {
		return []value{{[]string{version(), runtime.Version(), strconv.Itoa(envelope.Version)}, 1}}
	}},
}

// single returns a metric without labels.
func single(name string, kind Type, help string, read func(*swim.Stats) float64) metric {
	return metric{name, kind, help, nil, func(s *swim.Stats) []value { return []value{{value: read(s)}} }}
}

func count(name, help string, read func(*swim.Stats) uint64) metric {
	return single(name, Counter, help, func(s *swim.Stats) float64 { return float64(read(s)) })
}

// split returns a metric with one label.
func split(name string, kind Type, help, label string, read func(*swim.Stats) []value) metric {
	return metric{name, kind, help, []string{label}, read}
}

func is[N int | uint64](label string, n N) value { return value{[]string{label}, float64(n)} }

func inOut[N int | uint64](in, out N) []value { return []value{is("in", in), is("out", out)} }

// roles returns the exchanges begun by this node, and those begun by others.
func roles(asked, answered uint64) []value {
	return []value{is("asked", asked), is("answered", answered)}
}

func truth(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// capacities leaves out queues without a capacity: length divided by 0 would
// look like a full queue.
func capacities(s *swim.Stats) (all []value) {
	for _, v := range []value{
		is("gossip", s.Updates.Cap), is("inbox", s.Inbox.Cap), is("outbox", s.Outbox.Cap),
		is("messages", s.Messages.Cap), is("broadcasts", s.Heard.Cap),
	} {
		if v.value > 0 {
			all = append(all, v)
		}
	}
	return all
}

// changes has all kinds from the start: the first failure would be no increase
// of a counter that did not exist before.
func changes(s *swim.Stats) (all []value) {
	for _, kind := range []swim.EventKind{
		swim.EventJoined, swim.EventUpdated, swim.EventSuspected, swim.EventRecovered, swim.EventFailed, swim.EventLeft,
		swim.EventIsolated, swim.EventReconnected, swim.EventDeclaredFailed, swim.EventConflict,
	} {
		all = append(all, is(snake(kind.String()), s.Changes[kind]))
	}
	return all
}

func broadcasts(s *swim.Stats) []value {
	b := &s.Broadcasts
	return []value{
		is("sent", b.Sent), is("received", b.Received), is("duplicate", b.Duplicates), is("delivered", b.Delivered),
		is("replaced", b.Replaced), is("missed", b.Missed), is("forwarded", b.Forwarded), is("dropped", b.Dropped),
		is("compared", b.Compares), is("repaired", b.Repaired), is("fetched", b.Fetched), is("fetch_failed", b.FetchErrors),
		is("refused", b.Refused), is("invalid", b.Invalid),
	}
}

// drops has each field of swim.Drops under its name.
func drops(s *swim.Stats) (all []value) {
	d := reflect.ValueOf(&s.Drops).Elem()
	for i := range d.NumField() {
		all = append(all, is(snake(d.Type().Field(i).Name), d.Field(i).Uint()))
	}
	return all
}

// snake returns a name such as UnknownKey or declared-failed as a label.
func snake(name string) string {
	var b strings.Builder
	for i, r := range name {
		switch {
		case r == '-':
			b.WriteByte('_')
			continue
		case unicode.IsUpper(r) && i > 0:
			b.WriteByte('_')
		}
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}

const module = "github.com/swim-go/swim"

// version returns the version of this module in the running program.
func version() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "unknown"
	}
	for _, dep := range append(info.Deps, &info.Main) {
		if dep.Path == module {
			return dep.Version
		}
	}
	return "unknown"
}
