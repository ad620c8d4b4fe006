package etl

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// State summarizes the status of a transform.
type State string

// The states.
const (
	Running  State = "Running"
	Idle     State = "Idle"     // it has nothing to do, or is waiting for its schedule
	Retrying State = "Retrying" // it is backing off after a failure
	// Paused means that the task is paused or the transform is disabled. TransformProgress.Paused
	// is narrower: it is set only on a transform whose failures paused the task.
	Paused State = "Paused"
)

// Status is the status of a transform, derived from the task's progress and this replica.
type Status struct {
	TransformProgress // unlike in the saved progress, NextTry can also be the time of the next scheduled run

	State  State
	Reason string // why the transform is not running
	Lag    feed.Lag
	// DeadLetters includes the dead letters that wait for a retry.
	DeadLetters int
	// HeldTombstones is the number of tombstones that are retained for the transform.
	HeldTombstones int64

	// Statistics of the batches that this node has sent.
	BatchSize int
	Batches   []BatchStats // the most recent batches, oldest first
}

const missedDeletesNote = "The task was more deletes behind than Replication.MaxHeldTombstones, so the " +
	"destination may keep rows of deleted documents. Empty it, and reset the task."

// Status returns the status of each transform of a task, given the task's position, which is an
// encoded Progress. It reads the database for a few milliseconds per transform.
func (r *Runner) Status(t state.OngoingTask, position string, isTaskPaused bool) ([]Status, error) {
	info, err := r.loadTaskInfo(t)
	if err != nil {
		return nil, err
	}
	list := baseStatuses(info.definition, ParseProgress(position), isTaskPaused, r.options.Now())
	for i := range list {
		s := &list[i]
		if err := r.addMetrics(t, info.sources[i], s); err != nil {
			return nil, err
		}
		if s.State == Running && s.Lag.Documents == 0 {
			s.State = Idle
		}
	}
	return list, nil
}

// SavedStatus is like Runner.Status for a node that has no replica, and so has no metrics.
func SavedStatus(t state.OngoingTask, position string, isTaskPaused bool, now time.Time) ([]Status, error) {
	d, err := ParseDefinition(t)
	return baseStatuses(d, ParseProgress(position), isTaskPaused, now), err
}

// baseStatuses returns the statuses as far as the definition and the progress determine them,
// without metrics.
func baseStatuses(d etldef.Definition, progress Progress, isTaskPaused bool, now time.Time) []Status {
	list := make([]Status, len(d.Transforms))
	for i, tr := range d.Transforms {
		s := &list[i]
		s.TransformProgress = progress.Lookup(tr.Name)
		s.Name, s.State = tr.Name, Running
		switch next := NextRun(d.Schedule(), s.TransformProgress); {
		case isTaskPaused && s.Paused:
			s.State, s.Reason, s.NextTry = Paused, s.LastError.Message, time.Time{}
		case tr.Disabled:
			s.State, s.Reason, s.NextTry = Paused, "the transform is disabled", time.Time{}
		case isTaskPaused:
			s.State, s.NextTry = Paused, time.Time{}
		case !s.NextTry.IsZero():
			s.State, s.Reason = Retrying, s.LastError.Message
		case next.After(now):
			s.State, s.NextTry = Idle, next
		}
	}
	return list
}

// addMetrics adds the metrics that this replica can compute to s.
func (r *Runner) addMetrics(t state.OngoingTask, source feed.Source, s *Status) (err error) {
	var counter *deadletter.Counter
	r.withTransformState(t.Key, s.Name, func(t *transformState) {
		s.BatchSize, s.Batches, counter = t.batchSize, slices.Clone(t.batches), &t.deadLetterCounter
	})
	counts, err := counter.Count(deadletter.List{DB: r.options.DB, Task: t.Key, Script: s.Name})
	if s.DeadLetters = counts.Dead + counts.Retrying; err != nil {
		return err
	}
	if s.Lag, err = feed.MeasureLag(r.options.DB, source, s.Position); err != nil {
		return err
	}
	retention, err := feed.ReadRetention(r.options.DB, feed.Task{Name: consumerName(t.Name, s.Name), Source: source, Position: s.Position})
	if s.HeldTombstones = retention.Tombstones; retention.MayMissDeletes || s.MayHaveMissedDeletes {
		s.Note = strings.TrimSpace(missedDeletesNote + " " + s.Note)
	}
	return err
}

// Aggregate returns the status of a task. It takes the state of the transform that most needs
// attention: a transform that has paused the task, followed by the states Retrying, Running, Idle
// and Paused. It takes the first non-empty Guarantee and Note, the sum of DeadLetters, and the
// maximum of HeldTombstones, since the transforms retain the same tombstones. Lag and the
// statistics of batches stay zero; see Runner.Lag.
func Aggregate(transforms []Status) (sum Status) {
	rank := func(s Status) int {
		if s.State == Paused && s.Paused {
			return 4
		}
		return slices.Index([]State{Paused, Idle, Running, Retrying}, s.State)
	}
	if len(transforms) == 0 {
		return sum
	}
	worst := slices.MaxFunc(transforms, func(a, b Status) int { return cmp.Compare(rank(a), rank(b)) })
	sum.State, sum.Reason, sum.NextTry = worst.State, worst.Reason, worst.NextTry
	for _, s := range transforms {
		sum.Guarantee, sum.Note = cmp.Or(sum.Guarantee, s.Guarantee), cmp.Or(sum.Note, s.Note)
		sum.DeadLetters, sum.HeldTombstones = sum.DeadLetters+s.DeadLetters, max(sum.HeldTombstones, s.HeldTombstones)
	}
	return sum
}

// Lag returns the combined backlog of a task's enabled transforms at a position.
func (r *Runner) Lag(t state.OngoingTask, position string) (sum feed.Lag, err error) {
	info, err := r.loadTaskInfo(t)
	if err != nil {
		return sum, err
	}
	progress := ParseProgress(position)
	for i, tr := range info.definition.Transforms {
		if tr.Disabled {
			continue
		}
		lag, err := feed.MeasureLag(r.options.DB, info.sources[i], progress.Lookup(tr.Name).Position)
		if err != nil {
			return sum, err
		}
		if sum.Documents, sum.AtLeast = sum.Documents+lag.Documents, sum.AtLeast || lag.AtLeast; sum.Oldest.IsZero() ||
			lag.Documents > 0 && lag.Oldest.Before(sum.Oldest) {
			sum.Oldest = lag.Oldest
		}
	}
	return sum, nil
}
