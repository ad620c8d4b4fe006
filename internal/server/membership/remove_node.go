package membership

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// RemoveNodeRequest is a request to take a node out of the cluster.
type RemoveNodeRequest struct {
	Tag       string
	RequestID string // may be empty
	Force     bool   // remove the node even if the cluster loses its majority
}

// RemoveNode removes a node from the cluster. A reachable node first hands over the writes that no
// other node has. An unreachable node is removed at once, and warnings describes what may be lost.
// If ReplaceNode has reserved the tag for a replacement node, the reservation is canceled, even if
// the old node is already gone.
//
// The error is a *RemovalError or an error of kind fault.Conflict, or comes from ChangeMembers.
func (s *Service) RemoveNode(ctx context.Context, removal RemoveNodeRequest) (result cluster.MemberResult, warnings []string, err error) {
	tag := removal.Tag
	if err := s.checkRemoval(ctx, removal); err != nil {
		return result, nil, err
	}
	if _, reserved := s.cluster.State().Reservation(tag); reserved {
		cancelResult, err := s.node.Propose(ctx, "", state.ReserveTag{Tag: tag, Cancel: true})
		if _, ok := s.cluster.State().Node(tag); err != nil || !ok {
			return cluster.MemberResult{Index: cancelResult.Index, Tag: tag}, nil, err
		}
	}
	return s.removeNode(ctx, removal)
}

// checkRemoval rejects a removal after which the cluster would have no majority. The leader repeats
// this check when it removes the node, but that is too late: by then the node has given up its
// replicas.
func (s *Service) checkRemoval(ctx context.Context, removal RemoveNodeRequest) error {
	if removal.Force {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, s.config.Cluster.OperationTimeout)
	defer cancel()
	return s.cluster.CheckRemoval(ctx, removal.Tag)
}

// removeNode takes a node out of its database groups, and then out of the cluster. The caller must
// have called checkRemoval.
func (s *Service) removeNode(ctx context.Context, removal RemoveNodeRequest) (result cluster.MemberResult, warnings []string, err error) {
	tag := removal.Tag
	pending, err := s.leaveDatabaseGroups(ctx, tag)
	if err != nil {
		return result, nil, err
	}
	result, err = s.ChangeMembers(ctx, cluster.MemberChange{Remove: tag, Request: removal.RequestID, Force: removal.Force})
	if err != nil || len(pending) == 0 {
		return result, nil, err
	}
	s.log.Warn("removed an unreachable node: writes that it had not replicated are lost to the cluster", "node", tag, "databases", pending)
	return result, []string{fmt.Sprintf("node %s was unreachable: any writes to %s that it had not replicated are lost to the cluster. "+
		"They are still in its data directory, where 'rookery salvage' can read them", tag, strings.Join(pending, ", "))}, nil
}

// leaveDatabaseGroups removes a node from the database groups that have other replicas, and waits
// until the node has handed over its writes (see server/handover.go). It returns the databases that
// were not handed over because the node is unreachable.
func (s *Service) leaveDatabaseGroups(ctx context.Context, tag string) (pending []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, s.config.Cluster.OperationTimeout)
	defer cancel()
	if err := s.cluster.Barrier(ctx); err != nil {
		return nil, err
	}
	ticker := time.NewTicker(peerPollInterval)
	defer ticker.Stop()
	for {
		st, changed := s.cluster.Changed()
		if node, ok := st.Node(tag); !ok || node.Role == state.Member && st.VoterCount() == 1 {
			return nil, nil // the removal will be rejected, so the node must keep its replicas
		}
		serving, leaving := sharedDatabases(st, tag)
		unreachable := s.UnreachableNodes(ctx)
		if pending = slices.Concat(serving, leaving); len(pending) == 0 || unreachable[tag] {
			return pending, nil
		}
		if err := s.dropReplicas(ctx, tag, serving, unreachable, false); err != nil {
			return nil, err
		}
		select {
		case <-changed:
		case <-ticker.C:
		case <-ctx.Done():
			return nil, &RemovalError{
				Tag: tag, Reason: "it is still handing over " + strings.Join(pending, ", "), Remedy: "repeat the command",
			}
		}
	}
}

