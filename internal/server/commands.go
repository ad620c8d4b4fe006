package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/backups"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
)

// Propose commits a command to the Raft log, and returns when this node has begun to act on it:
// from then on, the results of Server.Database reflect the command. requestID identifies a client's
// request, so that a retry with the same ID has no further effect; it may be empty.
//
// The setting Cluster.OperationTimeoutInSec limits how long Propose takes. Propose returns the
// errors of cluster.Cluster.Propose and of the command.
func (s *Server) Propose(ctx context.Context, requestID string, cmd state.Command) (cluster.Result, error) {
	ctx, cancel := s.withOperationTimeout(ctx)
	defer cancel()
	result, err := s.cluster.Propose(ctx, cluster.Proposal{Command: cmd, RequestID: requestID})
	if err != nil {
		return result, err
	}
	if names, known := affectedDatabases(cmd); known {
		err = s.awaitApplied(ctx, result.Index, names)
	} else {
		err = s.awaitAllApplied(ctx, result.Index)
	}
	if err != nil {
		err = fmt.Errorf("%s is committed, but has not taken effect on this node yet: %w", cmd.Type(), err)
	}
	return result, err
}

// CreateDatabase creates a database, and returns when the database can be used on this node.
//
// If the disk is full, it creates nothing and returns a *storage.DiskFullError. If the record
// requests encryption and the server cannot provide it, it returns an *EncryptionRefusedError. A
// *replica.LoadError means that the creation was committed, but the database could not be opened.
func (s *Server) CreateDatabase(ctx context.Context, requestID string, cmd state.CreateDatabase) (cluster.Result, error) {
	cmd.Prefer = s.NodeTag()
	var err error
	if cmd.Encrypted, err = s.checkEncryption(ctx, cmd.Name, cmd.Record); err != nil {
		return cluster.Result{}, err
	}
	if err := s.checkDiskSpace(cmd.Name); err != nil {
		return cluster.Result{}, err
	}
	result, err := s.ongoing.PutRecord(ctx, &state.Database{Name: cmd.Name}, cmd.Record, func(record json.RawMessage) (cluster.Result, error) {
		cmd.Record = record
		return s.Propose(ctx, requestID, cmd)
	})
	if err != nil {
		return result, err
	}
	if !hasEnabledReplica(s.cluster.State(), cmd.Name, s.NodeTag()) {
		return result, nil // the database is on other nodes, or was already deleted
	}
	if _, err = s.Database(ctx, cmd.Name); err != nil {
		err = fmt.Errorf("database %q was created, but is not available on this node yet: %w", cmd.Name, err)
	}
	return result, err
}

// checkDiskSpace returns a *storage.DiskFullError if the disk has no space for a new database. The
// check precedes the proposal, because a committed database would exist even though it could not be
// used.
func (s *Server) checkDiskSpace(name string) error {
	st := s.cluster.State()
	if _, exists := st.DatabaseID(name); exists || len(st.Nodes) > 1 {
		// If the name exists, the request is a retry or a duplicate. With several nodes, the
		// database may be placed on another node.
		return nil
	}
	if err := s.tryAllocate(s.layout.spaceCheck()); errors.Is(err, vfs.ErrNoSpace) {
		return &storage.DiskFullError{Err: fmt.Errorf("create database %q: %w", name, err)}
	}
	return nil // any other error is reported when the database is opened
}

// tryAllocate allocates a temporary file with the size of a new database at the given path, and
// removes it again. If the disk has no space for the file, the error matches vfs.ErrNoSpace.
func (s *Server) tryAllocate(file string) error {
	f, err := s.fs.Open(file, vfs.Write|vfs.Create)
	if err != nil {
		return err
	}
	return errors.Join(f.Allocate(0, replica.FreeDiskBytesMin), f.Close(), s.fs.Remove(file))
}

// hasEnabledReplica reports whether the named database is enabled and has a replica on the node
// with the given tag.
func hasEnabledReplica(st *state.State, name, tag string) bool {
	d, ok := st.Database(name)
	return ok && !d.Disabled && d.Topology.Has(tag)
}

// UpdateDatabase replaces the record of a database. The new record may include the entries that
// WithRedactedTasks adds for clients, which UpdateDatabase removes again. Connection strings that
// are new or changed among these entries are stored separately, and a changed backup task is an
// error.
func (s *Server) UpdateDatabase(ctx context.Context, requestID string, cmd state.UpdateDatabase) (result cluster.Result, err error) {
	d, ok := s.taskConfig.SyncedState(ctx).Database(cmd.Name)
	if !ok {
		d = &state.Database{Name: cmd.Name} // the command will report that the database is missing
	}
	if cmd.Record, err = backups.RemoveFromRecord(d, cmd.Record); err != nil {
		return result, err
	}
	return s.ongoing.PutRecord(ctx, d, cmd.Record, func(record json.RawMessage) (cluster.Result, error) {
		cmd.Record = record
		return s.Propose(ctx, requestID, cmd)
	})
}

