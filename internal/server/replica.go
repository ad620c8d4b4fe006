package server

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/server/backups"
	"github.com/rookerydb/rookery/internal/server/clustertx"
	"github.com/rookerydb/rookery/internal/server/constraint"
	"github.com/rookerydb/rookery/internal/server/monitor/withhold"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/server/strict"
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
// describe the outcome are written before r.settled is closed, and other goroutines read them only
// afterwards.
type localReplica struct {
	replica.Replica // DB is nil unless the database is open

	// prev is the previous localReplica of the database, or nil. The new localReplica waits for
	// prev to end, and closes its database.
	prev *localReplica

	isRetry bool         // prev failed to reach the same desired state, and has already logged the error
	offline *offlineWork // work to run on the closed database instead; usually nil
	settled chan struct{}
	// ended is closed when the next localReplica may start. That is always after r.settled is
	// closed. A localReplica for offline work is settled from the start, and ends when the work has
	// finished.
	ended chan struct{}
	err   error // the error returned to callers; never nil if DB is nil

	// The state of each service for the open database. localReplica.ongoing is atomic because the
	// reconcile loop reads it while the database is still being opened.
	clusterTx     *clustertx.Replica
	strict        *strict.Replica
	constraints   *constraint.Replica
	subscriptions *subscriptions.Replica
	backups       *backups.Replica
	ongoing       atomic.Pointer[ongoing.Replica]
	feedFollower  *feed.Follower

	untrackQueries func() // makes the executor release Replica.Queries

	codeEtag atomic.Uint64 // CodeEtag of the last applied cluster state

	// recordApplied is closed when the latest call of startApplyRecord has taken effect. It is nil
	// before the first call.
	recordApplied atomic.Pointer[chan struct{}]
	applyQueued   atomic.Bool // a goroutine of startApplyRecord has not read the record yet

	clusterVersion atomic.Int64 // cluster version of the last applied state

	promoting       atomic.Bool                     // a PromoteReplica proposal is in flight
	checkingCatchUp atomic.Bool                     // checkCaughtUp is running
	progress        atomic.Pointer[catchUpProgress] // result of checkCaughtUp; nil if it has never run

	handover atomic.Pointer[linkedDB] // set while a leaving replica hands over its writes

	initialSync initialSync

	// consumedEtag is the highest etag of this replica that a subscription had saved as processed
	// when the database was opened; see loadConsumedEtag.
	consumedEtag atomic.Int64

	// existedOnNode is true if the replica was on this node when the server started, or an earlier
	// localReplica has opened it. Otherwise the replica is new, and its files cannot have been
	// rolled back; see epochOptions.
	existedOnNode bool
	marker        shutdownMarker

	unreadable bool // the replica could not be opened to hand over its writes
	damaged    bool // damaged data ended the handover; the files are kept for salvage

	// dropped is true if the database is closed or being closed because it is no longer in the
	// cluster state. Only the goroutine that publishes replicaMaps uses it.
	dropped bool

	// closing is set by the first call of closeOnce.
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

func newLocalReplica(record *state.Database, prev *localReplica) *localReplica {
	r := &localReplica{
		Record:  record,
		prev:    prev,
		isRetry: prev != nil && prev.isRetryable() && desiredStateOf(prev.Record) == desiredStateOf(record),
		settled: make(chan struct{}),
		ended:   make(chan struct{}),
		closed:  make(chan struct{}),
	}
	r.SwapLatestRecord(record)
	return r
}

// isRetryable reports whether r has failed to open or delete its database because of a transient
// error.
func (r *localReplica) isRetryable() bool {
	select {
	case <-r.settled:
		if failure, ok := errors.AsType[*DatabaseEraseError](r.err); ok {
			return fault.Of(failure.Cause) == fault.Unavailable
		}
		failure, ok := errors.AsType[*replica.LoadError](r.err)
		return ok && fault.Of(failure.Cause) == fault.Unavailable
	default:
		return false
	}
}

// run closes the predecessor's database, and then reaches the desired state or runs the offline
// work. If ctx ends first, it leaves the database closed and unchanged.
func (r *localReplica) run(ctx context.Context, s *Server) {
	r.closePrevious(s)
	if r.offline != nil {
		r.runOfflineWork(ctx, s)
		close(r.ended)
		s.wakeReconciler()
		return
	}
	r.reachDesiredState(ctx, s)
	r.applyRecord(s) // configure the database before any caller can write to it
	if r.DB != nil {
		r.clusterTx.CatchUp(ctx)
	}
	close(r.settled)
	r.applyRecord(s) // apply a record that arrived before the replica settled
	close(r.ended)
}

// reachDesiredState opens or deletes the database, or leaves it closed, as the record requires. It
// sets either r.DB or r.err.
func (r *localReplica) reachDesiredState(ctx context.Context, s *Server) {
	switch {
	case ctx.Err() != nil:
		r.err = &replica.ServerClosedError{}
	case r.Record.Deletion != state.NotDeleting:
		r.err = &state.DatabaseMissingError{Name: r.Record.Name}
		s.backups.StopRestore(r.Record.ID)
		if err := r.remove(ctx, s); err != nil && ctx.Err() == nil {
			r.err = &DatabaseEraseError{Name: r.Record.Name, Cause: err}
			if !r.isRetry {
				s.log.Error("failed to delete database files", "db", r.Record.Name, "err", err)
			}
		}
	case r.Record.IsRestoring():
		r.err = &state.RestoringError{Name: r.Record.Name}
		s.replicaWork.Go(func() { s.backups.WatchRestore(ctx, r.Record) })
	case r.Record.Disabled:
		r.err = &replica.DisabledError{Name: r.Record.Name}
	default:
		r.open(ctx, s)
	}
}

// closePrevious waits for the previous localReplica to end, and closes its database.
func (r *localReplica) closePrevious(s *Server) {
	if r.prev == nil {
		return
	}
	if work := r.prev.offline; work != nil {
		// Work that is still running is being replaced because the desired state has changed, so
		// cancel it.
		work.cancel()
	}
	<-r.prev.ended
	r.prev.closeDatabase(s)
	r.existedOnNode = r.prev.Record.ID == r.Record.ID && (r.prev.existedOnNode || r.prev.DB != nil)
	r.prev = nil // let the garbage collector free the chain of predecessors
}

// closeDatabase calls closeOnce and logs its error. r must be settled.
func (r *localReplica) closeDatabase(s *Server) {
	if err := r.closeOnce(); err != nil {
		s.log.Error("database not closed cleanly", "db", r.Record.Name, "err", err)
	}
}

// closeOnce closes the replication links, jobs and services that use the database, and then the
// database itself, if it is open. r must be settled. Only the first call closes anything; later
// calls wait for it and return nil.
func (r *localReplica) closeOnce() error {
	if r.closing.Swap(true) {
		<-r.closed
		return nil
	}
	defer close(r.closed)
	if r.DB == nil {
		return nil
	}
	if applied := r.recordApplied.Load(); applied != nil {
		<-*applied
	}
	r.strict.Close()
	r.constraints.Close()
	r.ongoing.Load().Close()
	r.Links.Close()
	r.feedFollower.Close()
	r.subscriptions.Close()
	r.Jobs.Close()
	r.backups.Close()
	r.untrackQueries()
	r.Readers.Close()
	if err := r.DB.Close(); err != nil {
		return err
	}
	r.marker.markClosed(r.DB)
	return nil
}

// isSettled reports whether r has reached its desired state or has failed to, so that its fields
// may be read.
func (r *localReplica) isSettled() bool {
	select {
	case <-r.settled:
		return true
	default:
		return false
	}
}

func (r *localReplica) isClosed() bool {
	select {
	case <-r.closed:
		return true
	default:
		return false
	}
}

// open opens the database and creates its replication links, service state and jobs. It first waits
// for a free slot, because only a limited number of databases are opened at a time.
func (r *localReplica) open(ctx context.Context, s *Server) {
	select {
	case s.loadSlots <- struct{}{}:
	case <-ctx.Done():
		r.err = &replica.ServerClosedError{}
		return
	}
	defer func() { <-s.loadSlots }()
	r.marker = readShutdownMarker(s.fs, s.layout.database(r.Record.Name))
	r.Damage.Load(s.fs, s.layout.database(r.Record.Name))
	var db *database.DB
	missing, err := r.checkFiles(ctx, s)
	if err == nil {
		err = r.Refill.Load(s.fs, s.layout.database(r.Record.Name))
	}
	if err == nil && missing {
		err = r.Refill.Begin()
	}
	if err == nil {
		db, err = r.openDatabase(ctx, s)
	}
	if err != nil {
		r.err = &replica.LoadError{Name: r.Record.Name, Cause: err}
		if !r.isRetry {
			s.log.Error("failed to load database", "db", r.Record.Name, "err", r.err)
		}
		return
	}
	if missing {
		r.marker.wasClean = false // start an epoch, because the files may have writes that no peer knows
		r.reportRefill(s)
	}
	r.saveID(s)
	r.prepareEpoch(ctx, s, db)
	r.DB = db
	r.OpenedAt = s.now()
	r.trackQueries(s)
	r.clusterTx = s.clusterTx.NewReplica(&r.Replica)
	r.constraints = constraint.NewReplica(constraint.Options{
		Replica: &r.Replica, Cluster: s.cluster, Timeout: s.config.Cluster.OperationTimeout,
		Logger: withhold.For(r.Record).Logger(s.log), Hints: &s.hints, Now: s.now,
	})
	r.strict = strict.NewReplica(strict.Options{
		Replica: r.clusterTx, Cluster: s.cluster, Timeout: s.config.Cluster.OperationTimeout, Now: s.now,
		Rand: s.newRand(), Logger: withhold.For(r.Record).Logger(s.log),
	})
	r.Links = replication.New(replication.Options{
		DB: db, Tag: s.cluster.Tag(), Now: s.now, Keys: r.ExternalKeys(), Dial: s.cluster.Dial,
		Logger:    withhold.For(r.Record).Logger(s.log),
		Reachable: s.cluster.NextHandshake, HeldTombstonesMax: s.config.HeldTombstonesMax,
		RefillState:   func() replication.RefillState { return r.Refill.State(r.isPromotable(s)) },
		OnSourceState: func(source replication.RefillState) error { return r.Refill.Update(source, r.isPromotable(s)) },
		OnCaughtUp: func(from replication.Member) {
			r.clusterTx.MarkFilled()
			r.initialSync.add(from.Tag)
			r.promoteWithoutObserver(s, from)
		},
		Pacer: s.pacer, Mentoring: func(tag string) replication.Mentoring { return r.mentoring(s, tag) },
		Epochs: r.epochOptions(s), IsExcluded: func() bool { return s.cluster.ExclusionError() != nil },
		BeforeChanges: r.strict.BeforeReplication,
	})
	r.subscriptions = s.subscriptions.NewReplica(&r.Replica)
	r.backups = s.backups.NewReplica(&r.Replica)
	r.ongoing.Store(s.ongoing.NewReplica(&r.Replica))
	r.Jobs = r.newJobs(s)
	r.loadConsumedEtag(s)
	r.feedFollower = r.newFeedFollower(s)
}

// openDatabase opens the database, with its key if it is encrypted.
func (r *localReplica) openDatabase(ctx context.Context, s *Server) (*database.DB, error) {
	o, err := s.databaseOptions(ctx, r.Record)
	if err != nil {
		return nil, err
	}
	db, err := database.Open(o)
	if err != nil {
		o.DestroyKey()
		return nil, err
	}
	if o.Encryption != nil {
		r.Key = o.Encryption.Key
	}
	return db, nil
}

// databaseOptions returns the options with which this node opens the database of record. A caller
// that does not open a database with them must call their DestroyKey method.
func (s *Server) databaseOptions(ctx context.Context, record *state.Database) (database.Options, error) {
	encryption, err := s.loadEncryption(ctx, record)
	if err != nil {
		return database.Options{}, err
	}
	c, err := s.config.ForDatabase(record.Settings)
	// The cluster stores records without validating them (see package dbrecord), so a record
	// proposed as a whole may contain invalid settings. That must not prevent the database from
	// opening.
	if err != nil {
		s.log.Warn("invalid database settings ignored", "db", record.Name, "err", err)
	}
	node, _ := s.cluster.State().Node(s.cluster.Tag())
	return database.Options{
		Name: record.Name, Dir: s.layout.database(record.Name), FS: s.fs, NodeTag: s.cluster.Tag(),
		DatabaseID: record.ReplicaID(node), GroupID: record.ID,
		Now: s.now, Rand: s.newRand(), Logger: withhold.For(record).Logger(s.log),
		Encryption: encryption, BatchBytesMax: int(s.memoryProfile.BatchBytesMax),
		Memory:          s.memory,
		Quarantine:      s.quarantine,
		PlannedBytesMax: s.plannedBytesMax,
		Values:          executor.NewValues(s.cluster, record.Name, record.ID), Scripts: s.scripts, ScriptLimits: script.Limits{
			Steps: c.Patching.StepsMax, Time: c.Patching.TimeMax, MemoryBytes: c.Patching.MemoryBytesMax,
		},
		WriteGuard:    s.cluster.WriteGuard(),
		Hints:         s.alerts.HintOptions(record, c.Alerts),
		Tracer:        s.tracer,
		IndexDefaults: c.Indexing,

		AllowCompactBodies: s.allowCompactBodies,
		Storage: database.StorageOptions{
			CompressAboveBytes:    c.Storage.CompressAboveBytes,
			SyncEvery:             c.Storage.SyncInterval,
			SlowIOAfter:           c.Storage.SlowIOThreshold,
			NoMmap:                c.Storage.NoMmap,
			FlushAboveBytes:       s.memoryProfile.FlushAboveBytes,
			MaxUnflushedBytes:     s.memoryProfile.MaxUnflushedBytes,
			PoolBytesMax:          s.memoryProfile.PoolBytesMax,
			TxPageBytesMax:        s.memoryProfile.TxPageBytesMax,
			RenewSnapshotBytes:    s.memoryProfile.RenewSnapshotBytes,
			IgnoreInvalidJournal:  c.Storage.IgnoreInvalidJournal,
			ReaderJournalBytesMax: c.Storage.RetainedBytesMax,
			BackupJournalBytesMax: s.config.Backup.BackupJournalBytesMax,
			JournalBytesMin:       s.sizes.JournalBytesMin,
			JournalBytesMax:       s.sizes.JournalBytesMax,
		},
	}, nil
}

// remove deletes this node's replica. It first hands over the writes that other replicas lack. If
// the record requests a hard delete, it durably erases the files. Otherwise it moves them aside if
// other nodes keep the database, and leaves them in place if not. Finally it proposes
// ConfirmDeletion, retrying while the cluster is unavailable. It is safe to repeat after a crash at
// any point.
func (r *localReplica) remove(ctx context.Context, s *Server) error {
	if err := r.handOver(ctx, s); err != nil {
		return err
	}
	var err error
	switch leaving, _ := r.Record.Topology.LeavingReplica(s.NodeTag()); {
	case r.damaged && r.isLeaving(s):
		_, err = s.moveReplicaAside(r.Record.Name)
	case r.Record.Deletion == state.HardDelete && !(r.unreadable && leaving.Replaced):
		// The condition excludes one kind of hard delete: the observer has removed the replica
		// (leaving.Replaced), and its files could not be read for the handover. Only an operator
		// may discard writes that were not handed over, so such files are moved aside instead.
		err = s.removeDatabaseDir(r.Record.Name)
	case r.isLeaving(s):
		_, err = s.moveReplicaAside(r.Record.Name)
	}
	if err != nil {
		return err
	}
	_ = s.fs.Remove(s.layout.replicaID(r.Record.Name)) // a leftover ID matches no later replica
	retry := time.NewTicker(retryInterval)
	defer retry.Stop()
	for {
		_, err := s.cluster.Propose(ctx, cluster.Proposal{Command: state.ConfirmDeletion{
			Name: r.Record.Name, DatabaseID: r.Record.ID, Tag: s.cluster.Tag(),
		}})
		if _, closed := errors.AsType[*cluster.ClosedError](err); closed || ctx.Err() != nil {
			return nil // the server is stopping; the next start repeats the removal
		}
		if fault.Of(err) != fault.Unavailable || s.cluster.LoopError() != nil {
			return err
		}
		select {
		case <-retry.C:
		case <-ctx.Done():
		}
	}
}

// status returns the status of the database. It never waits.
func (r *localReplica) status() DatabaseStatus {
	st := DatabaseStatus{Name: r.Record.Name, Disabled: r.Record.Disabled}
	select {
	case <-r.settled:
		st.Loaded = r.DB != nil
		if !st.Loaded && !st.Disabled && !r.Record.IsRestoring() {
			st.Err = r.err
		}
		if st.Loaded {
			st.Err = r.DB.Failed()
		}
	default:
	}
	return st
}
