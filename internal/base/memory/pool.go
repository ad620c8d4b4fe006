package memory

import (
	"cmp"
	"slices"
)

// A pool is a share of a Budget, with the accounts that wait for it. Budget.mu guards it.
type pool struct {
	limitBytes int64
	// reserveBytes lies above limitBytes. Small accounts may use half of it, and replication all.
	reserveBytes    int64
	accountBytesMax int64
	// chargeBytesMax is the most that one account counts against the pool. An account can thus be
	// larger than the pool, but only one at a time, and only while the others hold little.
	chargeBytesMax int64

	chargedBytes int64
	waiters      []*waiter // replication first, then the oldest account first
	// overdrawn is the replication account, if any, that got memory although the pool had none.
	overdrawn *Account
}

// A waiter is a blocked call of Account.Grow.
type waiter struct {
	account *Account
	bytes   int64
	// isOverdue is set once the waiter no longer defers to others; see pool.canGrant.
	isOverdue bool
	result    chan error // buffered
}

func newPool(bytes int64) *pool {
	return &pool{limitBytes: bytes, accountBytesMax: bytes, chargeBytesMax: bytes}
}

func newWorkPool(nodeBytes int64) *pool {
	limit := nodeBytes / 100 * workPercent
	return &pool{
		limitBytes:      limit,
		reserveBytes:    nodeBytes / reserveShare,
		accountBytesMax: nodeBytes / 100 * accountPercent,
		chargeBytesMax:  limit - limit/8,
	}
}

func (p *pool) charge(heldBytes int64) int64 { return min(heldBytes, p.chargeBytesMax) }

// fits reports whether a can grow by n bytes while the other accounts are charged otherBytes.
func (p *pool) fits(a *Account, n, otherBytes int64) bool {
	limit := p.limitBytes
	switch {
	case a.holder.Kind == Replication:
		limit += p.reserveBytes
	case a.heldBytes+n <= smallAccountBytes:
		limit += p.reserveBytes / 2
	}
	return otherBytes+p.charge(a.heldBytes+n) <= limit
}

func (p *pool) fitsNow(a *Account, n int64) bool {
	return p.fits(a, n, p.chargedBytes-p.charge(a.heldBytes))
}

// canGrant reports whether w may have its memory now. isBehind says whether earlier waiters remain.
//
// An account that is about to become large defers to earlier waiters, so that a stream of such
// accounts cannot starve a larger one. It does so only until it is overdue, because the earlier
// waiter may itself depend on a holder that takes long.
func (p *pool) canGrant(w *waiter, isBehind bool) bool {
	a := w.account
	becomesLarge := a.heldBytes <= smallAccountBytes && a.heldBytes+w.bytes > smallAccountBytes
	if isBehind && becomesLarge && !w.isOverdue && a.holder.Kind != Replication {
		return false
	}
	return p.fitsNow(a, w.bytes)
}

// canOverdraw reports whether w gets its memory although the pool has none. The holders may be
// waiting for replication, even through another node, where the pool cannot see it.
func (p *pool) canOverdraw(w *waiter) bool {
	isAvailable := p.overdrawn == nil && w.isOverdue
	return w.account.holder.Kind == Replication && (isAvailable || p.overdrawn == w.account)
}

func (p *pool) enqueue(w *waiter) {
	w.account.adjustLocked(0, w.bytes)
	position := func(w *waiter) uint64 {
		if w.account.holder.Kind == Replication {
			return 0
		}
		return w.account.sequence
	}
	i, _ := slices.BinarySearchFunc(p.waiters, position(w)+1, func(other *waiter, target uint64) int {
		return cmp.Compare(position(other), target)
	})
	p.waiters = slices.Insert(p.waiters, i, w)
}

// finish ends the wait of waiter i. If err is nil, the waiter gets its memory.
func (p *pool) finish(i int, err error) {
	w := p.waiters[i]
	p.waiters = slices.Delete(p.waiters, i, i+1)
	if err == nil {
		w.account.adjustLocked(w.bytes, 0)
	}
	w.account.adjustLocked(0, -w.bytes)
	w.result <- err
}

// grant gives memory to all waiters that can have it.
func (p *pool) grant() {
	for i := 0; i < len(p.waiters); {
		switch w := p.waiters[i]; {
		case w.account.exceedsLimitLocked(w.bytes): // Another goroutine has grown the account.
			p.finish(i, w.account.limitErrorLocked(w.bytes))
		case p.canGrant(w, i > 0):
			p.finish(i, nil)
		case p.canOverdraw(w):
			p.overdrawn = w.account
			p.finish(i, nil)
		default:
			i++
		}
	}
}

// breakDeadlocks refuses waiters until one of those that hold memory can continue, at the latest
// when all running accounts have ended. That waiter then either ends or waits again, which repeats
// this check, so holders never wait for each other. As in the wait-die scheme (Rosenkrantz et al.,
// 1978), the youngest is refused, and the oldest always completes.
func (p *pool) breakDeadlocks() {
	for {
		var holders []*waiter
		var blockedBytes int64
		for _, w := range p.waiters {
			// Replication always continues; see canOverdraw.
			if w.account.heldBytes == 0 || w.account.holder.Kind == Replication {
				continue
			}
			if len(holders) == 0 || holders[len(holders)-1].account != w.account {
				blockedBytes += p.charge(w.account.heldBytes)
			}
			holders = append(holders, w)
		}
		canContinue := func(w *waiter) bool {
			return p.fits(w.account, w.bytes, blockedBytes-p.charge(w.account.heldBytes))
		}
		if len(holders) == 0 || slices.ContainsFunc(holders, canContinue) {
			return
		}
		youngest := holders[len(holders)-1]
		p.finish(slices.Index(p.waiters, youngest), youngest.account.busyErrorLocked(youngest.bytes))
	}
}

// update must follow each change that can affect the waiters.
func (p *pool) update() {
	if len(p.waiters) > 0 {
		p.grant()
		p.breakDeadlocks()
		p.grant()
	}
}
