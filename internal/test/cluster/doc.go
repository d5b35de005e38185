// Package cluster has the tests that start whole nodes through the public API,
// mostly in virtual time on a network in memory. A test that only needs faults
// and the guarantees is a plan file of package scenario instead.
package cluster
