// Package broadcast delivers the broadcasts of a cluster. Its [Machine] is pure,
// as that of package core: time, messages and the membership are passed in, and
// packets and deliveries come out. It has no clock, socket, goroutine or lock.
//
// Broadcasts have packets of their own, so that they and the updates of members
// do not delay each other.
//
// # The contract
//
// TestContract has a test for each row.
//
//	once, in order     each member delivers the broadcasts of a process once
//	                   and in their order, over any transport, also if the
//	                   address of a sender is translated
//	joining            a member delivers the next broadcast of each other
//	                   one at once, and was told of no gap from before
//	restarting         a process delivers nothing that the process before it
//	                   with the same name has delivered
//	gaps               a member that cannot get a broadcast any more is told
//	                   the number soon after it is back, without another one
//	last words         the broadcasts of a process that leaves reach all,
//	                   also if they are larger than a packet
//	bounded            memory has limits in bytes and origins; those that are
//	                   gone or silent for the longest time are forgotten
//	cheap              nothing is sent while nothing is broadcast
//
// # The life of a broadcast
//
//	Broadcast ──▶ queue ──push──▶ another member ──▶ queue ──push──▶ …
//	                │                   │
//	                ▼                   ▼
//	              kept ◀──lists──▶    kept ──▶ in order? ──yes──▶ Delivery
//	                │                             │
//	          after 50 intervals                  no: held until the earlier
//	                ▼                             ones come or are given up
//	            forgotten                         ──▶ Delivery{Missed: n}
//
// The steps, with their files:
//
//  1. The origin gives it a number. An origin is a process, known by its name
//     and epoch, and its numbers begin with 1.
//  2. It is pushed: each node sends it λ·⌈log10(n+1)⌉ times to random members,
//     in rounds of a tenth of the gossip interval (push.go, queue.go). Under
//     load, rounds are more frequent, unless a member lags behind. Of a payload
//     that is larger than a packet only an announcement is pushed, and each
//     member fetches it over a stream (fetch.go).
//  3. It is delivered when all earlier ones of its origin were (origin.go).
//  4. It is kept for 50 intervals (item.go). Meanwhile members compare lists of
//     the broadcasts that they know, and send each other the missing ones
//     (compare.go): lists of the latest ones in each interval, and of all
//     origins if the marks in pings and acks show a loss (mark.go).
//  5. A missing broadcast delays the later ones for 25 intervals, for 5 if
//     another member says that it is gone, and for 40 if it is being fetched.
//     Then the gap is delivered. Questions leave none (void.go).
//
// A node that takes a new epoch begins another origin. The broadcasts of the last
// one are still sent and kept, as those of a process that was restarted.
//
// An origin is remembered as long as it is a member. So a member that was cut
// off learns from a list how many broadcasts it has missed, even if no member
// keeps them any more. A member that joins asks each origin with which broadcast
// it begins (beginning.go). Members also tell each other of the processes that
// have ended, until ForgetAfter (ended.go).
package broadcast
