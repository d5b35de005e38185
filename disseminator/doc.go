// Package disseminator chooses the updates that each packet carries.
// [Piggyback] is the default: the dissemination of SWIM (section 4.1), with
// bounded memory.
//
// A disseminator belongs to one node, which never calls it concurrently.
package disseminator
