package index

import (
	"context"
	"time"
)

// A commitPacer spaces out the commits of an index on a slow disk.
//
// An index that keeps up with the writes commits once for each commit of the documents. With three
// indexes, three of four syncs are then for indexes, and on a disk with few syncs a second, writes
// of documents queue behind them. A delay lets the next batch cover many changes with one sync. The
// delay is proportional to the time of the last commit, which includes the disk's queue, so it
// grows with the number of busy indexes.
type commitPacer struct {
	// skipCh has a capacity of 1. It signals that a caller is waiting for the next batch.
	skipCh chan struct{}

	// The following fields are used only by the indexing loop.

	slowCommits int           // the number of consecutive slow commits, up to slowCommitsMin
	delay       time.Duration // before the next batch
}

// beginBatch must be called before a batch takes its snapshot. That batch serves all callers that
// are already waiting.
func (p *commitPacer) beginBatch() {
	p.delay = 0
	select {
	case <-p.skipCh:
	default:
	}
}

// recordCommit sets the delay after a batch that has committed the given number of items.
func (p *commitPacer) recordCommit(items int, took time.Duration) {
	if took < slowCommitTime || items > pacedItemsMax {
		p.slowCommits = 0
		return
	}
	p.slowCommits = min(p.slowCommits+1, slowCommitsMin)
	if p.slowCommits == slowCommitsMin {
		p.delay = min(commitDelayFactor*took, commitDelayMax)
	}
}

// wait blocks until the delay has passed, skipDelay is called, or ctx is canceled.
func (p *commitPacer) wait(ctx context.Context) {
	if p.delay == 0 {
		return
	}
	select {
	case <-time.After(p.delay):
	case <-p.skipCh:
	case <-ctx.Done():
	}
}

// skipDelay lets the next batch start without a delay. Any goroutine may call it.
func (p *commitPacer) skipDelay() { wakeUp(p.skipCh) }
