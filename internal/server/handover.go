package server

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/monitor/withhold"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// A replica that is deleted while other nodes keep the database may have writes that no other
// replica has. The replica stops accepting writes when its node learns of the deletion, and
// replicates its earlier writes to the remaining members before its files are removed. This is
// called the handover. The database is reopened for it, out of reach of clients, so the procedure
// is the same whether the node was running or down when the deletion was committed.

// isLeaving reports whether r is deleting this node's replica of a database that other nodes keep.
func (r *localReplica) isLeaving(s *Server) bool {
	d, ok := s.cluster.State().Database(r.Record.Name)
	if !ok || d.ID != r.Record.ID {
		return false
	}
	_, leaving := d.Topology.LeavingReplica(s.NodeTag())
	return leaving
}

// handOver replicates the writes of a leaving replica to the remaining members. It returns when
// enough of them have all its changes (see handoverTargets), when the handover is no longer needed
// because the replica is not leaving any more, or when ctx ends.
//
// It does nothing if the replica has no files or is not leaving. If the database cannot be opened
// because of a permanent error, handOver sets r.unreadable and returns nil, so that the deletion
// continues. If damaged data stops the replication, it sets r.damaged and returns nil.
func (r *localReplica) handOver(ctx context.Context, s *Server) error {
	if _, err := s.fs.Stat(s.layout.database(r.Record.Name)); errors.Is(err, fs.ErrNotExist) || !r.isLeaving(s) {
		return nil
	}
	db, err := r.openDatabase(ctx, s)
	if err != nil {
		// An error of any kind but Unavailable is permanent. It may be the very reason why the
		// replica is being deleted, so it must not block the deletion.
		if fault.Of(err) != fault.Unavailable {
			r.unreadable = true
			s.log.Warn("failed to open replica for handover, deleting it without handing over its writes", "db", r.Record.Name, "err", err)
			return nil
		}
		return err
	}
	var refill replica.Refill
	if err := refill.Load(s.fs, s.layout.database(r.Record.Name)); err != nil {
		return errors.Join(err, db.Close())
	}
	leaving, _ := r.LatestRecord().Topology.LeavingReplica(s.NodeTag())
	links := replication.New(replication.Options{
		DB: db, Tag: s.NodeTag(), Now: s.now, Keys: r.ExternalKeys(), Dial: s.cluster.Dial,
		Logger:    withhold.For(r.Record).Logger(s.log),
		Reachable: s.cluster.NextHandshake, OnCaughtUp: func(replication.Member) {},
		HandsOver:   true,
		RefillState: func() replication.RefillState { return refill.State(leaving.Promotable) },
	})
	r.handover.Store(&linkedDB{db, links})
	defer func() {
		r.handover.Store(nil)
		links.Close()
		if err := db.Close(); err != nil {
			s.log.Error("database not closed cleanly", "db", r.Record.Name, "err", err)
		}
	}()
	var lastEtag int64
	if err := db.View(func(tx *storage.ReadTx) (err error) { lastEtag, err = db.Store().LastEtag(tx); return err }); err != nil {
		return err
	}
	poll := time.NewTicker(handoverPollInterval)
	defer poll.Stop()
	for r.isLeaving(s) {
		record := r.LatestRecord()
		tags, needed := handoverTargets(record)
		links.SetMembers(s.peerReplicas(record, tags))
		isBehind := func(l replication.LinkState) bool { return l.CaughtUpTo < lastEtag }
		if len(slices.DeleteFunc(links.States(), isBehind)) >= needed {
			return nil
		}
		if fault.Of(db.Failed()) == fault.Corrupt && isBlockedByDamage(links.States()) {
			r.damaged = true
			s.log.Warn("damaged replica cannot hand over its writes, moving its files aside", "db", r.Record.Name, "err", db.Failed())
			return nil
		}
		select {
		case <-poll.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// handoverTargets returns the nodes to which a leaving replica sends its changes, and how many of them
// must have all changes. A strict database needs a majority, because the log may have dropped write
// sets on the strength of the leaving replica's confirmation.
func handoverTargets(record *state.Database) (tags []string, needed int) {
	if !record.IsStrict() {
		return record.Topology.Members, 1
	}
	tags = slices.Concat(record.Topology.Members, record.Topology.Rehabs)
	return tags, len(tags)/2 + 1
}

// isBlockedByDamage reports whether a link has failed on damaged data, and no other link works.
func isBlockedByDamage(links []replication.LinkState) bool {
	return slices.ContainsFunc(links, func(l replication.LinkState) bool { return fault.Of(l.Err) == fault.Corrupt }) &&
		!slices.ContainsFunc(links, func(l replication.LinkState) bool { return l.Err == nil })
}

// linkedDB is an open database with its replication links.
type linkedDB struct {
	db    *database.DB
	links *replication.Set
}

// attachmentSource returns the replica from which other nodes fetch attachment content. That
// includes a replica in handover; otherwise its documents with attachments could never be handed
// over.
func (s *Server) attachmentSource(ctx context.Context, name, id string) (*linkedDB, error) {
	if r, ok := s.replicas.Load().find(name); ok && r.Record.ID == id {
		if handover := r.handover.Load(); handover != nil {
			return handover, nil
		}
	}
	r, err := s.awaitOpenReplica(ctx, name, id)
	if err != nil {
		return nil, err
	}
	return &linkedDB{r.DB, r.Links}, nil
}

// peerReplicas returns the replicas of a database on the nodes with the given tags, except the
// replica on this node.
func (s *Server) peerReplicas(record *state.Database, tags []string) (members []replication.Member) {
	for _, tag := range tags {
		if node, ok := s.cluster.State().Node(tag); ok && tag != s.NodeTag() {
			members = append(members, replication.Member{Tag: tag, ReplicaID: record.ReplicaID(node)})
		}
	}
	return members
}

// moveReplicaAside moves the files of a deleted replica into a new subdirectory of DataDir/Former.
// If the node gets a replica of the database again, that replica must start empty: the old files
// would resurrect documents that were deleted in the meantime.
func (s *Server) moveReplicaAside(name string) (dir string, err error) {
	from, to := s.layout.database(name), path.Join(s.layout.former(), s.now().UTC().Format(formerDirTimeLayout))
	if _, err := s.fs.Stat(from); errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	err = s.fs.MkdirAll(to)
	if err == nil {
		err = s.fs.Rename(from, path.Join(to, path.Base(from)))
	}
	for _, dir := range []string{to, s.layout.former(), s.layout.root, s.layout.databases()} {
		if err == nil {
			err = s.fs.SyncDir(dir)
		}
	}
	if err != nil {
		return "", fmt.Errorf("move database %s aside: %w", name, err)
	}
	s.log.Info("moved files of deleted replica aside", "db", name, "dir", to)
	return path.Join(to, path.Base(from)), nil
}
