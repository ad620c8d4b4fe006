package etl

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// tooManyFailuresError reports a transform in which too many documents fail. It pauses the task.
type sickError struct {
	transform string
	why       string // contains no document data
	advice    string
	last      string // error of the last failed document
}

func (e *sickError) Kind() fault.Kind { return fault.Invalid }

func (e *sickError) Error() string {
	return fmt.Sprintf("%s: %s. Last error: %s", e.why, e.advice, e.last)
}

// failureWindow is a sliding window of the outcomes of the most recent documents, in feed order.
type window struct {
	failed        [windowSize]bool
	seen, failing int
}

// seed fills the window with the successes of earlier runs, so that a few bad documents after a
// restart do not look like a total failure.
func (w *window) seed(processed int64) { w.seen = int(min(processed, windowSize)) }

func (w *window) add(failed bool) {
	slot := &w.failed[w.seen%windowSize]
	if *slot {
		w.failing--
	}
	if *slot = failed; failed {
		w.failing++
	}
	w.seen++
}

func (w *window) size() int { return min(w.seen, windowSize) }

// exceeds reports whether the window has at least minCount documents, and more than share of them
// failed.
func (w *window) exceeds(share float64, least int) bool {
	return w.size() >= least && float64(w.failing) > share*float64(w.size())
}

// checkFailures adds the batch's items to the window, up to the first that is not settled. It
// returns a *tooManyFailuresError if the task should pause.
func (s *session) judge(b *batch) error {
	for ; b.judged < len(b.items) && b.items[b.judged].isSettled; b.judged++ {
		// a document that keeps failing counts once
		if it := &b.items[b.judged]; it.retry == "" && (it.failure == nil || !it.hadLetter) {
			if s.window.add(it.failure != nil); it.failure != nil && s.window.exceeds(s.o.Settings.FailedThreshold, windowSize) {
				return s.mostFail()
			}
		}
	}
	if !b.hasNewLetters {
		return nil
	}
	if b.judged == len(b.items) && b.caughtUp && s.window.exceeds(s.o.Settings.FailedThreshold, windowMin) {
		return s.mostFail()
	}
	return s.checkLetterCount()
}

func (s *session) mostFail() error {
	return &sickError{
		transform: s.pipe.name, why: fmt.Sprintf("%d of the last %d documents failed in transform %s", s.window.failing, s.window.size(), s.pipe.name),
		advice: "fix the script or the destination, and resume the task to send them again", last: s.lastFailure,
	}
}

// checkDeadLetterCount returns a *tooManyFailuresError if the transform has reached its limit of
// dead letters. It counts them only when the limit may have been reached.
func (s *session) checkLetterCount() error {
	if s.room > 0 {
		return nil
	}
	counts, err := s.counter.Count(s.letters)
	if s.room = s.o.Settings.DeadLettersMax - counts.Dead; err != nil || s.room > 0 {
		return err
	}
	return &sickError{
		transform: s.pipe.name, why: fmt.Sprintf("transform %s has %d dead letters", s.pipe.name, counts.Dead),
		advice: "fix their cause or discard them, and resume the task", last: s.lastFailure,
	}
}
