package state

import (
	"fmt"
	"slices"
)

// Regroup applies the observer's changes to database groups. The result has an outcome for each
// change, in the same order. A change has no effect, and its outcome gives the reason, if the
// leader that decided it has been replaced, the observer is suspended, the topology has changed
// since the decision, or a precondition does not hold (see allowsChange). Errors:
// *InvalidCommandError for more than RegroupChangesMax changes.
type Regroup struct {
	Term    uint64 // Raft term of the leader that decided the changes
	Changes []Change
}

// Change is one step for one database group.
type Change struct {
	Database string
	Stamp    uint64 // Stamp.Index of the topology on which the observer based the change
	Action   Action
	// Node is the tag of the node whose replica the action applies to.
	Node   string
	Other  string        `json:",omitempty"` // for ActionReplace, the node that Node replaces
	Status ReplicaStatus `json:",omitempty"` // for ActionRehab, what is wrong with the replica
	// Hard specifies, for ActionRemove, that the replica's files are erased. It is ignored if the
	// database's lock mode prevents deletes.
	Hard bool `json:",omitempty"`
	// Reason explains the change to operators; see Decision.Reason.
	Reason string
}

// ReplicaStatus summarizes the health of a replica. Official clients know all values except
// Faulted.
type ReplicaStatus string

// The statuses. The last three apply to a promotable or rehab: StatusUnknown means that its node
// has not yet reported its progress for the current topology, StatusDataBehind that it still lacks
// writes, and StatusIndexesBehind that it has the writes but its indexes have not caught up.
const (
	StatusOK            ReplicaStatus = "Ok"
	StatusNotResponding ReplicaStatus = "NotResponding"
	StatusFaulted       ReplicaStatus = "Faulted" // the replica cannot be opened, or accepts no writes
	StatusUnknown       ReplicaStatus = "WaitingForResponse"
	StatusDataBehind    ReplicaStatus = "ChangeVectorNotMerged"
	StatusIndexesBehind ReplicaStatus = "IndexNotUpToDate"
)

// Demotion records why a member became a rehab.
type Demotion struct {
	Status ReplicaStatus
	Reason string
}

// Type returns the command's name in the log.
func (Regroup) Type() string { return "Regroup" }

// ClusterVersion returns the lowest cluster version that supports the command.
func (Regroup) ClusterVersion() int { return ObserverVersion }

func (s *State) regroup(e Entry, cmd Regroup) (*State, []Outcome, error) {
	if len(cmd.Changes) > RegroupChangesMax {
		return nil, nil, &InvalidCommandError{
			Field: "Changes", Reason: fmt.Sprintf("has %d elements, but the limit is %d", len(cmd.Changes), RegroupChangesMax),
		}
	}
	next, outcomes := s, make([]Outcome, len(cmd.Changes))
	for i, c := range cmd.Changes {
		outcomes[i].Name = c.Database
		switch d, ok := next.Database(c.Database); {
		case cmd.Term != e.Term:
			outcomes[i].Reason = "was decided by an earlier leader"
		case s.observer.Suspended:
			outcomes[i].Reason = "the observer is suspended"
		case !ok || d.Topology.Stamp.Index != c.Stamp:
			outcomes[i].Reason = "the topology has changed since it was decided"
		case !next.allowsChange(d, c):
			outcomes[i].Reason = "does not fit the group"
		default:
			next = next.withDatabase(d.withChange(e, s.ClusterVersion(), c)).withDecision(e, Decision{
				Action: c.Action, Database: d.Name, Node: c.Node, Other: c.Other, Reason: c.Reason,
			})
			outcomes[i].Done = true
		}
	}
	return next, outcomes, nil
}

// allowsChange reports whether the preconditions of c hold for d. They include the conditions that
// can change without a new topology stamp: the state of the nodes, and whether d is disabled. A
// disabled database allows no change. Otherwise:
//   - ActionRotate needs c.Node to be the first of several members, in a group without a fixed
//     order.
//   - ActionRehab needs c.Node to be a member, but not the only one.
//   - ActionPromote needs c.Node to be a promotable or rehab.
//   - ActionReplace needs dynamic distribution (Topology.Dynamic). c.Node must be neither away nor
//     draining, and must neither have a replica nor be deleting one. c.Other must be a promotable
//     or rehab that has no Counterpart yet.
//   - ActionRemove needs c.Node to have a Counterpart, and not to be the only member.
func (s *State) allowsChange(d *Database, c Change) bool {
	t := &d.Topology
	isMember := slices.Contains(t.Members, c.Node)
	if d.Disabled {
		return false
	}
	switch c.Action {
	case ActionRotate:
		return len(t.Members) > 1 && t.Members[0] == c.Node && len(t.Order) == 0
	case ActionRehab:
		return len(t.Members) > 1 && isMember
	case ActionPromote:
		return t.Has(c.Node) && !isMember
	case ActionReplace:
		node, ok := s.Node(c.Node)
		_, isLeaving := t.LeavingReplica(c.Node)
		return t.Dynamic && ok && !node.IsAway() && !node.Draining && !isLeaving && !t.Has(c.Node) &&
			t.Has(c.Other) && !slices.Contains(t.Members, c.Other) && t.Counterpart(c.Other) == ""
	case ActionRemove:
		return t.Counterpart(c.Node) != "" && (!isMember || len(t.Members) > 1)
	default:
		return false
	}
}

// withChange returns a copy of d with c applied. allowsChange must have accepted c.
func (d *Database) withChange(e Entry, clusterVersion int, c Change) *Database {
	if c.Action == ActionRemove {
		next := d.dropReplicas(e, clusterVersion, []string{c.Node}, c.Hard && d.LockMode == Unlock)
		next.Topology.Leaving[len(next.Topology.Leaving)-1].Replaced = true
		return next
	}
	next := d.withNewStamp(e)
	switch t := &next.Topology; c.Action {
	case ActionRotate:
		t.Members = append(slices.Clone(t.Members[1:]), c.Node)
	case ActionRehab:
		t.Members, t.Rehabs = listWithout(t.Members, c.Node), append(slices.Clip(t.Rehabs), c.Node)
		t.Demotions = mapWith(t.Demotions, c.Node, Demotion{Status: c.Status, Reason: c.Reason})
	case ActionPromote:
		t.promote(c.Node)
	case ActionReplace:
		t.Promotables, t.Added = append(slices.Clip(t.Promotables), c.Node), mapWith(t.Added, c.Node, e.Index)
		t.Replacements = mapWith(t.Replacements, c.Node, c.Other)
	default:
	}
	return next
}

// Counterpart returns the node whose replica replaces, or is replaced by, the replica on the node
// with the given tag. It returns "" if there is none. Only one of the two replicas will remain.
func (t *Topology) Counterpart(tag string) string {
	for replacement, old := range t.Replacements {
		switch tag {
		case replacement:
			return old
		case old:
			return replacement
		}
	}
	return ""
}
