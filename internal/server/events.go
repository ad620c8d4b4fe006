package server

import (
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Event is something that happened in the cluster, as this node has seen it.
type Event struct {
	At       time.Time
	Severity Severity
	Node     string `json:",omitempty"` // tag of the node that it is about
	Database string `json:",omitempty"`
	Text     string
}

// Severity says how much an event asks for.
type Severity string

// The severities.
const (
	Info    Severity = "Info"
	Good    Severity = "Good" // something works again
	Warning Severity = "Warning"
)

// Events returns the newest events of the cluster since this node started, oldest first.
func (s *Server) Events() []Event {
	list, _ := s.events.Since(0, eventsMax, nil)
	return list
}

// watcher notes events: it compares the cluster with what it was at the last look.
type watcher struct {
	server *Server
	before ClusterOverview // without nodes at the first look
}

func (w *watcher) look() {
	now, _ := w.server.heard()
	if w.before.State != nil && w.before.State.ClusterID == now.State.ClusterID {
		w.compareNodes(now)
		if now.Leader != w.before.Leader && len(now.Nodes) > 1 {
			if now.Leader == "" {
				w.note(Event{Severity: Warning, Text: "The cluster has no leader"})
			} else {
				w.note(Event{Severity: Info, Node: now.Leader, Text: fmt.Sprintf("Node %s is the leader in term %d", now.Leader, now.Term)})
			}
		}
		if now.State != w.before.State {
			w.compareDatabases(now.State)
		}
	}
	w.before = now
}

func (w *watcher) note(e Event) { w.server.note(e) }

// note records an event of this node.
func (s *Server) note(e Event) {
	e.At = s.now().UTC()
	s.events.Add(e)
}

func (w *watcher) compareNodes(now ClusterOverview) {
	for i, n := range now.Nodes {
		was, known := w.before.Node(n.Tag)
		role := now.State.Nodes[i].Role
		about := func(severity Severity, format string) {
			w.note(Event{Severity: severity, Node: n.Tag, Text: fmt.Sprintf(format, n.Tag)})
		}
		if !known {
			about(Info, "Node %s joined the cluster")
			continue
		}
		if before, _ := w.before.State.Node(n.Tag); before.Role != role {
			about(Info, "Node %s is a "+map[state.Role]string{state.Member: "member and votes", state.Watcher: "watcher", state.Promotable: "promotable node"}[role])
		}
		switch {
		case was.Heard.IsZero(): // this node has just started
		case was.Responds && !n.Responds:
			about(Warning, "Node %s does not respond")
		case was.life != n.life:
			about(Info, "Node %s restarted")
		case !was.Responds && n.Responds:
			about(Good, "Node %s responds again")
		}
	}
	for _, was := range w.before.Nodes {
		if _, ok := now.Node(was.Tag); !ok {
			w.note(Event{Severity: Info, Node: was.Tag, Text: fmt.Sprintf("Node %s left the cluster", was.Tag)})
		}
	}
}

// compareDatabases notes which replicas have come, are complete, and have gone.
func (w *watcher) compareDatabases(now *state.State) {
	for d := range now.Databases() {
		was, ok := w.before.State.Database(d.Name)
		if !ok || was.ID != d.ID || was.Topology.Stamp == d.Topology.Stamp {
			continue
		}
		about := func(severity Severity, tag, format string) {
			w.note(Event{Severity: severity, Node: tag, Database: d.Name, Text: fmt.Sprintf(format, d.Name, tag)})
		}
		for _, tag := range d.Topology.Nodes() {
			isMember, wasMember := slices.Contains(d.Topology.Members, tag), slices.Contains(was.Topology.Members, tag)
			switch {
			case isMember && !wasMember:
				about(Good, tag, "%s: the replica on node %s is up to date")
			case !isMember && !slices.Contains(was.Topology.Nodes(), tag):
				about(Info, tag, "%s: node %s gets a replica")
			}
		}
		for _, tag := range was.Topology.Nodes() {
			if !slices.Contains(d.Topology.Nodes(), tag) {
				about(Info, tag, "%s: the replica on node %s was removed")
			}
		}
	}
}