// sharedDatabases returns the databases that have a replica both on the node with this tag and on
// other nodes. serving lists the databases that the node still serves, and leaving lists the ones
// that it is handing over. Databases that are being deleted altogether are skipped.
func sharedDatabases(st *state.State, tag string) (serving, leaving []string) {
	for d := range st.Databases() {
		switch _, isLeaving := d.Topology.LeavingReplica(tag); {
		case d.Deletion != state.NotDeleting:
		case isLeaving:
			leaving = append(leaving, d.Name)
		case d.Topology.Has(tag) && len(d.Topology.Nodes()) > 1:
			serving = append(serving, d.Name)
		}
	}
	return serving, leaving
}

// UnreachableNodes maps the tags of the other nodes to whether the last connection to them has
// failed.
func (s *Service) UnreachableNodes(ctx context.Context) map[string]bool {
	unreachable := map[string]bool{}
	for _, p := range s.cluster.Peers(ctx) {
		unreachable[p.Tag] = p.IsDown()
	}
	return unreachable
}

// dropReplicas proposes to delete a node's replicas of the named databases; with hardDelete, their
// files are erased too. It deletes none of them if any database is disabled, or has no other member
// that can receive the node's writes.
func (s *Service) dropReplicas(ctx context.Context, tag string, names []string, unreachable map[string]bool, hardDelete bool) error {
	if len(names) == 0 {
		return nil
	}
	for _, name := range names {
		if err := s.CheckLastMember(name, []string{tag}); err != nil {
			return err
		}
		switch d, err := s.cluster.State().Find(name); {
		case err != nil:
			return err
		case d.Disabled:
			return &RemovalError{Tag: tag, Reason: fmt.Sprintf("database %q is disabled, and does not replicate", name), Remedy: "enable it"}
		case !slices.ContainsFunc(d.Topology.Members, func(other string) bool { return other != tag && !unreachable[other] }):
			return &RemovalError{
				Tag: tag, Reason: fmt.Sprintf("no other member of database %q is reachable", name), Remedy: "start one, or add a replica",
			}
		}
	}
	_, err := s.node.Propose(ctx, "", state.DeleteDatabases{
		Names: names, FromNodes: []string{tag}, IgnoreLock: true, HardDelete: hardDelete,
	})
	return err
}

// RemovalError reports a node that stays in the cluster because it may have writes that no other
// node has.
type RemovalError struct{ Tag, Reason, Remedy string }

func (e *RemovalError) Kind() fault.Kind { return fault.Conflict }

func (e *RemovalError) Error() string {
	return fmt.Sprintf("node %s was not removed because %s: %s. To remove it without its unreplicated writes, stop it first",
		e.Tag, e.Reason, e.Remedy)
}

// CheckLastMember returns an error of kind fault.Conflict if deleting a database from these nodes
// would leave only replicas that are not members.
func (s *Service) CheckLastMember(name string, from []string) error {
	d, ok := s.cluster.State().Database(name)
	if !ok {
		return nil // the command that deletes the replicas reports the missing database
	}
	isRemoved := func(tag string) bool { return slices.Contains(from, tag) }
	catchingUp := slices.DeleteFunc(slices.Concat(d.Topology.Promotables, d.Topology.Rehabs), isRemoved)
	if len(from) > 0 && len(catchingUp) > 0 && !slices.ContainsFunc(d.Topology.Members, func(tag string) bool { return !isRemoved(tag) }) {
		return fault.Errorf(fault.Conflict,
			"database %q would have no complete replica: wait until node %s is a member",
			d.Name, strings.Join(catchingUp, ", "))
	}
	return nil
}
