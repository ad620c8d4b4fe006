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

// Propose puts a command into the cluster's log, and returns when this node has begun to act on it: what Database finds
// from then on is what was decided. requestID may be empty. It takes Cluster.OperationTimeoutInSec at most; errors are
// those of cluster.Propose and of the command.
func (s *Server) Propose(ctx context.Context, requestID string, cmd state.Command) (cluster.Result, error) {
	ctx, cancel := s.bounded(ctx)
	defer cancel()
	result, err := s.cluster.Propose(ctx, cluster.Proposal{Command: cmd, RequestID: requestID})
	if err != nil {
		return result, err
	}
	if _, err = s.awaitReplicaMap(ctx, result.Index); err != nil {
		err = fmt.Errorf("%s is decided, but has not taken effect on this node yet: %w", cmd.Type(), err)
	}
	return result, err
}

// CreateDatabase makes a database, and returns when it can be used on this node. On a full disk it makes none: *storage.DiskFullError. A *replica.LoadError means
// that it was decided and could not be opened. A record that asks for encryption is refused with *EncryptionRefusedError where that cannot
// be had.
func (s *Server) CreateDatabase(ctx context.Context, requestID string, cmd state.CreateDatabase) (cluster.Result, error) {
	cmd.Prefer = s.NodeTag()
	var err error
	if cmd.Encrypted, err = s.mayEncrypt(ctx, cmd.Name, cmd.Record); err != nil {
		return cluster.Result{}, err
	}
	if err := s.checkRoom(cmd.Name); err != nil {
		return cluster.Result{}, err
	}
	result, err := s.ongoing.PutRecord(ctx, &state.Database{Name: cmd.Name}, cmd.Record, func(record json.RawMessage) (cluster.Result, error) {
		cmd.Record = record
		return s.Propose(ctx, requestID, cmd)
	})
	if err != nil {
		return result, err
	}
	if !holds(s.cluster.State(), cmd.Name, s.NodeTag()) {
		return result, nil // on other nodes, or deleted since
	}
	if _, err = s.Database(ctx, cmd.Name); err != nil {
		err = fmt.Errorf("database %q was created, but is not available on this node yet: %w", cmd.Name, err)
	}
	return result, err
}

// checkRoom refuses a new database that the disk has no room for: once it is decided it would exist, though nobody could use it.
func (s *Server) checkRoom(name string) error {
	now := s.cluster.State()
	if _, exists := now.DatabaseID(name); exists || len(now.Nodes) > 1 {
		return nil // the request is repeated, or wrong; or the database may come to another node
	}
	if err := s.probeRoom(s.layout.roomCheck()); errors.Is(err, vfs.ErrNoSpace) {
		return &storage.DiskFullError{Err: fmt.Errorf("create database %q: %w", name, err)}
	}
	return nil // whatever else is wrong, opening the database will say it
}

// probeRoom makes a file of the size of a new database, and removes it.
func (s *Server) probeRoom(name string) error {
	f, err := s.fs.Open(name, vfs.Write|vfs.Create)
	if err != nil {
		return err
	}
	return errors.Join(f.Allocate(0, replica.InitialBytes), f.Close(), s.fs.Remove(name))
}

func holds(decided *state.State, name, tag string) bool {
	d, ok := decided.Database(name)
	return ok && !d.Disabled && d.Topology.Has(tag)
}

// UpdateDatabase replaces a database's record.
func (s *Server) UpdateDatabase(ctx context.Context, requestID string, cmd state.UpdateDatabase) (result cluster.Result, err error) {
	d, ok := s.taskConfig.SyncedState(ctx).Database(cmd.Name)
	if !ok {
		d = &state.Database{Name: cmd.Name} // the cluster says that it is missing
	}
	if cmd.Record, err = backups.RemoveFromRecord(d, cmd.Record); err != nil {
		return result, err
	}
	return s.ongoing.PutRecord(ctx, d, cmd.Record, func(record json.RawMessage) (cluster.Result, error) {
		cmd.Record = record
		return s.Propose(ctx, requestID, cmd)
	})
}

// DeleteDatabases begins to delete databases, and waits up to wait (0: Cluster.OperationTimeoutInSec) until all nodes that
// can be reached have removed their copies. pending are the tags of nodes that have not: their copies go later. A *DatabaseEraseError
// means that files are left here that could not be removed, a *membership.LastMemberError that nothing was done.
func (s *Server) DeleteDatabases(
	ctx context.Context, requestID string, cmd state.DeleteDatabases, wait time.Duration,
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
	if wait <= 0 {
		wait = s.config.Cluster.OperationTimeout
	}
	bounded, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for _, o := range result.Outcomes {
		if !o.Done {
			continue
		}
		if err := s.awaitRemoval(bounded, o.Name); err != nil && (bounded.Err() == nil || ctx.Err() != nil) {
			return result, []string{s.NodeTag()}, err
		}
	}
	return result, s.awaitOthers(bounded, result.Outcomes), nil
}