// DeleteDatabases starts to delete databases, and waits until all reachable nodes have removed
// their replicas. A timeout of 0 means the setting Cluster.OperationTimeoutInSec. Timing out is not
// an error. DeleteDatabases also returns the tags of the nodes that still have a replica, which
// they will remove later.
//
// A *DatabaseEraseError means that some files on this node could not be removed. If deleting the
// replicas on cmd.FromNodes would leave a database without any member replica, DeleteDatabases
// deletes nothing and returns the error of membership.Service.CheckLastMember.
func (s *Server) DeleteDatabases(
	ctx context.Context, requestID string, cmd state.DeleteDatabases, timeout time.Duration,
) (result cluster.Result, pending []string, err error) {
	for _, name := range cmd.Names {
		if err := s.membership.CheckLastMember(name, cmd.FromNodes); err != nil {
			return result, nil, err
		}
	}
	result, err = s.Propose(ctx, requestID, cmd)
	if err != nil {
		return result, nil, err
	}
	if timeout <= 0 {
		timeout = s.config.Cluster.OperationTimeout
	}
	waitCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for _, outcome := range result.Outcomes {
		if !outcome.Done {
			continue
		}
		if err := s.awaitRemoval(waitCtx, outcome.Name); err != nil && (waitCtx.Err() == nil || ctx.Err() != nil) {
			return result, []string{s.NodeTag()}, err
		}
	}
	return result, s.awaitRemovalOnPeers(waitCtx, result.Outcomes), nil
}

// awaitRemovalOnPeers waits until no reachable node has a replica left to delete, or until ctx
// ends. It returns the tags of the nodes that still have one.
func (s *Server) awaitRemovalOnPeers(ctx context.Context, deleted []state.Outcome) (pending []string) {
	poll := time.NewTicker(peerPollInterval)
	defer poll.Stop()
	for {
		st, changed := s.cluster.Changed()
		pending = nil
		for _, outcome := range deleted {
			if outcome.Done {
				pending = append(pending, st.DeletingNodes(outcome.Name)...)
			}
		}
		slices.Sort(pending)
		pending = slices.Compact(pending)
		unreachable := s.membership.UnreachableNodes(ctx)
		if !slices.ContainsFunc(pending, func(tag string) bool { return !unreachable[tag] }) {
			return pending
		}
		select {
		case <-changed:
		case <-poll.C: // a node may have become unreachable
		case <-ctx.Done():
			return pending
		}
	}
}

// awaitRemoval waits until the named database, which is being deleted, has been removed from this
// node. It returns a *DatabaseEraseError if the removal has failed, and an error if ctx ends first.
func (s *Server) awaitRemoval(ctx context.Context, name string) error {
	r, ok := s.replicas.Load().find(name)
	if !ok || r.Record.Deletion == state.NotDeleting {
		return nil // already removed, and possibly created again
	}
	select {
	case <-r.settled:
	case <-ctx.Done():
		return fmt.Errorf("wait for the removal of database %q: %w", name, ctx.Err())
	}
	if eraseErr, ok := errors.AsType[*DatabaseEraseError](r.err); ok {
		return eraseErr
	}
	return nil
}

// SetDisabled disables or enables databases. When it returns, a disabled database rejects all
// callers. An enabled database may still be loading, in which case Database waits for it.
func (s *Server) SetDisabled(ctx context.Context, requestID string, cmd state.SetDisabled) (cluster.Result, error) {
	return s.Propose(ctx, requestID, cmd)
}

// SetLockMode sets whether databases are protected from deletion.
func (s *Server) SetLockMode(ctx context.Context, requestID string, cmd state.SetLockMode) (cluster.Result, error) {
	return s.Propose(ctx, requestID, cmd)
}

// PutRecordFields replaces properties of a database record, such as the revisions configuration.
// When it returns, they are in effect on this node.
func (s *Server) PutRecordFields(ctx context.Context, requestID string, cmd state.PutRecordFields) (cluster.Result, error) {
	return s.Propose(ctx, requestID, cmd)
}

// PutIndexes adds, replaces and removes indexes of a database. When it returns, this node has begun
// to build them.
func (s *Server) PutIndexes(ctx context.Context, requestID string, cmd state.PutIndexes) (cluster.Result, error) {
	return s.Propose(ctx, requestID, cmd)
}

// PutCode adds, replaces and removes analyzers or sorters. When it returns, the change is in effect
// on this node.
func (s *Server) PutCode(ctx context.Context, requestID string, cmd state.PutCode) (cluster.Result, error) {
	return s.Propose(ctx, requestID, cmd)
}

// PutClientConfiguration replaces the configuration that the server sends to clients.
func (s *Server) PutClientConfiguration(ctx context.Context, requestID string, cmd state.PutClientConfiguration) (cluster.Result, error) {
	return s.Propose(ctx, requestID, cmd)
}

// AwaitIndex waits until this node has acted on all commands up to the given Raft index. The
// setting Cluster.OperationTimeoutInSec limits the wait.
func (s *Server) AwaitIndex(ctx context.Context, index uint64) error {
	ctx, cancel := s.withOperationTimeout(ctx)
	defer cancel()
	return s.awaitAllApplied(ctx, index)
}

