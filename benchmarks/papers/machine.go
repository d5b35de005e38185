package main

import (
	"runtime/debug"
	"time"
)

var started = time.Now()

// memoryLimit is the memory limit of the runtime, enough for the largest cluster. Near
// it the garbage collector runs more often.
const memoryLimit = 7 << 30

func limitMemory() { debug.SetMemoryLimit(memoryLimit) }
