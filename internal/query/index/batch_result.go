package index

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/changes"
)

// publishBatch makes the outcome of a committed batch visible to waiters and subscribers. It also
// marks the index as built if the batch has caught up, and puts the index into the Error state if
// too many documents or groups have failed.
func (x *Index) publishBatch(b *batch) {
	mapped := b.nextProgress.maps.attempts - x.progress.maps.attempts
	x.set.mappedCount.Add(mapped)
	x.storedExchangeIndex = b.storedExchangeIndex
	rateErr := x.checkErrorRate(&b.nextProgress, !b.full)
	justBuilt := false
	x.updateStatus(func(s *indexStatus) {
		x.progress, x.inBatch = &b.nextProgress, false
		s.indexedEtag = max(s.indexedEtag, b.indexedEtag)
		if !b.full {
			s.indexedExchangeIndex = b.indexedExchangeIndex
		}
		s.speed.add(b.timer.last, mapped, b.timer.last.Sub(b.stats.Started))
		justBuilt = !b.full && !s.initialBuildDone
		if justBuilt {
			s.initialBuildDone, s.builtAt = true, x.set.opts.Now()
		}
		if rateErr != nil {
			s.err = rateErr
		}
	})
	if b.changed {
		x.publishEvent(changes.BatchCompleted)
	}
	if rateErr != nil {
		x.log.Warn("index marked as errored", "err", rateErr)
		x.publishEvent(changes.IndexErrored)
	}
	if justBuilt || rateErr != nil {
		x.set.wakeMaintenance()
	}
	if justBuilt {
		wakeUp(x.set.builtCh)
	}
}

// checkErrorRate returns an error if so many documents or groups have failed that the index must
// enter the Error state. complete means that the index has processed everything that exists. An
// auto-index is exempt: it has no definition to fix, and serves unrelated queries.
func (x *Index) checkErrorRate(p *progress, complete bool) error {
	maps := attemptCounts{p.maps.attempts, p.maps.failures - p.limitFailures}
	if !complete && maps.exceedsErrorRate(false) {
		// The remaining documents may all succeed.
		total, err := x.countSourceDocuments()
		if err != nil {
			x.log.Warn("error rate not checked until the next batch", "err", err)
			return nil
		}
		maps.attempts = max(maps.attempts, total)
	}
	switch {
	case x.spec.Load().automatic != nil:
	case maps.exceedsErrorRate(complete):
		return &TooManyFailuresError{Name: x.Name(), Unit: "documents", Attempts: maps.attempts, Failures: maps.failures}
	case (complete || x.InitialBuildDone()) && p.groups.exceedsErrorRate(complete):
		return &TooManyFailuresError{Name: x.Name(), Unit: "groups", Attempts: p.groups.attempts, Failures: p.groups.failures}
	}
	return nil
}

// handleLoopError handles an error that is not specific to one document, and reports whether the
// loop should retry. After a temporary error, such as a full disk, it first waits for the backoff,
// and returns false if ctx is canceled meanwhile. After any other error, it stops the index with a
// *FaultyError and returns false.
func (x *Index) handleLoopError(ctx context.Context, err error) (shouldRetry bool) {
	if fault.Of(err) == fault.Unavailable && x.env.Failed() == nil {
		if x.backoff == 0 {
			x.log.Warn("indexing paused after an error, retrying", "err", err)
		}
		shouldRetry, retryErr := x.waitToRetry(ctx)
		if retryErr == nil {
			return shouldRetry
		}
		err = retryErr
	}
	x.log.Error("indexing stopped after an error", "err", err)
	x.updateStatus(func(s *indexStatus) { s.err = &FaultyError{Name: x.Name(), Cause: err} })
	x.set.wakeMaintenance()
	x.publishEvent(changes.IndexErrored)
	return false
}

// resetSink replaces the sink and discards its buffered entries. The state of a sink is unreliable
// after a failed transaction.
func (x *Index) resetSink() (err error) {
	x.sink, err = x.openSink()
	return err
}

// mapRate is a moving average of the documents that an index maps per second, over roughly the last
// minute.
type mapRate struct {
	at        time.Time
	perSecond float64
}

// mapRateWindow is the time constant of the moving average.
const mapRateWindow = time.Minute

// add records a batch that mapped the given number of documents in elapsed and ended at now. The
// weight of the batch grows with the time since the previous one, and is at least 0.1.
func (r *mapRate) add(now time.Time, documents int64, elapsed time.Duration) {
	if documents == 0 {
		return
	}
	rate := float64(documents) / max(elapsed.Seconds(), 1e-6)
	weight := 1.0
	if !r.at.IsZero() {
		weight = min(1, (now.Sub(r.at).Seconds()+elapsed.Seconds())/mapRateWindow.Seconds()+0.1)
	}
	r.perSecond += weight * (rate - r.perSecond)
	r.at = now
}
