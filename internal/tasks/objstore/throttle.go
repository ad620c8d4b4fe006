package objstore

import (
	"context"
	"io"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
)

// Limiter is a bandwidth limit that any number of targets can share. Uploads and downloads each get
// the full rate, as on a full-duplex link. A nil Limiter imposes no limit.
type Limiter struct{ up, down rateLimiter }

// NewLimiter returns a limiter, or nil if bytesPerSecond is not positive.
func NewLimiter(bytesPerSecond int64) *Limiter {
	if bytesPerSecond <= 0 {
		return nil
	}
	return &Limiter{up: rateLimiter{bytesPerSecond: bytesPerSecond}, down: rateLimiter{bytesPerSecond: bytesPerSecond}}
}

// burst is how far a transfer may run ahead of its rate. It avoids a timer for each small read, and
// compensates for timers that fire late.
const burst = 50 * time.Millisecond

type rateLimiter struct {
	bytesPerSecond int64

	mu        sync.Mutex
	busyUntil time.Time // when all bytes so far would have been transferred at the configured rate
}

// wait counts n more bytes as transferred, and sleeps until the transfer is at most burst ahead of
// the rate. Idle time earns no credit for later transfers.
func (l *rateLimiter) wait(ctx context.Context, n int) error {
	l.mu.Lock()
	now := time.Now()
	if l.busyUntil.Before(now) {
		l.busyUntil = now
	}
	l.busyUntil = l.busyUntil.Add(time.Duration(float64(n) / float64(l.bytesPerSecond) * float64(time.Second)))
	ahead := l.busyUntil.Sub(now)
	l.mu.Unlock()
	return retry.Sleep(ctx, ahead-burst)
}

// Throttle returns a target that limits the transfers of t to the rate of l. Apply it twice to
// enforce both a task's and a server's limit.
func Throttle(t Target, l *Limiter) Target {
	if l == nil {
		return t
	}
	return throttledTarget{Target: t, limiter: l}
}

type throttledTarget struct {
	Target
	limiter *Limiter
}

func (t throttledTarget) Put(ctx context.Context, name string, c Content, keepUntil time.Time) error {
	c.ReaderAt = throttledContent{source: c.ReaderAt, wait: func(n int) error { return t.limiter.up.wait(ctx, n) }}
	return t.Target.Put(ctx, name, c, keepUntil)
}

func (t throttledTarget) Get(ctx context.Context, name string, from, length int64) (io.ReadCloser, error) {
	r, err := t.Target.Get(ctx, name, from, length)
	if err != nil {
		return nil, err
	}
	return ReadCloser(func(p []byte) (int, error) {
		n, err := r.Read(p)
		if err := t.limiter.down.wait(ctx, n); err != nil {
			return n, err
		}
		return n, err
	}, r.Close), nil
}

type throttledContent struct {
	source io.ReaderAt
	wait   func(n int) error
}

func (c throttledContent) ReadAt(p []byte, off int64) (int, error) {
	if err := c.wait(len(p)); err != nil {
		return 0, err
	}
	return c.source.ReadAt(p, off)
}

// Unthrottled returns the content without its rate limits, for reads that send nothing, such as
// computing a checksum.
func (c Content) Unthrottled() Content {
	for {
		throttledReader, ok := c.ReaderAt.(throttledContent)
		if !ok {
			return c
		}
		c.ReaderAt = throttledReader.source
	}
}

// Wrap returns the content with its underlying reader wrapped by wrap. If Throttle has added rate
// limits to the content, the wrapper goes beneath them: a read first waits for the limiters, and
// only then calls the wrapper. A wrapper that holds a lock during each read therefore does not hold
// it during those waits.
func (c Content) Wrap(wrap func(io.ReaderAt) io.ReaderAt) Content {
	if throttledReader, ok := c.ReaderAt.(throttledContent); ok {
		throttledReader.source = Content{ReaderAt: throttledReader.source}.Wrap(wrap).ReaderAt
		c.ReaderAt = throttledReader
	} else {
		c.ReaderAt = wrap(c.ReaderAt)
	}
	return c
}
