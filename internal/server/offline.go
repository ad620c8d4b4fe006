package server

import (
	"context"
	"errors"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/replica"
)

// offlineWork is work on the files of a database that requires the database to be closed, such as
// compaction. It runs in a localReplica of its own, which closes the database opened by its
// predecessor, and returns busyErr to all callers of the database. When the work has ended, the
// next localReplica reopens the database. The work is canceled if the desired state of the database
// changes, for example because the database is deleted.
type offlineWork struct {
	name          string
	busyErr       error // the error that Server.Database returns while the work runs
	run           func(ctx context.Context, o database.Options) error
	cancel        context.CancelFunc
	done          chan error // receives the result once; capacity 1
	databaseFound bool       // whether the database was found; used only by the reconcile loop
}

// runOffline closes the named database on this node, calls run on it, and returns the error of run
// when callers can use the database again. Until then, these callers get busyErr. run receives the
// options with which the database is opened. Its context ends when ctx does.
//
// If the work cannot start, runOffline returns a *state.DatabaseMissingError, a
// *state.RestoringError, a *replica.ServerClosedError, or the busyErr of other offline work that is
// running on the database.
func (s *Server) runOffline(
	ctx context.Context, name string, busyErr error, run func(ctx context.Context, o database.Options) error,
) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	w := &offlineWork{name: name, busyErr: busyErr, cancel: cancel, done: make(chan error, 1)}
	w.run = func(replicaCtx context.Context, o database.Options) error {
		defer context.AfterFunc(replicaCtx, cancel)() // cancel the work when the server closes
		return run(ctx, o)
	}
	select {
	case s.offlineRequests <- w:
	case <-s.closing:
		return &replica.ServerClosedError{}
	case <-ctx.Done():
		return ctx.Err()
	}
	err := <-w.done
	s.awaitReopen(ctx, w)
	return err
}

// awaitReopen waits until the localReplica that ran w has been replaced, and its successor has
// settled.
func (s *Server) awaitReopen(ctx context.Context, w *offlineWork) {
	for {
		m := s.replicas.Load()
		if r, ok := m.find(w.name); !ok || r.offline != w {
			// a failure to reopen is reported to the callers of the database
			_, _ = s.Database(context.WithoutCancel(ctx), w.name)
			return
		}
		select {
		case <-m.superseded:
		case <-s.closing:
			return
		}
	}
}

// check returns an error if w cannot run on the database that record describes. r is the current
// localReplica of the database, or nil.
func (w *offlineWork) check(record *state.Database, r *localReplica) error {
	switch {
	case record.Deletion != state.NotDeleting:
		return &state.DatabaseMissingError{Name: w.name}
	case record.IsRestoring():
		return &state.RestoringError{Name: record.Name}
	case r != nil && r.offline != nil && !r.hasEnded():
		return r.offline.busyErr
	}
	return nil
}

// newOfflineReplica returns a localReplica that runs w after prev has ended. Its settled channel is
// closed from the start, so that callers get w.busyErr immediately.
func newOfflineReplica(record *state.Database, prev *localReplica, w *offlineWork) *localReplica {
	r := newLocalReplica(record, prev)
	r.offline, r.err = w, w.busyErr
	close(r.settled)
	return r
}

// runOfflineWork runs r.offline and sends the result to its done channel.
func (r *localReplica) runOfflineWork(ctx context.Context, s *Server) {
	if _, err := r.checkFiles(ctx, s); err != nil {
		r.offline.done <- err
		return
	}
	o, err := s.databaseOptions(ctx, r.Record)
	if err == nil {
		defer o.DestroyKey()
		err = ctx.Err()
	}
	if err == nil {
		err = s.runWhenUnlocked(ctx, r.offline, o)
	}
	r.offline.done <- err
}

// needsReopen reports whether r has finished its offline work, so that the database must be opened
// again.
func (r *localReplica) needsReopen() bool { return r.offline != nil && r.hasEnded() }

func (r *localReplica) hasEnded() bool {
	select {
	case <-r.ended:
		return true
	default:
		return false
	}
}

// runWhenUnlocked runs w, and retries while readers of the closed database still hold the lock on
// its files.
func (s *Server) runWhenUnlocked(ctx context.Context, w *offlineWork, o database.Options) error {
	retry := time.NewTicker(unlockRetryInterval)
	defer retry.Stop()
	for range unlockRetriesMax {
		err := w.run(ctx, o)
		if _, locked := errors.AsType[*vfs.LockedError](err); !locked {
			return err
		}
		select {
		case <-retry.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return w.run(ctx, o)
}

// wakeReconciler wakes the reconcile loop. It never blocks; pending wakeups are coalesced.
func (s *Server) wakeReconciler() {
	select {
	case s.reconcileWakeup <- struct{}{}:
	default:
	}
}
