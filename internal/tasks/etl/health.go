package etl

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// sickError reports a transform of which too many documents fail. It pauses the task.
type sickError struct {
	transform string
	why       string // has nothing of any document
	advice    string
	last      string // error
}

// Kind implements the fault package's contract.
func (e *sickError) Kind() fault.Kind { return fault.Invalid }

func (e *sickError) Error() string {
	return fmt.Sprintf("%s: %s. Last error: %s", e.why, e.advice, e.last)
}

// window is what has become of the last documents, in the order of the feed.
type window struct {
	failed        [windowSize]bool
	seen, failing int
}

// seed begins with the successes of earlier passes, so that a few wrong documents after a restart do not look like all.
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

// exceeds tells whether more than a share has failed, of at least so many.
func (w *window) exceeds(share float64, least int) bool {
	return w.size() >= least && float64(w.failing) > share*float64(w.size())
}

// judge adds the items of a batch to the window as far as they are settled, and returns a *sickError if the task should pause.
func (s *session) judge(b *batch) error {
	for ; b.judged < len(b.items) && b.items[b.judged].isSettled; b.judged++ {
		if it := &b.items[b.judged]; it.retry == "" && (it.failure == nil || !it.hadLetter) { // a document that keeps failing counts once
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

// checkLetterCount counts only when the limit may have been reached.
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
