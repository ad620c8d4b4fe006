package client

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/rookerydb/rookery/client/internal/wiretime"
)

// LockOptions configures a [Lock]. The zero value selects the defaults.
type LockOptions struct {
	// Lease is how long the lock remains held after its holder stops renewing it. Zero means 15
	// seconds, and the minimum is 100 milliseconds. A shorter lease frees the lock sooner after a
	// crash, but makes the holder more likely to lose the lock during a brief outage.
	Lease time.Duration
	// Holder is an optional description of the holder, such as a host name. It is informational
	// only, and does not affect which process gets the lock.
	Holder string
}

// A Lock is a distributed lock: among all processes that use the database, at most one holds it at
// a time. It is renewed in the background until it is released or lost. A Lock is safe for
// concurrent use by multiple goroutines.
//
// A process can be paused at any time, and resume after another process has taken over the lock.
// Checking the lock before a side effect is therefore not enough; the side effect itself must be
// conditional on the lock. Use [Lock.SaveChanges] to write to the database, and pass [Lock.Fence]
// to other systems.
type Lock struct {
	store *Store
	name  string
	value lockValue
	fence int64

	ctx    context.Context //nolint:containedctx // the lock returns this context to its holder
	cancel context.CancelCauseFunc

	sem   chan struct{} // semaphore held while the compare-exchange value is being changed; guards index
	index int64         // last known Value.Index (a Raft index); each write of the value raises it

	mu          sync.Mutex // guards the fields below
	expires     time.Time  // on the monotonic clock
	expiryTimer *time.Timer
}

// lockValue is the compare-exchange value that represents a lock. docs/develop/locks.md documents
// the format for other clients.
type lockValue struct {
	Token     string // identifies one acquisition
	Holder    string `json:",omitempty"`
	LeaseInMs int64
}

// lease returns the lease as a duration. It saturates, because an overflow would make a lock with a
// very long lease look expired.
func (v lockValue) lease() time.Duration {
	return time.Duration(min(max(v.LeaseInMs, 0), wiretime.Max.Milliseconds())) * time.Millisecond
}

// A LockLostError reports that a lock is no longer held, because it was released, was taken over,
// or was not renewed in time.
type LockLostError struct{ Name, Why string }

func (e *LockLostError) Error() string { return fmt.Sprintf("lock %q is not held: %s", e.Name, e.Why) }

// Lock acquires the named lock, blocking until it is available or ctx is done. The context limits
// only the wait, not the lifetime of the lock. Waiters are not served in any particular order.
//
// Locks do not rely on synchronized clocks. A waiter takes over a lock when it has observed no
// renewal for the holder's whole lease.
func (s *Store) Lock(ctx context.Context, name string, o LockOptions) (*Lock, error) {
	return s.acquire(ctx, name, o, true)
}

// TryLock is like [Store.Lock] but returns with ok set to false as soon as it sees that the current
// holder is alive.
//
// TryLock can block. A live holder is detected at its next renewal, which happens within a third of
// its lease. The lock of a dead holder is taken over after a full lease.
func (s *Store) TryLock(ctx context.Context, name string, o LockOptions) (l *Lock, ok bool, err error) {
	l, err = s.acquire(ctx, name, o, false)
	return l, l != nil, err
}

