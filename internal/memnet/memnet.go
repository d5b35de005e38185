// Package memnet lets package swimtest look into a transport.MemoryNetwork.
package memnet

// Cut reports whether a *transport.MemoryNetwork is cut between two addresses, in
// either direction. Package transport sets it.
var Cut func(network any, a, b string) bool
