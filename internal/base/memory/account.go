package memory

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/spill"
)

// An Account is the memory that one request or job holds of a Budget. Its owner grows it before it
// allocates, and shrinks it when the memory is garbage. It is safe for concurrent use.
//
// A nil Account has no limit. Neither has a closed one, so work that outlives a request needs its own.
type Account struct {
	budget *Budget
	pool   *pool
	holder Holder

	hasNoTimeout       atomic.Bool
	isRefusedWhenAlone atomic.Bool

	// Budget.mu guards the fields below.
	heldBytes    int64
	waitingBytes int64
	sequence     uint64 // orders the accounts by the time since which they hold memory or wait
	isClosed     bool
}

type accountKey struct{}

// NewContext returns a context that carries a.
func NewContext(ctx context.Context, a *Account) context.Context {
	return context.WithValue(ctx, accountKey{}, a)
}

// FromContext returns the account of the request or job that ctx belongs to, or nil.
func FromContext(ctx context.Context) *Account {
	a, _ := ctx.Value(accountKey{}).(*Account)
	return a
}

// Grow reserves n more bytes, and waits if others hold them. The caller must hold nothing that
// those may need, such as the write transaction of a database.
//
// The error is a *LimitError if the account can never be that large, the cause of ctx, or a
// *BusyError. A request gets the last after requestWaitMax, or at its deadline, and a job gets it as
// RefuseWhenAlone describes. An account that holds memory also gets it if its wait would be a
// deadlock, and should release its memory before it tries again. It is therefore best to reserve
// everything in one call. Replication gets only the cause of ctx.
func (a *Account) Grow(ctx context.Context, n int64) error {
	if a == nil || n <= 0 {
		return nil
	}
	err := a.growWithHeadroom(ctx, n)
	if err == nil {
		CollectBefore(n)
	} else if IsRefusal(err) {
		a.budget.mu.Lock()
		a.budget.refusals++
		a.budget.mu.Unlock()
	}
	return err
}

func (a *Account) growOrEnqueue(n int64) (*waiter, error) {
	a.budget.mu.Lock()
	defer a.budget.mu.Unlock()
	switch {
	case a.isClosed:
		return nil, nil
	case a.exceedsLimitLocked(n):
		return nil, a.limitErrorLocked(n)
	case a.pool.canGrant(&waiter{account: a, bytes: n}, len(a.pool.waiters) > 0):
		a.growLocked(n)
		return nil, nil
	}
	a.budget.waits++
	w := &waiter{account: a, bytes: n, result: make(chan error, 1)}
	w.overdueAfter = time.Duration(1+a.pool.victims()) * overtakeAfter
	a.pool.enqueue(w)
	a.pool.update()
	return w, nil
}

func (a *Account) wait(ctx context.Context, w *waiter) error {
	overdue := time.After(w.overdueAfter)
	var timeout <-chan time.Time
	if a.holder.Kind == Replication {
		overdue = time.After(overdrawAfter)
	} else if a.hasTimeout() {
		timeout = time.After(requestWaitMax)
	}
	for {
		select {
		case err := <-w.result:
			return err
		case <-overdue:
			a.budget.mu.Lock()
			w.isOverdue = true
			a.pool.update()
			a.budget.mu.Unlock()
		case <-timeout:
			return a.cancel(w, nil)
		case <-ctx.Done():
			if timeout != nil && errors.Is(context.Cause(ctx), context.DeadlineExceeded) {
				return a.cancel(w, nil)
			}
			return a.cancel(w, context.Cause(ctx))
		}
	}
}

// cancel ends a wait with err, or with a *BusyError if err is nil. If the wait has just ended, it
// returns that result instead.
func (a *Account) cancel(w *waiter, err error) error {
	a.budget.mu.Lock()
	defer a.budget.mu.Unlock()
	if i := slices.Index(a.pool.waiters, w); i >= 0 {
		if err == nil {
			err = a.busyErrorLocked(w.bytes)
		}
		a.pool.finish(i, err)
		a.pool.update()
	}
	return <-w.result
}

// TryGrow is like Grow, but returns a *BusyError instead of waiting. It is for callers that cannot
// wait, or that can spill or end their batch instead.
func (a *Account) TryGrow(n int64) error {
	if a == nil || n <= 0 {
		return nil
	}
	if err := a.tryGrow(n); err != nil {
		return err
	}
	if !a.hasHeadroom(n) {
		return a.undoGrowth(n)
	}
	CollectBefore(n)
	return nil
}

func (a *Account) tryGrow(n int64) error {
	a.budget.mu.Lock()
	defer a.budget.mu.Unlock()
	switch {
	case a.isClosed:
		return nil
	case a.exceedsLimitLocked(n):
		return a.limitErrorLocked(n)
	case !a.pool.fitsNow(a, n):
		return a.busyErrorLocked(n)
	}
	a.growLocked(n)
	return nil
}

// ForceGrow records n bytes that are already allocated, even beyond all limits. Others then wait.
func (a *Account) ForceGrow(n int64) {
	if a == nil || n <= 0 {
		return
	}
	a.budget.mu.Lock()
	defer a.budget.mu.Unlock()
	a.growLocked(n)
}

