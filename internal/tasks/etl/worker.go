package etl

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/cron"
	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// worker runs one transform, and starts a new session after each failure.
type worker struct {
	*taskRun
	pipe        *pipeline
	deadLetters deadletter.List

	sizer    batchSizer
	window   failureWindow
	failures int // sessions that have failed since the last recordSuccess
	rereads  int // consecutive sessions that ended with load.ErrAttachmentChanged
}

// errNoContent is reported in place of load.ErrAttachmentChanged once that has occurred rereadsMax
// times in a row.
var errNoContent = errors.New("the content of an attachment is missing on this node: put it again or delete it, or assign the task to another node")

// newWorker returns the worker for a transform. Its failure window starts with the documents that
// the transform has already processed, as successes, unless this transform paused the task: then
// the window starts empty, so that old successes do not hide new failures.
func newWorker(run *taskRun, pipe *pipeline, progress TransformProgress) *worker {
	w := &worker{taskRun: run, pipe: pipe, deadLetters: deadletter.List{DB: run.options.DB, Task: run.task.Key, Script: pipe.name}}
	if w.isScheduled() {
		w.sizer.initFixed(run.options.Settings.FileDocumentsMax)
	} else {
		w.sizer.initAdaptive(run.options.Settings.DocumentsMax)
	}
	if !progress.Paused {
		w.window.seed(progress.Processed)
	}
	return w
}

func (w *worker) isScheduled() bool { return w.task.Definition.Schedule() != "" }

// run runs sessions until ctx is done or too many documents fail. It returns ctx.Err() or a
// *tooManyFailuresError.
func (w *worker) run(ctx context.Context) error {
	for w.awaitSchedule(ctx) {
		start := w.options.Now().UTC()
		err := w.runSession(ctx)
		switch _, isTooMany := errors.AsType[*tooManyFailuresError](err); {
		case isTooMany:
			return err
		case ctx.Err() != nil:
		case err == nil: // a scheduled run has finished
			w.updateProgress(w.pipe.name, func(s *TransformProgress) { s.RanAt = start })
			_ = w.ownership.Save(ctx) // if this fails, the progress is saved within a few seconds anyway
		case errors.Is(err, load.ErrAttachmentChanged) && w.rereads == rereadsMax:
			_ = retry.Sleep(ctx, w.recordFailure(errNoContent))
		case errors.Is(err, load.ErrAttachmentChanged):
			w.rereads++
			w.sizer.halve() // a smaller batch keeps a constantly changing document from holding back the others
			_ = retry.Sleep(ctx, batchIntervalMin)
		default:
			_ = retry.Sleep(ctx, w.recordFailure(err))
		}
	}
	return ctx.Err()
}

// awaitSchedule waits until the next scheduled run is due, and returns false if ctx is done. The
// first run is due immediately, and so is a missed one. For a task without a schedule,
// awaitSchedule does not wait.
func (w *worker) awaitSchedule(ctx context.Context) bool {
	for ctx.Err() == nil {
		wait := NextRun(w.task.Definition.Schedule(), w.transformProgress(w.pipe.name)).Sub(w.options.Now())
		if wait <= 0 {
			return true
		}
		_ = retry.Sleep(ctx, min(wait, time.Minute)) // the clock may be adjusted in the meantime
	}
	return false
}

// NextRun returns when a transform is next due according to a schedule. It returns zero if the
// transform may run at any time.
func NextRun(schedule string, s TransformProgress) time.Time {
	if s.RanAt.IsZero() {
		return time.Time{}
	}
	timetable, err := cron.Parse(schedule)
	if err != nil {
		return time.Time{}
	}
	return timetable.Next(s.RanAt, time.UTC)
}

// recordFailure records an error in the progress, and returns how long to back off. It logs only
// the first of consecutive failures, and raises an event once there have been outageFailuresMin of
// them.
func (w *worker) recordFailure(err error) time.Duration {
	w.failures++
	wait, now := backoff(w.failures, w.options.Settings.BackoffMax, err), w.options.Now().UTC()
	text, isFirstFailure, isNewOutage := truncateMessage(w.task.Connection.Redact(err).Error()), false, false
	w.updateProgress(w.pipe.name, func(s *TransformProgress) {
		if isFirstFailure = s.NextTry.IsZero(); isFirstFailure || s.LastError.Message != text {
			s.LastError = Failure{At: now, Message: text}
		}
		isNewOutage = !s.Outage && w.failures >= outageFailuresMin
		s.NextTry, s.Outage = now.Add(wait), s.Outage || isNewOutage
	})
	if isFirstFailure {
		w.options.Logger.Warn("ETL task failed to load and will retry", "db", w.options.DB.Name(), "task", w.task.Definition.Name,
			"transform", w.pipe.name, "err", text)
	}
	if isNewOutage {
		w.options.OnEvent(Event{
			Text: fmt.Sprintf("ETL task %s cannot load to %s, and keeps trying", w.task.Definition.Name, w.task.Connection.Name),
		})
	}
	return wait
}

// recordSuccess clears the failure state. Call it when the destination has accepted or refused
// documents, or is reachable and needs none.
func (w *worker) recordSuccess() {
	var previous TransformProgress
	w.updateProgress(w.pipe.name, func(s *TransformProgress) { previous, s.NextTry, s.Outage = *s, time.Time{}, false })
	if w.failures, w.rereads = 0, 0; !previous.NextTry.IsZero() {
		w.options.Logger.Info("ETL task resumed loading", "db", w.options.DB.Name(), "task", w.task.Definition.Name, "transform", w.pipe.name)
	}
	if previous.Outage {
		w.options.OnEvent(Event{
			Text: fmt.Sprintf("ETL task %s loads to %s again", w.task.Definition.Name, w.task.Connection.Name), Recovered: true,
		})
	}
}

// nextLoadNumber returns the number of the next load in this term.
func (w *worker) nextLoadNumber() (n uint64) {
	w.withTransformState(w.task.Key, w.pipe.name, func(t *transformState) {
		if t.term != w.term {
			t.term, t.loadNumber = w.term, 0
		}
		t.loadNumber++
		n = t.loadNumber
	})
	return n
}
