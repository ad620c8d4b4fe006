package backups

import (
	"context"
	"errors"
	"sync"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/tasks/backup/browse"
)

// restoreReads serves reads of a database from its backup while the database is being restored. The
// restore point is opened lazily for the first reader, so a restore without readers pays nothing.
type restoreReads struct {
	open   func(ctx context.Context) (b *browse.Backup, cleanup func(), err error)
	ctx    context.Context //nolint:containedctx // the restore point outlives the request that opens it
	cancel context.CancelFunc
	// slots is a semaphore. Each reader holds a slot, and close takes them all.
	slots chan struct{}

	mu      sync.Mutex   // guards attempt; never held during a wait
	attempt *openAttempt // the latest attempt; nil before the first, and after a failure
}

// openAttempt is an attempt to open the restore point. Its results are set before done is closed.
type openAttempt struct {
	done    chan struct{}
	backup  *browse.Backup
	cleanup func()
	err     error
}

func newRestoreReads(ctx context.Context, open func(context.Context) (*browse.Backup, func(), error)) *restoreReads {
	reads := &restoreReads{open: open, slots: make(chan struct{}, restoreReadersMax)}
	reads.ctx, reads.cancel = context.WithCancel(ctx)
	return reads
}

// enableReads lets ViewRestoring read the documents of a snapshot backup until disable is called.
// The caller must call disable before r.release closes the backup.
func (r *restoration) enableReads(ctx context.Context) (disable func()) {
	if !r.isSnapshot() { // a logical backup is a dump, in which a document cannot be looked up by ID
		return func() {}
	}
	restorePath := r.restorePath
	reads := newRestoreReads(ctx, func(ctx context.Context) (*browse.Backup, func(), error) {
		return r.service.openRestorePoint(ctx, r.backup.Target, r.backup.Key, restorePath, r.sourceKey, browse.Selection{})
	})
	r.registration.reads.Store(reads)
	return reads.close
}

// close interrupts the readers, waits for them, and closes the restore point. It must be called
// once.
func (r *restoreReads) close() {
	r.cancel()
	for range cap(r.slots) {
		r.slots <- struct{}{}
	}
	if r.attempt != nil {
		r.attempt.cleanup()
	}
}

// view calls fn with the restore point. The error is context.Canceled if r has been closed.
func (r *restoreReads) view(ctx context.Context, fn func(*database.DB) error) error {
	select {
	case r.slots <- struct{}{}:
		defer func() { <-r.slots }()
	case <-r.ctx.Done():
		return context.Canceled
	case <-ctx.Done():
		return ctx.Err()
	}
	backup, err := r.openOnce(ctx)
	if err != nil {
		return err
	}
	return fn(backup.DB)
}

// openOnce returns the restore point. The first caller opens it, and concurrent callers share the
// result. After a failure, the next caller tries again.
func (r *restoreReads) openOnce(ctx context.Context) (*browse.Backup, error) {
	r.mu.Lock()
	isFirst := r.attempt == nil
	if isFirst {
		r.attempt = &openAttempt{done: make(chan struct{})}
	}
	attempt := r.attempt
	r.mu.Unlock()
	if isFirst {
		r.run(attempt)
	}
	select {
	case <-attempt.done:
		return attempt.backup, attempt.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// run opens the restore point, and stores the results in attempt.
func (r *restoreReads) run(attempt *openAttempt) {
	attempt.err = errors.New("BUG: opening the restore point has panicked")
	defer func() {
		if attempt.err != nil {
			r.mu.Lock()
			r.attempt = nil
			r.mu.Unlock()
		}
		close(attempt.done)
	}()
	attempt.backup, attempt.cleanup, attempt.err = r.open(r.ctx)
}

// ViewRestoring calls fn with the documents that a database will have when its restore on this node
// has finished. Calls run concurrently. fn must not wait for a client, because it delays the end of
// the restore. The error is a *state.RestoringError if the backup cannot be read in this way, or if
// the restore has ended. ctx limits the wait for other readers.
func (s *Service) ViewRestoring(ctx context.Context, name string, fn func(*database.DB) error) error {
	id, _ := s.cluster.State().DatabaseID(name)
	running := s.restores.find(id)
	if running == nil {
		return &state.RestoringError{Name: name}
	}
	reads := running.reads.Load()
	if reads == nil {
		return &state.RestoringError{Name: name}
	}
	err := reads.view(ctx, fn)
	if errors.Is(err, context.Canceled) && ctx.Err() == nil { // the restore has ended in the meantime
		return &state.RestoringError{Name: name}
	}
	return err
}
