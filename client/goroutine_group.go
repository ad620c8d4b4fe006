package client

import (
	"context"
	"sync"
)

// A goroutineGroup owns the background goroutines of a store.
type goroutineGroup struct {
	run  func(work func(context.Context)) // starts work with a context that stop cancels
	stop context.CancelFunc

	mu     sync.Mutex // guards closed, and keeps goroutines from starting once it is set
	closed bool
	wg     sync.WaitGroup
}

func newGoroutineGroup() *goroutineGroup {
	ctx, cancel := context.WithCancel(context.Background())
	t := &goroutineGroup{stop: cancel}
	t.run = func(work func(context.Context)) { t.wg.Go(func() { work(ctx) }) }
	return t
}

// start runs work in a new goroutine and returns true, unless close has been called. work must
// return soon after its context is canceled.
func (t *goroutineGroup) start(work func(context.Context)) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return false
	}
	t.run(work)
	return true
}

func (t *goroutineGroup) isClosed() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.closed
}

// close cancels all goroutines and waits for them. It reports whether this was the first call.
func (t *goroutineGroup) close() bool {
	t.mu.Lock()
	first := !t.closed
	t.closed = true
	t.mu.Unlock()
	t.stop()
	t.wg.Wait()
	return first
}