// acquire creates the lock's compare-exchange value, or polls it if it exists. A new Value.Index
// shows that the holder is alive; unless wait is set, acquire then returns nil, nil. If the Index
// stays the same for a whole lease, acquire replaces the value, provided it still has that Index.
func (s *Store) acquire(ctx context.Context, name string, o LockOptions, wait bool) (*Lock, error) {
	lease := cmp.Or(o.Lease, lockLeaseDefault)
	if name == "" || lease < lockLeaseMin {
		return nil, &UsageError{"lock " + name, "it needs a name, and a lease of at least " + lockLeaseMin.String()}
	}
	newValue := lockValue{Token: newRequestID(), Holder: o.Holder, LeaseInMs: lease.Milliseconds()}
	var seenIndex int64  // index of the holder's value
	var seenAt time.Time // when seenIndex was first observed, which is after the holder sent that renewal
	for {
		current, exists, err := LoadValue[lockValue](ctx, s, lockPrefix+name)
		switch {
		case err != nil:
			return nil, err
		case exists && current.Value.LeaseInMs <= 0:
			return nil, &UsageError{
				"lock " + name, "the compare-exchange value " + lockPrefix + name + " is not a lock: delete it, or use another name",
			}
		case exists && current.Index > seenIndex: // a lower index comes from a lagging node
			if seenIndex != 0 && !wait {
				return nil, nil
			}
			seenIndex, seenAt = current.Index, time.Now()
		case !exists || current.Index == seenIndex && time.Since(seenAt) >= current.Value.lease():
			sentAt := time.Now()
			stored, ok, err := PutValue(ctx, s, Value[lockValue]{Key: lockPrefix + name, Index: current.Index, Value: newValue})
			if err != nil || !ok && !wait && stored.Index > 0 { // another process won the race
				return nil, err
			}
			if ok {
				return s.newLock(name, stored, sentAt)
			}
			continue
		}
		if err := sleep(ctx, min(max(current.Value.lease(), lockLeaseMin)/10, lockPollMax)); err != nil {
			return nil, err
		}
	}
}

// newLock returns a Lock for a value that was just stored, and starts renewing it. sentAt is when
// the request to store the value was sent.
func (s *Store) newLock(name string, stored Value[lockValue], sentAt time.Time) (*Lock, error) {
	l := &Lock{store: s, name: name, value: stored.Value, fence: stored.Index, index: stored.Index, sem: make(chan struct{}, 1)}
	l.ctx, l.cancel = context.WithCancelCause(context.Background())
	l.extend(sentAt)
	if !s.goroutines.Start(l.renewLoop) {
		l.expiryTimer.Stop()
		return nil, ErrClosed
	}
	return l, nil
}

// Fence returns the lock's fencing token, which increases with each new holder. Send the token with
// every request to another system, and make that system reject tokens lower than the highest it has
// seen.
func (l *Lock) Fence() int64 { return l.fence }

// Context returns a context that is canceled when the lock is released or lost, before another
// process can acquire the lock. The cause of the cancellation is a [*LockLostError].
func (l *Lock) Context() context.Context { return l.ctx }

// Err returns nil if the lock is still held, and a [*LockLostError] otherwise. Unlike
// [Lock.Context], it checks the clock, so it is accurate even immediately after the process resumes
// from a pause.
func (l *Lock) Err() error {
	l.mu.Lock()
	expired := !time.Now().Before(l.expires)
	l.mu.Unlock()
	if expired {
		l.expire()
	}
	return context.Cause(l.ctx)
}

func (l *Lock) expire() { l.markLost("it was not renewed in time") }

func (l *Lock) markLost(reason string) { l.cancel(&LockLostError{Name: l.name, Why: reason}) }

// extend restarts the lease from sentAt, the time at which a successful request was sent. The
// holder does not use the last tenth of the lease, to allow for clock drift.
func (l *Lock) extend(sentAt time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.expires = sentAt.Add(l.value.lease() * 9 / 10)
	if l.expiryTimer != nil {
		l.expiryTimer.Stop()
	}
	l.expiryTimer = time.AfterFunc(time.Until(l.expires), l.expire)
}

// renewLoop renews the lock until it is released or lost, or the store is closed. It renews three
// times per lease, and retries a failed renewal after a twentieth of the lease.
func (l *Lock) renewLoop(storeCtx context.Context) {
	defer context.AfterFunc(storeCtx, func() { l.markLost("the store is closed") })()
	for pause := l.value.lease() / 3; sleep(l.ctx, pause) == nil; {
		pause = l.value.lease() / 3
		if err := l.withSemaphore(l.ctx, l.renew); err != nil {
			pause = l.value.lease() / 20
		}
	}
}

