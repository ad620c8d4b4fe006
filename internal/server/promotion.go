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
	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// A replica that is not a member of its group, because it is new (a promotable) or has fallen
// behind (a rehab), determines by itself whether it has caught up. It fetches the current position
// of its mentor, a change vector covering all of the mentor's writes, and waits until first its
// data and then its indexes have reached that position. If that takes less than catchUpLagMax, it
// reports this to the leader, whose observer promotes it. The replica therefore never has to be
// exactly equal to its mentor, which might never happen under continuous writes.

const (
	// catchUpLagMax is how far a replica may lag behind its mentor and still count as up to date.
	// It allows for one indexing batch, and for the delay with which a replica relays changes
	// received from other replicas.
	catchUpLagMax = 5 * time.Second
	// positionService is the name of the peer service that returns the position of a replica. The
	// request is the ID and the name of a database, separated by a space. The response is a change
	// vector covering all writes in the node's replica.
	positionService = "position"
)

// Message kinds of positionService.
const (
	positionRequest = iota + 1
	positionResponse
)

// catchUpProgress records how far a replica has caught up. topologyStamp identifies the version of
// the topology for which the result is valid.
//
// The replica's data includes everything that its mentor had at the time dataAsOf, and its indexes
// have processed everything that the mentor had at the time indexesAsOf. Each is the start time of
// the last checkCaughtUp that got that far, or zero if none did.
type catchUpProgress struct {
	databaseID            string
	topologyStamp         uint64
	dataAsOf, indexesAsOf time.Time
}

// status returns the progress as it is reported to the leader at the given time.
func (p *catchUpProgress) status(now time.Time) gossip.CatchUp {
	return gossip.CatchUp{
		ID: p.databaseID, Stamp: p.topologyStamp, Data: now.Sub(p.dataAsOf) < catchUpLagMax, Indexes: now.Sub(p.indexesAsOf) < catchUpLagMax,
	}
}

// runCatchUpChecks periodically runs checkCaughtUp for each promotable and rehab on this node,
// until ctx ends.
func (s *Server) runCatchUpChecks(ctx context.Context) {
	tick := time.NewTicker(s.config.Cluster.Observer.CatchUpCheckInterval)
	defer tick.Stop()
	for {
		m := s.replicas.Load()
		var recheck <-chan time.Time
		for key, r := range m.byName {
			// The map may hold a replica under two spellings of its name.
			if key != state.Key(r.Record.Name) || !r.isCatchingUp(s) {
				continue
			}
			if recheck = tick.C; r.status().Loaded && r.checkingCatchUp.CompareAndSwap(false, true) {
				s.replicaWork.Go(func() {
					defer r.checkingCatchUp.Store(false)
					if err := r.checkCaughtUp(ctx, s); err != nil && ctx.Err() == nil {
						s.log.Debug("replica has not caught up yet", "db", r.Record.Name, "err", err)
					}
				})
			}
		}
		select {
		case <-m.superseded:
		case <-recheck:
		case <-ctx.Done():
			return
		}
	}
}

// isCatchingUp reports whether the replica is waiting for the observer to promote it.
func (r *localReplica) isCatchingUp(s *Server) bool {
	record, tag := r.LatestRecord(), s.NodeTag()
	return s.cluster.State().ClusterVersion() >= state.ObserverVersion && record.Deletion == state.NotDeleting && !record.Disabled &&
		(slices.Contains(record.Topology.Promotables, tag) || slices.Contains(record.Topology.Rehabs, tag))
}

// checkCaughtUp makes one attempt to reach the current position of the mentor, and records how far
// the replica got.
func (r *localReplica) checkCaughtUp(ctx context.Context, s *Server) error {
	record, start := r.LatestRecord(), s.now()
	ctx, cancel := context.WithTimeout(ctx, catchUpLagMax)
	defer cancel()
	p := catchUpProgress{databaseID: record.ID, topologyStamp: record.Topology.Stamp.Index}
	if prev := r.progress.Load(); prev != nil && prev.topologyStamp == p.topologyStamp {
		p = *prev
	}
	r.recordProgress(s, p)
	// record.Etag is the Raft index of the record's last change. Once this node has acted on that
	// change, the database has all query indexes that the record defines.
	if err := s.awaitApplied(ctx, record.Etag, []string{record.Name}); err != nil {
		return err
	}
	if err := r.awaitPositionOf(ctx, s, s.cluster.State().Mentor(record, s.NodeTag())); err != nil {
		return err
	}
	p.dataAsOf = start
	r.recordProgress(s, p)
	for _, idx := range r.DB.Indexes().All() {
		if idx.Status() == "Disabled" {
			continue
		}
		// Ignore the error of an index that has failed or was deleted: it will never be up to date.
		if err := idx.Wait(ctx); err != nil && ctx.Err() != nil {
			return fmt.Errorf("wait for index %q: %w", idx.Name(), err)
		}
	}
	p.indexesAsOf = start
	r.recordProgress(s, p)
	return nil
}

