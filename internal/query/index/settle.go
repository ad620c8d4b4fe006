package index

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/changes"
)

// publishBatch makes the outcome of a committed batch visible to waiters and subscribers.
func (x *Index) settle(b *batch) {
	done := b.next.maps.attempts - x.progress.maps.attempts
	x.set.mapped.Add(done)
	x.exchanged = b.exchanged
	failing := x.failing(&b.next, !b.full)
	built := false
	x.change(func(s *standing) {
		x.progress, x.reads = &b.next, false
		s.upto = max(s.upto, b.upto)
		if !b.full {
			s.valuesUpto = b.valuesUpto
		}
		s.speed.add(b.meter.last, done, b.meter.last.Sub(b.stats.Began))
		built = !b.full && !s.built
		if built {
			s.built, s.builtAt = true, x.set.o.Now()
		}
		if failing != nil {
			s.err = failing
		}
	})
	if b.changed {
		x.tell(changes.BatchCompleted)
	}
	if failing != nil {
		x.log.Warn("index marked as errored", "err", failing)
		x.tell(changes.IndexErrored)
	}
	if built || failing != nil {
		x.set.ringKeeper()
	}
	if built {
		ring(x.set.ripe)
	}
}

// checkErrorRate returns an error if so many documents or groups have failed that the index must
// enter the Error state. complete means that the index has processed everything that exists.
func (x *Index) failing(p *progress, complete bool) error {
	switch {
	case p.maps.isFailing(complete):
		return &FailingError{Name: x.Name(), Of: "documents", Attempts: p.maps.attempts, Failures: p.maps.failures}
	case p.groups.isFailing(complete):
		return &FailingError{Name: x.Name(), Of: "groups", Attempts: p.groups.attempts, Failures: p.groups.failures}
	}
	return nil
}

// handleLoopError handles an error that is not specific to one document. It reports whether the
// loop should retry; otherwise the index is marked as faulty.
func (x *Index) outlive(ctx context.Context, err error) (more bool) {
	if fault.Of(err) == fault.Unavailable && x.env.Failed() == nil {
		if x.waited == 0 {
			x.log.Warn("indexing paused after an error, retrying", "err", err)
		}
		more, failed := x.resumeLater(ctx)
		if failed == nil {
			return more
		}
		err = failed
	}
	x.log.Error("indexing stopped after an error", "err", err)
	x.change(func(s *standing) { s.err = &FaultyError{Name: x.Name(), Cause: err} })
	x.set.ringKeeper()
	x.tell(changes.IndexErrored)
	return false
}

// resetSink replaces the sink and discards its buffered entries. The state of a sink is unreliable
// after a failed transaction.
func (x *Index) openSinkAgain() (err error) {
	x.sink, err = x.program.openSink(x.env, x.totals)
	return err
}

// mapRate is a moving average of the documents that an index maps per second, over roughly the last
// minute.
type speed struct {
	at        time.Time
	perSecond float64
}

// mapRateWindow is the time constant of the moving average.
const speedKept = time.Minute

func (s *speed) add(now time.Time, documents int64, took time.Duration) {
	if documents == 0 {
		return
	}
	rate := float64(documents) / max(took.Seconds(), 1e-6)
	weight := 1.0
	if !s.at.IsZero() {
		weight = min(1, (now.Sub(s.at).Seconds()+took.Seconds())/speedKept.Seconds()+0.1)
	}
	s.perSecond += weight * (rate - s.perSecond)
	s.at = now
}
