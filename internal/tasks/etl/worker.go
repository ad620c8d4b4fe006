package etl

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/tasks/backup/cron"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// worker keeps one transform going.
type worker struct {
	*pass
	pipe    *pipe
	letters deadletter.List

	pace     pace
	window   window
	failures int // sessions in a row that have ended without getting on
	rereads  int // likewise, for load.ErrChanged
}

var errNoContent = errors.New("the content of an attachment is missing on this node: put it again or delete it, or assign the task to another node")

func newWorker(p *pass, pipe *pipe, s Standing) *worker {
	w := &worker{pass: p, pipe: pipe, letters: deadletter.List{DB: p.o.DB, Task: p.task.Key, Script: pipe.name}}
	if w.isScheduled() {
		w.pace.fix(p.o.Settings.FileDocumentsMax)
	} else {
		w.pace.begin(p.o.Settings.DocumentsMax)
	}
	if !s.Paused {
		w.window.seed(s.Processed)
	}
	return w
}

func (w *worker) isScheduled() bool { return w.task.Definition.Schedule() != "" }

// run returns when ctx ends, or with a *sickError.
func (w *worker) run(ctx context.Context) error {
	for w.awaitSchedule(ctx) {
		began := w.o.Now().UTC()
		err := w.work(ctx)
		switch _, isSick := errors.AsType[*sickError](err); {
		case isSick:
			return err
		case ctx.Err() != nil:
		case err == nil: // a scheduled run has ended
			w.change(w.pipe.name, func(s *Standing) { s.RanAt = began })
			_ = w.hold.Save(ctx) // else it is saved in a few seconds
		case errors.Is(err, load.ErrChanged) && w.rereads == rereadsMax:
			_ = retry.Sleep(ctx, w.failed(errNoContent))
		case errors.Is(err, load.ErrChanged):
			w.rereads++
			w.pace.halve() // or a document that changes all the time would keep the others back
			_ = retry.Sleep(ctx, gatherTime)
		default:
			_ = retry.Sleep(ctx, w.failed(err))
		}
	}
	return ctx.Err()
}

// awaitSchedule is false if ctx has ended. The first run is due at once, and so is one that was missed.
func (w *worker) awaitSchedule(ctx context.Context) bool {
	for ctx.Err() == nil {
		wait := NextRun(w.task.Definition.Schedule(), w.standing(w.pipe.name)).Sub(w.o.Now())
		if wait <= 0 {
			return true
		}
		_ = retry.Sleep(ctx, min(wait, time.Minute)) // the clock may be set meanwhile
	}
	return false
}

// NextRun returns when a transform is due by a schedule. It is zero if it is due at any time.
func NextRun(schedule string, s Standing) time.Time {
	if s.RanAt.IsZero() {
		return time.Time{}
	}
	times, err := cron.Parse(schedule)
	if err != nil {
		return time.Time{}
	}
	return times.Next(s.RanAt, time.UTC)
}

// failed tells of an error, and returns how long to wait.
func (w *worker) failed(err error) time.Duration {
	w.failures++
	wait, now := backoff(w.failures, w.o.Settings.BackoffMax, err), w.o.Now().UTC()
	text, isNew, isOutage := message(w.task.Connection.Redact(err).Error()), false, false
	w.change(w.pipe.name, func(s *Standing) {
		if isNew = s.NextTry.IsZero(); isNew || s.LastError.Message != text {
			s.LastError = Failure{At: now, Message: text}
		}
		isOutage = !s.Outage && w.failures >= outageAfter
		s.NextTry, s.Outage = now.Add(wait), s.Outage || isOutage
	})
	if isNew {
		w.o.Logger.Warn("an ETL task cannot load, and keeps trying", "db", w.o.DB.Name(), "task", w.task.Definition.Name, "transform", w.pipe.name, "err", text)
	}
	if isOutage {
		w.o.Note(Event{Text: fmt.Sprintf("ETL task %s cannot load to %s, and keeps trying", w.task.Definition.Name, w.task.Connection.Name)})
	}
	return wait
}

// gotOn says that the destination has taken or refused documents, or has answered and needs none.
func (w *worker) gotOn() {
	var was Standing
	w.change(w.pipe.name, func(s *Standing) { was, s.NextTry, s.Outage = *s, time.Time{}, false })
	if w.failures, w.rereads = 0, 0; !was.NextTry.IsZero() {
		w.o.Logger.Info("an ETL task loads again", "db", w.o.DB.Name(), "task", w.task.Definition.Name, "transform", w.pipe.name)
	}
	if was.Outage {
		w.o.Note(Event{Text: fmt.Sprintf("ETL task %s loads to %s again", w.task.Definition.Name, w.task.Connection.Name), Recovered: true})
	}
}

// nextNumber returns that of the next load in this term.
func (w *worker) nextNumber() (n uint64) {
	w.withTrace(w.task.Key, w.pipe.name, func(t *trace) {
		if t.term != w.term {
			t.term, t.number = w.term, 0
		}
		t.number++
		n = t.number
	})
	return n
}
