package subscription

import (
	"context"
	"fmt"
	"sync"

	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// saver confirms acknowledgements. Those that come while it saves share the next save, and the dispatcher goes on meanwhile.
type saver struct {
	run    *run
	cursor *feed.Cursor
	bell   chan struct{} // capacity 1: there are acks

	advancing sync.Mutex // held while a position goes from the cursor to the task, so that an older one does not follow a newer one

	mu   sync.Mutex // guards acks
	acks []ack
}

// ack is an acknowledged batch of which the cursor has been told.
type ack struct {
	flight  *flight
	handled int64
}

func (s *saver) add(acks []ack) {
	if len(acks) == 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.acks = append(s.acks, acks...)
	ring(s.bell)
}

// advance gives the task the position, which that saves in its own time.
func (s *saver) advance() error {
	s.advancing.Lock()
	defer s.advancing.Unlock()
	position, err := s.cursor.Position()
	if err == nil {
		s.run.hold.Advance(position)
	}
	return err
}

// keepSaving returns when ctx ends or a save fails.
func (s *saver) keepSaving(ctx context.Context) error {
	for {
		select {
		case <-s.bell:
		case <-ctx.Done():
			return ctx.Err()
		}
		s.mu.Lock()
		acks := s.acks
		s.acks = nil
		s.mu.Unlock()
		if len(acks) == 0 {
			continue
		}
		if err := s.save(ctx, acks); err != nil {
			return fmt.Errorf("save the position: %w", err)
		}
		s.run.hub.mu.Lock()
		for _, a := range acks {
			s.run.confirm(a.flight, a.handled)
		}
		s.run.hub.mu.Unlock()
	}
}

// save waits for the copy first: only then does the position have a change vector to show, and pass a failed document for other replicas. Replication has had
// the worker's time for that, so it seldom waits.
func (s *saver) save(ctx context.Context, acks []ack) error {
	if err := s.cursor.AwaitCopy(ctx); err != nil {
		return err
	}
	if err := s.advance(); err != nil {
		return err
	}
	var handled int64
	for _, a := range acks {
		handled += a.handled
	}
	s.run.hold.Count(handled)
	return s.run.hold.Save(ctx)
}
