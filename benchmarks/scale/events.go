package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"
)

// cluster runs the nodes of one library in virtual time, and tells a census what
// each of them reports. A node has the number of its process in the census.
type cluster interface {
	// start starts a node, which joins a seed unless that is the node itself.
	start(node, seed int)
	// leave lets a node announce its departure, and then end.
	leave(node int)
	// kill ends a process, and vanish its host too.
	kill(node int)
	vanish(nodes []int)
	// cut separates some nodes from all others, until heal.
	cut(side []int)
	heal()

	pass(d time.Duration)
	// sent returns the totals of all nodes so far.
	sent() (packets, bytes uint64)
	// heap returns the bytes that one of n idle nodes holds.
	heap(n int) float64
}

// nodeName returns a name of 20 bytes, like that of a pod.
func nodeName(node int) string {
	const least = 36 * 36 * 36 * 36
	return "web-7d9f8b6c5d-" + strconv.FormatInt(least+int64(node)*7_654_321%(35*least), 36)
}

// nodeMeta returns metaBytes of tags.
func nodeMeta(node int) string {
	return fmt.Sprintf("load=%09d&port=8080&role=web&version=1.42.0&zone=eu-west-1%c", int64(node)*7_654_321%1e9, 'a'+node%3)
}

const (
	metaBytes = 64
	// seeds is the number of nodes through which the others join.
	seeds = 3
	// delay is the time that a packet travels.
	delay = 250 * time.Microsecond
	// maxAgreement is the maximum time until all agree, and maxGossip that from
	// then until the end of the traffic.
	maxAgreement = 5 * time.Minute
	maxGossip    = 2 * time.Minute
	// quietRate is the maximum number of packets in a second of an idle node.
	quietRate = 2.5
)

// The events of an experiment, in their order.
const (
	coldStart  = "cold start"
	idling     = "idle"
	oneKill    = "one kill"
	deployment = "deployment"
	lostTenth  = "a tenth vanishes"
	partition  = "partition"
	healing    = "healing"
)

// cost is that of one event. Amounts are for each running node.
type cost struct {
	agreed, lasted time.Duration // until all agreed, or -1; until the traffic had ended
	bytes, peak    float64       // sent in all, and in the busiest second
	suspicions     float64       // of running members that the node can reach
	failures       int           // reports of those as failed, by all nodes
	heap           float64
}

// experiment takes one cluster through the events.
type experiment struct {
	cluster
	census *census
	rng    *rand.Rand

	cost               cost   // of the present event
	before, lastSecond uint64 // bytes at its start, and at its last full second
	mostInSecond       uint64
}

// run runs all events with n nodes, and calls done after each.
func (e *experiment) run(n int, idle time.Duration, done func(event string, c cost)) {
	done(coldStart, e.measure(func() { e.startAll(n, time.Second) }))

	e.pass(idle) // memory for the joins is freed
	quiet := e.measure(func() { e.wait(idle) })
	quiet.heap = e.heap(n)
	done(idling, quiet)

	done(oneKill, e.measure(func() {
		node := e.pick(1)[0]
		e.census.end(node)
		e.kill(node)
	}))
	done(deployment, e.measure(func() {
		for i, node := range e.pick(n / 10) {
			if i > 0 {
				e.wait(time.Minute / time.Duration(n/10))
			}
			e.census.end(node)
			e.leave(node)
			e.start(e.census.add(), i%seeds)
		}
	}))
	done(lostTenth, e.measure(func() {
		nodes := e.pick(n / 10)
		e.census.end(nodes...)
		e.vanish(nodes)
	}))
	e.pass(idle)
	done(partition, e.measure(func() {
		side := e.pick(e.census.count() / 2)
		e.census.split(side)
		e.cut(side)
	}))
	e.pass(idle)
	done(healing, e.measure(func() {
		e.census.unite()
		e.heal()
	}))
}

// startAll starts n nodes within a time. The other seeds join the first one.
func (e *experiment) startAll(n int, within time.Duration) {
	for i := range n {
		seed := 0
		if i >= seeds {
			seed = i % seeds
		}
		e.start(e.census.add(), seed)
		e.wait(within / time.Duration(n))
	}
}

// pick returns random running nodes that are no seeds.
func (e *experiment) pick(n int) []int {
	nodes := slices.DeleteFunc(e.census.running(), func(node int) bool { return node < seeds })
	e.rng.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	return nodes[:min(n, len(nodes))]
}

// measure causes an event, and waits until all agree and their traffic has ended.
// The time until they agree runs from the end of cause. Mistakes since the last
// event count for this one.
func (e *experiment) measure(cause func()) cost {
	_, e.before = e.sent()
	e.cost, e.lastSecond, e.mostInSecond = cost{}, e.before, 0
	cause()
	for began := e.cost.lasted; !e.census.agrees(); e.cost.agreed = e.cost.lasted - began {
		if e.cost.agreed > maxAgreement {
			e.cost.agreed = -1
			break
		}
		e.wait(max(time.Millisecond, e.cost.agreed/100))
	}
	nodes := float64(e.census.count())
	for end := e.cost.lasted + maxGossip; e.cost.lasted < end; {
		before, _ := e.sent()
		e.wait(2 * time.Second)
		if after, _ := e.sent(); float64(after-before) <= 2*quietRate*nodes {
			break
		}
	}
	_, bytes := e.sent()
	suspicions, failures := e.census.takeMistakes()
	e.cost.bytes, e.cost.peak = float64(bytes-e.before)/nodes, float64(e.mostInSecond)/nodes
	e.cost.suspicions, e.cost.failures = float64(suspicions)/nodes, failures
	return e.cost
}

// wait lets time pass within an event, and notes the traffic of each second.
func (e *experiment) wait(d time.Duration) {
	for d > 0 {
		step := min(d, time.Second-e.cost.lasted%time.Second)
		e.pass(step)
		if d, e.cost.lasted = d-step, e.cost.lasted+step; e.cost.lasted%time.Second == 0 {
			_, bytes := e.sent()
			e.lastSecond, e.mostInSecond = bytes, max(e.mostInSecond, bytes-e.lastSecond)
		}
	}
}
