package clustertx

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/monitor/withhold"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
)

// A committed cluster-wide transaction is stored as a row in the cluster's storage environment. Its
// documents are written to the database by the first goroutine that needs them: the request that
// proposed the transaction, a request that calls DatabaseAt with the transaction's Raft index or a
// later one, or the replica when it opens the database. RunApplier writes the transactions that no
// request has needed. Only one of these goroutines applies transactions at a time, and the database
// records the last transaction that it has applied.

// Transact commits a cluster-wide transaction, waits until this node has applied its documents, and
// returns the database. If loadedVectors[i] is not empty, it is the change vector with which the
// caller loaded cmd.Documents[i].
//
// It returns *StaleDocumentError, *LogBehindError, an error saying that the transaction is
// committed but not applied here yet, or an error from values.Transaction or Node.Database.
func (s *Service) Transact(
	ctx context.Context, requestID string, cmd values.Transaction, loadedVectors []string,
) (cluster.Result, *database.DB, error) {
	ctx, cancel := context.WithTimeout(ctx, s.config.Cluster.OperationTimeout)
	defer cancel()
	result, err := s.commit(ctx, requestID, cmd, loadedVectors)
	if err != nil {
		return result, nil, err
	}
	if result.Transaction == nil {
		return result, nil, &state.InvalidCommandError{Field: "raft-request-id", Reason: "was used for a request of another kind before"}
	}
	db, err := s.databaseWithEntry(ctx, cmd.Name, result.Index)
	if err == nil {
		// Another goroutine may have written the documents, but the caller's write concern must
		// still cover them.
		err = db.TrackCommitted(ctx)
	}
	if err != nil {
		err = fault.Errorf(fault.Of(err),
			"cluster-wide transaction %d is committed but not applied to database %q on this node yet: %w",
			result.Index, cmd.Name, err)
	}
	return result, db, err
}

// impossibleGuardIndex is an index that no atomic guard can have. A transaction that expects it
// conflicts.
const impossibleGuardIndex = math.MaxInt64

// propose checks a transaction against this node's replica, and commits it to the log. A retry gets
// the result that the log has recorded for requestID, whatever has happened to the documents since.
//
// If a document is stale, an earlier attempt of the same request may have passed this check on
// another node, and may still be on its way to the log. A local refusal would then be false. So
// propose commits the transaction with impossibleGuardIndex, and the attempt that reaches the log
// first decides the result of all attempts.
func (s *Service) propose(ctx context.Context, requestID string, cmd values.Transaction, loadedVectors []string) (cluster.Result, error) {
	cmd.Documents = slices.Clone(cmd.Documents)
	err := s.awaitBacklog(ctx, &cmd)
	if err == nil {
		err = s.checkLogIsCurrent(ctx, &cmd)
	}
	if err == nil {
		err = s.resolveExpectedGuards(ctx, &cmd, loadedVectors)
	}
	stale, isStale := errors.AsType[*StaleDocumentError](err)
	if isStale && requestID != "" {
		i := slices.IndexFunc(cmd.Documents, func(w values.DocumentWrite) bool { return w.ID == stale.ID })
		cmd.Documents[i].Guard, cmd.Documents[i].AnyGuard = impossibleGuardIndex, false
	} else if err != nil && !s.cluster.HasRequestResult(requestID) {
		return cluster.Result{}, err
	}
	if err := s.setBaseVectors(ctx, &cmd, loadedVectors); err != nil {
		return cluster.Result{}, err
	}
	// The flags that this step reads must be at least as recent as the base vectors.
	if err := s.prepareDocuments(ctx, &cmd); err != nil && !s.cluster.HasRequestResult(requestID) {
		return cluster.Result{}, err
	}
	if err := s.checkSize(ctx, &cmd); err != nil && !s.cluster.HasRequestResult(requestID) {
		return cluster.Result{}, err
	}

	result, err := s.proposeUnlessConstrained(ctx, requestID, cmd)
	conflict, isConflict := errors.AsType[*values.TransactionConflictError](err)
	switch {
	case isConflict && isStale:
		return cluster.Result{}, stale
	case isConflict && conflict.ID != "" && conflict.Expected == impossibleGuardIndex:
		return cluster.Result{}, &StaleDocumentError{ID: conflict.ID}
	}
	return result, err
}

