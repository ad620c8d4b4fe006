package client

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"
)

// LockOptions say how a lock is held. The zero value works.
type LockOptions struct {
	// Lease is how long the lock outlives a holder that has stopped renewing it. 0 means 15 s; less than 100 ms is refused. A short one frees the lock sooner after a crash,
	// and is lost in a shorter outage.
	Lease time.Duration
	// Holder tells people who has the lock, such as a host name. It plays no part in who gets it.
	Holder string
}

// Lock is held by one process of all that use the database, and renewed in the background until it is released or lost. It is safe for concurrent use.
//
// A process can freeze at any moment and go on after another one has taken over. So make effects depend on the lock: write to the database with SaveChanges, and give
// Fence to other systems.
type Lock struct {
	store *Store
	name  string
	value lockValue
	fence int64

	held context.Context //nolint:containedctx // it is what a lock hands out
	end  context.CancelCauseFunc

	turn  chan struct{} // holds an element while somebody changes the value; guards index
	index int64         // of the value, as last seen

	mu      sync.Mutex // guards what follows
	expires time.Time  // by the monotonic clock
	expiry  *time.Timer
}

// lockValue is the compare-exchange value of a lock. docs/guides/locks.md tells it to other clients.
type lockValue struct {
	Token     string // of one acquisition
	Holder    string `json:",omitempty"`
	LeaseInMs int64
}

// lease saturates, because an overflow would make a lock with a very long lease look expired.
func (v lockValue) lease() time.Duration {
	return time.Duration(min(max(v.LeaseInMs, 0), spanMax.Milliseconds())) * time.Millisecond
}

// LockLostError tells that a lock is not held any more: it was released, taken over, or not renewed in time.
type LockLostError struct{ Name, Why string }

func (e *LockLostError) Error() string { return fmt.Sprintf("lock %q is not held: %s", e.Name, e.Why) }

// Lock waits until it gets the lock with a name. ctx bounds the waiting, not the lock. Waiters are not served in order.
//
// No clocks are compared: a waiter takes over when it has seen no renewal for the holder's whole lease.
func (s *Store) Lock(ctx context.Context, name string, o LockOptions) (*Lock, error) {
	return s.acquire(ctx, name, o, true)
}

// TryLock is Lock, but gives up when the holder turns out to be alive: ok is false then. That shows at its next renewal, within a third of its lease. The lock of a dead
// holder is taken over after a whole lease.
func (s *Store) TryLock(ctx context.Context, name string, o LockOptions) (l *Lock, ok bool, err error) {
	l, err = s.acquire(ctx, name, o, false)
	return l, l != nil, err
}

func (s *Store) acquire(ctx context.Context, name string, o LockOptions, waits bool) (*Lock, error) {
	lease := cmp.Or(o.Lease, lockLeaseDefault)
	if name == "" || lease < lockLeaseMin {
		return nil, &UsageError{"lock " + name, "it needs a name, and a lease of at least " + lockLeaseMin.String()}
	}
	own := lockValue{Token: requestID(), Holder: o.Holder, LeaseInMs: lease.Milliseconds()}
	var seen int64      // index of the holder's value
	var since time.Time // when that was first seen, which is after the holder sent it
	for {
		now, exists, err := LoadValue[lockValue](ctx, s, lockPrefix+name)
		switch {
		case err != nil:
			return nil, err
		case exists && now.Value.LeaseInMs <= 0:
			return nil, &UsageError{"lock " + name, "the compare-exchange value " + lockPrefix + name + " is no lock: delete it, or use another name"}
		case exists && now.Index > seen: // a lower one is from a node that lags
			if seen != 0 && !waits {
				return nil, nil
			}
			seen, since = now.Index, time.Now()
		case !exists || now.Index == seen && time.Since(since) >= now.Value.lease():
			sent := time.Now()
			got, ok, err := PutValue(ctx, s, Value[lockValue]{Key: lockPrefix + name, Index: now.Index, Value: own})
			if err != nil || !ok && !waits && got.Index > 0 { // another one was faster
				return nil, err
			}
			if ok {
				return s.hold(name, got, sent)
			}
			continue
		}
		if err := sleep(ctx, min(max(now.Value.lease(), lockLeaseMin)/10, lockPollMax)); err != nil {
			return nil, err
		}
	}
}

// hold begins to renew a value that was stored.
func (s *Store) hold(name string, stored Value[lockValue], sent time.Time) (*Lock, error) {
	l := &Lock{store: s, name: name, value: stored.Value, fence: stored.Index, index: stored.Index, turn: make(chan struct{}, 1)}
	l.held, l.end = context.WithCancelCause(context.Background())
	l.extend(sent)
	if !s.tasks.start(l.keep) {
		l.expiry.Stop()
		return nil, ErrClosed
	}
	return l, nil
}

