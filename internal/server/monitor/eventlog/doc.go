// Package eventlog records the cluster events that a node has observed, in a fixed-size file that
// survives restarts.
//
// Start at Log. Log.Add stores an event in memory and never waits for the disk. A single goroutine
// (writer.go) writes new events to the file, which is a ring buffer of fixed-size slots
// (format.go). Repeated events are coalesced (repeats.go).
//
// The log matters most when the disk is full or stalled. It therefore preallocates its file, and
// never returns disk errors to the code that adds events; Log.Status reports them instead.
package eventlog
