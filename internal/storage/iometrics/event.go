package iometrics

import "time"

// Event describes a completed operation.
type Event struct {
	Sequence uint64 // starts at 1 and has no gaps; in order of completion
	Kind     Kind
	File     string        // path relative to the environment, such as "data"; "." is the directory itself
	Start    time.Time     // wall-clock time, UTC
	Duration time.Duration // measured by the monotonic clock; between 0 and DurationMax
	Bytes    int64         // bytes written; 0 for a sync
	Failed   bool          // the operation returned an error; how many of Bytes were written is unknown
}

// End returns the time at which the operation ended.
func (e Event) End() time.Time { return e.Start.Add(e.Duration) }

// Running describes an operation that is in progress.
type Running struct {
	Kind  Kind
	File  string
	Start time.Time
	Bytes int64
	Slow  bool // Watch.Poll has already reported the operation as hanging
}
