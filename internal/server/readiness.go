package server

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/readiness"
	"github.com/rookerydb/rookery/internal/server/replica"
)

// readinessPingTimeout is how long a peer may take to respond before a starting node stops waiting
// for its changes.
const readinessPingTimeout = 2 * time.Second

// Readiness returns the checks behind /readyz.
func (s *Server) Readiness() *readiness.Checker { return s.readiness }

// readinessNode implements readiness.Node.
type readinessNode struct {
	*Server
	caughtUp map[string]bool // the IDs of the databases that CatchUp has finished with
}

func (n readinessNode) HasJoined() bool {
	st := n.cluster.State()
	if _, isMember := st.NodeByID(n.cluster.RaftID()); !isMember || st.Index == 0 || n.cluster.ExclusionError() != nil {
		return false
	}
	if n.security != nil && n.security.NeedsToJoin() {
		return false
	}
	// A founder also waits for a second node. Until then, no other seed knows that the cluster exists.
	expectsPeers := n.config.Cluster.JoinURL != "" && n.security == nil || len(n.config.Cluster.Seeds) > 1
	isNew := len(st.Nodes) == 1 && len(st.Removed) == 0 && len(st.Recoveries) == 0 && st.DatabaseCount() == 0
	return !expectsPeers || !isNew
}

func (n readinessNode) IsOpeningDatabases() bool {
	for _, r := range n.replicas.Load().byName {
		if r.shouldBeOpen() && !r.isSettled() {
			return true
		}
	}
	return false
}

func (n readinessNode) RefusesAllDatabases() (refuses bool) {
	for r := range n.replicas.Load().settledReplicas() {
		if !r.shouldBeOpen() {
			continue
		}
		if !errors.As(r.err, new(*replica.LoadError)) && n.CheckServing(r.Record.Name) == nil {
			return false
		}
		refuses = true
	}
	return refuses
}

func (r *localReplica) shouldBeOpen() bool {
	return r.Record.Deletion == state.NotDeleting && !r.Record.Disabled && !r.Record.IsRestoring()
}

func (n readinessNode) IsDiskStalled() bool {
	return n.monitor.DiskStalled() || n.monitor.DiskProblem() != nil
}

func (n readinessNode) IsDraining() bool {
	select {
	case <-n.stopping:
		return true
	default:
		self, _ := n.cluster.State().Node(n.NodeTag())
		return self.Draining
	}
}

func (n readinessNode) CatchUp(ctx context.Context) bool {
	peers := n.respondingPeers(ctx)
	if len(peers) == 0 {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, catchUpLagMax)
	defer cancel()
	if n.cluster.Barrier(ctx) != nil {
		return false
	}
	replicas, err := n.awaitReplicaMap(ctx, n.cluster.State().Index)
	if err != nil {
		return false
	}
	for _, r := range replicas.byName {
		if !r.shouldBeOpen() || n.caughtUp[r.Record.ID] {
			continue
		}
		if !n.catchUpReplica(ctx, r, peers) {
			return false
		}
		n.caughtUp[r.Record.ID] = true
	}
	return true
}

// catchUpReplica reports whether r has applied its record, is a member of its group, and has
// received the writes that the members among peers had at the time of the call.
func (n readinessNode) catchUpReplica(ctx context.Context, r *localReplica, peers []string) bool {
	if !r.isSettled() || r.awaitRecordApplied(ctx) != nil {
		return false
	}
	if r.DB == nil {
		return true // waiting does not help a database that has failed to open
	}
	record := r.LatestRecord()
	for _, tag := range record.Topology.Members {
		if slices.Contains(peers, tag) && (r.isCatchingUp(n.Server) || r.awaitPositionOf(ctx, n.Server, tag) != nil) {
			return false
		}
	}
	return true
}

// respondingPeers returns the tags of the other nodes that respond to a ping.
func (n readinessNode) respondingPeers(ctx context.Context) []string {
	ctx, cancel := context.WithTimeout(ctx, readinessPingTimeout)
	defer cancel()
	nodes := n.cluster.State().Nodes
	tags := make([]string, len(nodes))
	var wg sync.WaitGroup
	for i, peer := range nodes {
		if peer.Tag == n.NodeTag() {
			continue
		}
		wg.Go(func() {
			if _, err := n.cluster.Ping(ctx, peer); err == nil {
				tags[i] = peer.Tag
			}
		})
	}
	wg.Wait()
	return slices.DeleteFunc(tags, func(tag string) bool { return tag == "" })
}
