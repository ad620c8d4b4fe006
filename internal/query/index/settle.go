package index

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/changes"
)

// settle makes what a batch has committed known.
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

// failing returns why the index is to be marked as failing; nil when too few documents and groups have failed. complete: all there are have been tried.
func (x *Index) failing(p *progress, complete bool) error {
	switch {
	case p.maps.isFailing(complete):
		return &FailingError{Name: x.Name(), Of: "documents", Attempts: p.maps.attempts, Failures: p.maps.failures}
	case p.groups.isFailing(complete):
		return &FailingError{Name: x.Name(), Of: "groups", Attempts: p.groups.attempts, Failures: p.groups.failures}
	}
	return nil
}

// outlive decides what becomes of the loop after an error that is no document's fault. more says to try again.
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

// openSinkAgain forgets what was gathered: what a sink knows after a transaction that failed is not to be trusted.
func (x *Index) openSinkAgain() (err error) {
	x.sink, err = x.program.openSink(x.env, x.totals)
	return err
}

// speed is how fast an index maps, as a mean over the last minute or so.
type speed struct {
	at        time.Time
	perSecond float64
}

// speedKept is the time after which the figures before count a third.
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