// checkLogIsCurrent rejects a transaction if the database has applied a higher Raft index than the
// log contains, as happens when the System directory is replaced by an older copy. The database
// would mistake the new transaction for one that it has already applied, and skip it.
func (s *Service) checkLogIsCurrent(ctx context.Context, cmd *values.Transaction) error {
	record, ok := s.cluster.State().Database(cmd.Name)
	if !ok || len(cmd.Documents) == 0 {
		return nil
	}
	db, err := s.node.Database(ctx, cmd.Name)
	if err != nil {
		return err
	}
	guards := Guards{clusterTxID: record.Topology.ClusterTransactionID}
	var newest uint64
	err = db.View(func(tx *storage.ReadTx) error {
		last, err := db.Store().LastClusterTx(tx, guards.clusterTxID)
		newest = uint64(last)
		for i := 0; err == nil && i < len(cmd.Documents); i++ {
			var index uint64
			index, err = guards.lastWriteIndex(tx, db.Store().Documents(), cmd.Documents[i].ID)
			newest = max(newest, index)
			tx.ReleasePages()
		}
		return err
	})
	if err != nil || newest <= s.cluster.State().Index {
		return err
	}
	// The log may only be lagging, because replicated documents can arrive before their log entry.
	// Catch up before judging.
	if err := s.cluster.Barrier(ctx); err != nil {
		return err
	}
	index, err := s.cluster.AppliedIndex(ctx)
	if err != nil || newest <= index {
		return err
	}
	return &LogBehindError{Name: cmd.Name, DatabaseIndex: newest, LogIndex: index}
}

// prepareDocuments validates the documents of cmd, and decides what the replicas store.
func (s *Service) prepareDocuments(ctx context.Context, cmd *values.Transaction) error {
	record, ok := s.cluster.State().Database(cmd.Name)
	if !ok || len(cmd.Documents) == 0 {
		return nil
	}
	db, err := s.databaseWithPolicies(ctx, cmd.Name)
	if err != nil {
		return err
	}
	if nodes := record.Topology.Nodes(); len(nodes) == 1 && !record.IsStrict() {
		for i := range cmd.Documents {
			cmd.Documents[i].SoleReplica = nodes[0]
		}
	}
	isSerial := s.cluster.State().ClusterVersion() >= state.VectorVersion && (record.IsStrict() || len(record.Topology.Nodes()) == 1)
	return db.ViewContext(ctx, func(tx *storage.ReadTx) error {
		if !isSerial && s.cluster.State().ClusterVersion() >= state.WritePathVersion {
			return planVersions(ctx, tx, db.Store(), cmd.Documents)
		}
		for i, write := range cmd.Documents {
			if write.Document == nil {
				continue
			}
			data, err := jsondoc.Parse(write.Document)
			if err == nil {
				_, err = db.Store().Validate(ctx, write.ID, data)
			}
			if err == nil {
				data, err = db.Store().PrepareClusterPut(tx, write.ID, data)
			}
			if err != nil {
				return err
			}
			if !bytes.Equal(write.Document, data.Text()) { // Otherwise the copy can be collected.
				cmd.Documents[i].Document = data.Text()
			}
			cmd.Documents[i].Serial = isSerial
			tx.ReleasePages()
		}
		return nil
	})
}

// setBaseVectors sets the Base of each write (see docstore.Store.ClusterTxBase). It does nothing if
// other nodes may run a build that ignores Base, because all replicas must write the same version.
func (s *Service) setBaseVectors(ctx context.Context, cmd *values.Transaction, loadedVectors []string) error {
	st := s.cluster.State()
	record, ok := st.Database(cmd.Name)
	if !ok || len(cmd.Documents) == 0 || st.ClusterVersion() < state.DurabilityVersion && !s.cluster.IsSingleNode() {
		return nil
	}
	db, err := s.node.Database(ctx, cmd.Name)
	if err != nil {
		return nil // Transact reports after the commit that the database is unavailable.
	}
	now := s.now()
	return db.View(func(tx *storage.ReadTx) error {
		for i := range cmd.Documents {
			write := &cmd.Documents[i]
			proposal := docstore.ClusterTxProposal{DocumentID: write.ID, ClusterTxID: record.Topology.ClusterTransactionID, At: now}
			if i < len(loadedVectors) {
				proposal.LoadedVector = loadedVectors[i]
			}
			base, err := db.Store().ClusterTxBase(tx, proposal)
			if err != nil {
				return err
			}
			write.Base = new(base.String())
			tx.ReleasePages()
		}
		return nil
	})
}

