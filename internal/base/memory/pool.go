package memory

import (
	"cmp"
	"math"
	"slices"
	"time"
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
	// ceilingBytes is what all accounts may hold while one of them is preferred.
	ceilingBytes int64

	heldBytes    int64
	chargedBytes int64
	waiters      []*waiter // replication first, then the oldest account first
	// overdrawn is the replication account, if any, that got memory although the pool had none.
	overdrawn *Account
	// preferred is the account, if any, that may exceed the pool to end a deadlock. It held
	// preferredBytes when it was chosen.
	preferred      *Account
	preferredBytes int64
}

// A waiter is a blocked call of Account.Grow.
type waiter struct {
	account *Account
	bytes   int64
	// isOverdue is set once the waiter no longer defers to others; see pool.canGrant.
	isOverdue    bool
	overdueAfter time.Duration
	victims      int        // the younger accounts that were refused because of a deadlock with this one
	result       chan error // buffered
}

func newPool(bytes int64) *pool {
	return &pool{limitBytes: bytes, accountBytesMax: bytes, chargeBytesMax: math.MaxInt64}
}

func newWorkPool(nodeBytes int64) *pool {
	limit := nodeBytes / 100 * workPercent
	return &pool{
		limitBytes:      limit,
		reserveBytes:    nodeBytes / reserveShare,
		accountBytesMax: nodeBytes / 100 * accountPercent,
		chargeBytesMax:  limit - limit/8,
		ceilingBytes:    nodeBytes / 100 * ceilingPercent,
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
	otherBytes := p.chargedBytes - p.charge(a.heldBytes)
	switch {
	case p.preferred == nil:
	case p.preferred == a:
		return p.heldBytes+n <= p.ceilingBytes || p.fits(a, n, otherBytes)
	case a.heldBytes+n <= smallAccountBytes: // The preferred account must not use up the reserve.
		otherBytes -= min(p.charge(p.preferred.heldBytes), max(p.ceilingBytes-p.limitBytes, 0))
	}
	return p.fits(a, n, otherBytes)
}

// canGrant reports whether w may have its memory now. isBehind says whether earlier waiters remain.
//
// An account that is about to become large defers to earlier waiters, so that a stream of such
// accounts cannot starve a larger one. It does so only until it is overdue, because the earlier
// waiter may itself depend on a holder that takes long.
//
// After a deadlock, new jobs defer even if they are small, and each victim extends the delay.
// Otherwise, jobs that retry could take back what they had to release, and none would complete.
func (p *pool) canGrant(w *waiter, isBehind bool) bool {
	a := w.account
	becomesLarge := a.heldBytes <= smallAccountBytes && a.heldBytes+w.bytes > smallAccountBytes
	isNewJob := a.holder.Kind == Job && a.heldBytes == 0
	if isBehind && !w.isOverdue && a != p.preferred && a.holder.Kind != Replication && (becomesLarge || isNewJob && p.victims() > 0) {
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

// deadlocked returns the waiters that hold memory and cannot continue even after all other accounts
// have ended, oldest first.
func (p *pool) deadlocked() []*waiter {
	// Replication always continues; see canOverdraw.
	blocked := slices.DeleteFunc(slices.Clone(p.waiters), func(w *waiter) bool {
		return w.account.heldBytes == 0 || w.account.holder.Kind == Replication
	})
	for {
		var blockedBytes int64
		for i, w := range blocked {
			if i == 0 || blocked[i-1].account != w.account {
				blockedBytes += p.charge(w.account.heldBytes)
			}
		}
		count := len(blocked)
		blocked = slices.DeleteFunc(blocked, func(w *waiter) bool {
			return p.fits(w.account, w.bytes, blockedBytes-p.charge(w.account.heldBytes))
		})
		if len(blocked) == count {
			return blocked
		}
	}
}

// breakDeadlocks makes sure that no waiters wait for each other. The oldest continues alone, with the
// memory between the pool and its ceiling. If that is not enough, younger ones are refused, as in the
// wait-die scheme (Rosenkrantz et al., 1978).
func (p *pool) breakDeadlocks() {
	for blocked := p.deadlocked(); len(blocked) > 0; blocked = p.deadlocked() {
		if p.preferred == nil {
			p.preferred = blocked[0].account
			p.preferredBytes = p.preferred.heldBytes
		}
		i := slices.IndexFunc(blocked, func(w *waiter) bool { return w.account == p.preferred })
		if i < 0 {
			return // This check is repeated when the preferred account waits or shrinks.
		}
		winner := blocked[i]
		neededBytes := winner.bytes
		for _, w := range blocked {
			neededBytes += w.account.heldBytes
		}
		if neededBytes <= p.ceilingBytes {
			return
		}
		victim := winner
		for _, w := range blocked {
			if w != winner && (victim == winner || w.account.refusalCost() <= victim.account.refusalCost()) {
				victim = w
			}
		}
		winner.victims++
		p.finish(slices.Index(p.waiters, victim), victim.account.busyErrorLocked(victim.bytes))
	}
}

// refusalCost ranks the candidates for a refusal. A small account frees little, and a request without a
// timeout has begun a stream that its client cannot simply repeat.
func (a *Account) refusalCost() int {
	switch {
	case a.heldBytes <= smallAccountBytes:
		return 2
	case a.hasNoTimeout.Load():
		return 1
	}
	return 0
}

// victims returns the highest number of accounts that were refused for the sake of one waiter.
func (p *pool) victims() (n int) {
	for _, w := range p.waiters {
		n = max(n, w.victims)
	}
	return n
}

// update must follow each change that can affect the waiters.
func (p *pool) update() {
	if len(p.waiters) > 0 {
		p.grant()
		p.breakDeadlocks()
		p.grant()
	}
}
