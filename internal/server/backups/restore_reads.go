package backups

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/base/ctxsync"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/tasks/backup/browse"
)

// restoreReads serves reads of a database from its backup while the database is being restored. The
// restore point is opened lazily for the first reader, so a restore without readers pays nothing.
type restoreReads struct {
	// mu guards the fields below. It is held during a read, since requests to the target are sent
	// one at a time anyway.
	mu ctxsync.Mutex
	// open opens the restore point. It is nil while reads are not enabled.
	open    func() (*browse.Backup, func(), error)
	backup  *browse.Backup
	cleanup func()
}

// enableReads lets ViewRestoring read the documents of a snapshot backup until disable is called.
// The caller must call disable before r.release closes the backup.
func (r *restoration) enableReads(ctx context.Context) (disable func()) {
	if !r.isSnapshot() { // a logical backup is a dump, in which a document cannot be looked up by ID
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	reads, restorePath := &r.registration.reads, r.restorePath
	reads.mu.Lock()
	defer reads.mu.Unlock()
	reads.open = func() (*browse.Backup, func(), error) {
		return r.service.openRestorePoint(ctx, r.backup.Target, r.backup.Key, restorePath, r.sourceKey, browse.Selection{})
	}
	return func() {
		cancel()
		reads.mu.Lock()
		defer reads.mu.Unlock()
		if reads.backup != nil {
			reads.cleanup()
		}
		reads.open, reads.backup = nil, nil
	}
}

// ViewRestoring calls fn with the documents that a database will have when its restore on this node
// has finished. fn must not wait for a client, because it blocks other readers and the end of the
// restore. The error is a *state.RestoringError if the backup cannot be read in this way, or if the
// restore has ended. ctx limits the wait for other readers.
func (s *Service) ViewRestoring(ctx context.Context, name string, fn func(*database.DB) error) (err error) {
	id, _ := s.cluster.State().DatabaseID(name)
	running := s.restores.find(id)
	if running == nil {
		return &state.RestoringError{Name: name}
	}
	reads := &running.reads
	if err := reads.mu.LockContext(ctx); err != nil {
		return err
	}
	defer reads.mu.Unlock()
	if reads.open == nil {
		return &state.RestoringError{Name: name}
	}
	if reads.backup == nil {
		reads.backup, reads.cleanup, err = reads.open()
	}
	if err == nil {
		err = fn(reads.backup.DB)
	}
	if errors.Is(err, context.Canceled) { // the restore has ended in the meantime
		return &state.RestoringError{Name: name}
	}
	return err
}
