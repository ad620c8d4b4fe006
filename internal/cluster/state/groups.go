package state

import (
	"fmt"
	"maps"
	"slices"
)

// AddReplica puts a copy of a database on another node, or on any that has none when Tag is empty. The copy takes part when PromoteReplica says so.
// Errors: *DatabaseMissingError, *NodeMissingError, *ReplicaExistsError, *InvalidCommandError.
type AddReplica struct{ Name, Tag string }

// PromoteReplica makes a promotable or a rehab a member of its group. It does nothing when it is one. Errors: *DatabaseMissingError, *NodeMissingError.
type PromoteReplica struct{ Name, Tag string }

// ReorderMembers sets the order in which clients prefer the members of a group. Errors: *DatabaseMissingError, *InvalidCommandError when Order is not what the members are.
type ReorderMembers struct {
	Name  string
	Order []string
	Fixed bool `json:",omitempty"` // keep the order also when a member is back after a failure
}

// Type implements Command.
func (AddReplica) Type() string { return "AddReplica" }

// Type implements Command.
func (PromoteReplica) Type() string { return "PromoteReplica" }

// Type implements Command.
func (ReorderMembers) Type() string { return "ReorderMembers" }

// Leaving is a copy that its node deletes.
type Leaving struct {
	Tag  string
	Hard bool // with its files
	// Replaced says that the observer has decided it, and no person: files that cannot be read for the handover are kept.
	Replaced bool `json:",omitempty"`
}

// Nodes returns the tags of all nodes that hold the database: members, then those that are being filled, then rehabs.
func (t *Topology) Nodes() []string { return slices.Concat(t.Members, t.Promotables, t.Rehabs) }

// Has reports whether the node called tag holds the database.
func (t *Topology) Has(tag string) bool {
	return slices.Contains(t.Members, tag) || slices.Contains(t.Promotables, tag) || slices.Contains(t.Rehabs, tag)
}

// Leaves returns how the node called tag deletes its copy; ok is false when it does not.
func (t *Topology) Leaves(tag string) (l Leaving, ok bool) {
	i := slices.IndexFunc(t.Leaving, func(l Leaving) bool { return l.Tag == tag })
	if i < 0 {
		return l, false
	}
	return t.Leaving[i], true
}

