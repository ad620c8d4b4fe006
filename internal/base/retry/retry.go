package retry

import (
	"context"
	"time"
)

// Backoff is a series of delays that starts at Min and doubles until it reaches Max. If Min is
// greater than Max, every delay is Max.
type Backoff struct {
	Min time.Duration
	Max time.Duration
}

// Next returns the delay that follows previous. A previous delay of zero starts the series.
func (b Backoff) Next(previous time.Duration) time.Duration {
	if previous > b.Max/2 { // This also keeps the doubling from overflowing.
		return b.Max
	}
	return min(max(2*previous, b.Min), b.Max)
}

// Delay returns the delay after the given number of consecutive failures. A count below one is
// treated as one.
func (b Backoff) Delay(failures int) time.Duration {
	delay := b.Next(0)
	for ; failures > 1 && delay < b.Max; failures-- {
		delay = b.Next(delay)
	}
	return delay
}

// Jitter shortens d by the given fraction, which must be between 0 and 1. Callers draw the fraction
// at random, so that clients that failed together do not all retry at the same time.
func Jitter(d time.Duration, fraction float64) time.Duration {
	return time.Duration(float64(d) * (1 - fraction))
}

// Sleep waits until d has passed or ctx ends, and returns ctx.Err(). It does not wait if d is zero
// or negative.
func Sleep(ctx context.Context, d time.Duration) error {
	if d > 0 {
		timer := time.NewTimer(d)
		defer timer.Stop()
		select {
		case <-timer.C:
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}