// awaitPositionOf waits until the replica has all writes that the node with the given tag has now.
func (r *localReplica) awaitPositionOf(ctx context.Context, s *Server, tag string) error {
	position, err := s.fetchPosition(ctx, tag, r.LatestRecord())
	if err != nil {
		return fmt.Errorf("get the position of node %s: %w", tag, err)
	}
	// The entries of cluster-wide transactions reach this replica's known vector only when the
	// peer has nothing left to relay, which may never happen under continuous writes. ApplyUpTo
	// covers the transactions instead.
	position = slices.DeleteFunc(position, func(e changevector.Entry) bool {
		return e.Tag == changevector.RaftTag || e.Tag == changevector.TransactionTag
	})
	if err := r.DB.AwaitKnown(ctx, position); err != nil {
		return err
	}
	return r.clusterTx.ApplyUpTo(ctx, s.cluster.State().Index)
}

// recordProgress stores p, and notifies the leader immediately if the reported status has changed.
func (r *localReplica) recordProgress(s *Server, p catchUpProgress) {
	now := s.now()
	if prev := r.progress.Swap(&p); prev == nil || prev.status(now) != p.status(now) {
		s.monitor.ReportNow()
	}
}

// catchUpStatuses returns the progress of the promotables and rehabs on this node. Replicas whose
// indexes have caught up come first: they are ready for promotion, and only the beginning of a long
// list is sent to the leader.
func (s *Server) catchUpStatuses() (list []gossip.CatchUp) {
	now := s.now()
	for key, r := range s.replicas.Load().byName {
		if p := r.progress.Load(); p != nil && key == state.Key(r.Record.Name) && r.isCatchingUp(s) {
			list = append(list, p.status(now))
		}
	}
	rank := func(c gossip.CatchUp) int {
		if c.Indexes {
			return 0
		}
		return 1
	}
	slices.SortFunc(list, func(a, b gossip.CatchUp) int { return cmp.Or(rank(a)-rank(b), cmp.Compare(a.ID, b.ID)) })
	return list
}

// fetchPosition requests the position of a database's replica from the node with the given tag.
func (s *Server) fetchPosition(ctx context.Context, tag string, record *state.Database) (changevector.Vector, error) {
	conn, err := s.cluster.Dial(ctx, tag, positionService)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if err := conn.Send(positionRequest, []byte(record.ID+" "+record.Name)); err != nil {
		return nil, err
	}
	kind, text, err := conn.Receive()
	if err != nil {
		return nil, err
	}
	if kind != positionResponse {
		return nil, fmt.Errorf("node %s sent an unexpected message of kind %d", tag, kind)
	}
	return changevector.Parse(string(text))
}

// sendPosition handles a connection to positionService. If the database is not open on this node,
// it closes the connection without a response.
func (s *Server) sendPosition(ctx context.Context, conn *transport.Conn) {
	kind, body, err := conn.Receive()
	if err != nil || kind != positionRequest {
		return
	}
	id, name, _ := strings.Cut(string(body), " ")
	ctx, cancel := context.WithTimeout(ctx, catchUpLagMax)
	defer cancel()
	r, err := s.awaitOpenReplica(ctx, name, id)
	if err != nil {
		return
	}
	var position changevector.Vector
	err = r.DB.View(func(tx *storage.ReadTx) (err error) { position, err = r.DB.Store().KnownVector(tx); return err })
	if err == nil && conn.Send(positionResponse, position.AppendText(nil)) == nil {
		_, _, _ = conn.Receive() // wait until the peer has read the response and closes
	}
}

// promoteWithoutObserver proposes to make this node's promotable a member. It is called when the
// replica has received all changes of sender, which is another replica. It acts only if sender is a
// member and the cluster version predates the observer.
func (r *localReplica) promoteWithoutObserver(s *Server, sender replication.Member) {
	if s.cluster.State().ClusterVersion() >= state.ObserverVersion {
		return
	}
	record, tag := r.LatestRecord(), s.NodeTag()
	if !slices.Contains(record.Topology.Promotables, tag) || !slices.Contains(record.Topology.Members, sender.Tag) ||
		!r.promoting.CompareAndSwap(false, true) {
		return
	}
	s.replicaWork.Go(func() {
		defer r.promoting.Store(false)
		ctx, cancel := s.withOperationTimeout(s.ctx)
		defer cancel()
		_, err := s.cluster.Propose(ctx, cluster.Proposal{Command: state.PromoteReplica{Name: record.Name, Tag: tag}})
		if _, missing := errors.AsType[*state.NodeMissingError](err); err != nil && !missing && ctx.Err() == nil {
			s.log.Warn("failed to promote replica that has caught up", "db", record.Name, "err", err)
		}
	})
}
