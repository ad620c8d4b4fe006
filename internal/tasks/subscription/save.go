package subscription

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// saver saves the position and then confirms acknowledgements. Acknowledgements that arrive during
// a save share the next one, and the dispatcher is not blocked meanwhile.
type saver struct {
	run    *run
	cursor *feed.Cursor
	wake   chan struct{} // signals that acks is not empty; capacity 1

	// held while passing a position to the task, so that an older one cannot overwrite a newer one
	advanceMu sync.Mutex

	mu   sync.Mutex // guards acks
	acks []ackedBatch
}

// ackedBatch is an acknowledged batch whose rows are already closed in the cursor.
type ackedBatch struct {
	delivery *delivery
	// handled is the number of the batch's documents that the worker has handled successfully.
	handled int64
}

// add queues acknowledged batches for the next save.
func (s *saver) add(acks []ackedBatch) {
	if len(acks) == 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.acks = append(s.acks, acks...)
	notify(s.wake)
}

// advance passes the cursor's position to the task, which saves it asynchronously.
func (s *saver) advance() error {
	s.advanceMu.Lock()
	defer s.advanceMu.Unlock()
	position, err := s.cursor.Position()
	if err == nil {
		s.run.task.Advance(position)
	}
	return err
}

// loop saves and confirms acknowledgements until ctx is canceled or a save fails.
func (s *saver) loop(ctx context.Context) error {
	for {
		select {
		case <-s.wake:
		case <-ctx.Done():
			return ctx.Err()
		}
		if err := s.pause(ctx); err != nil {
			return err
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
			s.run.confirmLocked(a.delivery, a.handled)
		}
		s.run.hub.mu.Unlock()
	}
}

// pause delays the next save for as long as the pacer requires, which also delays the next batches
// of the workers that wait for it. A subscription with a backlog does not pause.
func (s *saver) pause(ctx context.Context) error {
	s.mu.Lock()
	isCaughtUp := len(s.acks) > 0 && !slices.ContainsFunc(s.acks, func(a ackedBatch) bool { return !a.delivery.isCaughtUp })
	s.mu.Unlock()
	if !isCaughtUp {
		return nil
	}
	if pause := s.run.hub.pacer.reserve(&s.run.pacing, saveCost, time.Now()); pause > 0 {
		select {
		case <-time.After(pause):
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

// save saves a position that covers acks. It first waits until another replica has the closed rows
// and the records written for them, for two reasons. Only then does the position contain a change
// vector for those rows, which users see as the subscription's progress. And only then may a new
// owner on another replica skip a failed document, because that owner needs the document's retry
// record. Replication has had the worker's processing time to catch up, so the wait is usually
// short.
func (s *saver) save(ctx context.Context, acks []ackedBatch) error {
	if err := s.cursor.AwaitReplication(ctx); err != nil {
		return err
	}
	if err := s.advance(); err != nil {
		return err
	}
	var handled int64
	for _, a := range acks {
		handled += a.handled
	}
	s.run.task.AddProcessed(handled)
	return s.run.task.Save(ctx)
}
