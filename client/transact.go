package client

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"time"
)

// Transact calls the function work with a new snapshot session (see [Store.SnapshotSession]) and
// then saves the session's changes. The transaction is serializable: it behaves as if it had run at
// a single instant.
//
// If the transaction conflicts with a concurrent write, Transact calls work again with a new
// session, making up to 20 attempts within a few seconds. The function must therefore read only
// through the session, have no side effects outside it, and keep no values from an earlier attempt.
//
// If work returns an error, nothing is saved, and Transact returns the error. If the last attempt
// fails, Transact returns an error that wraps the error of that attempt, such as a
// [*ConcurrencyError]. Transact does not retry after an [*UncertainError], because the save may
// have been applied and must not be applied twice.
func (s *Store) Transact(ctx context.Context, work func(*Session) error) error {
	for attempt := 1; ; attempt++ {
		err := s.transactOnce(ctx, work)
		if !shouldRetry(err) {
			return err
		}
		if attempt == transactAttemptsMax {
			return fmt.Errorf("transaction failed after %d attempts: %w", attempt, err)
		}
		if err := backOff(ctx, attempt); err != nil {
			return err
		}
	}
}

func (s *Store) transactOnce(ctx context.Context, work func(*Session) error) error {
	session, err := s.SnapshotSession(ctx)
	if err != nil {
		return err
	}
	defer session.End()
	if err := work(session); err != nil {
		return err
	}
	return session.SaveChanges(ctx)
}

// shouldRetry reports whether another attempt at the transaction may succeed after err. Status 429
// means that the server is busy, for example because it holds too many snapshots.
func shouldRetry(err error) bool {
	if e, ok := errors.AsType[*ServerError](err); ok && e.Status == http.StatusTooManyRequests {
		return true
	}
	return is[*ConcurrencyError](err) || is[*SnapshotOverError](err)
}

// backOff sleeps for a time that grows with attempt. The time is random, so that conflicting
// transactions do not collide again.
func backOff(ctx context.Context, attempt int) error {
	return sleep(ctx, rand.N(min(transactBackoffMin<<attempt, transactBackoffMax)))
}

// sleep waits for d. It returns ctx.Err() if ctx is done first.
func sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
