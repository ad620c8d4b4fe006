package target

import (
	"context"
	"io"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
)

// Limiter is a rate that any number of targets share. Uploads and downloads each have the whole rate, as on a network link. A nil Limiter limits nothing.
type Limiter struct{ up, down pace }

// NewLimiter returns a limiter, or nil if bytesPerSecond is not above 0.
func NewLimiter(bytesPerSecond int64) *Limiter {
	if bytesPerSecond <= 0 {
		return nil
	}
	return &Limiter{up: pace{bytesPerSecond: bytesPerSecond}, down: pace{bytesPerSecond: bytesPerSecond}}
}

// burst is how far a transfer may be ahead of its rate. It spares small reads a timer each, and makes up for timers that fire late.
const burst = 50 * time.Millisecond

type pace struct {
	bytesPerSecond int64

	mu   sync.Mutex
	paid time.Time // when all bytes so far will have been paid for
}

func (p *pace) wait(ctx context.Context, n int) error {
	p.mu.Lock()
	now := time.Now()
	if p.paid.Before(now) {
		p.paid = now
	}
	p.paid = p.paid.Add(time.Duration(float64(n) / float64(p.bytesPerSecond) * float64(time.Second)))
	ahead := p.paid.Sub(now)
	p.mu.Unlock()
	return retry.Sleep(ctx, ahead-burst)
}

// Throttle returns t with its transfers held to the rate of l. Apply it twice for the rates of a task and of a server.
func Throttle(t Target, l *Limiter) Target {
	if l == nil {
		return t
	}
	return throttled{Target: t, limiter: l}
}

type throttled struct {
	Target
	limiter *Limiter
}

func (t throttled) Put(ctx context.Context, name string, c Content, keepUntil time.Time) error {
	c.ReaderAt = pacedContent{from: c.ReaderAt, wait: func(n int) error { return t.limiter.up.wait(ctx, n) }}
	return t.Target.Put(ctx, name, c, keepUntil)
}

func (t throttled) Get(ctx context.Context, name string, from, length int64) (io.ReadCloser, error) {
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

type pacedContent struct {
	from io.ReaderAt
	wait func(n int) error
}

func (c pacedContent) ReadAt(p []byte, off int64) (int, error) {
	if err := c.wait(len(p)); err != nil {
		return 0, err
	}
	return c.from.ReadAt(p, off)
}

// Unthrottled returns the content for reads that send nothing, such as for a checksum.
func (c Content) Unthrottled() Content {
	for {
		paced, ok := c.ReaderAt.(pacedContent)
		if !ok {
			return c
		}
		c.ReaderAt = paced.from
	}
}

// Through returns the content with its bytes read through a wrapper, which does not wait for the rate of a Throttle.
func (c Content) Through(wrap func(io.ReaderAt) io.ReaderAt) Content {
	if paced, ok := c.ReaderAt.(pacedContent); ok {
		paced.from = Content{ReaderAt: paced.from}.Through(wrap).ReaderAt
		c.ReaderAt = paced
	} else {
		c.ReaderAt = wrap(c.ReaderAt)
	}
	return c
}
