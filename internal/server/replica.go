package server

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/server/backups"
	"github.com/rookerydb/rookery/internal/server/clustertx"
	"github.com/rookerydb/rookery/internal/server/monitor"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/server/subscriptions"
	"github.com/rookerydb/rookery/internal/tasks/executor"
	"github.com/rookerydb/rookery/internal/tasks/feed"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// localReplica brings one database on this node to the desired state of its record: open, closed or
// deleted. It does so only once. When the desired state changes, a new localReplica takes over,
// waits for this one to end, and closes its database.
//
// A localReplica is settled when it has reached the desired state or has failed to. The fields that
// describe the outcome are written before settled is closed, and other goroutines read them only
// afterwards.
type localReplica struct {
	replica.Replica // DB is nil unless the database is open

	// prev is the previous localReplica of the database, or nil. This one waits for it to end, and
	// closes its database.
	before *localReplica

	again   bool         // prev failed at the same work and has logged the error
	offline *offlineWork // work to run on the closed database instead; usually nil
	settled chan struct{}
	// ended is closed when the next localReplica may start. That is after settled is closed, which
	// for offline work happens before the work begins.
	ended chan struct{}
	err   error // the error returned to callers; never nil if DB is nil

	// The state of each service for the open database. The field ongoing is atomic because the
	// reconcile loop reads it while the database is still being opened.
	clusterTx     *clustertx.Replica
	subscriptions *subscriptions.Replica
	backups       *backups.Replica
	ongoing       atomic.Pointer[ongoing.Replica]
	monitor       *monitor.Replica
	feeds         *feed.Follower

	code        atomic.Uint64 // CodeEtag of the last applied cluster state
	configuring sync.Mutex    // serializes applyRecord

	clusterVersion atomic.Int64 // cluster version of the last applied state

	promoting atomic.Bool              // a PromoteReplica proposal is in flight
	checking  atomic.Bool              // checkCaughtUp is running
	progress  atomic.Pointer[progress] // result of checkCaughtUp; nil if it has never run

	handing atomic.Pointer[openCopy] // set while a leaving replica hands over its writes

	synced initialSync

	consumed atomic.Int64 // see loadConsumedEtag

	// existed is true if the replica was on this node when the server started, or has been open
	// since then.
	existed bool

	unread bool // the replica could not be opened to hand over its writes

	// dropped is true if the database is closed or being closed because it is no longer in the
	// cluster state. Only the goroutine that publishes replicaMaps uses it.
	forgotten bool

	closing atomic.Bool
	closed  chan struct{} // closed when closeOnce has finished
}

// desiredState is the part of a record that decides whether a database is open on this node. When
// it changes, the database gets a new localReplica.
type desiredState struct {
	id        string
	disabled  bool
	deletion  state.Deletion
	restoring bool
}

func desiredStateOf(d *state.Database) desiredState {
	return desiredState{id: d.ID, disabled: d.Disabled, deletion: d.Deletion, restoring: d.IsRestoring()}
}

func newLocalReplica(record *state.Database, before *localReplica) *localReplica {
	u := &localReplica{
		Replica: replica.Replica{Record: record},
		before:  before,
		again:   before != nil && before.mayWorkLater() && desiredStateOf(before.Record) == desiredStateOf(record),
		settled: make(chan struct{}),
		ended:   make(chan struct{}),
		closed:  make(chan struct{}),
	}
	u.SwapLatest(record)
	return u
}

// isRetryable reports whether r has failed to open or delete its database because of a transient
// error.
func (u *localReplica) mayWorkLater() bool {
	select {
	case <-u.settled:
		if failed, ok := errors.AsType[*DatabaseEraseError](u.err); ok {
			return fault.Of(failed.Cause) == fault.Unavailable
		}
		failed, ok := errors.AsType[*replica.LoadError](u.err)
		return ok && fault.Of(failed.Cause) == fault.Unavailable
	default:
		return false
	}
}

// run closes the predecessor's database, and then reaches the desired state or runs the offline
// work. If ctx ends first, it leaves the database closed and unchanged.
func (u *localReplica) run(ctx context.Context, s *Server) {
	u.closeBefore(s)
	if u.offline != nil {
		u.workOffline(ctx, s)
		close(u.ended)
		s.ring()
		return
	}
	u.reach(ctx, s)
	u.tell(s) // configure the database before any caller can write to it
	if u.DB != nil {
		u.clusterTx.CatchUp(ctx)
	}
	close(u.settled)
	u.configure(s) // apply a record that arrived before the replica settled
	close(u.ended)
}

