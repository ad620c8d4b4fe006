package server

import (
	"slices"
	"time"
)

// Sample is a value with the time at which it was read.
type Sample[T any] struct {
	At    time.Time
	Value T
}

// recent has the samples of the last historyKept, taken every momentEvery. Equal ones in a row are stored once. The zero value is empty.
type recent[T comparable] struct {
	runs []sampleRun[T] // oldest first
}

type sampleRun[T comparable] struct {
	first, last time.Time
	value       T
}

// add notes a sample, and forgets those that have become too old.
func (r *recent[T]) add(at time.Time, value T) {
	// Where a sample was missed nobody knows the value, so the run ends.
	if n := len(r.runs); n > 0 && r.runs[n-1].value == value && at.Sub(r.runs[n-1].last).Abs() < momentEvery*3/2 {
		r.runs[n-1].last = at
	} else {
		r.runs = append(r.runs, sampleRun[T]{at, at, value})
	}
	kept := slices.IndexFunc(r.runs, func(run sampleRun[T]) bool { return at.Sub(run.last) <= historyKept })
	r.runs = slices.Delete(r.runs, 0, max(kept, len(r.runs)-historySamplesMax))
}

// newest returns the last value; ok is false if there is none.
func (r *recent[T]) newest() (value T, ok bool) {
	if len(r.runs) == 0 {
		return value, false
	}
	return r.runs[len(r.runs)-1].value, true
}

// samples returns them oldest first.
func (r *recent[T]) samples() (list []Sample[T]) {
	for _, run := range slices.Backward(r.runs) {
		for at := run.last; run.first.Sub(at) < momentEvery/2; at = at.Add(-momentEvery) {
			if len(list) == historySamplesMax || len(list) > 0 && list[0].At.Sub(at) > historyKept {
				break
			}
			list = append(list, Sample[T]{at.UTC(), run.value})
		}
	}
	slices.Reverse(list)
	return list
}
