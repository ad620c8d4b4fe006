package pacing

import (
	"context"
	"sync/atomic"
	"time"
)

// A Budget keeps the memory of a database's indexes from growing with their number. It limits the
// large batches that run at once, and the memory that all indexes retain between their batches. It
// also limits the postponed batches and the map workers that run at once. It is safe for concurrent use.
type Budget struct {
	slots         chan struct{} // holds one element for each large batch
	turns         chan struct{} // holds one element for each postponed batch
	workers       chan struct{} // holds one element for each map worker
	bytesMax      int64
	retainedBytes atomic.Int64
	indexBytes    atomic.Int64 // the total size of the indexes; see Account.Share
}

// NewBudget returns a Budget for the given number of large batches, of spare cores, and of retained bytes.
func NewBudget(slots, spareCores int, bytesMax int64) *Budget {
	return &Budget{
		slots: make(chan struct{}, max(slots, slotsMin)), turns: make(chan struct{}, max(spareCores, 1)),
		workers: make(chan struct{}, spareCores), bytesMax: bytesMax,
	}
}

// An Account is the part of a Budget that one index uses. It belongs to the indexing loop.
type Account struct {
	budget        *Budget
	hasSlot       bool
	hasTurn       bool
	needsSlot     bool // the last batch has ended early for lack of a slot
	mustWait      bool // the next step of the index cannot run without a slot
	retainedBytes int64
	indexBytes    int64
}

// NewAccount returns an empty Account, which the caller must close.
func (b *Budget) NewAccount() *Account { return &Account{budget: b} }

// TryAcquireSlot reports whether the current batch may become large. If not, the batch should end,
// and WaitForSlot will block before the next one. A small batch thus never waits, and a waiting
// index holds no snapshot. A nil Account needs no slot.
func (a *Account) TryAcquireSlot() bool {
	if a == nil {
		return true
	}
	a.hasSlot = a.hasSlot || trySend(a.budget.slots)
	a.needsSlot, a.mustWait = !a.hasSlot, false
	return a.hasSlot
}

// TryAcquireWorker reports whether the current batch may start one more goroutine for its maps. A nil Account may
// not.
func (a *Account) TryAcquireWorker() bool { return a != nil && trySend(a.budget.workers) }

// ReleaseWorkers releases n workers of TryAcquireWorker.
func (a *Account) ReleaseWorkers(n int) {
	for range n {
		<-a.budget.workers
	}
}

// NeedsSlot reports whether WaitForSlot may block.
func (a *Account) NeedsSlot() bool { return a.needsSlot }

// RequireSlot is like TryAcquireSlot, for work that cannot be done in small batches. A waiting caller
// then does not end WaitForSlot.
func (a *Account) RequireSlot() bool {
	a.mustWait = !a.TryAcquireSlot()
	return a.hasSlot
}

// WaitForSlot waits for a slot if the last batch lacked one. Indexes get slots in order of arrival.
// The wait ends early if a caller waits for the index (Pacer.SkipDelay). The index then runs small
// batches.
func (a *Account) WaitForSlot(ctx context.Context, p *Pacer) {
	if !a.needsSlot {
		return
	}
	skipCh := p.skipCh
	if a.mustWait {
		skipCh = nil
	}
	select {
	case a.budget.slots <- struct{}{}:
		a.hasSlot, a.needsSlot = true, false
	case <-skipCh:
	case <-ctx.Done():
	}
}

// WaitForTurn keeps the postponed batches of many indexes, whose delays end together, from taking all cores from
// the requests. It waits for at most turnWaitMax, and not while the index is queried or a caller waits for it.
func (a *Account) WaitForTurn(ctx context.Context, p *Pacer) {
	if !p.isPostponed.Load() || p.streakCommits == 0 || p.pollQueries() {
		return
	}
	select {
	case a.budget.turns <- struct{}{}:
		a.hasTurn = true
	case <-time.After(turnWaitMax):
	case <-p.skipCh:
		p.streakCommits = 0
	case <-p.shortenCh:
		p.lastQuery = time.Now()
	case <-ctx.Done():
	}
}

// ReleaseSlot releases the account's slot and its turn, if it has them.
func (a *Account) ReleaseSlot() {
	if a.hasTurn {
		<-a.budget.turns
		a.hasTurn = false
	}
	if a.hasSlot {
		<-a.budget.slots
		a.hasSlot = false
	}
}

// Retain reports whether the index may keep the given memory until its next batch. It may not if
// the budget is exceeded, the index has more than an equal share among the given number of indexes,
// and the other indexes need memory too. The caller must then release all of that memory.
func (a *Account) Retain(bytes int64, indexes int) bool {
	total, bytesMax := a.setRetained(bytes), a.budget.bytesMax
	if total <= bytesMax || bytes*int64(indexes) <= bytesMax || total-bytes <= bytesMax/minorShareDivisor {
		return true
	}
	a.setRetained(0)
	return false
}

// Share records the size of the index, and returns the part of amount that corresponds to its part
// of the total size of all indexes.
func (a *Account) Share(amount, indexBytes int64) int64 {
	total := a.setIndexBytes(indexBytes)
	if total == 0 {
		return 0
	}
	return int64(float64(amount) * float64(indexBytes) / float64(total))
}

// Close returns everything to the budget.
func (a *Account) Close() {
	a.ReleaseSlot()
	a.setRetained(0)
	a.setIndexBytes(0)
}

// setIndexBytes returns the new total of all accounts.
func (a *Account) setIndexBytes(bytes int64) int64 {
	total := a.budget.indexBytes.Add(bytes - a.indexBytes)
	a.indexBytes = bytes
	return total
}

// setRetained returns the new total of all accounts.
func (a *Account) setRetained(bytes int64) int64 {
	total := a.budget.retainedBytes.Add(bytes - a.retainedBytes)
	a.retainedBytes = bytes
	return total
}
