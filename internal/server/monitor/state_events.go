package monitor

import (
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
)

// stateEvents returns the events for the changes between two states of the cluster. Every node
// derives the same events.
//
// States and their database records are immutable, so an equal pointer means that nothing has
// changed. An unchanged database is still examined if the nodes have changed, because mentors and
// task owners depend on the nodes.
func stateEvents(before, after *state.State) (list []eventlog.Event) {
	if before == after {
		return nil
	}
	// A cluster of one node raises its version automatically, which needs no event.
	if version := after.ClusterVersion(); version != before.ClusterVersion() && len(before.Nodes) > 1 {
		list = append(
			list,
			eventlog.Event{
				Kind: eventlog.VersionEvent, Severity: eventlog.Good,
				Text: fmt.Sprintf("The cluster switched from version %d to version %d", before.ClusterVersion(), version),
			},
		)
	}
	list = append(list, nodeEvents(before, after)...)
	decisions := decisionEvents(before, after)
	list = append(list, decisions...)
	sameNodes := slices.Equal(before.Nodes, after.Nodes)
	for d := range after.Databases() {
		if prev, ok := before.Database(d.Name); ok && prev.ID == d.ID && (prev != d || !sameNodes) {
			// Drop the replica events that an observer decision already reports, together with its
			// reason.
			list = append(list, slices.DeleteFunc(replicaEvents(before, after, prev, d), func(e eventlog.Event) bool {
				return slices.ContainsFunc(decisions, func(decision eventlog.Event) bool { return decision.Database == e.Database && decision.Node == e.Node })
			})...)
			list = append(list, taskEvents(before, after, prev, d)...)
		}
	}
	return list
}

// nodeEvents returns events for the nodes that have joined, left, changed their role, or started or
// stopped draining.
func nodeEvents(before, after *state.State) (list []eventlog.Event) {
	add := func(kind eventlog.Kind, severity eventlog.Severity, tag, change string) {
		list = append(list, eventlog.Event{Kind: kind, Severity: severity, Node: tag, Text: "Node " + tag + " " + change})
	}
	for _, prev := range before.Nodes {
		if n, ok := after.Node(prev.Tag); !ok || n.ID() != prev.ID() {
			add(eventlog.MembershipEvent, eventlog.Info, prev.Tag, "left the cluster")
		}
	}
	for _, n := range after.Nodes {
		prev, ok := before.Node(n.Tag)
		if !ok || n.ID() != prev.ID() {
			add(eventlog.MembershipEvent, eventlog.Info, n.Tag, "joined the cluster")
			continue
		}
		if prev.Role != n.Role {
			add(
				eventlog.MembershipEvent, eventlog.Info, n.Tag,
				"is a "+map[state.Role]string{
					state.Member: "member and votes", state.Watcher: "watcher", state.Promotable: "promotable node",
				}[n.Role],
			)
		}
		switch {
		case n.Draining && !prev.Draining:
			add(eventlog.NodeEvent, eventlog.Info, n.Tag, "is draining")
		case prev.Draining && !n.Draining:
			add(eventlog.NodeEvent, eventlog.Good, n.Tag, "is in service again")
		}
	}
	return list
}

// replicaEvents returns events for the replicas of d that were added, became members, entered
// rehab, changed their mentor, or were removed. The parameter prev is the record of d in the
// earlier state.
func replicaEvents(before, after *state.State, prev, d *state.Database) (list []eventlog.Event) {
	add := func(severity eventlog.Severity, tag, format string, args ...any) {
		list = append(
			list,
			eventlog.Event{
				Kind: eventlog.ReplicaEvent, Severity: severity, Node: tag, Database: d.Name,
				Text: d.Name + ": " + fmt.Sprintf(format, append([]any{tag}, args...)...),
			},
		)
	}
	for _, tag := range d.Topology.Nodes() {
		switch {
		case slices.Contains(d.Topology.Members, tag):
			if !slices.Contains(prev.Topology.Members, tag) {
				add(eventlog.Good, tag, "the replica on node %s is up to date")
			}
		case !prev.Topology.Has(tag):
			add(eventlog.Info, tag, "node %s gets a replica")
		case slices.Contains(d.Topology.Rehabs, tag) && !slices.Contains(prev.Topology.Rehabs, tag):
			add(eventlog.Warning, tag, "the replica on node %s is in rehab")
		default:
			if mentor := after.Mentor(d, tag); mentor != before.Mentor(prev, tag) {
				add(eventlog.Info, tag, "the replica on node %s now has %s",
					map[bool]string{true: "no mentor", false: "the mentor " + mentor}[mentor == ""])
			}
		}
	}
	for _, tag := range prev.Topology.Nodes() {
		if !d.Topology.Has(tag) {
			add(eventlog.Info, tag, "the replica on node %s was removed")
		}
	}
	return list
}

