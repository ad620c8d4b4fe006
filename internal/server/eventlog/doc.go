// Package eventlog keeps what a node has seen happen in its cluster, across restarts and in a file of a fixed size.
//
// Start at Log. Add puts an event into memory and never waits; one goroutine (writer.go) takes it to the file, which is a ring of slots (format.go). The log matters most when the
// disk is full or hangs, so it reserves its space at the start, and no error of the disk reaches a caller: Status tells of it. Events that repeat are folded (fold.go).
package eventlog
