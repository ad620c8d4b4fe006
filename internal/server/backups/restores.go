package backups

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// A restore lives only in the process that began it, as nothing else has its credentials. So a record that says "in progress" on a node that is not at work on it is what a
// crash has left, and that node has the cluster delete the database. See ADR 0086.

// restores are those that this node is at work on, by the IDs of their databases.
type restores struct {
	mu      sync.Mutex // guards running
	running map[string]*runningRestore
}

type runningRestore struct {
	stopped context.Context //nolint:containedctx // ends when the database is deleted
	stop    context.CancelFunc
	idle    chan struct{} // closed when it has nothing open, and will write nothing more
	ended   chan struct{} // closed when it will propose nothing more
	reads   restoreReads
}

// begin must come before the cluster hears of the database.
func (l *restores) begin(id string) *runningRestore {
	r := &runningRestore{idle: make(chan struct{}), ended: make(chan struct{})}
	r.stopped, r.stop = context.WithCancel(context.Background())
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.running == nil {
		l.running = map[string]*runningRestore{}
	}
	l.running[id] = r
	return r
}

func (l *restores) end(id string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	r := l.running[id]
	delete(l.running, id)
	r.stop()
	close(r.ended)
}

func (l *restores) find(id string) *runningRestore {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.running[id]
}

// StopRestore cancels the restore of the database with this ID, if there is one, and returns when it
// no longer writes to the database's files.
func (s *Service) StopRestore(id string) {
	if r := s.restores.find(id); r != nil {
		r.stop()
		<-r.idle
	}
}

// WatchRestore deletes the database of record if its restore ends without finishing, or was
// interrupted before this process started.
func (s *Service) WatchRestore(ctx context.Context, record *state.Database) {
	if r := s.restores.find(record.ID); r != nil {
		select {
		case <-r.ended:
		case <-ctx.Done():
			return
		}
	}
	retry := time.NewTicker(retryEvery)
	defer retry.Stop()
	for {
		if d, ok := s.cluster.State().Database(record.Name); !ok || d.ID != record.ID || !d.IsRestoring() {
			return
		}
		result, err := s.cluster.Propose(ctx, cluster.Proposal{Command: state.AbandonRestore{Name: record.Name, DatabaseID: record.ID}})
		if len(result.Outcomes) > 0 {
			s.log.Warn("a restore was interrupted, so its database is deleted: start it again", "db", record.Name)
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