// DatabaseAt returns an open database once it has the documents of all cluster-wide transactions up
// to a log index.
func (s *Service) DatabaseAt(ctx context.Context, name string, index uint64) (*database.DB, error) {
	rep, err := s.replicas.Await(ctx, name)
	if err == nil && rep.appliedIndex.Load() < index {
		err = rep.ApplyUpTo(ctx, index)
	}
	if err != nil {
		return nil, err
	}
	return rep.DB, nil
}

// PrepareWrite applies the transactions that this node knows to be committed, before an ordinary write.
// That write would otherwise lose to a transaction that another node had acknowledged before it. An
// available database must accept the write even if that fails, which RunApplier then reports.
func (s *Service) PrepareWrite(ctx context.Context, db *database.DB) {
	st := s.cluster.State()
	if len(st.Nodes) < 2 || db.IsStrict() {
		return
	}
	if rep := s.replicas.Find(db.Name(), db.GroupID()); rep != nil && rep.appliedIndex.Load() < st.Index {
		ctx, cancel := context.WithTimeout(ctx, prepareWriteTimeout)
		defer cancel()
		_ = rep.ApplyUpTo(ctx, st.Index)
	}
}

// CatchUp applies the transactions that were committed while the database was closed. A failure is
// only logged, because the database can still be read.
func (rep *Replica) CatchUp(ctx context.Context) {
	s := rep.service
	err := rep.ApplyUpTo(ctx, s.cluster.State().Index)
	if err != nil && ctx.Err() == nil && !errors.As(err, new(*database.IncompleteError)) {
		s.log.Error("failed to apply cluster-wide transactions", "db", rep.Record.Name,
			"err", withhold.For(rep.Record).ErrorText(err))
	}
}

// ApplyUpTo applies the transactions up to a log index, unless another goroutine has done so.
func (rep *Replica) ApplyUpTo(ctx context.Context, index uint64) error {
	s := rep.service
	select {
	case rep.applyLock <- struct{}{}:
		defer func() { <-rep.applyLock }()
	case <-ctx.Done():
		return fmt.Errorf("wait for the cluster-wide transactions of database %q: %w", rep.Record.Name, ctx.Err())
	}
	if err := s.cluster.WaitIndex(ctx, index); err != nil {
		return err
	}
	for rep.appliedIndex.Load() < index {
		// Read the Raft index of the cluster state before the transactions. All transactions up to
		// that index are already in the cluster's storage, so once nextTransactions finds no more,
		// the database has all of them.
		stateIndex := s.cluster.State().Index
		batch, more, err := rep.nextTransactions()
		if err == nil && len(batch.Entries) > 0 {
			err = rep.DB.Do(ctx, batch)
		}
		if err != nil {
			return err
		}
		if !more && batch.IsComplete() {
			rep.appliedIndex.Store(stateIndex)
		}
	}
	return nil
}

// nextTransactions returns the next batch of transactions that the database has not applied, and
// reports whether more may follow.
func (rep *Replica) nextTransactions() (batch *database.ApplyEntries, more bool, err error) {
	last, err := rep.DB.LastClusterTx(rep.Record.Topology.ClusterTransactionID)
	if err != nil {
		return nil, false, err
	}
	batch = &database.ApplyEntries{}
	batch.Entries, more, err = rep.Commands(uint64(last))
	return batch, more, err
}

// Commands returns the commands that apply the cluster-wide transactions and the write sets after a
// log index, and reports whether more may follow.
func (rep *Replica) Commands(after uint64) (commands []database.Command, more bool, err error) {
	record, ok := rep.service.cluster.State().Database(rep.Record.Name)
	if !ok || record.ID != rep.Record.ID {
		record = rep.Record
	}
	isFilling := !rep.isFilled.Load() && slices.Contains(record.Topology.Promotables, rep.service.cluster.Tag())
	err = rep.service.cluster.ViewValuesOf(record, func(v *values.View) error {
		batchBytes := 0
		for t, err := range v.Pending(after) {
			var cmd database.Command
			if err == nil {
				cmd, err = newCommand(withoutOthersWrites(t, rep.service.cluster.Tag(), record), record)
			}
			if err != nil {
				return err
			}
			set, isWriteSet := cmd.(*database.ApplyWriteSet)
			if isWriteSet && len(commands) == 0 && len(record.Topology.Nodes()) > 1 {
				set.IsLate = rep.service.isLate(set, t.At)
			}
			if isWriteSet && isFilling {
				set.Base = changevector.Merge(set.Base, set.Written)
				set.AllowGap = false
			}
			commands, after = append(commands, cmd), t.Index
			if batchBytes += cmd.SizeBytes(); batchBytes >= applyBatchBytesMax || len(commands) == applyBatchTransactionsMax {
				more = true
				return nil
			}
		}
		if !record.IsStrict() {
			return nil
		}
		// The log may have dropped its last write sets. A replica that has received them by
		// replication skips to their end.
		log, err := v.StrictLog()
		if err != nil || log.LastIndex <= after {
			return err
		}
		skip, err := newWriteSetCommand(log.LastIndex, &values.WriteSet{Base: log.Required}, record)
		commands = append(commands, skip)
		return err
	})
	return commands, more, err
}

