package objstore

import "context"

// Wait counts n bytes against the download rate, and blocks until the rate allows them. It is for
// I/O that does not go through a target: a restore drill uses it to throttle the reads and writes
// of its temporary database.
func (l *Limiter) Wait(ctx context.Context, n int) error {
	if l == nil {
		return ctx.Err()
	}
	return l.down.wait(ctx, n)
}
