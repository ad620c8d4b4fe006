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
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// A replica that is deleted while other nodes keep the database may have writes that no other
// replica has. It stopped accepting writes when its node learned of the deletion, and it hands over
// the earlier ones before its files are removed. The database is reopened for the handover, out of
// reach of clients, so the procedure is the same whether the node was running or down when the
// deletion was committed.

// isLeaving reports whether r is deleting this node's replica of a database that other nodes keep.
func (u *localReplica) isLeaving(s *Server) bool {
	d, ok := s.cluster.State().Database(u.Record.Name)
	if !ok || d.ID != u.Record.ID {
		return false
	}
	_, leaves := d.Topology.Leaves(s.NodeTag())
	return leaves
}

// handOver replicates the writes of a leaving replica to the remaining members. It returns when one
// of them has all changes of this replica, when the handover is no longer needed because the
// replica is not leaving any more, or when ctx ends.
func (u *localReplica) handOver(ctx context.Context, s *Server) error {
	if _, err := s.fs.Stat(s.layout.database(u.Record.Name)); errors.Is(err, fs.ErrNotExist) || !u.isLeaving(s) {
		return nil
	}
	db, err := u.openDatabase(ctx, s)
	if err != nil {
		// The failure is permanent, and may be the reason why the replica is being deleted.
		if fault.Of(err) != fault.Unavailable {
			u.unread = true
			s.log.Warn("failed to open replica for handover, deleting it without handing over its writes", "db", u.Record.Name, "err", err)
			return nil
		}
		return err
	}
	links := replication.New(replication.Options{
		DB: db, Tag: s.NodeTag(), Now: s.now, Logger: s.log, Keys: u.ExternalKeys(), Dial: s.cluster.Dial, Arrival: s.cluster.Arrival, Filled: func(replication.Member) {},
		HandsOver: true,
	})
	u.handing.Store(&openCopy{db, links})
	defer func() {
		u.handing.Store(nil)
		links.Close()
		if err := db.Close(); err != nil {
			s.log.Error("database not closed cleanly", "db", u.Record.Name, "err", err)
		}
	}()
	var last int64
	if err := db.View(func(tx *storage.ReadTx) (err error) { last, err = db.Store().LastEtag(tx); return err }); err != nil {
		return err
	}
	look := time.NewTicker(handOverLookEvery)
	defer look.Stop()
	for u.isLeaving(s) {
		record := u.Latest()
		links.Follow(s.othersOf(record, record.Topology.Members))
		if slices.ContainsFunc(links.States(), func(l replication.LinkState) bool { return l.Whole >= last }) {
			return nil
		}
		select {
		case <-look.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// linkedDB is an open database with its replication links.
type openCopy struct {
	db    *database.DB
	links *replication.Set
}

// attachmentSource returns the replica from which other nodes fetch the content of attachments.
// That includes a replica in handover; otherwise its documents with attachments could never be
// handed over.
func (s *Server) contentsOf(ctx context.Context, name, id string) (*openCopy, error) {
	if u, ok := s.replicas.Load().find(name); ok && u.Record.ID == id {
		if handing := u.handing.Load(); handing != nil {
			return handing, nil
		}
	}
	u, err := s.copyOf(ctx, name, id)
	if err != nil {
		return nil, err
	}
	return &openCopy{u.DB, u.Links}, nil
}

// peerReplicas returns the replicas of a database on the nodes with the given tags, except the
// replica on this node.
func (s *Server) othersOf(record *state.Database, tags []string) (members []replication.Member) {
	for _, tag := range tags {
		if node, ok := s.cluster.State().Node(tag); ok && tag != s.NodeTag() {
			members = append(members, replication.Member{Tag: tag, Replica: record.ReplicaID(node)})
		}
	}
	return members
}

// moveReplicaAside moves the files of a deleted replica into a new subdirectory of DataDir/Former.
// If the node gets a replica of the database again, that replica must start empty: the old files
// would resurrect documents that were deleted in the meantime.
func (s *Server) putAside(name string) error {
	from, to := s.layout.database(name), path.Join(s.layout.former(), s.now().UTC().Format(formerTime))
	if _, err := s.fs.Stat(from); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	err := s.fs.MkdirAll(to)
	if err == nil {
		err = s.fs.Rename(from, path.Join(to, path.Base(from)))
	}
	for _, dir := range []string{to, s.layout.former(), s.layout.root, s.layout.databases()} {
		if err == nil {
			err = s.fs.SyncDir(dir)
		}
	}
	if err != nil {
		return fmt.Errorf("put database %s aside: %w", name, err)
	}
	s.log.Info("moved files of deleted replica aside", "db", name, "dir", to)
	return nil
}
