package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/peers"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// A promotable or a rehab finds out by itself whether it is current: it asks its mentor how far that is, and waits until its data and then its indexes are as far. If that
// takes less than currentWithin, it tells the leader, whose observer promotes it. So it need not ever be equal to a mentor that is written to all the time.

const (
	// currentWithin is how far a replica may be behind its mentor and count as up to date. It covers a round of relayed changes and a batch of an index.
	currentWithin = 5 * time.Second
	// positionService answers the ID and the name of a database, with a space between, with the change vector of all that this node has of it.
	positionService = "position"
)

// The kinds of messages of positionService.
const (
	positionWanted = iota + 1
	positionFound
)

// progress is what a replica has found out about itself in one topology. The times are those of the mentor's position that it has reached.
type progress struct {
	id            string
	stamp         uint64
	data, indexes time.Time
}

func (p *progress) told(now time.Time) peers.CatchUp {
	return peers.CatchUp{ID: p.id, Stamp: p.stamp, Data: now.Sub(p.data) < currentWithin, Indexes: now.Sub(p.indexes) < currentWithin}
}

// followCatchUps has each replica of this node that is not a member check itself, again and again, until ctx ends.
func (s *Server) followCatchUps(ctx context.Context) {
	tick := time.NewTicker(s.config.Cluster.Observer.CheckEvery)
	defer tick.Stop()
	for {
		d := s.replicas.Load()
		var again <-chan time.Time
		for key, u := range d.units {
			if key != state.Key(u.Record.Name) || !u.isCatchingUp(s) { // each localReplica may stand there twice
				continue
			}
			if again = tick.C; u.status().Loaded && u.checking.CompareAndSwap(false, true) {
				s.units.Go(func() {
					defer u.checking.Store(false)
					if err := u.checkCurrent(ctx, s); err != nil && ctx.Err() == nil {
						s.log.Debug("a replica is not up to date yet", "db", u.Record.Name, "err", err)
					}
				})
			}
		}
		select {
		case <-d.next:
		case <-again:
		case <-ctx.Done():
			return
		}
	}
}

// isCatchingUp tells whether the localReplica's replica waits for the observer to promote it.
func (u *localReplica) isCatchingUp(s *Server) bool {
	record, tag := u.Latest(), s.NodeTag()
	return s.cluster.State().ClusterVersion() >= state.ObserverVersion && record.Deletion == state.NotDeleting && !record.Disabled &&
		(slices.Contains(record.Topology.Promotables, tag) || slices.Contains(record.Topology.Rehabs, tag))
}

// checkCurrent tries once to reach the position that the mentor has now, and notes how far that went.
func (u *localReplica) checkCurrent(ctx context.Context, s *Server) error {
	record, began := u.Latest(), s.now()
	ctx, cancel := context.WithTimeout(ctx, currentWithin)
	defer cancel()
	p := progress{id: record.ID, stamp: record.Topology.Stamp.Index}
	if before := u.progress.Load(); before != nil && before.stamp == p.stamp {
		p = *before
	}
	u.noteProgress(s, p)
	if _, err := s.awaitReplicaMap(ctx, record.Etag); err != nil { // the database has the indexes of the record then
		return err
	}
	position, err := s.positionOf(ctx, s.cluster.State().Mentor(record, s.NodeTag()), record)
	if err != nil {
		return fmt.Errorf("ask the mentor: %w", err)
	}
	if err := u.DB.AwaitKnown(ctx, position); err != nil {
		return err
	}
	if err := u.clusterTx.ApplyUpTo(ctx, s.cluster.State().Index); err != nil {
		return err
	}
	p.data = began
	u.noteProgress(s, p)
	for _, x := range u.DB.Indexes().All() {
		if x.Status() == "Disabled" {
			continue
		}
		if err := x.Wait(ctx); err != nil && ctx.Err() != nil { // one that has failed, or is gone, will never be current
			return fmt.Errorf("wait for index %q: %w", x.Name(), err)
		}
	}
	p.indexes = began
	u.noteProgress(s, p)
	return nil
}

// noteProgress keeps p, and has the leader told at once if it is news.
func (u *localReplica) noteProgress(s *Server, p progress) {
	now := s.now()
	if before := u.progress.Swap(&p); before == nil || before.told(now) != p.told(now) {
		s.monitor.ReportNow()
	}
}

// catchUps returns how far the promotables and rehabs of this node are, those first that are furthest.
func (s *Server) catchUps() (list []peers.CatchUp) {
	now := s.now()
	for key, u := range s.replicas.Load().units {
		if p := u.progress.Load(); p != nil && key == state.Key(u.Record.Name) && u.isCatchingUp(s) {
			list = append(list, p.told(now))
		}
	}
	rank := func(c peers.CatchUp) int {
		if c.Indexes {
			return 0
		}
		return 1
	}
	slices.SortFunc(list, func(a, b peers.CatchUp) int { return cmp.Or(rank(a)-rank(b), cmp.Compare(a.ID, b.ID)) })
	return list
}

// positionOf asks another node what it has of a database.
func (s *Server) positionOf(ctx context.Context, tag string, record *state.Database) (changevector.Vector, error) {
	conn, err := s.cluster.Dial(ctx, tag, positionService)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if err := conn.Send(positionWanted, []byte(record.ID+" "+record.Name)); err != nil {
		return nil, err
	}
	kind, text, err := conn.Receive()
	if err != nil {
		return nil, err
	}
	if kind != positionFound {
		return nil, fmt.Errorf("node %s sent a message of kind %d", tag, kind)
	}
	return changevector.Parse(string(text))
}

// sendPosition answers another node. Without the database it just closes the connection.
func (s *Server) sendPosition(ctx context.Context, conn *transport.Conn) {
	kind, body, err := conn.Receive()
	if err != nil || kind != positionWanted {
		return
	}
	id, name, _ := strings.Cut(string(body), " ")
	ctx, cancel := context.WithTimeout(ctx, currentWithin)
	defer cancel()
	u, err := s.copyOf(ctx, name, id)
	if err != nil {
		return
	}
	var known changevector.Vector
	err = u.DB.View(func(tx *storage.ReadTx) (err error) { known, err = u.DB.Store().Known(tx); return err })
	if err == nil && conn.Send(positionFound, known.AppendText(nil)) == nil {
		_, _, _ = conn.Receive() // the other side closes when it has read all
	}
}

// filled makes this node's copy a member of its group, now that it has all that a member had, in a cluster whose version has no observer.
func (u *localReplica) filled(s *Server, from replication.Member) {
	if s.cluster.State().ClusterVersion() >= state.ObserverVersion {
		return
	}
	record, tag := u.Latest(), s.NodeTag()
	if !slices.Contains(record.Topology.Promotables, tag) || !slices.Contains(record.Topology.Members, from.Tag) || !u.promoting.CompareAndSwap(false, true) {
		return
	}
	s.units.Go(func() {
		defer u.promoting.Store(false)
		ctx, cancel := s.bounded(s.running)
		defer cancel()
		_, err := s.cluster.Propose(ctx, cluster.Proposal{Command: state.PromoteReplica{Name: record.Name, Tag: tag}})
		if _, missing := errors.AsType[*state.NodeMissingError](err); err != nil && !missing && ctx.Err() == nil {
			s.log.Warn("a replica is complete, and cannot become a member yet", "db", record.Name, "err", err)
		}
	})
}
