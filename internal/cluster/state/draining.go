package state

import (
	"maps"
	"slices"
)

// MoveReplica adds a replica on node To that takes over from the replica on node From. Node From
// must be draining with Node.MovesReplicas set. Its replica stays until a DeleteDatabases command
// deletes it. The command has no effect if the replica is already moving to some node. The outcome
// contains the tag of the node that takes over. Errors: the errors of AddReplica, and
// *InvalidCommandError.
type MoveReplica struct{ Name, From, To string }

// Type returns the command's name in the log.
func (MoveReplica) Type() string { return "MoveReplica" }

// ClusterVersion returns the lowest cluster version that supports the command.
func (MoveReplica) ClusterVersion() int { return ObserverVersion }

// MoveTarget returns the node that takes over the replica of the node with the given tag. ok is
// false if there is none, or if that node has left the group.
func (t *Topology) MoveTarget(tag string) (to string, ok bool) {
	to = t.Moves[tag]
	return to, t.Has(to)
}

func (s *State) moveReplica(e Entry, cmd MoveReplica) (*State, []Outcome, error) {
	d, err := s.Find(cmd.Name)
	if err != nil {
		return nil, nil, err
	}
	if n, _ := s.Node(cmd.From); !n.MovesReplicas || !d.Topology.Has(cmd.From) {
		return nil, nil, &InvalidCommandError{Field: "From", Reason: "is not a node that is moving a replica of this database"}
	}
	if to, ok := d.Topology.MoveTarget(cmd.From); ok {
		return s, doneOutcomes(to), nil
	}
	next, outcomes, err := s.addReplica(e, AddReplica{Name: cmd.Name, Tag: cmd.To})
	if err != nil {
		return nil, nil, err
	}
	d = next.databases[Key(cmd.Name)].modifiedBy(e)
	moves := map[string]string{}
	maps.Copy(moves, d.Topology.Moves)
	moves[cmd.From], d.Topology.Moves = outcomes[0].Name, moves
	return next.withDatabase(d), outcomes, nil
}

// setDraining updates the node, and the order of the members in each group. Once Node.MovesReplicas
// is set, it stays set until the node returns to service.
func (s *State) setDraining(e Entry, cmd SetDraining) (*State, []Outcome, error) {
	before, _ := s.Node(cmd.Tag)
	movesReplicas := cmd.Draining && (cmd.MoveReplicas || before.MovesReplicas)
	next, outcomes, err := s.updateNodeStatus(e, cmd.Tag, func(n *Node) { n.Draining, n.MovesReplicas = cmd.Draining, movesReplicas })
	if err != nil {
		return nil, nil, err
	}
	for d := range s.Databases() {
		members := next.sortDrainingLast(d.Topology.sortByFixedOrder(slices.Clone(d.Topology.Members)))
		_, hasMove := d.Topology.Moves[cmd.Tag]
		// Keep a recorded move only while the same drain continues, so that a later drain starts
		// from scratch.
		clearsMove := hasMove && !(movesReplicas && before.MovesReplicas)
		if slices.Equal(members, d.Topology.Members) && !clearsMove {
			continue
		}
		d = d.withNewStamp(e)
		if d.Topology.Members = members; clearsMove {
			d.Topology.Moves = maps.Clone(d.Topology.Moves)
			if delete(d.Topology.Moves, cmd.Tag); len(d.Topology.Moves) == 0 {
				d.Topology.Moves = nil // use nil for an empty map, as decoding a snapshot would
			}
		}
		next = next.withDatabase(d)
	}
	return next, outcomes, nil
}

// sortDrainingLast returns tags with the draining nodes at the end, so that clients prefer the
// others.
func (s *State) sortDrainingLast(tags []string) []string {
	var serving, draining []string
	for _, tag := range tags {
		if n, _ := s.Node(tag); n.Draining {
			draining = append(draining, tag)
		} else {
			serving = append(serving, tag)
		}
	}
	if len(draining) == 0 {
		return tags
	}
	return append(serving, draining...)
}

// withDrainingMembersLast takes d, a database that is about to be stored in s. If d is new or has
// gained members, it returns d with its draining members moved to the end. Otherwise it leaves the
// order alone, so that a failed member that the observer has moved to the end stays after the
// draining members.
func (s *State) withDrainingMembersLast(d *Database) *Database {
	if before := s.databases[Key(d.Name)]; before != nil && len(d.Topology.Members) <= len(before.Topology.Members) {
		return d
	}
	members := s.sortDrainingLast(d.Topology.Members)
	if slices.Equal(members, d.Topology.Members) {
		return d
	}
	next := *d
	next.Topology.Members = members
	return &next
}
