// Package testenv has what the tests of all packages share: levels of effort,
// seeds, waiting, log capture and certificates. Tests inside every package
// import it, so it imports only the standard library.
//
// # Effort
//
// Each level includes the levels before it:
//
//	go test -short   the tests that take only a moment
//	go test          one sample of each slower test that has several cases
//	SWIM_TESTS=ci    all cases, and the other slow tests: .ci/run
//	SWIM_TESTS=all   all repetitions, statistics and large sizes: .ci/hunt
//
// The flag -run implies SWIM_TESTS=ci: a test that is asked for runs whole.
//
// # Seeds
//
// A node draws its random choices, such as the moments of its probes, from
// crypto/rand. So each run of a test would be a new sample, and a rare sample
// would fail a change that has nothing to do with it. [Virtual] seeds them.
//
// The seed of a test follows from its name and from the variable SWIM_SEED,
// which selects other samples. The order of timers that are due together, and
// of the cases of a select statement, remains the choice of the runtime. Code
// above a node that uses math/rand is not seeded.
package testenv
