package client

import (
	"context"
	"net/http"
	"time"
)

// ForgetSnapshot makes the server end the snapshot of s, as when it expires.
func ForgetSnapshot(ctx context.Context, s *Session) error {
	_, err := s.store.do(ctx, &call{method: http.MethodDelete, path: "/snapshots", effect: repeatable, snapshot: s.snapshot.token})
	return err
}

// SetKeyClock replaces the clock by which an idle store renews its tokens.
func SetKeyClock(s *Store, now func() time.Time) { s.keys.now = now }
