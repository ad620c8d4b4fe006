package etl

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// tooManyFailuresError reports a transform in which too many documents fail. It pauses the task.
type tooManyFailuresError struct {
	transform string
	summary   string // contains no document data
	advice    string
	lastError string // error of the last failed document
}

func (e *tooManyFailuresError) Kind() fault.Kind { return fault.Invalid }

func (e *tooManyFailuresError) Error() string {
	return fmt.Sprintf("%s: %s. Last error: %s", e.summary, e.advice, e.lastError)
}

// failureWindow is a sliding window of the outcomes of the most recent documents, in feed order.
// failed is a ring buffer, added counts all documents ever added, and failures counts the true
// values in failed.
type failureWindow struct {
	failed          [windowSize]bool
	added, failures int
}

// seed fills an empty window with a success for each document processed before this call of
// Runner.Run, so that a few bad documents after a restart do not look like a total failure.
func (w *failureWindow) seed(processed int64) { w.added = int(min(processed, windowSize)) }

func (w *failureWindow) add(failed bool) {
	slot := &w.failed[w.added%windowSize]
	if *slot {
		w.failures--
	}
	if *slot = failed; failed {
		w.failures++
	}
	w.added++
}

func (w *failureWindow) size() int { return min(w.added, windowSize) }

// exceeds reports whether the window has at least minCount documents, and more than the given share
// of them failed.
func (w *failureWindow) exceeds(share float64, minCount int) bool {
	return w.size() >= minCount && float64(w.failures) > share*float64(w.size())
}

// checkFailures adds the batch's items to the window, up to the first item that is not settled. It
// returns a *tooManyFailuresError if the task should pause, which is in three cases:
//   - the window is full, and its share of failures exceeds FailedThreshold;
//   - the batch has new dead letters and reached the end of the feed, and the share exceeds the
//     threshold in a window of at least windowMin documents;
//   - the batch has new dead letters, and the transform has reached its limit of them.
func (s *session) checkFailures(b *batch) error {
	for ; b.itemsAddedToWindow < len(b.items) && b.items[b.itemsAddedToWindow].isSettled; b.itemsAddedToWindow++ {
		// Count a document that keeps failing only once: skip retries, and failures of documents
		// that already had a dead letter.
		if it := &b.items[b.itemsAddedToWindow]; it.retryFingerprint == "" && (it.failure == nil || !it.hadDeadLetter) {
			if s.window.add(it.failure != nil); it.failure != nil && s.window.exceeds(s.options.Settings.FailedThreshold, windowSize) {
				return s.failureRateError()
			}
		}
	}
	if !b.hasNewDeadLetters {
		return nil
	}
	if b.itemsAddedToWindow == len(b.items) && b.caughtUp && s.window.exceeds(s.options.Settings.FailedThreshold, windowMin) {
		return s.failureRateError()
	}
	return s.checkDeadLetterCount()
}

func (s *session) failureRateError() error {
	return &tooManyFailuresError{
		transform: s.pipe.name, summary: fmt.Sprintf("%d of the last %d documents failed in transform %s",
			s.window.failures, s.window.size(), s.pipe.name),
		advice: "fix the script or the destination, and resume the task to send them again", lastError: s.lastFailure,
	}
}

// checkDeadLetterCount returns a *tooManyFailuresError if the transform has reached its limit of
// dead letters. It counts them only when the limit may have been reached.
func (s *session) checkDeadLetterCount() error {
	if s.deadLettersLeft > 0 {
		return nil
	}
	counts, err := s.deadLetterCounter.Count(s.deadLetters)
	if s.deadLettersLeft = s.options.Settings.DeadLettersMax - counts.Dead; err != nil || s.deadLettersLeft > 0 {
		return err
	}
	return &tooManyFailuresError{
		transform: s.pipe.name, summary: fmt.Sprintf("transform %s has %d dead letters", s.pipe.name, counts.Dead),
		advice: "fix their cause or discard them, and resume the task", lastError: s.lastFailure,
	}
}
