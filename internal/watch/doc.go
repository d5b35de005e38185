// Package watch notices at once that a process has ended while its host runs on.
// Probes need seconds for that. But the kernel of the host closes the
// connections of the process, so each node keeps an idle stream, a watch, to a
// few others. The [Machine] decides which, and what their ends mean. It is pure,
// as that of package core: time and the results of streams are passed in, and
// what to do comes out. Erlang's distribution and JGroups' FD_SOCK use the same
// signal.
//
// # The life of a watch
//
//	successors ──▶ Dial ──greeted──▶ idle ──goodbye──▶ closed
//	(ring.go)        │                 │
//	              refused             FIN ─────────▶ look (look.go)
//	                │                                  │
//	                └──────▶ look without a FIN        ├─ greeting or ack ──▶ alive
//	                              │                    └─ refused and silent
//	                     refused and silent                    │
//	                              ▼                     another member too
//	                            Probe                          ▼
//	                                                         Crashed
//
// # The rule
//
// An accepted connection proves nothing: a dying process accepts until the
// kernel closes its listener. Only a greeting or an ack comes from the process.
//
// A reset or a refusal proves little: firewalls send them for living processes.
// A FIN comes from the end of a process, or from a proxy before it. So a failure
// needs a FIN, then two refused connections, then silence to pings, and a second
// member that finds the port closed and the process silent. Anything less begins
// an ordinary suspicion, which the process can refute. The silence rules out a
// proxy only if packets take another path, and reached the process lately; see
// hearsPackets. A [DirectFIN] rules it out by itself.
//
// All of it is about one epoch of a member, so a process that replaces another
// one at once is never blamed for its end.
package watch
