package client

import (
	"context"
	"net/http"
	"time"
)

// ExpireSnapshot makes the server release the snapshot of s, as if it had expired.
func ExpireSnapshot(ctx context.Context, s *Session) error {
	_, err := s.store.do(ctx, &call{method: http.MethodDelete, path: "/snapshots", effect: idempotent, snapshot: s.snapshot.token})
	return err
}

// SetKeyClock replaces the clock by which s decides when to renew the tokens of its API key. The
// store must be idle.
func SetKeyClock(s *Store, now func() time.Time) { s.keyTransport.now = now }
