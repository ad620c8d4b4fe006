package state

import (
	"fmt"
	"maps"
	"slices"
)

// AddReplica adds a replica of a database on the node Tag. If Tag is empty, it picks a node without
// a replica, preferably one that is neither away nor draining. The outcome contains the node's tag.
// The replica is a promotable until it is promoted to member. Errors: *DatabaseMissingError,
// *NodeMissingError, *ReplicaExistsError, *InvalidCommandError.
type AddReplica struct{ Name, Tag string }

// AddMentoredReplica is like AddReplica, but also names the member that brings the new replica up
// to date. It has the same errors.
type AddMentoredReplica struct{ Name, Tag, Mentor string }

// PromoteReplica makes a promotable or a rehab a member of its group. It has no effect on a member.
// Errors: *DatabaseMissingError, *NodeMissingError.
type PromoteReplica struct{ Name, Tag string }

// ReorderMembers sets the order in which clients prefer the members of a group. Errors:
// *DatabaseMissingError, and *InvalidCommandError if Order is not a permutation of the members.
type ReorderMembers struct {
	Name  string
	Order []string
	Fixed bool `json:",omitempty"` // restore this order when a member returns after a failure
}

// Type returns the command's name in the log.
func (AddReplica) Type() string { return "AddReplica" }

// Type returns the command's name in the log.
func (AddMentoredReplica) Type() string { return "AddMentoredReplica" }

// ClusterVersion returns the lowest cluster version that supports the command.
func (AddMentoredReplica) ClusterVersion() int { return ObserverVersion }

// Type returns the command's name in the log.
func (PromoteReplica) Type() string { return "PromoteReplica" }

// Type returns the command's name in the log.
func (ReorderMembers) Type() string { return "ReorderMembers" }

// Leaving is a replica that its node is deleting.
type Leaving struct {
	Tag  string
	Hard bool // erase its files
	// Replaced reports that the observer, and not an operator, removed the replica. Before a
	// replica is deleted, its remaining writes are handed over to the other replicas. A replaced
	// replica keeps its files if they cannot be read for that handover.
	Replaced bool `json:",omitempty"`
	// Promotable reports that the replica was never promoted, and so may lack data. It is recorded
	// from DurabilityVersion on.
	Promotable bool `json:",omitempty"`
}

// Nodes returns a new slice with the tags of all nodes that have a replica: first the members, then
// the promotables, then the rehabs. Leaving replicas do not count.
func (t *Topology) Nodes() []string { return slices.Concat(t.Members, t.Promotables, t.Rehabs) }

// Has reports whether the node with the given tag has a replica that is not leaving.
func (t *Topology) Has(tag string) bool {
	return slices.Contains(t.Members, tag) || slices.Contains(t.Promotables, tag) || slices.Contains(t.Rehabs, tag)
}

// LeavingReplica returns the replica that the node with the given tag is deleting. ok is false if
// there is none.
func (t *Topology) LeavingReplica(tag string) (l Leaving, ok bool) {
	i := slices.IndexFunc(t.Leaving, func(l Leaving) bool { return l.Tag == tag })
	if i < 0 {
		return l, false
	}
	return t.Leaving[i], true
}

// DeletingNodes returns the tags of the nodes that have yet to delete their replicas of the named
// database.
func (s *State) DeletingNodes(name string) (tags []string) {
	d := s.databases[Key(name)]
	if d == nil {
		return nil
	}
	for _, l := range d.Topology.Leaving {
		tags = append(tags, l.Tag)
	}
	if d.Deletion != NotDeleting {
		tags = append(tags, d.Topology.Nodes()...)
	}
	return tags
}

// ForNode returns d as the node with the given tag must see it. If that node's replica is leaving
// the group, the result is a copy that is marked as a deleted database. ok is false if the node has
// no replica, not even a leaving one.
func (d *Database) ForNode(tag string) (view *Database, ok bool) {
	leaving, isLeaving := d.Topology.LeavingReplica(tag)
	if !isLeaving {
		return d, d.Topology.Has(tag)
	}
	deleted := *d
	deleted.Deletion = SoftDelete
	if leaving.Hard {
		deleted.Deletion = HardDelete
	}
	return &deleted, true
}

func (t *Topology) isEmpty() bool { return len(t.Nodes())+len(t.Leaving) == 0 }

// withoutNode returns a copy of d in which the node with the given tag has no replica, not even a
// leaving one. If that node was the only member, another replica is promoted.
func (d *Database) withoutNode(e Entry, tag string) *Database {
	next := d.withNewStamp(e)
	t := &next.Topology
	t.removeNodes(func(other string) bool { return other == tag })
	t.finishLeaving(tag)
	t.ensureMember()
	t.updateReplicationFactor()
	return next
}

