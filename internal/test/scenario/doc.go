// Package scenario tests whole nodes against docs/guarantees.md, through the
// public API and in virtual time.
//
//	seed ─generate─▶ plan ─execute─▶ history ─check─▶ broken promises
//	                  ▲                                   │
//	                  └────────────── shrink ─────────────┘
//
// A plan is data: faults and calls, each at a time. A history has the true
// state of the network and the processes, and all that the nodes told their
// users. The checkers read nothing else.
//
// Two processes are in contact if each can answer the other, by packets or over
// streams. A one-way cut ends that, and so does a pause, unless a request waits
// up to 5 s for its end. The bounds after healing assume that the processes
// find each other soon. Four members look at their seeds in each SeedInterval,
// so a seed that few of them have takes longer.
//
// Most plans have 2 to 40 nodes. Faults last up to 2 minutes, 10 with WAN.
// Streams stall but lose no data, and no two processes share an address at the
// same time. All nodes have the default layers and
// preset, or those that the header names, such as transport=tls timing=wan.
// layers.go has the choices, and bounds.go what they change in the promises.
//
// SWIM_TESTS=ci runs 40 seeds, and SWIM_TESTS=all 300. Seeds from 1,000,000 on
// also have dismissals, and those from 2,000,000 on draw their layers. From
// 2,000,000,000 on, all processes stop and start again, with snapshots or seeds,
// late addresses and clocks that step; a TMPDIR in memory speeds those up. From
// 10,000,000,000 on, plans of both kinds also publish data in registries.
//
// From 20,000,000,000 on, plans have load: steady messages from one node to all
// and from all to one, beside broadcasts, queries, metadata and registry writes.
// Half of these plans have no fault, and every 200th has 100 nodes.
//
// From 30,000,000,000 on, plans have a rolling deployment under load, a member
// that the others reject, or a second process with the name of a member.
//
// These flags list the seeds that break each promise, shrink the plan of one,
// and print all that happens in a plan:
//
//	-run TestHunt -seed 1 -seeds 20000 -timeout 0
//	-run TestRandom -seed 17 -promise majority-ends
//	-run TestRandom -v -plan 'nodes=3; 1s one-way a=0 b=1-2 for=20s'
//
// A plan of more than 10 nodes costs about 40 times as much as one of up to 6.
// So TestHunt can select sizes, as in -least 2 -most 6.
//
// # Stored plans
//
// TestPlans runs the files in testdata, and TestMatrix the plans of [Case]. A
// stored plan is one paragraph: a comment, a title, a header, and one step in
// each line.
//
//	# A short pause fails nobody, and all members notice a kill.
//	plan pause and kill
//	nodes={3|5}
//	1s pause a=1 for=3s
//	10s expect a=0- on-failed=0
//	10s kill a=2
//	10s await a=0-1 for=1s failed=1
//
// -run TestPlans/pause_and_kill runs it, once for each choice in braces. A "slow
// plan" or "exhaustive plan" runs only in those tiers of package testenv. The
// header may also set a field of Config, as in Limits.Streams=4.
//
// Nodes run at places, which are numbered from 0. A step has a time, a kind, the
// places a and b, such as 0-1,3 or 2-, and perhaps a duration (for), a period
// (every) and a number (n). plan.go describes each kind:
//
//	processes at a   kill, vanish, unplug, leave, pause, slow, start, start-moved, ...
//	machines at a    wipe, clock
//	links, a to b    cut, one-way, loss, delay, mtu, no-packets, no-streams, no-route
//	calls at a       meta, broadcast, send, ask, rotate, dismiss, join, ready, publish
//
// Two more kinds state what a plan expects of the last process of each place at a:
//
//	9s expect a=0 for=1m majority=0       now, and throughout a minute
//	9s await a=0 b=1-2 for=30s failed=2   within 30 s
//
// The clock of the plan stands still during await, so later steps and the ends
// of faults wait too. A condition is x=n, x<=n, x>=n, or x for x>=1. x is a
// quantity or a sum, such as heard+missed. +x is its growth during the step.
// With b, only the processes of those places are counted. x/text only counts
// members and events whose reason contains text, with _ for a space.
//
//	alive, suspect, failed, left  other members in that state; known: in any
//	on-joined, on-isolated, ...   events of that kind; events: of any
//	false-failures                reports of running processes as failed
//	missed-leaves                 members not listed as left, whose Leave succeeded
//	heard, missed                 broadcasts
//	open, unconfirmed, errors     calls: pending, with ErrUnconfirmed, with another
//	agreed                        1 if it lists exactly those that run at a
//	majority, ready               1 if Majority is true; if Ready succeeds at once
//	sent                          packets, dials and writes of the average process
//	Stats.Drops.Forged, ...       a field of Node.Stats
//
// The runtime orders timers that are due together, so a replay can differ: add
// -count 10.
package scenario
