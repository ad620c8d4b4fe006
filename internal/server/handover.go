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

// A node that deletes its copy of a database, while others keep theirs, may have writes that none of them has. It took no new ones since it heard of its deletion, and hands
// over those from before first. The copy is opened again for that, by nobody else: so it makes no difference whether the node was running, or was away.

// isLeaving tells whether the localReplica deletes a copy of a database that others keep.
func (u *localReplica) isLeaving(s *Server) bool {
	d, ok := s.cluster.State().Database(u.Record.Name)
	if !ok || d.ID != u.Record.ID {
		return false
	}
	_, leaves := d.Topology.Leaves(s.NodeTag())
	return leaves
}

// handOver returns when a member that stays has all that this copy has, when nobody wants it any more, or when ctx has ended.
func (u *localReplica) handOver(ctx context.Context, s *Server) error {
	if _, err := s.fs.Stat(s.layout.database(u.Record.Name)); errors.Is(err, fs.ErrNotExist) || !u.isLeaving(s) {
		return nil
	}
	db, err := u.openDatabase(ctx, s)
	if err != nil {
		if fault.Of(err) != fault.Unavailable { // this may be why it is to be deleted
			u.unread = true
			s.log.Warn("a replica is deleted without a look at what only it may have", "db", u.Record.Name, "err", err)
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

// openCopy is an open copy of a database with its links.
type openCopy struct {
	db    *database.DB
	links *replication.Set
}

// contentsOf returns the copy from which other nodes fetch attachments: also one that hands over, or its documents with attachments would never arrive.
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

// othersOf returns the copies of a database on other nodes among tags.
func (s *Server) othersOf(record *state.Database, tags []string) (members []replication.Member) {
	for _, tag := range tags {
		if node, ok := s.cluster.State().Node(tag); ok && tag != s.NodeTag() {
			members = append(members, replication.Member{Tag: tag, Replica: record.ReplicaID(node)})
		}
	}
	return members
}

// putAside moves the files of a copy out of the way. If the node gets a copy again, that has to begin empty: an old one would bring back what was deleted meanwhile.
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
	s.log.Info("files of a deleted replica are put aside", "db", name, "dir", to)
	return nil
}
