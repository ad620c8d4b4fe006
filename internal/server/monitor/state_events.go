package monitor

import (
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/eventlog"
)

// stateEvents returns the events for the changes between two states of the cluster. Every node
// derives the same events.
func decidedEvents(before, now *state.State) (list []eventlog.Event) {
	if before == now {
		return nil
	}
	// a single node raises its version automatically
	if version := now.ClusterVersion(); version != before.ClusterVersion() && len(before.Nodes) > 1 {
		list = append(
			list,
			eventlog.Event{
				Kind: eventlog.VersionEvent, Severity: eventlog.Good,
				Text: fmt.Sprintf("The cluster switched from version %d to version %d", before.ClusterVersion(), version),
			},
		)
	}
	list = append(list, nodeEvents(before, now)...)
	decided := decisionEvents(before, now)
	list = append(list, decided...)
	sameNodes := slices.Equal(before.Nodes, now.Nodes)
	for d := range now.Databases() {
		if was, ok := before.Database(d.Name); ok && was.ID == d.ID && (was != d || !sameNodes) {
			// the event of an observer decision reports the same change, with the reason
			list = append(list, slices.DeleteFunc(replicaEvents(before, now, was, d), func(e eventlog.Event) bool {
				return slices.ContainsFunc(decided, func(told eventlog.Event) bool { return told.Database == e.Database && told.Node == e.Node })
			})...)
			list = append(list, taskEvents(before, now, was, d)...)
		}
	}
	return list
}

// nodeEvents returns events for the nodes that have joined, left, changed their role, or started or
// stopped draining.
func nodeEvents(before, now *state.State) (list []eventlog.Event) {
	about := func(kind eventlog.Kind, severity eventlog.Severity, tag, what string) {
		list = append(list, eventlog.Event{Kind: kind, Severity: severity, Node: tag, Text: "Node " + tag + " " + what})
	}
	for _, was := range before.Nodes {
		if n, ok := now.Node(was.Tag); !ok || n.ID() != was.ID() {
			about(eventlog.MembershipEvent, eventlog.Info, was.Tag, "left the cluster")
		}
	}
	for _, n := range now.Nodes {
		was, ok := before.Node(n.Tag)
		if !ok || n.ID() != was.ID() {
			about(eventlog.MembershipEvent, eventlog.Info, n.Tag, "joined the cluster")
			continue
		}
		if was.Role != n.Role {
			about(
				eventlog.MembershipEvent, eventlog.Info, n.Tag,
				"is a "+map[state.Role]string{state.Member: "member and votes", state.Watcher: "watcher", state.Promotable: "promotable node"}[n.Role],
			)
		}
		switch {
		case n.Draining && !was.Draining:
			about(eventlog.NodeEvent, eventlog.Info, n.Tag, "is draining")
		case was.Draining && !n.Draining:
			about(eventlog.NodeEvent, eventlog.Good, n.Tag, "is in service again")
		}
	}
	return list
}

// replicaEvents returns events for the replicas of d that were added, became members, entered
// rehab, changed their mentor, or were removed. prev is the record of d in before.
func replicaEvents(before, now *state.State, was, d *state.Database) (list []eventlog.Event) {
	about := func(severity eventlog.Severity, tag, format string, more ...any) {
		list = append(
			list,
			eventlog.Event{
				Kind: eventlog.ReplicaEvent, Severity: severity, Node: tag, Database: d.Name,
				Text: d.Name + ": " + fmt.Sprintf(format, append([]any{tag}, more...)...),
			},
		)
	}
	for _, tag := range d.Topology.Nodes() {
		switch {
		case slices.Contains(d.Topology.Members, tag):
			if !slices.Contains(was.Topology.Members, tag) {
				about(eventlog.Good, tag, "the replica on node %s is up to date")
			}
		case !was.Topology.Has(tag):
			about(eventlog.Info, tag, "node %s gets a replica")
		case slices.Contains(d.Topology.Rehabs, tag) && !slices.Contains(was.Topology.Rehabs, tag):
			about(eventlog.Warning, tag, "the replica on node %s is in rehab")
		default:
			if mentor := now.Mentor(d, tag); mentor != before.Mentor(was, tag) {
				about(eventlog.Info, tag, "the replica on node %s now has %s", map[bool]string{true: "no mentor", false: "the mentor " + mentor}[mentor == ""])
			}
		}
	}
	for _, tag := range was.Topology.Nodes() {
		if !d.Topology.Has(tag) {
			about(eventlog.Info, tag, "the replica on node %s was removed")
		}
	}
	return list
}

// decisionEvents returns events for the new decisions of the observer. Each event carries the time
// of its decision, because this node may have been down then.
func decisionEvents(before, now *state.State) (list []eventlog.Event) {
	for _, d := range now.Decisions() {
		if d.Index <= before.Index {
			continue
		}
		e := eventlog.Event{At: d.At, Kind: eventlog.ObserverEvent, Severity: eventlog.Info, Node: d.Node, Database: d.Database, Text: d.Text()}
		switch d.Action {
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
func taskEvents(before, now *state.State, was, d *state.Database) (list []eventlog.Event) {
	var kinds []eventlog.Event // the distinct results of taskChanges, in order
	names := map[eventlog.Event][]string{}
	for _, t := range d.Tasks {
		old := was.Task(t.TaskName)
		if now.SameOwnersAs(before) && old.Holder == t.Holder && old.Paused == t.Paused && old.Mentor == t.Mentor && old.Pinned == t.Pinned {
			continue
		}
		for _, e := range changesOfTask(before, now, was, d, old, *t) {
			if names[e] = append(names[e], t.Name); len(names[e]) == 1 {
				kinds = append(kinds, e)
			}
		}
	}
	for _, e := range kinds {
		all, what := names[e], e.Text
		if len(all) > taskEventsMax {
			all = []string{fmt.Sprintf("%s, like %d others,", all[0], len(all)-1)}
		}
		for _, name := range all {
			e.Text = fmt.Sprintf("%s: task %s %s", d.Name, name, what)
			list = append(list, e)
		}
	}
	return list
}

// taskChanges returns events for the changes from old to t. Their texts do not name the task ("was
// paused"), so that taskEvents can group equal changes.
func changesOfTask(before, now *state.State, was, d *state.Database, old, t state.Task) (list []eventlog.Event) {
	about := func(severity eventlog.Severity, tag, what string) {
		list = append(list, eventlog.Event{Kind: eventlog.TaskEvent, Severity: severity, Node: tag, Database: d.Name, Text: what})
	}
	switch {
	case t.Paused && !old.Paused:
		about(eventlog.Info, "", "was paused")
	case old.Paused && !t.Paused:
		about(eventlog.Info, "", "was resumed")
	}
	switch owner := now.TaskOwner(d, t); {
	case t.Paused || len(now.Nodes) == 1:
	case t.Holder != "" && t.Holder != old.Holder:
		what := "runs on node " + t.Holder
		if old.Holder != "" {
			what = fmt.Sprintf("moved from node %s to node %s", old.Holder, t.Holder)
		}
		if owner.Tag == t.Holder { // otherwise the task is about to move again
			what += " (" + owner.Why + ")"
		}
		about(eventlog.Info, t.Holder, what)
	case owner.Tag == "" && old.Holder != "" && before.TaskOwner(was, old).Tag != "":
		about(eventlog.Warning, old.Holder, "has no owner: "+owner.Why)
	}
	return list
}