// Fence returns the fencing number: that of each later holder is higher. Send it with each request to another system, and have that refuse numbers below the highest it has seen.
func (l *Lock) Fence() int64 { return l.fence }

// Context returns one that ends when the lock is released or lost, before another process can take it over. Its cause is a *LockLostError.
func (l *Lock) Context() context.Context { return l.held }

// Err returns nil while the lock is held, else a *LockLostError. Unlike Context it reads the clock, so it is right from the first moment after a freeze.
func (l *Lock) Err() error {
	l.mu.Lock()
	over := !time.Now().Before(l.expires)
	l.mu.Unlock()
	if over {
		l.expire()
	}
	return context.Cause(l.held)
}

func (l *Lock) expire() { l.lose("it was not renewed in time") }

func (l *Lock) lose(why string) { l.end(&LockLostError{Name: l.name, Why: why}) }

// extend counts the lease from when a successful request was sent. A tenth is left for clocks that run at different speeds.
func (l *Lock) extend(sent time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.expires = sent.Add(l.value.lease() * 9 / 10)
	if l.expiry != nil {
		l.expiry.Stop()
	}
	l.expiry = time.AfterFunc(time.Until(l.expires), l.expire)
}

// keep renews the lock until it ends, or the store does.
func (l *Lock) keep(store context.Context) {
	defer context.AfterFunc(store, func() { l.lose("the store is closed") })()
	for pause := l.value.lease() / 3; sleep(l.held, pause) == nil; {
		pause = l.value.lease() / 3
		if err := l.inTurn(l.held, l.renew); err != nil {
			pause = l.value.lease() / 20
		}
	}
}

// inTurn runs change while nothing else here changes the value.
func (l *Lock) inTurn(ctx context.Context, change func(context.Context) error) error {
	select {
	case l.turn <- struct{}{}:
		defer func() { <-l.turn }()
		return change(ctx)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// renew stores the value again, which gives it a new index.
func (l *Lock) renew(ctx context.Context) error {
	for l.Err() == nil {
		sent := time.Now()
		now, ok, err := PutValue(ctx, l.store, Value[lockValue]{Key: lockPrefix + l.name, Index: l.index, Value: l.value})
		switch {
		case err != nil:
			return err
		case now.Value.Token != l.value.Token:
			l.lose("it was taken over or deleted")
		case ok:
			l.index = now.Index
			l.extend(sent)
			return nil
		default: // changed by a request of this holder whose answer was lost
			l.index = now.Index
		}
	}
	return l.Err()
}

// SaveChanges saves a ClusterWide session if the lock is still held: the cluster checks that in the same transaction. Otherwise nothing is saved, and the error is a *LockLostError.
// Other errors are those of Session.SaveChanges.
func (l *Lock) SaveChanges(ctx context.Context, s *Session) error {
	if !s.options.ClusterWide || s.store != l.store {
		return &UsageError{"saving under lock " + l.name, "use a session of the lock's store that is ClusterWide"}
	}
	return l.inTurn(ctx, func(ctx context.Context) error {
		for l.Err() == nil {
			used := l.index
			err := l.saveAt(ctx, s)
			if !is[*ConcurrencyError](err) {
				return err
			}
			if moved, why := l.hasMoved(ctx, used); why != nil || !moved {
				return cmp.Or(l.Err(), err)
			}
		}
		return l.Err()
	})
}

// saveAt saves s together with the value, which fails unless that has the known index. The lease is not extended: the answer may be that of an earlier try.
func (l *Lock) saveAt(ctx context.Context, s *Session) error {
	before := s.acts
	if err := s.PutValue(lockPrefix+l.name, l.value, l.index); err != nil {
		return err
	}
	if err := s.SaveChanges(ctx); err != nil {
		s.acts = before
		return err
	}
	l.index = s.transactionIndex
	return nil
}

// hasMoved tells after a conflict whether the value is still this holder's, but not of the index that was used. It asks by a renewal, as a read may be out of date.
func (l *Lock) hasMoved(ctx context.Context, used int64) (bool, error) {
	now, ok, err := PutValue(ctx, l.store, Value[lockValue]{Key: lockPrefix + l.name, Index: used, Value: l.value})
	if err != nil {
		return false, err
	}
	if now.Value.Token != l.value.Token {
		l.lose("it was taken over or deleted")
		return false, l.Err()
	}
	l.index = now.Index
	return !ok, nil
}

// Release ends Context and frees the lock, unless another process has it by now. After an error the lock is free when its lease is over. It may be called again.
func (l *Lock) Release(ctx context.Context) error {
	l.lose("it was released")
	return l.inTurn(ctx, func(ctx context.Context) error {
		for {
			now, ok, err := DeleteValue[lockValue](ctx, l.store, lockPrefix+l.name, l.index)
			if err != nil || ok || now.Value.Token != l.value.Token {
				return err
			}
			l.index = now.Index
		}
	})
}
