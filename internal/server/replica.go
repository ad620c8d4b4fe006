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

// localReplica brings one database of this node to the state that its record asks for: open, closed
// or deleted. It does so once; when the record asks for another state, a new localReplica follows
// it. Its fields are written before settled is closed, and read afterwards.
type localReplica struct {
	replica.Replica // DB is nil unless the database is open

	before *localReplica // does its part first, and leaves its database to this one to close; nil for the first

	again   bool         // the localReplica before has tried the same, and said so in the log
	offline *offlineWork // what to do with the closed database instead; nil for most
	settled chan struct{}
	ended   chan struct{} // closed when the next localReplica may go on; after settled, which work on a closed database closes first
	err     error         // why callers do not get a database; never nil when DB is nil

	// The services' parts of an open database. The reconcile loop reads ongoing while the database is
	// still being opened, so it is atomic.
	clusterTx     *clustertx.Replica
	subscriptions *subscriptions.Replica
	backups       *backups.Replica
	ongoing       atomic.Pointer[ongoing.Replica]
	monitor       *monitor.Replica
	feeds         *feed.Follower

	code        atomic.Uint64 // CodeEtag of the State that was followed last
	configuring sync.Mutex    // held while it is told

	clusterVersion atomic.Int64 // of the State that was followed last

	promoting atomic.Bool              // the cluster is being told that the copy is complete
	checking  atomic.Bool              // the copy is finding out whether it is up to date
	progress  atomic.Pointer[progress] // what came of that; nil if it never has

	handing atomic.Pointer[openCopy] // while a copy that is being deleted hands over

	synced initialSync

	consumed atomic.Int64 // see loadConsumed

	existed bool // the replica was on this node when the server started, or has been open since

	unread bool // the copy could not be opened to hand over its writes

	forgotten bool // it is closed or being closed, as the State did not name it; only who publishes replicaMaps looks

	closing atomic.Bool
	closed  chan struct{} // closed when closeOpen has done its work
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

// mayWorkLater tells whether the localReplica has failed to open or delete its database for a reason that may pass by itself.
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

// run does the localReplica's part. When ctx ends, it leaves the database closed, as it was.
func (u *localReplica) run(ctx context.Context, s *Server) {
	u.closeBefore(s)
	if u.offline != nil {
		u.workOffline(ctx, s)
		close(u.ended)
		s.ring()
		return
	}
	u.reach(ctx, s)
	u.tell(s) // before anybody writes
	if u.DB != nil {
		u.clusterTx.CatchUp(ctx)
	}
	close(u.settled)
	u.configure(s) // a record that came since found the localReplica at work
	close(u.ended)
}

// reach brings the database to where the record says.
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

// closeBefore waits for the localReplica before this one and closes what it has opened.
func (u *localReplica) closeBefore(s *Server) {
	if u.before == nil {
		return
	}
	if work := u.before.offline; work != nil {
		work.cancel() // the record asks for something else, unless the work is done
	}
	<-u.before.ended
	u.before.closeDatabase(s)
	u.existed = u.before.Record.ID == u.Record.ID && (u.before.existed || u.before.DB != nil)
	u.before = nil // it may be forgotten, with all before it
}

// closeDatabase closes what the settled localReplica has opened, if anything.
func (u *localReplica) closeDatabase(s *Server) {
	if err := u.closeOpen(); err != nil {
		s.log.Error("database not closed cleanly", "db", u.Record.Name, "err", err)
	}
}

// closeOpen closes what the settled localReplica has opened, if anything, and who works on it before that. Only the first call does so; others wait for it.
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

// isSettled reports whether u has reached its desired state or has failed to, so that its fields may be read.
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

// open opens the database, when its turn comes: only so many are opened at a time.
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

// openDatabase opens the database with its key, if it is encrypted.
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

// databaseOptions says how the database of record is opened on this node. Whoever opens nothing with them destroys the key.
func (s *Server) databaseOptions(ctx context.Context, record *state.Database) (database.Options, error) {
	encryption, err := s.encryption(ctx, record)
	if err != nil {
		return database.Options{}, err
	}
	c, err := s.config.OfDatabase(record.Settings)
	if err != nil { // clients may have put it there with the whole record: it must not keep the database closed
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

// remove hands over what others need, erases the files if the record says so, durably, and tells the cluster that nothing is left here, as soon as that takes commands.
// Doing it again, after a crash in between, does no harm.
func (u *localReplica) remove(ctx context.Context, s *Server) error {
	if err := u.handOver(ctx, s); err != nil {
		return err
	}
	var err error
	switch leaving, _ := u.Record.Topology.Leaves(s.NodeTag()); {
	case u.Record.Deletion == state.HardDelete && !(u.unread && leaving.Replaced): // only a person gives up writes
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
			return nil // the server stops; the next start does it again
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

// status says how the localReplica's database is.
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
