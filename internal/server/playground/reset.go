package playground

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/retry"
)

// period is the time between two resets. The work of visitors never spans two periods, so nothing
// that started before a reset can write into the new sample database.
type period struct {
	ready   chan struct{}   // closed when the reset before the period has finished
	ctx     context.Context //nolint:containedctx // canceled when the next reset begins
	cancel  context.CancelFunc
	running sync.WaitGroup
}

func newPeriod() *period {
	ctx, cancel := context.WithCancel(context.Background())
	return &period{ready: make(chan struct{}), ctx: ctx, cancel: cancel}
}

// Start calls replaceData now, and then periodically until Stop is called. No request or operation
// of a visitor runs during these calls. Start returns the error of the first call; later calls are
// retried.
func (p *Playground) Start(replaceData func(context.Context) error) error {
	ctx, cancel := context.WithCancel(context.Background())
	p.stopResets = cancel
	wait, err := p.reset(ctx, replaceData)
	if err != nil {
		return fmt.Errorf("create the playground's sample database: %w", err)
	}
	p.resetLoop.Go(func() {
		for retry.Sleep(ctx, wait) == nil {
			p.endPeriod()
			if wait, err = p.reset(ctx, replaceData); err == nil {
				p.log.Info("playground reset")
			} else if ctx.Err() == nil {
				p.log.Error("failed to reset the playground", "err", err)
			}
		}
	})
	return nil
}

// Stop ends the resets, and waits for a running one. It does nothing if p is nil.
func (p *Playground) Stop() {
	if p != nil {
		p.stopResets()
		p.resetLoop.Wait()
	}
}

// endPeriod cancels the running work and waits for it. New work waits for the next call of reset.
func (p *Playground) endPeriod() {
	p.mu.Lock()
	ended := p.period
	p.period = newPeriod()
	p.mu.Unlock()
	ended.cancel()
	ended.running.Wait()
}

// reset replaces the data, releases the waiting work, and returns the time until the next reset.
func (p *Playground) reset(ctx context.Context, replaceData func(context.Context) error) (time.Duration, error) {
	p.commandBytes.Store(0)
	wait := p.limits.ResetInterval
	err := replaceData(ctx)
	if err != nil {
		wait = min(wait, resetRetryInterval)
	}
	next := p.now().Add(wait)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.nextReset = next
	close(p.period.ready)
	return wait, err
}

// RunOptions describes the work that Run runs.
type RunOptions struct {
	// NoTimeout lets the work run until the next reset, as a WebSocket does.
	NoTimeout bool
	// Interrupt, if not nil, is called when the work has not ended soon after its cancellation,
	// typically because it is writing to a client that does not read.
	Interrupt func()
}

// Run calls work, after waiting for a reset that is in progress. The context of work is canceled at
// the time limit or the next reset. If work then fails, Run returns an error that names the reason.
func (p *Playground) Run(ctx context.Context, o RunOptions, work func(context.Context) error) error {
	p.mu.Lock()
	current := p.period
	current.running.Add(1)
	p.mu.Unlock()
	defer current.running.Done()
	select {
	case <-current.ready:
	case <-ctx.Done():
		return ctx.Err()
	}

	workCtx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(current.ctx, func() {
		cancel(fault.Errorf(fault.Unavailable, "the playground is being reset: try again"))
	})()
	if limit := p.limits.QueryTimeMax; !o.NoTimeout {
		timer := time.AfterFunc(limit, func() {
			cancel(timeLimitError{fault.Errorf(fault.Timeout, "stopped after %v, the playground's time limit", limit)})
		})
		defer timer.Stop()
	}
	if o.Interrupt != nil {
		defer interruptAfterCancel(workCtx, o.Interrupt)()
	}
	err := work(workCtx)
	if err != nil && workCtx.Err() != nil && ctx.Err() == nil && !memory.IsBusy(err) {
		return context.Cause(workCtx)
	}
	return err
}

// timeLimitError ends work at the time limit. It counts as a deadline, so that a request that is still
// waiting for memory is refused as busy.
type timeLimitError struct{ error }

func (e timeLimitError) Unwrap() error      { return e.error }
func (timeLimitError) Is(target error) bool { return target == context.DeadlineExceeded }

// interruptAfterCancel calls interrupt when ctx has been done for interruptDelay, unless stop is
// called first.
func interruptAfterCancel(ctx context.Context, interrupt func()) (stop func()) {
	stopped, cancel := context.WithCancel(context.Background())
	unregister := context.AfterFunc(ctx, func() {
		if retry.Sleep(stopped, interruptDelay) == nil {
			interrupt()
		}
	})
	return func() {
		unregister()
		cancel()
	}
}
