package backup

import (
	"context"
	"fmt"
	"io"
	"iter"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// watchdogTarget wraps a target so that no call can hang. A call is canceled when it has
// transferred no byte for stallMax, or when its context is done. If it has not returned
// abandonAfter later, it is abandoned: its goroutine keeps running, but loses access to the
// caller's memory, and the caller gets an error. While an abandoned call is still running, all new
// calls fail immediately.
type watchdogTarget struct {
	objstore.Target
	// abandonedCalls is the number of abandoned calls that have not returned yet.
	abandonedCalls atomic.Int32
}

// watchdog cancels one call if it stalls.
type watchdog struct {
	target *watchdogTarget
	cancel context.CancelCauseFunc
	timer  *time.Timer
}

func (t *watchdogTarget) stallError() error {
	return &objstore.UnavailableError{Location: t.Location(), Err: fmt.Errorf("it has not responded for %v", stallMax)}
}

// begin returns the context and the watchdog for a call. The watchdog's timer is stopped; await
// runs it while it waits for the target. The caller must call watchdog.cancel when the call is
// over.
func (t *watchdogTarget) begin(ctx context.Context) (context.Context, *watchdog) {
	ctx, cancel := context.WithCancelCause(ctx)
	w := &watchdog{target: t, cancel: cancel, timer: time.AfterFunc(stallMax, func() { cancel(t.stallError()) })}
	w.timer.Stop()
	return ctx, w
}

// await runs call, which is a target's method or one Read or Close, in its own goroutine. If await
// returns an error, call may still be running, so the caller must not read anything that call
// writes.
func await[T any](ctx context.Context, w *watchdog, call func() (T, error)) (zero T, err error) {
	if w.target.abandonedCalls.Load() > 0 {
		return zero, w.target.stallError()
	}
	type outcome struct {
		value T
		err   error
	}
	done := make(chan outcome, 1)
	w.timer.Reset(stallMax)
	defer w.timer.Stop()
	go func() {
		value, err := call()
		done <- outcome{value, err}
	}()
	ctxDone := ctx.Done()
	var abandon <-chan time.Time
	for {
		select {
		case o := <-done:
			if o.err != nil && ctx.Err() != nil {
				o.err = context.Cause(ctx)
			}
			return o.value, o.err
		case <-ctxDone:
			ctxDone, abandon = nil, time.After(abandonAfter)
		case <-abandon:
			w.target.abandonedCalls.Add(1)
			go func() {
				<-done
				w.target.abandonedCalls.Add(-1)
			}()
			return zero, context.Cause(ctx)
		}
	}
}

// runCall runs a call that returns only an error.
func (t *watchdogTarget) runCall(ctx context.Context, call func(context.Context, *watchdog) error) error {
	ctx, w := t.begin(ctx)
	defer w.cancel(nil)
	_, err := await(ctx, w, func() (struct{}, error) { return struct{}{}, call(ctx, w) })
	return err
}

// Put stores a file. Each read of c restarts the watchdog's timer, and c is not read after Put
// returns.
func (t *watchdogTarget) Put(ctx context.Context, name string, c objstore.Content, keepUntil time.Time) error {
	lease := &readLease{}
	defer lease.end()
	return t.runCall(ctx, func(ctx context.Context, w *watchdog) error {
		return t.Target.Put(ctx, name, c.Wrap(func(content io.ReaderAt) io.ReaderAt { return leasedReader{content, lease, w.timer} }), keepUntil)
	})
}

// readLease gives a call access to the caller's data until the lease ends. It keeps an abandoned
// call from reading the content of a Put, or from calling the yield function of a List.
type readLease struct {
	// mu guards the field below. It is read-locked during each access to the caller's data, so that
	// the end method waits for an access in progress.
	mu    sync.RWMutex
	ended bool
}

func (l *readLease) end() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ended = true
}

// leasedReader reads from the content of a Put while the lease lasts, and resets the watchdog on
// each read.
type leasedReader struct {
	content io.ReaderAt
	lease   *readLease
	timer   *time.Timer
}

func (l leasedReader) ReadAt(p []byte, off int64) (int, error) {
	l.lease.mu.RLock()
	defer l.lease.mu.RUnlock()
	if l.lease.ended {
		return 0, context.Canceled
	}
	l.timer.Reset(stallMax)
	return l.content.ReadAt(p, off)
}

// Get opens a file. The watchdog also covers each Read and the Close.
func (t *watchdogTarget) Get(ctx context.Context, name string, from, length int64) (io.ReadCloser, error) {
	ctx, w := t.begin(ctx)
	r, err := await(ctx, w, func() (io.ReadCloser, error) { return t.Target.Get(ctx, name, from, length) })
	if err != nil {
		w.cancel(nil)
		return nil, err
	}
	var buf []byte // an abandoned Read must not write to the caller's buffer
	var readErr error
	read := func(p []byte) (n int, err error) {
		if readErr != nil {
			return 0, readErr
		}
		if size := min(len(p), readBytesMax); len(buf) < size {
			buf = make([]byte, size)
		}
		chunk := buf[:min(len(p), len(buf))]
		n, readErr = await(ctx, w, func() (int, error) { return r.Read(chunk) })
		return copy(p, chunk[:n]), readErr
	}
	return objstore.ReadCloser(read, func() error {
		defer w.cancel(nil)
		_, err := await(ctx, w, func() (struct{}, error) { return struct{}{}, r.Close() })
		return err
	}), nil
}

// List lists files. Time spent in the caller's loop body does not count as a stall.
func (t *watchdogTarget) List(ctx context.Context, prefix string) iter.Seq2[objstore.Object, error] {
	return func(yield func(objstore.Object, error) bool) {
		lease, wantsMore := &readLease{}, true
		err := t.runCall(ctx, func(ctx context.Context, w *watchdog) error {
			for o, err := range t.Target.List(ctx, prefix) {
				if err != nil {
					return err
				}
				lease.mu.RLock()
				more := !lease.ended
				if more {
					w.timer.Stop()
					wantsMore = yield(o, nil)
					more = wantsMore
					w.timer.Reset(stallMax)
				}
				lease.mu.RUnlock()
				if !more {
					break
				}
			}
			return nil
		})
		if lease.end(); err != nil && wantsMore {
			yield(objstore.Object{}, err)
		}
	}
}

// Remove deletes a file, under the watchdog.
func (t *watchdogTarget) Remove(ctx context.Context, name string) error {
	return t.runCall(ctx, func(ctx context.Context, _ *watchdog) error { return t.Target.Remove(ctx, name) })
}

// Sweep deletes unfinished uploads, under the watchdog.
func (t *watchdogTarget) Sweep(ctx context.Context, before time.Time) error {
	return t.runCall(ctx, func(ctx context.Context, _ *watchdog) error { return t.Target.Sweep(ctx, before) })
}

// CheckLocking checks for object locks, under the watchdog.
func (t *watchdogTarget) CheckLocking(ctx context.Context) error {
	return t.runCall(ctx, func(ctx context.Context, _ *watchdog) error { return t.Target.CheckLocking(ctx) })
}
