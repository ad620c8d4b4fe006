package objstore

import "context"

// Wait counts n bytes as downloaded, and blocks until the rate allows them. It throttles work on
// downloaded data, such as a restore drill.
func (l *Limiter) Wait(ctx context.Context, n int) error {
	if l == nil {
		return ctx.Err()
	}
	return l.down.wait(ctx, n)
}
