package ctxsync

import (
	"context"
	"sync"
)

// A Mutex is a mutual exclusion lock whose waiters block on a channel. The zero value is unlocked.
// A Mutex must not be copied after first use.
type Mutex struct {
	once sync.Once
	held chan struct{} // has one element while the Mutex is locked
}

func (m *Mutex) channel() chan struct{} {
	m.once.Do(func() { m.held = make(chan struct{}, 1) })
	return m.held
}

// Lock locks m. It is for callers that must not give up, or whose wait the holder's timeout limits.
func (m *Mutex) Lock() { m.channel() <- struct{}{} }

// LockContext locks m, or returns ctx.Err() if ctx ends while another goroutine holds m.
func (m *Mutex) LockContext(ctx context.Context) error {
	if m.TryLock() {
		return nil
	}
	select {
	case m.channel() <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// TryLock locks m if it is unlocked, and reports whether it did.
func (m *Mutex) TryLock() bool {
	select {
	case m.channel() <- struct{}{}:
		return true
	default:
		return false
	}
}

// Unlock unlocks m, which must be locked.
func (m *Mutex) Unlock() {
	select {
	case <-m.channel():
	default:
		panic("BUG: unlock of an unlocked ctxsync.Mutex")
	}
}
