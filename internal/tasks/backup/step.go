package backup

import (
	"context"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// leg is one backup on its way into one target. Only the goroutine of the backup writes to it, but for what a step says.
type leg struct {
	*destination
	*survey
	err    error // it takes no further part
	parent *archive.Backup
	draft  *draft
	result TargetResult
}

func alive(legs []*leg) []*leg {
	return slices.DeleteFunc(slices.Clone(legs), func(l *leg) bool { return l.err != nil })
}

// fail ends the legs that have not failed for a reason of their own.
func fail(legs []*leg, err error) {
	for _, l := range alive(legs) {
		l.err = err
	}
}

// step is the same work in several targets at once.
type step struct {
	cancels  map[*leg]context.CancelCauseFunc // of those that have not answered
	outcomes chan outcome                     // has room for all
}

type outcome struct {
	leg *leg
	err error
}

// startStep begins work for each leg that has not failed. Call wait.
func startStep(ctx context.Context, legs []*leg, work func(context.Context, *leg) error) *step {
	s := &step{cancels: map[*leg]context.CancelCauseFunc{}, outcomes: make(chan outcome, len(legs))}
	for _, l := range alive(legs) {
		own, cancel := context.WithCancelCause(ctx)
		s.cancels[l] = cancel
		go func() { s.outcomes <- outcome{l, work(own, l)} }()
	}
	return s
}

// wait notes in each leg whether it failed. Unless it is patient, a leg fails with errLagging if it needs lagMax longer than one that succeeds.
func (s *step) wait(patient bool) {
	for l, cancel := range s.cancels {
		if l.err != nil { // in the step before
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
