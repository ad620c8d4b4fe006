package backups

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// A restore can only run in the process that started it, because the credentials for reading the
// backup exist nowhere else. If a database record says that this node is restoring the database,
// but the registry has no such restore, the record is therefore left over from a crash, and the
// node proposes to delete the database. See ADR 0086.

// restoreRegistry holds the restores that are running on this node, by database ID.
type restoreRegistry struct {
	mu      sync.Mutex // guards running
	running map[string]*runningRestore
}

// runningRestore lets other goroutines cancel a restore (by calling stop), wait for it, and read
// from its backup.
type runningRestore struct {
	stopCtx    context.Context //nolint:containedctx // ends when the database is deleted
	stop       context.CancelFunc
	writesDone chan struct{}                // closed when the restore has closed its files and stopped writing
	ended      chan struct{}                // closed when the restore will propose no more commands
	reads      atomic.Pointer[restoreReads] // nil until reads are enabled
}

// begin registers a restore. It must be called before the database is proposed to the cluster, so
// that WatchRestore does not mistake the restore for an interrupted restore.
func (reg *restoreRegistry) begin(id string) *runningRestore {
	r := &runningRestore{writesDone: make(chan struct{}), ended: make(chan struct{})}
	r.stopCtx, r.stop = context.WithCancel(context.Background())
	reg.mu.Lock()
	defer reg.mu.Unlock()
	if reg.running == nil {
		reg.running = map[string]*runningRestore{}
	}
	reg.running[id] = r
	return r
}

func (reg *restoreRegistry) end(id string) {
	reg.mu.Lock()
	defer reg.mu.Unlock()
	r := reg.running[id]
	delete(reg.running, id)
	r.stop()
	close(r.ended)
}

func (reg *restoreRegistry) find(id string) *runningRestore {
	reg.mu.Lock()
	defer reg.mu.Unlock()
	return reg.running[id]
}

// StopRestore cancels the restore of the database with this ID, if there is one, and returns when
// the restore no longer writes to the database's files.
func (s *Service) StopRestore(id string) {
	if r := s.restores.find(id); r != nil {
		r.stop()
		<-r.writesDone
	}
}

// WatchRestore waits for the restore of the given database to end. It deletes the database if the
// restore did not finish, or was interrupted before this process started.
func (s *Service) WatchRestore(ctx context.Context, record *state.Database) {
	if r := s.restores.find(record.ID); r != nil {
		select {
		case <-r.ended:
		case <-ctx.Done():
			return
		}
	}
	retry := time.NewTicker(abandonRetryInterval)
	defer retry.Stop()
	for {
		if d, ok := s.cluster.State().Database(record.Name); !ok || d.ID != record.ID || !d.IsRestoring() {
			return
		}
		result, err := s.cluster.Propose(ctx, cluster.Proposal{Command: state.AbandonRestore{Name: record.Name, DatabaseID: record.ID}})
		if len(result.Outcomes) > 0 {
			s.log.Warn("deleting the database of an interrupted restore: start the restore again", "db", record.Name)
		}
		if _, closed := errors.AsType[*cluster.ClosedError](err); closed || err == nil {
			return
		}
		select {
		case <-retry.C:
		case <-ctx.Done():
			return
		}
	}
}