// decisionEvents returns events for the new decisions of the observer. Each event carries the time
// of its decision, because this node may have been down when the decision was made.
func decisionEvents(before, after *state.State) (list []eventlog.Event) {
	for _, decision := range after.Decisions() {
		if decision.Index <= before.Index {
			continue
		}
		e := eventlog.Event{
			At: decision.At, Kind: eventlog.ObserverEvent, Severity: eventlog.Info, Node: decision.Node, Database: decision.Database, Text: decision.Text(),
		}
		switch decision.Action {
		case state.ActionAway, state.ActionRehab, state.ActionSuspend:
			e.Severity = eventlog.Warning
		case state.ActionBack, state.ActionPromote, state.ActionResume:
			e.Severity = eventlog.Good
		default:
		}
		list = append(list, e)
	}
	return list
}

// taskEvents returns events for the tasks of d that a node has taken over, that have lost their
// owner, or that were paused or resumed. If more than taskEventsMax tasks have the same change,
// they share one event.
//
// It skips a task if nothing that determines its owner or status has changed. Among those fields,
// state.Task.Mentor is the task's preferred node, and is unrelated to the mentor of a replica.
func taskEvents(before, after *state.State, prev, d *state.Database) (list []eventlog.Event) {
	var changes []eventlog.Event // the distinct results of taskChanges, in order
	namesByChange := map[eventlog.Event][]string{}
	for _, t := range d.Tasks {
		old := prev.Task(t.TaskName)
		if after.SameOwnersAs(before) && old.Holder == t.Holder && old.Paused == t.Paused && old.Mentor == t.Mentor &&
			old.Pinned == t.Pinned {
			continue
		}
		for _, e := range taskChanges(before, after, prev, d, old, *t) {
			if namesByChange[e] = append(namesByChange[e], t.Name); len(namesByChange[e]) == 1 {
				changes = append(changes, e)
			}
		}
	}
	for _, e := range changes {
		taskNames, change := namesByChange[e], e.Text
		if len(taskNames) > taskEventsMax {
			taskNames = []string{fmt.Sprintf("%s, like %d others,", taskNames[0], len(taskNames)-1)}
		}
		for _, name := range taskNames {
			e.Text = fmt.Sprintf("%s: task %s %s", d.Name, name, change)
			list = append(list, e)
		}
	}
	return list
}

// taskChanges returns events for the changes to one task between two cluster states. Their texts do
// not name the task ("was paused"), so that taskEvents can group equal changes.
//
// The owner (state.State.TaskOwner) is the node that should run the task, and the holder
// (state.Task.Holder) is the node that has claimed it. They differ while the task is moving.
func taskChanges(before, after *state.State, prev, d *state.Database, old, t state.Task) (list []eventlog.Event) {
	add := func(severity eventlog.Severity, tag, change string) {
		list = append(list, eventlog.Event{Kind: eventlog.TaskEvent, Severity: severity, Node: tag, Database: d.Name, Text: change})
	}
	switch {
	case t.Paused && !old.Paused:
		add(eventlog.Info, "", "was paused")
	case old.Paused && !t.Paused:
		add(eventlog.Info, "", "was resumed")
	}
	switch owner := after.TaskOwner(d, t); {
	case t.Paused || len(after.Nodes) == 1:
	case t.Holder != "" && t.Holder != old.Holder:
		change := "runs on node " + t.Holder
		if old.Holder != "" {
			change = fmt.Sprintf("moved from node %s to node %s", old.Holder, t.Holder)
		}
		if owner.Tag == t.Holder { // otherwise the task is about to move again
			change += " (" + owner.Why + ")"
		}
		add(eventlog.Info, t.Holder, change)
	case owner.Tag == "" && old.Holder != "" && before.TaskOwner(prev, old).Tag != "":
		add(eventlog.Warning, old.Holder, "has no owner: "+owner.Why)
	}
	return list
}