// awaitOthers waits until no node that can be reached has a copy to delete, or ctx has ended, and returns the nodes that still have one.
func (s *Server) awaitOthers(ctx context.Context, deleted []state.Outcome) (pending []string) {
	look := time.NewTicker(peersLookEvery)
	defer look.Stop()
	for {
		now, changed := s.cluster.Changed()
		pending = nil
		for _, o := range deleted {
			if o.Done {
				pending = append(pending, now.Deleting(o.Name)...)
			}
		}
		slices.Sort(pending)
		pending = slices.Compact(pending)
		away := s.membership.Unreachable(ctx)
		if !slices.ContainsFunc(pending, func(tag string) bool { return !away[tag] }) {
			return pending
		}
		select {
		case <-changed:
		case <-look.C: // a node may have become unreachable
		case <-ctx.Done():
			return pending
		}
	}
}

// awaitRemoval waits until the database called name, which is being deleted, is gone from this node.
func (s *Server) awaitRemoval(ctx context.Context, name string) error {
	u, ok := s.replicas.Load().find(name)
	if !ok || u.Record.Deletion == state.NotDeleting {
		return nil // gone already, and perhaps made anew
	}
	select {
	case <-u.settled:
	case <-ctx.Done():
		return fmt.Errorf("wait for the removal of database %q: %w", name, ctx.Err())
	}
	if failed, ok := errors.AsType[*DatabaseEraseError](u.err); ok {
		return failed
	}
	return nil
}

// SetDisabled opens or closes databases for use. A closed one answers nobody from then on; an opened one may still be on
// its way, and Database waits for it.
func (s *Server) SetDisabled(ctx context.Context, requestID string, cmd state.SetDisabled) (cluster.Result, error) {
	return s.Propose(ctx, requestID, cmd)
}

// SetLockMode protects databases from deletion, or not.
func (s *Server) SetLockMode(ctx context.Context, requestID string, cmd state.SetLockMode) (cluster.Result, error) {
	return s.Propose(ctx, requestID, cmd)
}

// PutSettings replaces a database's settings. They take effect when the database is opened the next time.
func (s *Server) PutSettings(ctx context.Context, requestID string, cmd state.PutSettings) (cluster.Result, error) {
	return s.Propose(ctx, requestID, cmd)
}

// PutRecordFields replaces members of a database's record, such as the configuration of revisions. When it returns, this node follows them.
func (s *Server) PutRecordFields(ctx context.Context, requestID string, cmd state.PutRecordFields) (cluster.Result, error) {
	return s.Propose(ctx, requestID, cmd)
}

// PutIndexes puts and removes indexes of a database. When it returns, this node has begun to build them.
func (s *Server) PutIndexes(ctx context.Context, requestID string, cmd state.PutIndexes) (cluster.Result, error) {
	return s.Propose(ctx, requestID, cmd)
}

// PutCode puts and removes analyzers or sorters. When it returns, this node follows them.
func (s *Server) PutCode(ctx context.Context, requestID string, cmd state.PutCode) (cluster.Result, error) {
	return s.Propose(ctx, requestID, cmd)
}

// PutClientConfiguration replaces what clients are told.
func (s *Server) PutClientConfiguration(ctx context.Context, requestID string, cmd state.PutClientConfiguration) (cluster.Result, error) {
	return s.Propose(ctx, requestID, cmd)
}

// AwaitIndex returns when this node follows all that was decided up to an index of the cluster's log. It takes Cluster.OperationTimeoutInSec at most.
func (s *Server) AwaitIndex(ctx context.Context, index uint64) error {
	ctx, cancel := s.bounded(ctx)
	defer cancel()
	_, err := s.awaitReplicaMap(ctx, index)
	return err
}

// awaitReplicaMap waits for a replicaMap that follows the State of index or a later one.
func (s *Server) awaitReplicaMap(ctx context.Context, index uint64) (*replicaMap, error) {
	for {
		d := s.replicas.Load()
		if d.index >= index {
			return d, nil
		}
		select {
		case <-d.next:
		case <-s.closing:
			return nil, &replica.ServerClosedError{}
		case <-ctx.Done():
			return nil, fmt.Errorf("wait for cluster index %d: %w", index, ctx.Err())
		}
	}
}

// ProposeValues is Propose for commands about compare-exchange values and identities, which open and close nothing: it returns
// when the command is applied here.
func (s *Server) ProposeValues(ctx context.Context, requestID string, cmd state.Command) (cluster.Result, error) {
	ctx, cancel := s.bounded(ctx)
	defer cancel()
	return s.cluster.Propose(ctx, cluster.Proposal{Command: cmd, RequestID: requestID})
}

// PromoteReplica makes the copy of a database on a node a member of its group.
func (s *Server) PromoteReplica(ctx context.Context, requestID string, cmd state.PromoteReplica) (cluster.Result, error) {
	return s.Propose(ctx, requestID, cmd)
}

// Record returns the record of a database after catching up with the leader, or a *state.DatabaseMissingError.
func (s *Server) Record(ctx context.Context, database string) (*state.Database, error) {
	return s.taskConfig.Record(ctx, database)
}

// WithRedactedTasks returns a copy of d whose record lists its backup tasks, ongoing tasks and
// connection strings as clients read them, with masks in place of secrets.
func WithRedactedTasks(d *state.Database) *state.Database {
	return ongoing.AddToRecord(backups.AddToRecord(d))
}
