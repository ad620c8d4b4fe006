package server

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/eventlog"
)

// decidedEvents returns what the cluster has decided between two of its states. Every node derives the same.
func decidedEvents(before, now *state.State) (list []Event) {
	if before == now {
		return nil
	}
	if version := now.ClusterVersion(); version != before.ClusterVersion() && len(before.Nodes) > 1 { // a node that is alone switches by itself
		list = append(list, Event{Kind: VersionEvent, Severity: Good, Text: fmt.Sprintf("The cluster switched from version %d to version %d", before.ClusterVersion(), version)})
	}
	list = append(list, nodeEvents(before, now)...)
	sameNodes := slices.Equal(before.Nodes, now.Nodes)
	for d := range now.Databases() {
		if was, ok := before.Database(d.Name); ok && was.ID == d.ID && (was != d || !sameNodes) {
			list = append(list, replicaEvents(before, now, was, d)...)
		}
	}
	return list
}

func nodeEvents(before, now *state.State) (list []Event) {
	about := func(kind eventlog.Kind, severity eventlog.Severity, tag, what string) {
		list = append(list, Event{Kind: kind, Severity: severity, Node: tag, Text: "Node " + tag + " " + what})
	}
	for _, was := range before.Nodes {
		if n, ok := now.Node(was.Tag); !ok || n.ID() != was.ID() {
			about(MembershipEvent, Info, was.Tag, "left the cluster")
		}
	}
	for _, n := range now.Nodes {
		was, ok := before.Node(n.Tag)
		if !ok || n.ID() != was.ID() {
			about(MembershipEvent, Info, n.Tag, "joined the cluster")
			continue
		}
		if was.Role != n.Role {
			about(MembershipEvent, Info, n.Tag, "is a "+map[state.Role]string{state.Member: "member and votes", state.Watcher: "watcher", state.Promotable: "promotable node"}[n.Role])
		}
		switch {
		case n.IsAway() && !was.IsAway():
			about(NodeEvent, Warning, n.Tag, "is away: the leader has not heard from it")
		case was.IsAway() && !n.IsAway():
			about(NodeEvent, Good, n.Tag, "is back")
		}
		switch {
		case n.Draining && !was.Draining:
			about(NodeEvent, Info, n.Tag, "is draining")
		case was.Draining && !n.Draining:
			about(NodeEvent, Good, n.Tag, "is in service again")
		}
	}
	return list
}

// replicaEvents tells which replicas have come, are complete, have fallen behind, have another mentor, and have gone.
func replicaEvents(before, now *state.State, was, d *state.Database) (list []Event) {
	about := func(severity eventlog.Severity, tag, format string, more ...any) {
		list = append(list, Event{Kind: ReplicaEvent, Severity: severity, Node: tag, Database: d.Name, Text: d.Name + ": " + fmt.Sprintf(format, append([]any{tag}, more...)...)})
	}
	for _, tag := range d.Topology.Nodes() {
		switch {
		case slices.Contains(d.Topology.Members, tag):
			if !slices.Contains(was.Topology.Members, tag) {
				about(Good, tag, "the replica on node %s is up to date")
			}
		case !was.Topology.Has(tag):
			about(Info, tag, "node %s gets a replica")
		case slices.Contains(d.Topology.Rehabs, tag) && !slices.Contains(was.Topology.Rehabs, tag):
			about(Warning, tag, "the replica on node %s is in rehab")
		default:
			if mentor := now.Mentor(d, tag); mentor != before.Mentor(was, tag) {
				about(Info, tag, "the mentor of the replica on node %s is now %s", cmp.Or(mentor, "missing"))
			}
		}
	}
	for _, tag := range was.Topology.Nodes() {
		if !d.Topology.Has(tag) {
			about(Info, tag, "the replica on node %s was removed")
		}
	}
	return list
}
