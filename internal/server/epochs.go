package server

import (
	"context"
	"errors"
	"slices"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/database/shutdown"
	"github.com/rookerydb/rookery/internal/tasks/etl"
	"github.com/rookerydb/rookery/internal/tasks/feed"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// epochOptions returns the options with which the replica protects itself against a rollback of its
// files, that is, their replacement by an older copy. Unless the replica can rule out a rollback,
// it starts a new epoch. It cannot rule one out if the database has an ETL task: the destination of
// that task stores its own position in the replica's changes, and cannot be asked whether that
// position is ahead of the files. See ADR 0106.
func (r *localReplica) epochOptions(s *Server) *replication.EpochOptions {
	return &replication.EpochOptions{
		Allowed: func() bool { return s.supportsClusterVersion(state.DurabilityVersion) },
		IsNew:   !r.existedOnNode,
		Rand:    s.newRand(),

		MayBeRestored: !r.marker.wasClean,
		ConsumedEtag:  r.consumedEtag.Load,
		HasUnverifiableReaders: func() bool {
			return slices.ContainsFunc(r.LatestRecord().Ongoing, func(t state.OngoingTask) bool { return etl.IsKind(t.Kind) })
		},
	}
}

// shutdownMarker maintains the marker of package shutdown for one open database.
type shutdownMarker struct {
	fs       vfs.FS
	dir      string
	wasClean bool   // the result of shutdown.IsClean before the database was opened
	writerID string // the ID of the replica's epoch when the database was opened
}

func readShutdownMarker(fsys vfs.FS, dir string) shutdownMarker {
	return shutdownMarker{fs: fsys, dir: dir, wasClean: shutdown.IsClean(fsys, dir)}
}

// prepareEpoch runs after db was opened and before its first write. It only logs failures, because
// the database must open even on a full disk.
func (r *localReplica) prepareEpoch(ctx context.Context, s *Server, db *database.DB) {
	_, r.marker.writerID = db.Store().LastWriter()
	err := shutdown.MarkOpen(r.marker.fs, r.marker.dir)
	if !r.marker.wasClean {
		// The writes of the next epoch may later conflict with lost writes, so a single server
		// needs the cluster version at which documents store their origins (ADR 0105).
		ctx, cancel := context.WithTimeout(ctx, s.config.Cluster.OperationTimeout)
		defer cancel()
		err = errors.Join(err, s.cluster.PreferVersion(ctx, state.DurabilityVersion))
	}
	if err != nil && ctx.Err() == nil {
		s.log.Warn("failed to protect the database against a rollback of its files", "db", r.Record.Name, "err", err)
	}
}

// markClosed is called after db was closed without an error. Files that may have been restored are
// marked as clean only if the replica has started an epoch, which it does at its first write.
func (m *shutdownMarker) markClosed(db *database.DB) {
	if _, id := db.Store().LastWriter(); db.Failed() == nil && !db.LacksProposedWrites() && (m.wasClean || id != m.writerID) {
		_ = shutdown.MarkClean(m.fs, m.dir) // a failure, as on a full disk, only costs an epoch
	}
}

// loadConsumedEtag sets r.consumedEtag to the highest etag of this replica found in any
// subscription's saved position. The positions are in the Raft log, so they survive a rollback of
// the database's files. If this etag is higher than the last etag in the files, the files have been
// rolled back.
func (r *localReplica) loadConsumedEtag(s *Server) {
	d, ok := s.cluster.State().Database(r.Record.Name)
	if !ok || d.ID != r.Record.ID {
		return
	}
	for _, def := range d.Subscriptions {
		reached := feed.UpperBound(r.Jobs.SavedPosition(d, def.Task())).Latest(s.NodeTag(), r.DB.ID())
		r.consumedEtag.Store(max(r.consumedEtag.Load(), reached.Etag))
	}
}

// supportsClusterVersion reports whether features of the given cluster version may be used. That is
// the case if the cluster has reached the version. It is also the case on a single node, which
// raises the version by itself when a command needs that, unless its settings limit it to a lower
// version.
func (s *Server) supportsClusterVersion(version int) bool {
	limit := s.config.Cluster.VersionMax
	return s.cluster.State().ClusterVersion() >= version || s.cluster.IsSingleNode() && (limit == 0 || limit >= version)
}