// removeNodes removes the matching nodes from the group. Like every method that changes a Topology,
// it replaces slices and maps instead of modifying them, because older States share them.
func (t *Topology) removeNodes(match func(tag string) bool) {
	for _, list := range []*[]string{&t.Members, &t.Promotables, &t.Rehabs, &t.Order} {
		*list = slices.DeleteFunc(slices.Clone(*list), match)
	}
	eitherMatches := func(a, b string) bool { return match(a) || match(b) }
	t.Mentors, t.Replacements = mapWithout(t.Mentors, eitherMatches), mapWithout(t.Replacements, eitherMatches)
	t.Demotions = mapWithout(t.Demotions, func(tag string, _ Demotion) bool { return match(tag) })
}

// finishLeaving removes a replica from Leaving and Added, once its node has deleted it.
func (t *Topology) finishLeaving(tag string) {
	t.Leaving = slices.DeleteFunc(slices.Clone(t.Leaving), func(l Leaving) bool { return l.Tag == tag })
	t.Added = mapWithout(t.Added, func(other string, _ uint64) bool { return other == tag })
}

// updateReplicationFactor sets the replication factor to the size of the group. A replica and its
// replacement count as one.
func (t *Topology) updateReplicationFactor() {
	t.ReplicationFactor = max(1, len(t.Nodes())-len(t.Replacements))
}

// promote makes a promotable or a rehab a member.
func (t *Topology) promote(tag string) {
	t.Promotables, t.Rehabs = listWithout(t.Promotables, tag), listWithout(t.Rehabs, tag)
	t.Members = t.sortByFixedOrder(append(slices.Clone(t.Members), tag))
	t.Mentors = mapWithout(t.Mentors, func(promotable, _ string) bool { return promotable == tag })
	t.Demotions = mapWithout(t.Demotions, func(other string, _ Demotion) bool { return other == tag })
}

// ensureMember promotes another replica if the group has no member, because that replica has the
// only remaining data. It prefers the most recently demoted rehab, which is the most up to date.
func (t *Topology) ensureMember() {
	switch {
	case len(t.Members) > 0:
	case len(t.Rehabs) > 0:
		t.promote(t.Rehabs[len(t.Rehabs)-1])
	case len(t.Promotables) > 0:
		t.promote(t.Promotables[0])
	}
}

func listWithout(tags []string, tag string) []string {
	return slices.DeleteFunc(slices.Clone(tags), func(other string) bool { return other == tag })
}

// mapWith returns a copy of m in which tag is set to v.
func mapWith[V any](m map[string]V, tag string, v V) map[string]V {
	next := map[string]V{}
	maps.Copy(next, m)
	next[tag] = v
	return next
}

// mapWithout returns a copy of m without the entries for which drop returns true. It returns nil
// instead of an empty map, as decoding a snapshot would.
func mapWithout[V any](m map[string]V, drop func(string, V) bool) map[string]V {
	next := maps.Clone(m)
	if maps.DeleteFunc(next, drop); len(next) == 0 {
		return nil
	}
	return next
}

// withNewStamp returns a copy of d whose record and topology are marked as changed by e.
func (d *Database) withNewStamp(e Entry) *Database {
	next := d.modifiedBy(e)
	next.Topology.Stamp = Stamp{Index: e.Index, Term: e.Term, At: e.At}
	next.Topology.NodesModifiedAt = e.At
	return next
}

func (s *State) addReplica(e Entry, cmd AddReplica) (*State, []Outcome, error) {
	d, err := s.Find(cmd.Name)
	if err != nil {
		return nil, nil, err
	}
	if d.IsRestoring() {
		return nil, nil, &RestoringError{Name: d.Name}
	}
	tag := cmd.Tag
	if tag == "" {
		isFree := func(n Node) bool {
			_, isLeaving := d.Topology.LeavingReplica(n.Tag)
			return !isLeaving && !d.Topology.Has(n.Tag)
		}
		i := slices.IndexFunc(s.Nodes, func(n Node) bool { return isFree(n) && !n.IsAway() && !n.Draining })
		if i < 0 {
			i = slices.IndexFunc(s.Nodes, isFree)
		}
		if i < 0 {
			return nil, nil, &ReplicaExistsError{Name: d.Name}
		}
		tag = s.Nodes[i].Tag
	}
	if _, ok := s.findNode(tag); !ok {
		return nil, nil, &NodeMissingError{Tag: tag}
	}
	if _, isLeaving := d.Topology.LeavingReplica(tag); isLeaving || d.Topology.Has(tag) {
		return nil, nil, &ReplicaExistsError{Name: d.Name, Tag: tag, Leaves: isLeaving}
	}
	next := d.withNewStamp(e)
	next.Topology.Promotables = append(slices.Clip(d.Topology.Promotables), tag)
	next.Topology.updateReplicationFactor()
	if s.ClusterVersion() >= ObserverVersion {
		next.Topology.Added = mapWith(d.Topology.Added, tag, e.Index)
	}
	return s.withDatabase(next), []Outcome{{Name: tag, Done: true}}, nil
}

