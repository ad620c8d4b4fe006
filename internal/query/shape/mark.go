package shape

import (
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/measure"
)

// MarkKind is a kind of change in the behavior of a shape.
type MarkKind string

// The kinds of marks.
const (
	IndexChanged MarkKind = "IndexChanged" // another index now serves the shape
	Slower       MarkKind = "Slower"       // the median duration has at least doubled
)

// Mark reports a change in the behavior of a shape.
type Mark struct {
	Kind MarkKind
	At   time.Time
	Text string
}

// window delimits the recent executions of a shape, whose median is compared with the median of all
// earlier executions.
type window struct {
	startedAt time.Time
	calls     int
	earlier   *measure.Distribution // the durations before startedAt; nil during the first window
	// baseline is the median of earlier. It is frozen while the shape is marked Slower, so that the
	// slow executions do not become the norm before the mark has been seen.
	baseline time.Duration
}

func (e *entry) updateMarks(x *Execution) {
	if index := truncate(x.Index); index != "" && index != e.index {
		if e.index != "" {
			text := truncate("The index changed from " + e.index + " to " + index + ".")
			e.indexChanged = &Mark{Kind: IndexChanged, At: x.StartedAt.UTC(), Text: text}
		}
		e.index = index
	}
	w := &e.window
	if w.calls == 0 {
		w.startedAt = x.StartedAt
	}
	w.calls++
	if w.calls >= windowCallsMin && x.StartedAt.Sub(w.startedAt) >= windowMin {
		e.closeWindow(x.StartedAt)
	}
}

// closeWindow sets or clears the mark Slower, and starts the next window.
func (e *entry) closeWindow(now time.Time) {
	w := &e.window
	if w.earlier != nil {
		recent := e.durations.Since(w.earlier)
		median := recent.Quantile(0.5)
		// Quantile rounds up to nanoseconds, so twice a median can exceed the doubled median by one.
		doubled := median >= slowerMedianMin && median >= 2*w.baseline-1
		switch {
		case !doubled, e.slower != nil && now.Sub(e.slower.At) > findingLifetime:
			e.slower = nil
		case e.slower == nil:
			text := fmt.Sprintf("The median duration rose from %v to %v.",
				w.baseline.Round(time.Microsecond), median.Round(time.Microsecond))
			e.slower = &Mark{Kind: Slower, At: now.UTC(), Text: text}
		}
	}
	if e.slower == nil {
		w.baseline = e.durations.Quantile(0.5)
	}
	w.earlier = new(e.durations)
	w.calls = 0
}
