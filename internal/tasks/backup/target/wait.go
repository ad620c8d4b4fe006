package target

import "context"

// Wait counts n bytes as downloaded, and returns when the rate allows them. It paces work on what was downloaded, such as a restore drill.
func (l *Limiter) Wait(ctx context.Context, n int) error {
	if l == nil {
		return ctx.Err()
	}
	return l.down.wait(ctx, n)
}
