package main

import (
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// memory samples the memory that the process has from the system.
type memory struct {
	stop, ended chan struct{}
	before      uint64
	most        uint64
}

const memoryInterval = 20 * time.Millisecond

func watchMemory() *memory {
	debug.FreeOSMemory()
	m := &memory{stop: make(chan struct{}), ended: make(chan struct{}), before: usedMemory()}
	go func() {
		defer close(m.ended)
		tick := time.NewTicker(memoryInterval)
		defer tick.Stop()
		for {
			m.most = max(m.most, usedMemory())
			select {
			case <-tick.C:
			case <-m.stop:
				return
			}
		}
	}()
	return m
}

// growth ends the measurement and returns the largest growth in bytes.
func (m *memory) growth() uint64 {
	close(m.stop)
	<-m.ended
	return m.most - min(m.before, m.most)
}

func usedMemory() uint64 {
	s := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(s)
	return s[0].Value.Uint64() - s[1].Value.Uint64()
}