// isLate reports whether set was proposed more than lateAfter ago. at is the time by its proposer's clock.
func (s *Service) isLate(set *database.ApplyWriteSet, at time.Time) bool {
	age := s.now().Sub(at)
	return age > lateAfter && len(set.Written) > 0 && age+s.cluster.ClockOffset(set.Written[0].Tag) > lateAfter
}

// MarkFilled records that replication has delivered all changes of another replica. Until then, a
// promotable waits for replication to deliver each write set. The other replicas may have removed its
// data before this one joined, and then kept no record of that.
func (rep *Replica) MarkFilled() { rep.isFilled.Store(true) }

// withoutOthersWrites returns t without its documents if another node was the sole replica when t was
// proposed, and still has the database. That node has kept no tombstones or removal records for peers,
// so making the writes again would undo its later ones.
func withoutOthersWrites(t values.PendingTransaction, tag string, record *state.Database) values.PendingTransaction {
	if len(t.Documents) > 0 {
		if sole := t.Documents[0].SoleReplica; sole != "" && sole != tag && record.Topology.Has(sole) {
			t.Documents = nil
		}
	}
	return t
}

func newCommand(t values.PendingTransaction, record *state.Database) (database.Command, error) {
	if t.WriteSet != nil {
		return newWriteSetCommand(t.Index, t.WriteSet, record)
	}
	return newApplyCommand(t, record.Topology.ClusterTransactionID)
}

// newWriteSetCommand returns the command that applies the write set at a log index. A write set from
// an earlier period of strict consistency need not wait for the writes before it.
func newWriteSetCommand(index uint64, set *values.WriteSet, record *state.Database) (*database.ApplyWriteSet, error) {
	base, baseErr := changevector.Parse(set.Base)
	written, writtenErr := changevector.Parse(set.Written)
	return &database.ApplyWriteSet{
		Position: docstore.ClusterTx{Index: int64(index), ID: record.Topology.ClusterTransactionID},
		Base:     base,
		AllowGap: !record.IsStrict() || index < record.StrictSince,
		Written:  written,
		Changes:  set.Changes,
	}, errors.Join(baseErr, writtenErr)
}

// newApplyCommand returns the database command that writes the documents of t.
func newApplyCommand(t values.PendingTransaction, clusterTxID string) (*database.ApplyClusterTx, error) {
	cmd := &database.ApplyClusterTx{
		Tx:     docstore.ClusterTx{Index: int64(t.Index), ID: clusterTxID, At: t.At},
		Writes: make([]database.ClusterTxWrite, len(t.Documents)),
	}
	for i, d := range t.Documents {
		cmd.Writes[i] = database.ClusterTxWrite{ID: d.ID, SaveBefore: d.SaveBefore, Base: d.Base, Serial: d.Serial, Version: d.Version}
		if d.Document == nil {
			continue
		}
		var err error
		if cmd.Writes[i].Data, err = jsondoc.Parse(d.Document); err != nil {
			return nil, fmt.Errorf("document %q of cluster-wide transaction %d: %w", d.ID, t.Index, err)
		}
	}
	return cmd, nil
}

// RunApplier calls ApplyPending periodically until ctx ends.
func (s *Service) RunApplier(ctx context.Context) {
	ticker := time.NewTicker(applyInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			s.ApplyPending(ctx)
		case <-ctx.Done():
			return
		}
	}
}

