package cluster

import (
	"errors"
	"fmt"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/raftstore"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/storage"
)

// RecoveryPlan describes what a node keeps and loses when it continues as the only node, after its
// cluster has lost the majority.
type RecoveryPlan struct {
	Node state.Node
	// Term and Index identify the last entry in the node's log. Of several surviving nodes, the one
	// with the highest term, and then the highest index, is the most up to date.
	Term, Index uint64
	// number of entries at the end of the log that are not known to be committed; they are kept
	UnconfirmedEntries uint64
	LostNodes          []state.Node // the other nodes
	LostDatabases      []string     // databases without a replica on this node
	// databases that may be incomplete: they also had replicas on lost nodes, and lack any
	// documents that only those replicas had
	IncompleteDatabases []string
}

// Recover makes the node whose log is in options.Dir the only node of its cluster, in one
// transaction. If execute is false, the call is a dry run, which changes nothing and only returns
// the plan. The log must not be open elsewhere. Errors: *RecoveryError, and the errors of Open.
//
// The whole log is kept, including a tail that may not be committed, because that tail may contain
// an acknowledged command.
func Recover(options Options, execute bool) (RecoveryPlan, error) {
	env, err := storage.Open(storage.Options{
		FS:                    options.FS,
		Dir:                   options.Dir,
		Logger:                options.Logger,
		Now:                   options.Now,
		Rand:                  options.Rand,
		ReadOnly:              !execute,
		DeleteReserveBytesMax: reservedBytesMax,
	})
	if err != nil {
		return RecoveryPlan{}, fmt.Errorf("open cluster log: %w", err)
	}
	r := recoverer{env: env, at: options.Now().UTC(), batch: &applyBatch{}}
	err = r.open(options, execute)
	if err == nil {
		err = r.replayLog()
	}
	if err == nil {
		err = r.forceNewCluster(execute)
	}
	if err != nil && r.batch.writer != nil {
		r.batch.writer.Rollback()
	}
	return r.plan, errors.Join(err, env.Close())
}

// recoverer holds the state of one call of Recover.
type recoverer struct {
	env        *storage.Env
	logStore   *raftstore.Store
	valueStore *values.Store
	id         string // GUID of this recovery
	at         time.Time
	batch      *applyBatch // applies the whole log; in a dry run it computes only the State
	plan       RecoveryPlan
}

// open opens the log and the value store, and starts r.batch at the State of the latest snapshot.
// In a dry run, when execute is false, the batch gets no value store and so writes nothing.
func (r *recoverer) open(o Options, execute bool) (err error) {
	if r.logStore, err = raftstore.Open(r.env); err != nil {
		return err
	}
	if r.valueStore, err = values.Open(r.env); err != nil {
		return err
	}
	if execute {
		r.batch.valueStore = r.valueStore
	}
	if !r.logStore.HasLog() {
		return &RecoveryError{Reason: "the node has joined a cluster, but never received its state"}
	}
	snap, err := r.logStore.Snapshot()
	if err != nil {
		return err
	}
	r.batch.state, err = state.DecodeState(snap.GetData())
	r.id = state.NewGUID(o.Rand)
	return err
}

// replayLog applies the whole log to the State. Unless this is a dry run, it also applies the log
// to the value store, in a transaction that forceNewCluster commits.
func (r *recoverer) replayLog() error {
	for entries, err := range raft.ReadEntries(r.logStore, r.batch.state.Index+1) {
		if err != nil {
			return err
		}
		for i := range entries {
			if err := r.batch.apply(&entries[i]); err != nil {
				return fmt.Errorf("apply entry %d: %w", entries[i].Index, err)
			}
		}
	}
	return nil
}

// forceNewCluster computes the plan. If execute is true, it also replaces the log with a snapshot
// in which this node is the only voter. The snapshot has a new term, and an index far beyond any
// that the lost nodes may have used (see state.IndexAfterRecovery).
func (r *recoverer) forceNewCluster(execute bool) error {
	before := r.batch.state
	hardState, _, _ := r.logStore.InitialState() // never fails
	lastIndex, _ := r.logStore.LastIndex()       // never fails
	term, err := r.logStore.Term(lastIndex)
	if err != nil {
		return err
	}
	identity, _ := r.logStore.Identity()
	node, ok := before.NodeByID(identity.RaftID)
	if !ok {
		return &RecoveryError{Reason: fmt.Sprintf("node %s was removed from the cluster", identity.Tag)}
	}
	if len(before.Nodes) == 1 {
		return &RecoveryError{Reason: "the cluster has no other node: start the server"}
	}
	entry := state.Entry{Index: state.IndexAfterRecovery(lastIndex), Term: max(hardState.GetTerm(), term) + 1, At: r.at}
	next, outcomes, err := before.Recover(entry, node.Tag, r.id)
	if err != nil {
		return err
	}
	r.plan = newRecoveryPlan(before, next, node)
	r.plan.Term, r.plan.Index, r.plan.UnconfirmedEntries = term, lastIndex, lastIndex-min(lastIndex, max(hardState.GetCommit(), r.valueStore.AppliedIndex()))
	if !execute {
		return nil
	}
	if err := r.batch.ensureWriter(); err != nil {
		return err
	}
	for _, deleted := range outcomes {
		if err := r.batch.markDropped(entry.Index, before, next, deleted.Name); err != nil {
			return err
		}
	}
	batch := raftstore.Batch{
		Snapshot: &raftpb.Snapshot{Data: state.AppendState(nil, next), Metadata: &raftpb.SnapshotMetadata{
			Index: &entry.Index, Term: &entry.Term, ConfState: &raftpb.ConfState{Voters: []uint64{identity.RaftID}},
		}},
		HardState: &raftpb.HardState{Term: &entry.Term, Vote: new(uint64(0)), Commit: &entry.Index},
	}
	if err := r.batch.writer.WithTx(func(tx *storage.WriteTx) error { return r.logStore.SaveInTx(tx, batch) }); err != nil {
		return err
	}
	writer := r.batch.writer
	r.batch.writer = nil // Commit ends the transaction even if it fails
	return r.valueStore.Commit(writer)
}

// newRecoveryPlan describes what the surviving node loses in a recovery that turns oldState into
// newState.
func newRecoveryPlan(oldState, newState *state.State, survivor state.Node) RecoveryPlan {
	plan := RecoveryPlan{Node: survivor}
	for _, n := range oldState.Nodes {
		if n.Tag != survivor.Tag {
			plan.LostNodes = append(plan.LostNodes, n)
		}
	}
	for d := range oldState.Databases() {
		switch _, ok := newState.Database(d.Name); {
		case !ok:
			plan.LostDatabases = append(plan.LostDatabases, d.Name)
		case len(d.Topology.Nodes()) > 1:
			plan.IncompleteDatabases = append(plan.IncompleteDatabases, d.Name)
		}
	}
	return plan
}

// RecoveryError reports a node that cannot be recovered. Nothing was changed.
type RecoveryError struct{ Reason string }

func (e *RecoveryError) Kind() fault.Kind { return fault.Conflict }

func (e *RecoveryError) Error() string { return "there is nothing to recover here: " + e.Reason }
