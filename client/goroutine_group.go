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
func (g *goroutineGroup) start(work func(context.Context)) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return false
	}
	g.run(work)
	return true
}

func (g *goroutineGroup) isClosed() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.closed
}

// close cancels all goroutines and waits for them. It reports whether this was the first call.
func (g *goroutineGroup) close() bool {
	g.mu.Lock()
	first := !g.closed
	g.closed = true
	g.mu.Unlock()
	g.stop()
	g.wg.Wait()
	return first
}
