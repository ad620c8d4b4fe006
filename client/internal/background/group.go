// Package background tracks goroutines that outlive the call that started them, so that their owner
// can cancel them and wait for them when it is closed. Start at [NewGroup].
package background

import (
	"context"
	"sync"
)

// A Group is a set of goroutines with a common lifetime. It is safe for concurrent use.
type Group struct {
	run    func(work func(context.Context)) // starts work with the group's context
	cancel context.CancelFunc

	mu     sync.Mutex // guards closed, and keeps goroutines from starting once it is set
	closed bool
	wg     sync.WaitGroup
}

// NewGroup returns an empty group.
func NewGroup() *Group {
	ctx, cancel := context.WithCancel(context.Background())
	g := &Group{cancel: cancel}
	g.run = func(work func(context.Context)) { g.wg.Go(func() { work(ctx) }) }
	return g
}

// Start runs work in a new goroutine and returns true, unless Close has been called. work must
// return soon after its context is canceled.
func (g *Group) Start(work func(context.Context)) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return false
	}
	g.run(work)
	return true
}

// IsClosed reports whether Close has been called.
func (g *Group) IsClosed() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.closed
}

// Close cancels all goroutines and waits for them. It reports whether this was the first call.
func (g *Group) Close() bool {
	g.mu.Lock()
	isFirst := !g.closed
	g.closed = true
	g.mu.Unlock()
	g.cancel()
	g.wg.Wait()
	return isFirst
}