// GrowBatch reserves memory for a batch whose size the caller can choose, and returns that size. It
// takes a quarter of what is free, within the given bounds, or minBytes while others wait. It never
// waits or fails, so minBytes must be small.
func (a *Account) GrowBatch(minBytes, maxBytes int64) int64 {
	if a == nil {
		return maxBytes
	}
	a.budget.mu.Lock()
	defer a.budget.mu.Unlock()
	n := minBytes
	if len(a.pool.waiters) == 0 {
		n = max(n, (a.pool.limitBytes-a.pool.chargedBytes)/4)
	}
	n = min(n, maxBytes)
	a.growLocked(n)
	return n
}

// Shrink releases n bytes, which the account must hold.
func (a *Account) Shrink(n int64) {
	if a == nil || n <= 0 {
		return
	}
	a.budget.mu.Lock()
	defer a.budget.mu.Unlock()
	if !a.isClosed {
		invariant.Assert(n <= a.heldBytes, "an account releases more memory than it holds")
		a.adjustLocked(-n, 0)
		a.pool.update()
	}
}

// Close releases all memory. It is idempotent.
func (a *Account) Close() {
	if a == nil {
		return
	}
	a.budget.mu.Lock()
	defer a.budget.mu.Unlock()
	a.isClosed = true
	for a.waitingBytes > 0 {
		a.pool.finish(slices.IndexFunc(a.pool.waiters, func(w *waiter) bool { return w.account == a }), context.Canceled)
	}
	if a.heldBytes > 0 {
		a.adjustLocked(-a.heldBytes, 0)
		a.pool.update()
	}
}

// HeldBytes returns the current size of the account.
func (a *Account) HeldBytes() int64 {
	if a == nil {
		return 0
	}
	a.budget.mu.Lock()
	defer a.budget.mu.Unlock()
	return a.heldBytes
}

// BytesMax returns the size above which Grow fails with a *LimitError. Limits that depend on the
// node's memory derive from it.
func (a *Account) BytesMax() int64 {
	if a == nil {
		return math.MaxInt64
	}
	return a.pool.accountBytesMax
}

// EstimateMax returns the size at which to cap a pessimistic estimate. Such an account runs nearly
// alone, so reserving more would only get work refused that may fit.
func (a *Account) EstimateMax() int64 {
	if a == nil {
		return math.MaxInt64
	}
	return min(a.pool.chargeBytesMax, a.pool.accountBytesMax)
}

func (a *Account) hasTimeout() bool { return a.holder.Kind == Request && !a.hasNoTimeout.Load() }

// DisableTimeout makes a request wait for memory until its context ends, as a job does.
func (a *Account) DisableTimeout() {
	if a != nil {
		a.hasNoTimeout.Store(true)
	}
}

// OpenSibling returns an account of another kind for the same holder, or nil if a is nil.
func (a *Account) OpenSibling(kind Kind) *Account {
	if a == nil {
		return nil
	}
	holder := a.holder
	holder.Kind = kind
	return a.budget.Open(holder)
}

// IsContended reports whether others need memory from the account's pool. A holder that can spill or
// end its batch should then do so.
func (a *Account) IsContended() bool {
	if a == nil {
		return false
	}
	a.budget.mu.Lock()
	defer a.budget.mu.Unlock()
	return len(a.pool.waiters) > 0 || a.pool.chargedBytes > a.pool.limitBytes
}

// CanSpill reports whether the account has a directory for temporary files. All accounts of a server do.
func (a *Account) CanSpill() bool { return a != nil && a.budget.spill != nil }

// CreateSpillFile returns a temporary file, which the caller must close.
func (a *Account) CreateSpillFile() (*spill.File, error) {
	if !a.CanSpill() {
		return nil, errors.New("there is no directory for temporary files")
	}
	return a.budget.spill.Create()
}

func (a *Account) growLocked(n int64) {
	if a.isClosed {
		return
	}
	a.adjustLocked(n, 0)
	if a.waitingBytes > 0 {
		a.pool.update()
	}
}

// adjustLocked adds to the bytes that the account holds, and to those that it waits for.
func (a *Account) adjustLocked(held, waiting int64) {
	b, p := a.budget, a.pool
	if a.heldBytes == 0 && a.waitingBytes == 0 {
		b.sequence++
		a.sequence = b.sequence
		b.holders[a] = struct{}{}
	}
	p.chargedBytes += p.charge(a.heldBytes+held) - p.charge(a.heldBytes)
	p.heldBytes += held
	a.heldBytes += held
	a.waitingBytes += waiting
	if a.heldBytes == 0 && a.waitingBytes == 0 {
		delete(b.holders, a)
	}
	if a == p.preferred && held < 0 && (a.heldBytes <= p.preferredBytes || p.chargedBytes <= p.limitBytes) {
		p.preferred = nil
	}
	if o := p.overdrawn; o != nil && held < 0 && (o.heldBytes <= smallAccountBytes || p.fitsNow(o, 0)) {
		p.overdrawn = nil
	}
}

func (a *Account) exceedsLimitLocked(n int64) bool {
	return n > a.pool.accountBytesMax-a.heldBytes && a.holder.Kind != Replication
}

func (a *Account) limitErrorLocked(n int64) error {
	return &LimitError{
		Holder:      a.holder,
		NeededBytes: max(n, a.heldBytes+n), // The sum can overflow.
		LimitBytes:  a.pool.accountBytesMax,
		NodeBytes:   a.budget.limitBytes,
	}
}

func (a *Account) busyErrorLocked(n int64) error {
	return &BusyError{
		Holder:      a.holder,
		NeededBytes: a.heldBytes + n,
		PoolBytes:   a.pool.limitBytes,
		NodeBytes:   a.budget.limitBytes,
	}
}
