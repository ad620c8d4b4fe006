package membership

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// To drain a node, the cluster only marks it as draining. The mark moves the node's tasks and its
// mentoring of other replicas to other nodes, and puts the node last in the topology that clients
// see. The node does the rest itself in RunDrain, so a drain outlives the request that started it.
// The node also reports its own progress; see drain_progress.go.

// Drain takes a node out of service. If moveReplicas is set, it also moves the node's replicas to
// other nodes. It returns when the drain has begun. The error is a *state.NodeMissingError, a
// *state.VersionError or an error of kind fault.Conflict, or comes from Node.Propose.
func (s *Service) Drain(ctx context.Context, requestID, tag string, moveReplicas bool) error {
	st := s.cluster.State()
	if _, ok := st.Node(tag); ok && !slices.ContainsFunc(st.Nodes, func(n state.Node) bool { return n.Tag != tag && !n.Draining }) {
		return fault.Errorf(fault.Conflict,
			"node %s cannot be drained because no other node is in service: add a node, or resume one that is draining",
			tag)
	}
	_, err := s.node.Propose(ctx, requestID, state.SetDraining{Tag: tag, Draining: true, MoveReplicas: moveReplicas})
	return err
}

// Resume puts a drained node back into service. Replicas that were added or moved stay where they
// are. The error is a *state.NodeMissingError or a *state.VersionError, or comes from Node.Propose.
func (s *Service) Resume(ctx context.Context, requestID, tag string) error {
	_, err := s.node.Propose(ctx, requestID, state.SetDraining{Tag: tag})
	return err
}

// RunDrain hands over leadership and moves replicas whenever this node is draining, until ctx ends.
func (s *Service) RunDrain(ctx context.Context) {
	var lastLeadershipOffer time.Time
	for ctx.Err() == nil {
		st, changed := s.cluster.Changed()
		self, _ := st.Node(s.cluster.Tag())
		if !self.Draining {
			select {
			case <-changed:
			case <-ctx.Done():
			}
			continue
		}
		available := s.availableNodes(ctx, st)
		if s.cluster.Leadership().Role == raft.Leader &&
			s.now().Sub(lastLeadershipOffer) >= transferRetryElectionTimeouts*s.config.Cluster.ElectionTimeout {
			lastLeadershipOffer = s.now()
			// StartHandOver fails only when the node is stopping.
			_ = s.cluster.StartHandOver(ctx, func(tag string) bool { return available[tag] })
		}
		if self.MovesReplicas {
			s.moveReplicas(ctx, available)
		}
		sleep(ctx, peerPollInterval)
	}
}

// sleep waits for d. It returns false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// availableNodes returns the tags of the other nodes that can take over from this one: this node
// can reach them, the leader has not marked them as away (not responding), and they are not
// draining.
func (s *Service) availableNodes(ctx context.Context, st *state.State) map[string]bool {
	unreachable, available := s.UnreachableNodes(ctx), map[string]bool{}
	for _, n := range st.Nodes {
		if n.Tag != s.cluster.Tag() && !unreachable[n.Tag] && !n.IsAway() && !n.Draining {
			available[n.Tag] = true
		}
	}
	return available
}

// moveReplicas takes the next step in moving each replica off this node. When the step is to drop a
// replica, its files are erased too (a hard delete). moveReplicas stops at the first error, and the
// next call tries again.
func (s *Service) moveReplicas(ctx context.Context, available map[string]bool) {
	tag := s.cluster.Tag()
	for listed := range s.cluster.State().Databases() {
		st := s.cluster.State() // includes the earlier steps, so that replicas spread over the nodes
		d, ok := st.Database(listed.Name)
		if self, _ := st.Node(tag); !ok || !self.MovesReplicas || !d.Topology.Has(tag) {
			continue
		}
		var err error
		switch step := planMove(st, d, tag, available); {
		case step.target != "":
			_, err = s.node.Propose(ctx, "", state.MoveReplica{Name: d.Name, From: tag, To: step.target})
		case step.drop:
			err = s.dropReplicas(ctx, tag, []string{d.Name}, s.UnreachableNodes(ctx), true)
		}
		if err != nil {
			s.log.Debug("cannot move replica yet", "db", d.Name, "err", err)
			return
		}
	}
}

// moveStep is the next step in moving a replica off a draining node. If neither target nor drop is
// set, the replica has to wait.
type moveStep struct {
	target string // the node that gets a new replica, if any
	drop   bool   // the replica on the draining node can be deleted
	// only with drop: no node can hold a replacement, so the database ends up with one replica
	// fewer
	losesReplica bool
	reason       string // the reason that the replica is still on the node; shown to users
}

// planMove returns the next step for the replica of d on the node with this tag. A move adds a
// replica on the available node with the fewest replicas, waits until the new replica is a member,
// and then drops the old one.
//
// If the only nodes that could take a replica are unavailable, or are still deleting an earlier
// replica of d, the move waits for them. If every node that is not draining already has a replica,
// the old one is dropped without a replacement. A replica is never dropped unless an available node
// is a member of the group.
func planMove(st *state.State, d *state.Database, tag string, available map[string]bool) moveStep {
	topology := &d.Topology
	target, isMoving := topology.MoveTarget(tag)
	hasAvailableMember := slices.ContainsFunc(topology.Members, func(other string) bool { return available[other] })
	switch {
	case d.Disabled:
		return moveStep{reason: "it is disabled, and cannot move until you enable it"}
	case isMoving && !slices.Contains(topology.Members, target):
		return moveStep{reason: fmt.Sprintf("its new replica on node %s is being filled", target)}
	case isMoving && hasAvailableMember:
		return moveStep{drop: true, reason: "it has moved to node " + target}
	case isMoving:
		return moveStep{reason: "its other members are unreachable or draining"}
	}
	var step moveStep
	fewestReplicas := 0
	for _, n := range st.Nodes {
		_, isLeaving := topology.LeavingReplica(n.Tag)
		switch {
		case n.Draining || topology.Has(n.Tag):
		case isLeaving || !available[n.Tag]:
			if step.target == "" {
				step.reason = fmt.Sprintf("node %s cannot take a replica yet", n.Tag)
			}
		default:
			if count := replicaCount(st, n.Tag); step.target == "" || count < fewestReplicas {
				step, fewestReplicas = moveStep{target: n.Tag, reason: "it is moving to node " + n.Tag}, count
			}
		}
	}
	switch {
	case step.reason != "":
		return step
	case hasAvailableMember:
		return moveStep{drop: true, losesReplica: true, reason: "all other nodes have a replica already"}
	}
	return moveStep{reason: "no other member would remain"}
}

func replicaCount(st *state.State, tag string) (n int) {
	for d := range st.Databases() {
		if d.Topology.Has(tag) {
			n++
		}
	}
	return n
}
