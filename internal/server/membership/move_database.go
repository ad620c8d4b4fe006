package membership

import (
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// MoveDatabase places the replicas of a database on exactly the nodes with the given tags. It adds
// the missing replicas, removes the others, and puts the members in the order in which the tags are
// given. It does not wait until new replicas have caught up, or until old ones have handed over
// their writes and are deleted. It returns the Raft index of the last command that it proposed or,
// if none was needed, of the last change to the topology.
//
// Calling it again with the same nodes performs the remaining steps. An error from CheckLastMember
// means that the new replicas were added, and that the old ones can be removed once a new one is a
// member. Other errors come from state.AddReplica, state.DeleteDatabases and state.ReorderMembers.
func (s *Service) MoveDatabase(ctx context.Context, requestID, name string, nodes []string) (index uint64, err error) {
	proposeStep := func(stepID string, cmd state.Command) error {
		if requestID != "" {
			stepID = requestID + "/" + stepID
		}
		result, err := s.node.Propose(ctx, stepID, cmd)
		index = max(index, result.Index)
		return err
	}
	d, err := s.cluster.State().Find(name)
	if err != nil {
		return 0, err
	}
	if len(nodes) == 0 {
		return 0, &state.InvalidCommandError{Field: "Members", Reason: "is empty: delete the database instead"}
	}
	index = d.Topology.Stamp.Index
	for _, tag := range nodes {
		if !d.Topology.Has(tag) {
			if err := proposeStep("add/"+tag, state.AddReplica{Name: name, Tag: tag}); err != nil {
				return 0, err
			}
		}
	}
	removed := slices.DeleteFunc(d.Topology.Nodes(), func(tag string) bool { return slices.Contains(nodes, tag) })
	if len(removed) > 0 {
		if err := s.CheckLastMember(name, removed); err != nil {
			return 0, err
		}
		if err := proposeStep("delete", state.DeleteDatabases{Names: []string{name}, FromNodes: removed, HardDelete: true}); err != nil {
			return 0, err
		}
	}
	if d, err = s.cluster.State().Find(name); err != nil {
		return 0, err
	}
	order := slices.DeleteFunc(slices.Clone(nodes), func(tag string) bool { return !slices.Contains(d.Topology.Members, tag) })
	if len(order) == len(d.Topology.Members) && !slices.Equal(order, d.Topology.Members) {
		err = proposeStep("order", state.ReorderMembers{Name: name, Order: order})
	}
	return index, err
}