// withSemaphore calls change with l.sem held, which serializes this process's changes to the value.
func (l *Lock) withSemaphore(ctx context.Context, change func(context.Context) error) error {
	select {
	case l.sem <- struct{}{}:
		defer func() { <-l.sem }()
		return change(ctx)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// renew stores the value again, which gives it a new index.
func (l *Lock) renew(ctx context.Context) error {
	for l.Err() == nil {
		sentAt := time.Now()
		current, ok, err := PutValue(ctx, l.store, Value[lockValue]{Key: lockPrefix + l.name, Index: l.index, Value: l.value})
		switch {
		case err != nil:
			return err
		case current.Value.Token != l.value.Token:
			l.markLost("it was taken over or deleted")
		case ok:
			l.index = current.Index
			l.extend(sentAt)
			return nil
		default: // the index was advanced by one of our own requests whose response was lost
			l.index = current.Index
		}
	}
	return l.Err()
}

// SaveChanges saves s only if the lock is still held. The cluster checks the lock in the same
// transaction, so s must have been opened on the lock's store with [SessionOptions.ClusterWide].
//
// If the lock has been lost, nothing is saved and the error is a [*LockLostError]. Other errors are
// as for [Session.SaveChanges].
func (l *Lock) SaveChanges(ctx context.Context, s *Session) error {
	if !s.options.ClusterWide || s.store != l.store {
		return &UsageError{"saving under lock " + l.name, "use a ClusterWide session of the lock's store"}
	}
	return l.withSemaphore(ctx, func(ctx context.Context) error {
		for l.Err() == nil {
			usedIndex := l.index
			err := l.saveFenced(ctx, s)
			if !is[*ConcurrencyError](err) {
				return err
			}
			if indexChanged, resyncErr := l.resyncIndex(ctx, usedIndex); resyncErr != nil || !indexChanged {
				return cmp.Or(l.Err(), err)
			}
		}
		return l.Err()
	})
}

// saveFenced saves s together with a write of the lock's value, so the save fails unless the value
// still has l.index. It does not extend the lease: the response may belong to an earlier attempt of
// the same save, so the value may have been written before this call.
func (l *Lock) saveFenced(ctx context.Context, s *Session) error {
	previousDeferred := s.deferred
	if err := s.PutValue(lockPrefix+l.name, l.value, l.index); err != nil {
		return err
	}
	if err := s.SaveChanges(ctx); err != nil {
		s.deferred = previousDeferred
		return err
	}
	l.index = s.transactionIndex
	return nil
}

// resyncIndex updates l.index after a save with usedIndex has failed with a concurrency error. It
// reports whether the value still belongs to this holder but had another index, in which case the
// save should be retried. It checks by renewing the lock, because a read may be stale.
func (l *Lock) resyncIndex(ctx context.Context, usedIndex int64) (bool, error) {
	current, ok, err := PutValue(ctx, l.store, Value[lockValue]{Key: lockPrefix + l.name, Index: usedIndex, Value: l.value})
	if err != nil {
		return false, err
	}
	if current.Value.Token != l.value.Token {
		l.markLost("it was taken over or deleted")
		return false, l.Err()
	}
	l.index = current.Index
	return !ok, nil
}

// Release cancels the lock's context and frees the lock, unless another process has already taken
// it over. If Release returns an error, the lock becomes free when its lease expires. Release may
// be called more than once.
func (l *Lock) Release(ctx context.Context) error {
	l.markLost("it was released")
	return l.withSemaphore(ctx, func(ctx context.Context) error {
		for {
			current, ok, err := DeleteValue[lockValue](ctx, l.store, lockPrefix+l.name, l.index)
			if err != nil || ok || current.Value.Token != l.value.Token {
				return err
			}
			l.index = current.Index
		}
	})
}
