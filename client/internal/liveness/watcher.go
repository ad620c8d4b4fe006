package liveness

import (
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"github.com/rookerydb/rookery/client/internal/background"
)

// A Watcher checks a node periodically while a request to it is outstanding.
type Watcher struct {
	Timeout     time.Duration // as for Tracker.IsSilent
	GracePeriod time.Duration // the shortest silence that is reported
	IsSilent    func(context.Context) bool
}

// Start calls onSilent once the node has been silent for long enough, unless stop is called first.
// It starts no goroutine if stop is called soon, so fast requests stay cheap.
func (w Watcher) Start(group *background.Group, onSilent func()) (stop func()) {
	interval := max(w.Timeout, w.GracePeriod) / 4
	lastAlive := time.Now()
	done := make(chan struct{})
	timer := time.AfterFunc(interval, func() {
		group.Start(func(ctx context.Context) {
			for {
				if !w.IsSilent(ctx) {
					lastAlive = time.Now()
				} else if time.Since(lastAlive) >= w.GracePeriod {
					onSilent()
					return
				}
				select {
				case <-time.After(interval):
				case <-done:
					return
				case <-ctx.Done():
					return
				}
			}
		})
	})
	return sync.OnceFunc(func() {
		timer.Stop()
		close(done)
	})
}

// Stream is a response body that stops the silence detection for its request when it is closed.
type Stream struct {
	io.ReadCloser
	OnClose func()
}

// Close closes the body, and then calls OnClose.
func (s *Stream) Close() error {
	defer s.OnClose()
	return s.ReadCloser.Close()
}

// Write writes to the body of an upgraded connection, such as a WebSocket.
func (s *Stream) Write(p []byte) (int, error) {
	if writer, ok := s.ReadCloser.(io.Writer); ok {
		return writer.Write(p)
	}
	return 0, errors.ErrUnsupported
}