// AwaitRecord waits until this node's replica has applied a record, or a later one.
func (s *Server) AwaitRecord(ctx context.Context, record *state.Database) error {
	return s.awaitApplied(ctx, record.Etag, []string{record.Name})
}

// awaitAllApplied is like awaitApplied for all databases.
func (s *Server) awaitAllApplied(ctx context.Context, index uint64) error {
	m, err := s.awaitReplicaMap(ctx, index)
	if err != nil {
		return err
	}
	for _, r := range m.list {
		if err := r.awaitRecordApplied(ctx); err != nil {
			return err
		}
	}
	return nil
}

// awaitApplied waits until the named databases have applied their records from the cluster state at
// the given Raft index.
func (s *Server) awaitApplied(ctx context.Context, index uint64, names []string) error {
	m, err := s.awaitReplicaMap(ctx, index)
	if err != nil {
		return err
	}
	for _, name := range names {
		if r, ok := m.find(name); ok {
			if err := r.awaitRecordApplied(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// affectedDatabases returns the databases whose records cmd can change. known is false if it may
// change any, which is always correct, but makes the proposer wait for unrelated databases.
func affectedDatabases(cmd state.Command) (names []string, known bool) {
	var name string
	switch cmd := cmd.(type) {
	case state.SilenceAlert, state.SuspendObserver:
		return nil, true
	case state.DeleteDatabases:
		return cmd.Names, true
	case state.SetDisabled:
		return cmd.Names, true
	case state.SetLockMode:
		return cmd.Names, true
	case state.CreateDatabase:
		name = cmd.Name
	case state.UpdateDatabase:
		name = cmd.Name
	case state.PutSettings:
		name = cmd.Name
	case state.PutRecordFields:
		name = cmd.Name
	case state.PutIndexes:
		name = cmd.Name
	case state.FinishIndexDeployment:
		name = cmd.Name
	case state.AddReplica:
		name = cmd.Name
	case state.PromoteReplica:
		name = cmd.Name
	case state.CreateSubscription:
		name = cmd.Name
	case state.UpdateSubscription:
		name = cmd.Name
	case state.DeleteSubscription:
		name = cmd.Name
	case state.PutOngoingTask:
		name = cmd.Name
	case state.DeleteOngoingTask:
		name = cmd.Name
	case state.PutBackup:
		name = cmd.Name
	case state.DeleteBackup:
		name = cmd.Name
	case state.PutCode:
		name = cmd.Name
	case state.ChangeTask:
		name = cmd.Name
	case state.PutConnectionString:
		name = cmd.Name
	case state.DeleteConnectionString:
		name = cmd.Name
	case state.BeginRestore:
		name = cmd.Name
	case state.FinishRestore:
		name = cmd.Name
	case state.AbandonRestore:
		name = cmd.Name
	case state.ResumeTasks:
		name = cmd.Name
	case state.AddMentoredReplica:
		name = cmd.Name
	case state.ReorderMembers:
		name = cmd.Name
	case state.SetDynamicDistribution:
		name = cmd.Name
	case state.MoveReplica:
		name = cmd.Name
	}
	if name == "" {
		return nil, false
	}
	return []string{name}, true
}

// awaitReplicaMap waits for a replicaMap that reflects the cluster state at the given Raft index or
// a later one. Its open databases may still be applying their records; see awaitApplied.
func (s *Server) awaitReplicaMap(ctx context.Context, index uint64) (*replicaMap, error) {
	for {
		m := s.replicas.Load()
		if m.index >= index {
			return m, nil
		}
		select {
		case <-m.superseded:
		case <-s.closing:
			return nil, &replica.ServerClosedError{}
		case <-ctx.Done():
			return nil, fmt.Errorf("wait for cluster index %d: %w", index, ctx.Err())
		}
	}
}

// ProposeValues is like Propose for commands on compare-exchange values and identities. These
// commands do not open or close databases, so it returns as soon as this node has applied the
// command.
func (s *Server) ProposeValues(ctx context.Context, requestID string, cmd state.Command) (cluster.Result, error) {
	ctx, cancel := s.withOperationTimeout(ctx)
	defer cancel()
	return s.cluster.Propose(ctx, cluster.Proposal{Command: cmd, RequestID: requestID})
}

// PromoteReplica makes the replica of a database on a node a member of its database group.
func (s *Server) PromoteReplica(ctx context.Context, requestID string, cmd state.PromoteReplica) (cluster.Result, error) {
	return s.Propose(ctx, requestID, cmd)
}

// Record returns the record of a database after catching up with the leader. It returns a
// *state.DatabaseMissingError if the database does not exist.
func (s *Server) Record(ctx context.Context, database string) (*state.Database, error) {
	return s.taskConfig.Record(ctx, database)
}

// WithRedactedTasks returns a copy of d whose record lists its backup tasks, ongoing tasks and
// connection strings as clients read them, with masks in place of secrets.
func WithRedactedTasks(d *state.Database) *state.Database {
	return ongoing.AddToRecord(backups.AddToRecord(d))
}
