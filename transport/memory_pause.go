package transport

// Pause makes the endpoint at addr act like the sockets of a stopped process,
// until [MemoryNetwork.Resume] or [Memory.Close]. Its calls block, as do those
// of its streams, and peers do not see the streams that it closes. Its host
// goes on: packets are queued, streams are opened up to the backlog, and their
// data is buffered. Pause reports whether an endpoint has the address.
//
// The timers of the endpoint's user keep running. To stop a whole node, use
// Cluster.Pause of package swimtest.
func (n *MemoryNetwork) Pause(addr string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	m := n.endpoints[addr]
	if m != nil {
		m.paused = true
	}
	return m != nil
}

// Resume undoes Pause.
func (n *MemoryNetwork) Resume(addr string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if m := n.endpoints[addr]; m != nil {
		m.resume()
	}
}

func (m *Memory) resume() {
	m.paused = false
	for _, c := range m.closing {
		c.close()
	}
	m.closing = nil
	m.resumed.Broadcast()
}

// awake waits while m is paused. The caller holds net.mu.
func (m *Memory) awake() {
	for m.paused {
		m.resumed.Wait()
	}
}