// Deleting returns the tags of the nodes that have yet to delete their copies of the database called name.
func (s *State) Deleting(name string) (tags []string) {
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

// On returns d as the node called tag has to follow it: one that deletes its copy alone takes it for a database that is deleted. ok is false when it has nothing of it.
func (d *Database) On(tag string) (mine *Database, ok bool) {
	leaving, leaves := d.Topology.Leaves(tag)
	if !leaves {
		return d, d.Topology.Has(tag)
	}
	gone := *d
	gone.Deletion = SoftDelete
	if leaving.Hard {
		gone.Deletion = HardDelete
	}
	return &gone, true
}

func (t *Topology) isEmpty() bool { return len(t.Nodes())+len(t.Leaving) == 0 }

// withoutNode returns a copy of d that knows nothing of the node called tag.
func (d *Database) withoutNode(e Entry, tag string) *Database {
	next := d.regrouped(e)
	t := &next.Topology
	t.without(func(other string) bool { return other == tag })
	t.forget(tag)
	t.promoteLast()
	t.recount()
	return next
}

// without takes nodes out of the group. Like all that changes a Topology, it replaces lists and maps, which older States share.
func (t *Topology) without(is func(tag string) bool) {
	for _, list := range []*[]string{&t.Members, &t.Promotables, &t.Rehabs, &t.Order} {
		*list = slices.DeleteFunc(slices.Clone(*list), is)
	}
	either := func(a, b string) bool { return is(a) || is(b) }
	t.Mentors, t.Replacements = mapWithout(t.Mentors, either), mapWithout(t.Replacements, either)
	t.Demotions = mapWithout(t.Demotions, func(tag string, _ Demotion) bool { return is(tag) })
}

// forget drops what was kept of a replica until its node had deleted it.
func (t *Topology) forget(tag string) {
	t.Leaving = slices.DeleteFunc(slices.Clone(t.Leaving), func(l Leaving) bool { return l.Tag == tag })
	t.Added = mapWithout(t.Added, func(other string, _ uint64) bool { return other == tag })
}

// recount makes the replication factor what the group has. A replica and its replacement count as one.
func (t *Topology) recount() { t.ReplicationFactor = max(1, len(t.Nodes())-len(t.Replacements)) }

// promote makes a promotable or a rehab a member.
func (t *Topology) promote(tag string) {
	t.Promotables, t.Rehabs = listWithout(t.Promotables, tag), listWithout(t.Rehabs, tag)
	t.Members = t.ordered(append(slices.Clone(t.Members), tag))
	t.Mentors = mapWithout(t.Mentors, func(fed, _ string) bool { return fed == tag })
	t.Demotions = mapWithout(t.Demotions, func(other string, _ Demotion) bool { return other == tag })
}

// promoteLast makes another replica a member when there is none: it has what is left. The rehab that was a member last has most.
func (t *Topology) promoteLast() {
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

// mapWith returns a copy of m with one more entry.
func mapWith[V any](m map[string]V, tag string, v V) map[string]V {
	next := map[string]V{}
	maps.Copy(next, m)
	next[tag] = v
	return next
}

// mapWithout returns a copy of m without some entries; nil when none is left, as after a snapshot.
func mapWithout[V any](m map[string]V, goes func(string, V) bool) map[string]V {
	next := maps.Clone(m)
	if maps.DeleteFunc(next, goes); len(next) == 0 {
		return nil
	}
	return next
}

// regrouped returns a copy of d whose group was changed by e.
func (d *Database) regrouped(e Entry) *Database {
	next := d.changed(e)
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
		isFree := func(n Node) bool { _, leaves := d.Topology.Leaves(n.Tag); return !leaves && !d.Topology.Has(n.Tag) }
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
	if _, leaves := d.Topology.Leaves(tag); leaves || d.Topology.Has(tag) {
		return nil, nil, &ReplicaExistsError{Name: d.Name, Tag: tag, Leaves: leaves}
	}
	next := d.regrouped(e)
	next.Topology.Promotables = append(slices.Clip(d.Topology.Promotables), tag)
	next.Topology.recount()
	if s.ClusterVersion() >= ObserverVersion {
		next.Topology.Added = mapWith(d.Topology.Added, tag, e.Index)
	}
	return s.with(next), []Outcome{{Name: tag, Done: true}}, nil
}

func (s *State) promoteReplica(e Entry, cmd PromoteReplica) (*State, []Outcome, error) {
	d, err := s.Find(cmd.Name)
	if err != nil {
		return nil, nil, err
	}
	if slices.Contains(d.Topology.Members, cmd.Tag) {
		return s, done(d.Name), nil
	}
	if !d.Topology.Has(cmd.Tag) {
		return nil, nil, &NodeMissingError{Tag: cmd.Tag, Database: d.Name}
	}
	next := d.regrouped(e)
	next.Topology.promote(cmd.Tag)
	return s.with(next), done(d.Name), nil
}

// ordered returns members as a fixed order wants them; those that are not in it stay behind.
func (t *Topology) ordered(members []string) []string {
	if len(t.Order) == 0 {
		return members
	}
	place := func(tag string) int {
		if i := slices.Index(t.Order, tag); i >= 0 {
			return i
		}
		return len(t.Order)
	}
	slices.SortStableFunc(members, func(a, b string) int { return place(a) - place(b) })
	return members
}

func (s *State) reorderMembers(e Entry, cmd ReorderMembers) (*State, []Outcome, error) {
	d, err := s.Find(cmd.Name)
	if err != nil {
		return nil, nil, err
	}
	if a, b := slices.Sorted(slices.Values(cmd.Order)), slices.Sorted(slices.Values(d.Topology.Members)); !slices.Equal(a, b) {
		return nil, nil, &InvalidCommandError{Field: "MembersOrder", Why: fmt.Sprintf("is %v, and the members are %v", cmd.Order, d.Topology.Members)}
	}
	next := d.regrouped(e)
	next.Topology.Members, next.Topology.Order = slices.Clone(cmd.Order), nil
	if cmd.Fixed {
		next.Topology.Order = next.Topology.Members
	}
	return s.with(next), done(d.Name), nil
}

// dropReplicas returns d without the copies on nodes, which they delete. d itself goes when none is left.
func (d *Database) dropReplicas(e Entry, nodes []string, hard bool) *Database {
	next := d.regrouped(e)
	t := &next.Topology
	is := func(tag string) bool { return slices.Contains(nodes, tag) }
	for _, tag := range d.Topology.Nodes() {
		if is(tag) {
			t.Leaving = append(slices.Clip(t.Leaving), Leaving{Tag: tag, Hard: hard})
		}
	}
	t.without(is)
	t.promoteLast()
	t.recount()
	return next
}