// ApplyPending applies the committed transactions that no request has applied, and reports this
// node's progress to the cluster, so that their rows can be deleted.
func (s *Service) ApplyPending(ctx context.Context) {
	defer s.announceAppliedTransactions()
	var failures []metrics.Series
	defer s.failures.Store(&failures)
	oldestByDatabase, err := s.cluster.DatabasesWithTransactions()
	if err != nil {
		s.log.Error("failed to read cluster-wide transactions", "err", err)
		return
	}
	if len(oldestByDatabase) == 0 {
		return
	}
	startIndex := s.cluster.State().Index
	for d := range s.cluster.State().Databases() {
		index, ok := oldestByDatabase[d.ID]
		if !ok || !d.Topology.Has(s.cluster.Tag()) || d.IsRestoring() {
			continue
		}
		if err := s.applyAndConfirm(ctx, d, index); err != nil && ctx.Err() == nil {
			s.log.Warn("cluster-wide transactions are pending", "db", d.Name, "err", withhold.For(d).ErrorText(err))
			if rep := s.replicas.Find(d.Name, d.ID); rep != nil && rep.appliedIndex.Load() < startIndex {
				failures = append(failures, metrics.Series{Labels: metrics.Labels{d.Name}, Value: 1, Note: withhold.For(d).ErrorText(err)})
			}
		}
	}
}

// ReadMetrics adds the databases for which the last ApplyPending could not apply the log.
func (s *Service) ReadMetrics(out *metrics.Snapshot) {
	if failures := s.failures.Load(); failures != nil {
		for _, series := range *failures {
			out.Add(metrics.DatabaseLogStuck, series)
		}
	}
}

// applyAndConfirm applies the pending transactions of a database if it is open, and confirms them
// to the cluster, which may then delete their rows. oldestIndex is the Raft index of the oldest
// transaction that still has a row.
//
// Nothing is confirmed until the database has applied that transaction, or while this node retains
// the rows for a backup, or if the open database matches the given record by name but not by ID.
func (s *Service) applyAndConfirm(ctx context.Context, record *state.Database, oldestIndex uint64) error {
	ctx, cancel := context.WithTimeout(ctx, s.config.Cluster.OperationTimeout)
	defer cancel()
	db, err := s.DatabaseAt(ctx, record.Name, s.cluster.State().Index)
	if errors.As(err, new(*replica.DisabledError)) || errors.As(err, new(*replica.CompactingError)) ||
		errors.As(err, new(*replica.LoadError)) {
		return nil // the transactions wait until the database opens; the cause was reported earlier
	}
	if errors.As(err, new(*database.IncompleteError)) {
		return nil // they wait for replication
	}
	if err != nil {
		return err
	}
	last, err := db.LastClusterTx(record.Topology.ClusterTransactionID)
	if err != nil || uint64(last) < oldestIndex || db.GroupID() != record.ID || s.cluster.HasTransactionHold(record.ID) {
		return err
	}
	cmd := values.ConfirmTransactions{Name: record.Name, DatabaseID: record.ID, Tag: s.cluster.Tag(), Index: uint64(last)}
	if rep := s.replicas.Find(record.Name, record.ID); rep != nil && values.UsesWriteSets(s.cluster.State(), record) {
		cmd.SkipsRetention = rep.measureBacklog().isHalfFull
	}
	_, err = s.node.ProposeValues(ctx, "", cmd)
	return err
}

// announceAppliedTransactions informs the replication links of each open database up to which Raft
// index all replicas have applied the transactions. The tombstones that a transaction has written
// are not purged until the transaction has been announced in this way.
func (s *Service) announceAppliedTransactions() {
	st := s.cluster.State()
	if st.ClusterVersion() < state.DurabilityVersion {
		return
	}
	for d := range st.Databases() {
		rep := s.replicas.Find(d.Name, d.ID)
		if rep == nil || len(d.Topology.Nodes()) == 1 {
			continue
		}
		if err := rep.announceAppliedTransactions(s.cluster); err != nil {
			s.log.Warn("failed to read the progress of cluster-wide transactions", "db", d.Name, "err", err)
		}
	}
}

func (rep *Replica) announceAppliedTransactions(c *cluster.Cluster) error {
	return c.ViewValues(rep.Record.Name, func(v *values.View) error {
		index, err := v.ConfirmedTransactions()
		if err == nil && index > 0 {
			rep.Links.SetAppliedTransactions(docstore.ClusterTxsUpTo(rep.Record.Topology.ClusterTransactionID, int64(index)))
		}
		return err
	})
}
