package backup

import (
	"context"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// targetUpload is the state of one backup in one target. Only the backup's goroutine writes to it,
// except for the results that the work function of a fanOut stores.
type leg struct {
	*destination
	*survey
	err    error // once set, the target takes no further part in the backup
	parent *archive.Backup
	draft  *draft
	result TargetResult
}

// activeUploads returns the uploads that have not failed.
func alive(legs []*leg) []*leg {
	return slices.DeleteFunc(slices.Clone(legs), func(l *leg) bool { return l.err != nil })
}

// failUploads sets err on the uploads that have not already failed.
func fail(legs []*leg, err error) {
	for _, l := range alive(legs) {
		l.err = err
	}
}

// fanOut runs the same function concurrently for several targets.
type step struct {
	cancels  map[*leg]context.CancelCauseFunc // for the uploads that have not finished
	outcomes chan outcome                     // buffered, so that no sender blocks
}

type outcome struct {
	leg *leg
	err error
}

// startFanOut starts a goroutine that calls work for each upload that has not failed. The caller
// must call wait.
func startStep(ctx context.Context, legs []*leg, work func(context.Context, *leg) error) *step {
	s := &step{cancels: map[*leg]context.CancelCauseFunc{}, outcomes: make(chan outcome, len(legs))}
	for _, l := range alive(legs) {
		own, cancel := context.WithCancelCause(ctx)
		s.cancels[l] = cancel
		go func() { s.outcomes <- outcome{l, work(own, l)} }()
	}
	return s
}

// wait waits for all goroutines and records each error in its upload. Unless waitForSlow is set, an
// upload fails with errLagging if it is still running lagMax after the first one succeeded.
func (s *step) wait(patient bool) {
	for l, cancel := range s.cancels {
		if l.err != nil { // it failed in the previous fanOut
			cancel(l.err)
		}
	}
	var late <-chan time.Time
	cut := false
	for len(s.cancels) > 0 {
		select {
		case o := <-s.outcomes:
			s.cancels[o.leg](nil)
			delete(s.cancels, o.leg)
			if cut && o.err != nil && !isSpoiled(o.err) {
				o.err = errLagging
			}
			if o.leg.err == nil {
				o.leg.err = o.err
			}
			if o.leg.err == nil && late == nil && !patient {
				late = time.After(lagMax)
			}
		case <-late:
			cut = true
			for _, cancel := range s.cancels {
				cancel(errLagging)
			}
		}
	}
}