// reachDesiredState opens or deletes the database, or leaves it closed, as the record requires. It
// sets either r.DB or r.err.
func (u *localReplica) reach(ctx context.Context, s *Server) {
	switch {
	case ctx.Err() != nil:
		u.err = &replica.ServerClosedError{}
	case u.Record.Deletion != state.NotDeleting:
		u.err = &state.DatabaseMissingError{Name: u.Record.Name}
		s.backups.StopRestore(u.Record.ID)
		if err := u.remove(ctx, s); err != nil && ctx.Err() == nil {
			u.err = &DatabaseEraseError{Name: u.Record.Name, Cause: err}
			if !u.again {
				s.log.Error("failed to delete database files", "db", u.Record.Name, "err", err)
			}
		}
	case u.Record.IsRestoring():
		u.err = &state.RestoringError{Name: u.Record.Name}
		s.units.Go(func() { s.backups.WatchRestore(ctx, u.Record) })
	case u.Record.Disabled:
		u.err = &replica.DisabledError{Name: u.Record.Name}
	default:
		u.open(ctx, s)
	}
}

// closePrevious waits for the previous localReplica to end, and closes its database.
func (u *localReplica) closeBefore(s *Server) {
	if u.before == nil {
		return
	}
	if work := u.before.offline; work != nil {
		work.cancel() // if the work is still running, the desired state has changed
	}
	<-u.before.ended
	u.before.closeDatabase(s)
	u.existed = u.before.Record.ID == u.Record.ID && (u.before.existed || u.before.DB != nil)
	u.before = nil // let the garbage collector free the chain of predecessors
}

// closeDatabase calls closeOnce and logs its error. r must be settled.
func (u *localReplica) closeDatabase(s *Server) {
	if err := u.closeOpen(); err != nil {
		s.log.Error("database not closed cleanly", "db", u.Record.Name, "err", err)
	}
}

// closeOnce closes the replication links, jobs and services that use the database, and then the
// database itself, if it is open. r must be settled. Only the first call closes anything; later
// calls wait for it and return nil.
func (u *localReplica) closeOpen() error {
	if u.closing.Swap(true) {
		<-u.closed
		return nil
	}
	defer close(u.closed)
	if u.DB == nil {
		return nil
	}
	u.ongoing.Load().Close()
	u.Links.Close()
	u.feeds.Close()
	u.subscriptions.Close()
	u.Jobs.Close()
	u.backups.Close()
	return u.DB.Close()
}

// isSettled reports whether u has reached its desired state or has failed to, so that its fields
// may be read.
func (u *localReplica) isSettled() bool {
	select {
	case <-u.settled:
		return true
	default:
		return false
	}
}

func (u *localReplica) isClosed() bool {
	select {
	case <-u.closed:
		return true
	default:
		return false
	}
}

// open opens the database and creates its replication links, service state and jobs. It first waits
// for a free slot, because only a limited number of databases are opened at a time.
func (u *localReplica) open(ctx context.Context, s *Server) {
	select {
	case s.loads <- struct{}{}:
	case <-ctx.Done():
		u.err = &replica.ServerClosedError{}
		return
	}
	defer func() { <-s.loads }()
	db, err := u.openDatabase(ctx, s)
	if err != nil {
		u.err = &replica.LoadError{Name: u.Record.Name, Cause: err}
		if !u.again {
			s.log.Error("failed to load database", "db", u.Record.Name, "err", u.err)
		}
		return
	}
	u.DB = db
	u.Links = replication.New(replication.Options{
		DB: db, Tag: s.cluster.Tag(), Now: s.now, Logger: s.log, Keys: u.ExternalKeys(), Dial: s.cluster.Dial, Arrival: s.cluster.Arrival, HeldTombstonesMax: s.config.HeldTombstonesMax, Filled: func(from replication.Member) { u.synced.add(from.Tag); u.filled(s, from) },
		Pacer: s.pacer, Mentoring: func(tag string) replication.Mentoring { return u.mentoring(s, tag) },
		Epochs: u.epochOptions(s), IsExcluded: func() bool { return s.cluster.Excluded() != nil },
	})
	u.clusterTx = s.clusterTx.NewReplica(&u.Replica)
	u.subscriptions = s.subscriptions.NewReplica(&u.Replica)
	u.backups = s.backups.NewReplica(&u.Replica)
	u.ongoing.Store(s.ongoing.NewReplica(&u.Replica))
	u.monitor = s.monitor.NewReplica(&u.Replica, u.subscriptions.Sample)
	u.Jobs = u.newJobs(s)
	u.loadConsumed(s)
	u.feeds = u.newFollower(s)
}

