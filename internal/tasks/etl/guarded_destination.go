package etl

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// guardedDestination wraps a destination so that it can neither block its caller forever nor crash
// the process. Drivers are built on third-party libraries.
type guardedDestination struct {
	destination load.Destination
	calls       sync.WaitGroup
}

func (p *pipeline) open() (*guardedDestination, error) {
	destination, err := p.task.Driver(p.target)
	if err != nil {
		return nil, err
	}
	return &guardedDestination{destination: destination}, nil
}

func (g *guardedDestination) begin(ctx context.Context, term uint64) (load.Resume, error) {
	return call(ctx, g, beginTimeout, func(ctx context.Context) (load.Resume, error) { return g.destination.Begin(ctx, term) })
}

func (g *guardedDestination) check(ctx context.Context) (load.Report, error) {
	return call(ctx, g, checkTimeout, func(ctx context.Context) (load.Report, error) { return g.destination.Check(ctx), nil })
}

func (g *guardedDestination) render(ctx context.Context, b *load.Batch) (load.Rendered, error) {
	return call(ctx, g, fileTimeout, func(context.Context) (load.Rendered, error) { return g.destination.Render(b) })
}

func (g *guardedDestination) load(ctx context.Context, timeout time.Duration, r load.Rendered, at load.Checkpoint) error {
	_, err := call(ctx, g, timeout, func(ctx context.Context) (struct{}, error) { return struct{}{}, g.destination.Load(ctx, r, at) })
	return err
}

// close closes the destination once its last call has returned. It waits at most abandonAfter for
// that.
func (g *guardedDestination) close() {
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		defer func() { _ = recover() }() // a panic in Close no longer affects anything
		g.calls.Wait()
		g.destination.Close()
	}()
	select {
	case <-closed:
	case <-time.After(abandonAfter):
	}
}

// guardedCall runs f in a new goroutine, and converts a panic to an error. It returns soon after
// ctx is done or the timeout expires, even if f does not.
func call[T any](ctx context.Context, g *guardedDestination, timeout time.Duration, f func(context.Context) (T, error)) (T, error) {
	type outcome struct {
		value T
		err   error
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	done := make(chan outcome, 1)
	g.calls.Go(func() {
		var o outcome
		defer func() {
			if cause := recover(); cause != nil {
				o.err = fmt.Errorf("BUG: the driver of the destination panicked: %v", cause)
			}
			done <- o
		}()
		o.value, o.err = f(ctx)
	})
	var o outcome
	select {
	case o = <-done:
	case <-ctx.Done():
		select {
		case o = <-done:
		case <-time.After(abandonAfter):
			o.err = ctx.Err()
		}
	}
	if o.err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		o.err = fmt.Errorf("the destination has not answered within %v", timeout)
	}
	return o.value, o.err
}
