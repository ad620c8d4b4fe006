package membership

import (
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// MoveDatabase puts a database on nodes, and on no others. It returns the index of the last decision, when others are still under way: new replicas are filled, and old ones
// deleted once what only they have is elsewhere. Called again with the same nodes, it does what is left to do: a *LastMemberError means that new replicas were added, and the old ones
// can go when one of these is a member. Other errors are those of state.AddReplica, state.DeleteDatabases and state.ReorderMembers.
func (s *Service) MoveDatabase(ctx context.Context, requestID, name string, nodes []string) (index uint64, err error) {
	step := func(what string, cmd state.Command) error {
		if requestID != "" {
			what = requestID + "/" + what
		}
		result, err := s.node.Propose(ctx, what, cmd)
		index = max(index, result.Index)
		return err
	}
	d, err := s.cluster.State().Find(name)
	if err != nil {
		return 0, err
	}
	if len(nodes) == 0 {
		return 0, &state.InvalidCommandError{Field: "Members", Why: "is empty: delete the database instead"}
	}
	index = d.Topology.Stamp.Index
	for _, tag := range nodes {
		if !d.Topology.Has(tag) {
			if err := step("add/"+tag, state.AddReplica{Name: name, Tag: tag}); err != nil {
				return 0, err
			}
		}
	}
	gone := slices.DeleteFunc(d.Topology.Nodes(), func(tag string) bool { return slices.Contains(nodes, tag) })
	if len(gone) > 0 {
		if err := s.CheckLastMember(name, gone); err != nil {
			return 0, err
		}
		if err := step("delete", state.DeleteDatabases{Names: []string{name}, FromNodes: gone, HardDelete: true}); err != nil {
			return 0, err
		}
	}
	if d, err = s.cluster.State().Find(name); err != nil {
		return 0, err
	}
	order := slices.DeleteFunc(slices.Clone(nodes), func(tag string) bool { return !slices.Contains(d.Topology.Members, tag) })
	if len(order) == len(d.Topology.Members) && !slices.Equal(order, d.Topology.Members) {
		err = step("order", state.ReorderMembers{Name: name, Order: order})
	}
	return index, err
}
