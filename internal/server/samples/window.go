package samples

import (
	"slices"
	"time"
)

// Sample is a value with the time at which it was read.
type Sample[T any] struct {
	At    time.Time
	Value T
}

// Window holds the samples of the last five minutes, taken every Interval. Consecutive equal
// samples are stored once. The zero value is empty.
type Window[T comparable] struct {
	runs []sampleRun[T] // oldest first
}

// sampleRun is a run of consecutive samples with the same value, taken from first to last.
type sampleRun[T comparable] struct {
	first, last time.Time
	value       T
}

// Add records a sample, and drops the samples that have become too old.
func (w *Window[T]) Add(at time.Time, value T) {
	// Extend the last run only if the value is the same and no sample was missed. The value of a
	// missed sample is unknown, so a gap ends the run. Half an Interval of jitter is tolerated.
	if n := len(w.runs); n > 0 && w.runs[n-1].value == value && at.Sub(w.runs[n-1].last).Abs() < Interval*3/2 {
		w.runs[n-1].last = at
	} else {
		w.runs = append(w.runs, sampleRun[T]{at, at, value})
	}
	firstKept := slices.IndexFunc(w.runs, func(run sampleRun[T]) bool { return at.Sub(run.last) <= retention })
	w.runs = slices.Delete(w.runs, 0, max(firstKept, len(w.runs)-samplesMax))
}

// Newest returns the last value. ok is false if there is none.
func (w *Window[T]) Newest() (value T, ok bool) {
	if len(w.runs) == 0 {
		return value, false
	}
	return w.runs[len(w.runs)-1].value, true
}

// Samples returns the samples, oldest first. A run does not store the time of each of its samples,
// so Samples reconstructs the times by stepping back from the end of the run by Interval.
func (w *Window[T]) Samples() (list []Sample[T]) {
	for _, run := range slices.Backward(w.runs) {
		for at := run.last; run.first.Sub(at) < Interval/2; at = at.Add(-Interval) {
			if len(list) == samplesMax || len(list) > 0 && list[0].At.Sub(at) > retention {
				break
			}
			list = append(list, Sample[T]{at.UTC(), run.value})
		}
	}
	slices.Reverse(list)
	return list
}
