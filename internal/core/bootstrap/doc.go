// Package bootstrap decides when a node contacts its seeds.
//
// If a cluster was cut for so long that its sides have forgotten each other, or
// they were started apart, their member lists cannot unite them. The guarantee
// cold-start-unites needs the seeds for that.
//
// The schedule is no part of the Machine. A node and the simulator both follow
// it, and each does the look-ups and joins in its own way. Its invariant is
// that the pause between two rounds exceeds SeedInterval by at most a quarter.
// If SeedInterval is turned off, the value from [params.LAN] counts.
package bootstrap