// openDatabase opens the database, with its key if it is encrypted.
func (u *localReplica) openDatabase(ctx context.Context, s *Server) (*database.DB, error) {
	o, err := s.databaseOptions(ctx, u.Record)
	if err != nil {
		return nil, err
	}
	db, err := database.Open(o)
	if err != nil {
		o.DestroyKey()
		return nil, err
	}
	if o.Encryption != nil {
		u.Key = o.Encryption.Key
	}
	return db, nil
}

// databaseOptions returns the options with which this node opens the database of record. A caller
// that does not open a database with them must call their DestroyKey method.
func (s *Server) databaseOptions(ctx context.Context, record *state.Database) (database.Options, error) {
	encryption, err := s.encryption(ctx, record)
	if err != nil {
		return database.Options{}, err
	}
	c, err := s.config.OfDatabase(record.Settings)
	// Clients can store invalid settings as part of a whole record. That must not prevent the
	// database from opening.
	if err != nil {
		s.log.Warn("invalid database settings ignored", "db", record.Name, "err", err)
	}
	node, _ := s.cluster.State().Node(s.cluster.Tag())
	return database.Options{
		Name: record.Name, Dir: s.layout.database(record.Name), FS: s.fs, NodeTag: s.cluster.Tag(), DatabaseID: record.ReplicaID(node), GroupID: record.ID,
		Now: s.now, Rand: s.newRand(), Logger: s.log, Encryption: encryption, BatchBytesMax: int(s.profile.BatchBytesMax),
		Values: executor.ValuesOf(s.cluster, record.Name, record.ID), Scripts: s.scripts, ScriptLimits: script.Limits{
			Steps: c.Patching.StepsMax, Time: c.Patching.TimeMax, MemoryBytes: c.Patching.MemoryBytesMax,
		},
		WriteGuard: s.cluster.WriteGuard(),
		Storage: database.StorageOptions{
			CompressAboveBytes:   c.Storage.CompressAboveBytes,
			SyncEvery:            c.Storage.SyncEvery,
			SlowIOAfter:          c.Storage.SlowIOAfter,
			NoMapping:            c.Storage.NoMapping,
			FlushAboveBytes:      s.profile.FlushAboveBytes,
			MaxUnflushedBytes:    s.profile.MaxUnflushedBytes,
			PoolBytesMax:         s.profile.PoolBytesMax,
			TxPageBytesMax:       s.profile.TxPageBytesMax,
			PulseBytes:           s.profile.PulseBytes,
			IgnoreInvalidJournal: c.Storage.IgnoreInvalidJournal,
			HeldBackBytesMax:     c.Storage.HeldBackBytesMax,
			HeldLogBytesMax:      s.config.Backup.HeldLogBytesMax,
			JournalBytesMin:      s.sizes.JournalBytesMin,
			JournalBytesMax:      s.sizes.JournalBytesMax,
		},
	}, nil
}

// remove deletes this node's replica. It hands over the writes that other replicas lack, durably
// erases the files if the record asks for that, and proposes ConfirmDeletion, retrying while the
// cluster is unavailable. It is safe to repeat after a crash at any point.
func (u *localReplica) remove(ctx context.Context, s *Server) error {
	if err := u.handOver(ctx, s); err != nil {
		return err
	}
	var err error
	switch leaving, _ := u.Record.Topology.Leaves(s.NodeTag()); {
	case u.Record.Deletion == state.HardDelete && !(u.unread && leaving.Replaced):
		// Only a user, not the observer, may discard writes that were not handed over.
		err = s.erase(u.Record.Name)
	case u.isLeaving(s):
		err = s.putAside(u.Record.Name)
	}
	if err != nil {
		return err
	}
	retry := time.NewTicker(retryEvery)
	defer retry.Stop()
	for {
		_, err := s.cluster.Propose(ctx, cluster.Proposal{Command: state.ConfirmDeletion{
			Name: u.Record.Name, DatabaseID: u.Record.ID, Tag: s.cluster.Tag(),
		}})
		if _, closed := errors.AsType[*cluster.ClosedError](err); closed || ctx.Err() != nil {
			return nil // the server is stopping; the next start repeats the removal
		}
		if fault.Of(err) != fault.Unavailable || s.cluster.Failed() != nil {
			return err
		}
		select {
		case <-retry.C:
		case <-ctx.Done():
		}
	}
}

// status returns the status of the database. It never waits.
func (u *localReplica) status() DatabaseStatus {
	st := DatabaseStatus{Name: u.Record.Name, Disabled: u.Record.Disabled}
	select {
	case <-u.settled:
		st.Loaded = u.DB != nil
		if !st.Loaded && !st.Disabled && !u.Record.IsRestoring() {
			st.Err = u.err
		}
		if st.Loaded {
			st.Err = u.DB.Failed()
		}
	default:
	}
	return st
}
