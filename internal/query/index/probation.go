package index

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
)

// A large auto-index is on probation from the query that creates it until a second one needs it. Most
// questions are asked once, so its build yields to scans, and it is dropped after probationTime. Only the
// node that has created the index knows this, and only until the database is closed.

// The values of Index.probation.
const (
	notOnProbation int32 = iota
	onProbation
	probationEnded
)

// StartProbation puts a new auto-index on probation, unless a second query has needed it already or it
// has been dropped after a probation before.
func (x *Index) StartProbation() {
	if _, wasDropped := x.set.failedProbation.Load(x.Name()); !wasDropped {
		x.probation.CompareAndSwap(notOnProbation, onProbation)
	}
}

// EndProbation records that a query other than the one that has created the index needs it.
func (x *Index) EndProbation() {
	if x.probation.Load() != probationEnded && x.probation.Swap(probationEnded) == onProbation {
		wakeUp(x.set.builtCh) // It may now supersede others.
	}
}

func (x *Index) isOnProbation() bool { return x.probation.Load() == onProbation }

// BeginScan announces a query that reads the documents instead of an index, until EndScan is called.
func (s *Set) BeginScan() { s.scans.Add(1) }

// EndScan ends what BeginScan has announced.
func (s *Set) EndScan() { s.scans.Add(-1) }

// yieldToScans pauses the initial build for up to batchTimeMax while collection scans are running, unless a
// caller has waited for the index.
func (x *Index) yieldToScans(ctx context.Context) {
	for range batchTimeMax / scanPollInterval {
		mayYield := x.isOnProbation() && !x.isAwaited.Load() && x.set.scans.Load() > 0
		if !mayYield || x.InitialBuildDone() || x.workMemory.IsContended() || retry.Sleep(ctx, scanPollInterval) != nil {
			return
		}
	}
}

// probationLeft returns the time until x is dropped, or false if it is not on probation or not yet built.
func (x *Index) probationLeft(now time.Time) (_ time.Duration, ok bool) {
	status, _ := x.currentStatus()
	return probationTime - now.Sub(status.builtAt), x.isOnProbation() && status.initialBuildDone
}