func (s *State) addMentoredReplica(e Entry, cmd AddMentoredReplica) (*State, []Outcome, error) {
	next, outcomes, err := s.addReplica(e, AddReplica{Name: cmd.Name, Tag: cmd.Tag})
	if err != nil {
		return nil, nil, err
	}
	d := next.databases[Key(cmd.Name)].modifiedBy(e)
	if !slices.Contains(d.Topology.Members, cmd.Mentor) {
		return nil, nil, &InvalidCommandError{
			Field: "mentor", Reason: fmt.Sprintf("is %q, but must be one of the members %v", cmd.Mentor, d.Topology.Members),
		}
	}
	d.Topology.Mentors = mapWith(d.Topology.Mentors, outcomes[0].Name, cmd.Mentor)
	return next.withDatabase(d), outcomes, nil
}

func (s *State) promoteReplica(e Entry, cmd PromoteReplica) (*State, []Outcome, error) {
	d, err := s.Find(cmd.Name)
	if err != nil {
		return nil, nil, err
	}
	if slices.Contains(d.Topology.Members, cmd.Tag) {
		return s, doneOutcomes(d.Name), nil
	}
	if !d.Topology.Has(cmd.Tag) {
		return nil, nil, &NodeMissingError{Tag: cmd.Tag, Database: d.Name}
	}
	next := d.withNewStamp(e)
	next.Topology.promote(cmd.Tag)
	return s.withDatabase(next), doneOutcomes(d.Name), nil
}

// sortByFixedOrder sorts members in place by the fixed order, if there is one, and returns them.
// Members that the order does not list come last.
func (t *Topology) sortByFixedOrder(members []string) []string {
	if len(t.Order) == 0 {
		return members
	}
	rank := func(tag string) int {
		if i := slices.Index(t.Order, tag); i >= 0 {
			return i
		}
		return len(t.Order)
	}
	slices.SortStableFunc(members, func(a, b string) int { return rank(a) - rank(b) })
	return members
}

func (s *State) reorderMembers(e Entry, cmd ReorderMembers) (*State, []Outcome, error) {
	d, err := s.Find(cmd.Name)
	if err != nil {
		return nil, nil, err
	}
	if a, b := slices.Sorted(slices.Values(cmd.Order)), slices.Sorted(slices.Values(d.Topology.Members)); !slices.Equal(a, b) {
		return nil, nil, &InvalidCommandError{
			Field: "MembersOrder", Reason: fmt.Sprintf("is %v, but must list each of the members %v once", cmd.Order, d.Topology.Members),
		}
	}
	next := d.withNewStamp(e)
	next.Topology.Members, next.Topology.Order = slices.Clone(cmd.Order), nil
	if cmd.Fixed {
		next.Topology.Order = next.Topology.Members
	}
	return s.withDatabase(next), doneOutcomes(d.Name), nil
}

// dropReplicas returns a copy of d in which the replicas on the nodes in nodeTags are leaving the
// group. If hard is true, their files are to be erased. Each one stays in Topology.Leaving until
// its node proposes ConfirmDeletion, and that command removes the database once no replica is left.
func (d *Database) dropReplicas(e Entry, clusterVersion int, nodeTags []string, hard bool) *Database {
	next := d.withNewStamp(e)
	t := &next.Topology
	match := func(tag string) bool { return slices.Contains(nodeTags, tag) }
	for _, tag := range d.Topology.Nodes() {
		if match(tag) {
			isPromotable := clusterVersion >= DurabilityVersion && slices.Contains(t.Promotables, tag)
			t.Leaving = append(slices.Clip(t.Leaving), Leaving{Tag: tag, Hard: hard, Promotable: isPromotable})
		}
	}
	t.removeNodes(match)
	t.ensureMember()
	t.updateReplicationFactor()
	return next
}
