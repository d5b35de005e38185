package main

import "sync"

// census knows which processes run and reach each other, and compares that with
// what their nodes report. Any goroutine may call it.
type census struct {
	mu        sync.Mutex
	processes []process
	numbers   map[string]int // by name
	sides     [2]int         // the numbers of running processes

	suspicions, failures int // of running members on the side of the observer
}

type process struct {
	runs     bool
	side     int
	lists    []bool // the members that it has reported as live, by number
	listedBy [2]int // the running processes of each side that list it
}

// add adds a running process, and returns its number.
func (c *census) add() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.numbers == nil {
		c.numbers = make(map[string]int)
	}
	node := len(c.processes)
	c.processes, c.numbers[nodeName(node)] = append(c.processes, process{runs: true}), node
	c.sides[0]++
	c.list(node, node, true)
	return node
}

// end notes that processes have ended, or are about to.
func (c *census) end(nodes ...int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, node := range nodes {
		p := &c.processes[node]
		c.weigh(p, -1)
		p.runs, p.lists = false, nil
	}
}

// split moves processes to the second side of a cut.
func (c *census) split(side []int) { c.move(side, 1) }

// unite ends the cut.
func (c *census) unite() { c.move(c.running(), 0) }

func (c *census) move(nodes []int, side int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, node := range nodes {
		p := &c.processes[node]
		c.weigh(p, -1)
		p.side = side
		c.weigh(p, +1)
	}
}

// weigh adds a process and its list to the counts of its side, or subtracts them.
func (c *census) weigh(p *process, by int) {
	c.sides[p.side] += by
	for member, listed := range p.lists {
		if listed {
			c.processes[member].listedBy[p.side] += by
		}
	}
}

// report notes that a node has reported a member as live, or as gone.
func (c *census) report(node int, name string, live bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if member := c.numbers[name]; c.processes[node].runs && c.list(node, member, live) && !live && c.reaches(node, member) {
		c.failures++
	}
}

// suspect notes that a node has reported a member as suspect.
func (c *census) suspect(node int, name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.reaches(node, c.numbers[name]) {
		c.suspicions++
	}
}

func (c *census) reaches(node, member int) bool {
	a, b := &c.processes[node], &c.processes[member]
	return a.runs && b.runs && a.side == b.side
}

// list sets whether a node lists a member, and reports whether that is a change.
func (c *census) list(node, member int, live bool) bool {
	p := &c.processes[node]
	if member >= len(p.lists) {
		p.lists = append(p.lists, make([]bool, len(c.processes)-len(p.lists))...)
	}
	if p.lists[member] == live {
		return false
	}
	if p.lists[member] = live; live {
		c.processes[member].listedBy[p.side]++
	} else {
		c.processes[member].listedBy[p.side]--
	}
	return true
}

// agrees reports whether each node lists exactly the members that it reaches.
func (c *census) agrees() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range c.processes {
		var want [2]int
		if p.runs {
			want[p.side] = c.sides[p.side]
		}
		if p.listedBy != want {
			return false
		}
	}
	return true
}

// running returns the numbers of the processes that run.
func (c *census) running() (nodes []int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for node, p := range c.processes {
		if p.runs {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

func (c *census) count() int { return len(c.running()) }

// takeMistakes returns the false suspicions and failures since its last call.
func (c *census) takeMistakes() (suspicions, failures int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	suspicions, failures, c.suspicions, c.failures = c.suspicions, c.failures, 0, 0
	return suspicions, failures
}
