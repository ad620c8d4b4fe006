package pacing

import (
	"context"
	"sync/atomic"
	"time"
)

// A Pacer spaces out the commits of one index, so that each covers many changes.
//
// An index that keeps up with the writes commits once for each commit of the documents. Most of a
// small commit's cost is fixed: it copies a few pages, and may sync the disk. A Pacer adds a delay
// between batches in two cases:
//
//   - Writes are sustained. The delay then grows with the number of indexes, so that their total
//     rate of commits stays about the same. A recently queried index has the shortest delay.
//   - The disk is slow, and writes of documents would queue behind the syncs of the indexes. The
//     delay is then proportional to the time of the last commit, which includes the disk's queue.
//
// Any goroutine may call SkipDelay and ShortenDelay. The other methods belong to the indexing loop.
type Pacer struct {
	skipCh, shortenCh chan struct{} // capacity 1
	isPostponed       atomic.Bool   // the next commit has been delayed by more than delayMin

	slowCommits int // the number of consecutive slow commits, up to slowCommitsMin
	// A streak is a series of commits without a pause in the writes, and without a waiting caller.
	streakCommits   int
	streakStart     time.Time
	lastCommit      time.Time
	lastQuery       time.Time
	idleTime        time.Duration // from lastCommit to the start of the current batch
	delay, delayMin time.Duration // before the next batch, without and with ShortenDelay
}

// NewPacer returns a Pacer without a delay.
func NewPacer() *Pacer {
	return &Pacer{skipCh: make(chan struct{}, 1), shortenCh: make(chan struct{}, 1)}
}

// BeginBatch must be called before a batch takes its snapshot. That batch serves all callers that
// are already waiting.
func (p *Pacer) BeginBatch() {
	p.delay, p.delayMin = 0, 0
	p.pollQueries()
	p.idleTime = time.Since(p.lastCommit)
	if tryReceive(p.skipCh) || p.idleTime > 2*sustainedDelayMax {
		p.streakCommits = 0
	}
}

// EndBatch must be called once a batch has committed, has failed, or was skipped.
func (p *Pacer) EndBatch() { p.isPostponed.Store(false) }

// RecordCommit sets the delay after a batch that has committed the given number of items, in a
// database with the given number of indexes.
func (p *Pacer) RecordCommit(items, indexes int) {
	now := time.Now()
	p.lastCommit = now
	if p.streakCommits == 0 || p.idleTime > time.Duration(items)*sustainedIntervalMax {
		p.streakCommits, p.streakStart = 0, now
	}
	p.streakCommits = min(p.streakCommits+1, sustainedCommitsMin)
	if p.IsDelaying() {
		p.delayMin = delayPerIndex
		p.delay = min(time.Duration(max(indexes, 1))*delayPerIndex, sustainedDelayMax)
	}
}

// IsDelaying reports whether batches are being delayed because writes are sustained. If so, no caller
// has waited for the index recently.
func (p *Pacer) IsDelaying() bool {
	return p.streakCommits == sustainedCommitsMin && p.lastCommit.Sub(p.streakStart) >= sustainedTimeMin
}

// RecordDiskWait extends the delay if the disk is slow. The caller calls it after RecordCommit, for
// a commit that has waited for the disk.
func (p *Pacer) RecordDiskWait(items int, took time.Duration) {
	p.slowCommits = min(p.slowCommits+1, slowCommitsMin)
	if took < slowCommitTime || items > slowItemsMax {
		p.slowCommits = 0
	}
	if p.slowCommits == slowCommitsMin {
		p.delayMin = min(slowDelayFactor*took, slowDelayMax)
		p.delay = max(p.delay, p.delayMin)
	}
}

// Wait blocks until the delay has passed, or ctx is canceled.
func (p *Pacer) Wait(ctx context.Context) {
	if p.sleep(ctx, p.delayMin, nil) && p.delay > p.delayMin && !p.pollQueries() {
		p.isPostponed.Store(true)
		p.sleep(ctx, p.delay-p.delayMin, p.shortenCh)
	}
}

// pollQueries takes the signal of ShortenDelay, and reports whether the index was queried recently.
func (p *Pacer) pollQueries() bool {
	if tryReceive(p.shortenCh) {
		p.lastQuery = time.Now()
	}
	return time.Since(p.lastQuery) < recentQueryTime
}

// sleep reports whether it has slept for all of d.
func (p *Pacer) sleep(ctx context.Context, d time.Duration, queried <-chan struct{}) bool {
	if d == 0 {
		return true
	}
	select {
	case <-time.After(d):
		return true
	case <-p.skipCh:
		p.streakCommits = 0
	case <-queried:
		p.lastQuery = time.Now()
	case <-ctx.Done():
	}
	return false
}

// SkipDelay lets the next batch start immediately, for a caller that waits for it.
func (p *Pacer) SkipDelay() { trySend(p.skipCh) }

// ShortenDelay lets the next batch start soon, because the index is being queried. It reports whether
// the index is already further behind than a queried one would be.
func (p *Pacer) ShortenDelay() (isBehind bool) {
	trySend(p.shortenCh)
	return p.isPostponed.Load()
}

func trySend(ch chan<- struct{}) bool {
	select {
	case ch <- struct{}{}:
		return true
	default:
		return false
	}
}

func tryReceive(ch <-chan struct{}) bool {
	select {
	case <-ch:
		return true
	default:
		return false
	}
}
