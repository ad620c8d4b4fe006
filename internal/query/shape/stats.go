package shape

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/measure"
)

// Counters holds sums over the executions of a shape; see Execution.
type Counters struct {
	Calls      int64
	Errors     int64
	Results    int64
	Scanned    int64
	Skipped    int64
	StaleCalls int64 // calls that read a stale index
	Waits      int64 // calls that waited longer than staleWaitMax for a stale index
	HintCalls  int64 // calls that had a hint
}

// HintCount counts the executions of a shape that had a hint of one kind.
type HintCount struct {
	Kind       string
	Calls      int64
	LastSeenAt time.Time
}

// Stats holds the statistics of a shape.
type Stats struct {
	Shape *Shape
	Counters
	TotalSeconds  float64
	P50, P99, Max time.Duration // the percentiles are at most 19% too high
	LastCalledAt  time.Time
	LastError     string // the kind of the latest error; empty if there was none
	Index         string // the index that the shape read last; empty if it read none
	Marks         []Mark
	Advice        []Advice
	Hints         []HintCount // in the order of their first occurrence
}

// entry is the state of a shape in a Table, whose mutex guards it.
type entry struct {
	shape        *Shape // never reassigned
	counters     Counters
	durations    measure.Distribution
	longest      time.Duration
	lastCalledAt time.Time
	lastError    string
	index        string
	window       window
	indexChanged *Mark
	slower       *Mark
	advice       []Advice // at most one of each kind; Text is empty if the kind cannot help the shape
	hints        []HintCount
}

func (e *entry) count(x *Execution) {
	c := &e.counters
	c.Calls++
	c.Results += x.Results
	c.Scanned += x.Scanned
	c.Skipped += x.Skipped
	if x.Stale {
		c.StaleCalls++
	}
	if x.StaleWait > staleWaitMax {
		c.Waits++
	}
	if len(x.HintKinds) > 0 {
		c.HintCalls++
	}
	for _, kind := range x.HintKinds {
		e.addHints(HintCount{Kind: kind, Calls: 1, LastSeenAt: x.StartedAt.UTC()})
	}
	if x.Err != nil {
		c.Errors++
		e.lastError = errorKind(x.Err)
	}
	e.durations.Observe(x.Duration)
	e.longest = max(e.longest, x.Duration)
	e.lastCalledAt = x.StartedAt
}

// addHints adds count to the count of its kind.
func (e *entry) addHints(count HintCount) {
	i := slices.IndexFunc(e.hints, func(other HintCount) bool { return other.Kind == count.Kind })
	if i < 0 {
		e.hints = append(e.hints, count)
		return
	}
	e.hints[i].Calls += count.Calls
	if count.LastSeenAt.After(e.hints[i].LastSeenAt) {
		e.hints[i].LastSeenAt = count.LastSeenAt
	}
}

// merge adds the counts of other to e.
func (e *entry) merge(other *entry) {
	c := &e.counters
	c.Calls += other.counters.Calls
	c.Errors += other.counters.Errors
	c.Results += other.counters.Results
	c.Scanned += other.counters.Scanned
	c.Skipped += other.counters.Skipped
	c.StaleCalls += other.counters.StaleCalls
	c.Waits += other.counters.Waits
	c.HintCalls += other.counters.HintCalls
	for _, count := range other.hints {
		e.addHints(count)
	}
	e.durations.Merge(&other.durations)
	e.longest = max(e.longest, other.longest)
	if other.lastCalledAt.After(e.lastCalledAt) {
		e.lastCalledAt = other.lastCalledAt
	}
}

// stats returns the statistics of e, without marks and advice from before cutoff.
func (e *entry) stats(cutoff time.Time) Stats {
	s := Stats{
		Shape:        e.shape,
		Counters:     e.counters,
		TotalSeconds: e.durations.SumSeconds,
		P50:          min(e.durations.Quantile(0.5), e.longest),
		P99:          min(e.durations.Quantile(0.99), e.longest),
		Max:          e.longest,
		LastCalledAt: e.lastCalledAt,
		LastError:    e.lastError,
		Index:        e.index,
		Advice:       e.adviceSince(cutoff),
		Hints:        slices.Clone(e.hints),
	}
	for _, mark := range [...]*Mark{e.indexChanged, e.slower} {
		if mark != nil && !mark.At.Before(cutoff) {
			s.Marks = append(s.Marks, *mark)
		}
	}
	return s
}

// errorKind describes err without its message, which can quote the query or a document.
func errorKind(err error) string {
	switch {
	case err == nil:
		return ""
	case errors.Is(err, context.Canceled):
		return "canceled"
	}
	return fault.Of(err).String()
}
