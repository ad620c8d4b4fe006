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
// the process. Either could happen, because drivers are built on third-party libraries.
type guardedDestination struct {
	destination load.Destination
	// calls tracks the running calls to the destination, including any that guardedCall has stopped
	// waiting for.
	calls sync.WaitGroup
}

func (p *pipeline) openDestination() (*guardedDestination, error) {
	destination, err := p.task.Driver(p.loadOptions)
	if err != nil {
		return nil, err
	}
	return &guardedDestination{destination: destination}, nil
}

func (g *guardedDestination) begin(ctx context.Context, term uint64) (load.Resume, error) {
	return guardedCall(ctx, g, beginTimeout, func(ctx context.Context) (load.Resume, error) { return g.destination.Begin(ctx, term) })
}

func (g *guardedDestination) check(ctx context.Context) (load.Report, error) {
	return guardedCall(ctx, g, checkTimeout, func(ctx context.Context) (load.Report, error) { return g.destination.Check(ctx), nil })
}

func (g *guardedDestination) render(ctx context.Context, b *load.Batch) (load.Rendered, error) {
	return guardedCall(ctx, g, fileTimeout, func(context.Context) (load.Rendered, error) { return g.destination.Render(b) })
}

func (g *guardedDestination) load(ctx context.Context, timeout time.Duration, r load.Rendered, checkpoint load.Checkpoint) error {
	_, err := guardedCall(ctx, g, timeout, func(ctx context.Context) (struct{}, error) { return struct{}{}, g.destination.Load(ctx, r, checkpoint) })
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
func guardedCall[T any](ctx context.Context, g *guardedDestination, timeout time.Duration, f func(context.Context) (T, error)) (T, error) {
	type outcome struct {
		value T
		err   error
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	done := make(chan outcome, 1)
	g.calls.Go(func() {
		var result outcome
		defer func() {
			if cause := recover(); cause != nil {
				result.err = fmt.Errorf("BUG: the driver of the destination panicked: %v", cause)
			}
			done <- result
		}()
		result.value, result.err = f(ctx)
	})
	var result outcome
	select {
	case result = <-done:
	case <-ctx.Done():
		select {
		case result = <-done:
		case <-time.After(abandonAfter):
			result.err = ctx.Err()
		}
	}
	if result.err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		result.err = fmt.Errorf("the destination has not responded within %v", timeout)
	}
	return result.value, result.err
}
