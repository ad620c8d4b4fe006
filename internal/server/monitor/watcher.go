package monitor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/peers"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/eventlog"
)

// watcher records events by comparing the cluster with its previous observation. It never waits for
// the disk or for another node.
type watcher struct {
	service  *Service
	before   ClusterOverview         // the previous overview; empty at the first check
	troubles map[string]peers.Record // the last reported problems and unreachable peers of each node, by tag
	// when this node changed clusters; earlier reports are its own, under its former tag
	joined   time.Time
	failing  map[string]failingLink
	refusal  uint64 // number of the last refused connection that was recorded
	election uint64 // sequence number of the last leader change that was recorded
}

// RunWatcher records events until ctx ends. It checks the cluster shortly after each change of its
// state, and once a second.
func (s *Service) RunWatcher(ctx context.Context) {
	w := watcher{service: s}
	rounds := time.NewTicker(tellEvery)
	defer rounds.Stop()
	for {
		_, changed := s.cluster.Changed()
		w.look()
		select {
		case <-changed:
			select {
			case <-time.After(watchPause):
			case <-ctx.Done():
			}
		case <-rounds.C:
			w.round()
		case <-ctx.Done():
			w.look() // a leader that is shutting down has just transferred leadership
			return
		}
	}
}

// checkState records elections, changes of the cluster's state, and changes in the liveness of
// nodes.
func (w *watcher) look() {
	w.noteElections()
	now, _ := w.service.heard()
	switch before := w.before.State; {
	case before == nil:
	case before.ClusterID != now.State.ClusterID:
		w.joined = w.service.now()
		w.note(eventlog.Event{
			Kind: eventlog.MembershipEvent, Node: w.service.cluster.Tag(),
			Text: fmt.Sprintf("This node is now node %s of cluster %s", w.service.cluster.Tag(), now.State.ClusterID),
		})
	default:
		w.compareSignsOfLife(now)
		for _, e := range decidedEvents(before, now.State) {
			w.note(e)
		}
	}
	w.before = now
}

// checkReports runs one round of the checks that are due once a second: the problems that nodes
// report, failing connections, and refused connections.
func (w *watcher) round() {
	now, told := w.service.heard()
	troubles := map[string]peers.Record{}
	for _, t := range told {
		was, is := w.troubles[t.Tag], peers.DecodeTrouble(t.Text)
		w.compareProblems(t.Tag, was.Problems, is.Problems)
		// checkConnections has more detail about this node's own connections
		if troubles[t.Tag] = is; t.Tag != w.service.cluster.Tag() {
			w.compareCuts(now, t.Tag, was.Unreached, is.Unreached)
		}
	}
	w.troubles = troubles
	w.noteConnections(now)
	for _, r := range w.service.cluster.Refusals(w.refusal) {
		w.refusal = r.Number
		w.service.events.AddRepeated(eventlog.Event{
			Kind: eventlog.RefusalEvent, Severity: eventlog.Warning,
			Text: fmt.Sprintf("A connection from %s was refused: %s", r.From, r.Reason),
		})
	}
	w.service.events.Tick()
}

func (w *watcher) noteElections() {
	changes := w.service.cluster.LeaderChanges(w.election)
	for i, c := range changes {
		w.election = c.Seq
		if c.Leader == "" && c.Reason == raft.HandOver && i+1 < len(changes) {
			continue // the gap during a leadership transfer needs no warning
		}
		e := eventlog.Event{At: c.At, Kind: eventlog.ElectionEvent, Node: c.Leader, Term: c.Term, Text: c.String()}
		if c.Leader == "" {
			e.Severity, e.Node = eventlog.Warning, c.Former
		}
		w.note(e)
	}
}

// compareLiveness records the nodes that have stopped responding, have restarted, or respond again.
func (w *watcher) compareSignsOfLife(now ClusterOverview) {
	for _, n := range now.Nodes {
		switch was, _ := w.before.Node(n.Tag); {
		case !was.Heard.After(w.joined) || n.Heard.IsZero() || n.Tag == w.service.cluster.Tag():
			// this node has just started or joined, or was paused
		case was.Responds && !n.Responds:
			w.note(eventlog.Event{Severity: eventlog.Warning, Node: n.Tag, Text: fmt.Sprintf("Node %s does not respond", n.Tag)})
		case was.life != n.life:
			w.note(eventlog.Event{Node: n.Tag, Text: fmt.Sprintf("Node %s restarted", n.Tag)})
		case !was.Responds && n.Responds:
			w.note(eventlog.Event{Severity: eventlog.Good, Node: n.Tag, Text: fmt.Sprintf("Node %s responds again", n.Tag)})
		}
	}
}

// compareProblems records when a problem of a node begins and when it ends. It identifies a problem
// by its kind and database, because the text changes while the problem lasts.
func (w *watcher) compareProblems(tag string, before, now []peers.Problem) {
	has := func(list []peers.Problem, p peers.Problem) bool {
		return slices.ContainsFunc(list, func(q peers.Problem) bool { return q.Kind == p.Kind && q.Database == p.Database })
	}
	for i, p := range now {
		if !has(before, p) && !has(now[:i], p) {
			w.note(eventlog.Event{
				Severity: eventlog.Warning, Node: tag, Database: p.Database,
				Text: fmt.Sprintf("Node %s reports %s: %s", tag, w.problemName(p), p.Text),
			})
		}
	}
	for i, p := range before {
		if !has(now, p) && !has(before[:i], p) {
			w.note(eventlog.Event{Severity: eventlog.Good, Node: tag, Database: p.Database, Text: fmt.Sprintf("Node %s no longer reports %s", tag, w.problemName(p))})
		}
	}
}

func (w *watcher) problemName(p peers.Problem) string {
	name := "a problem"
	switch p.Kind {
	case peers.DiskFull:
		name = "a full disk"
	case peers.SlowDisk:
		name = "a slow disk"
	case peers.LowMemory:
		name = "low memory"
	case peers.Excluded:
		name = "its exclusion from the cluster"
	case peers.LogFailed:
		name = "a failed Raft log"
	default:
		name = cmp.Or(w.service.problems.ProblemName(p.Kind), name)
	}
	if p.Database != "" {
		name += " in database " + p.Database
	}
	return name
}

// comparePartitions records the peers that another node, from, can no longer connect to, or can
// connect to again. prev and next are the unreachable peers in its last two reports.
func (w *watcher) compareCuts(now ClusterOverview, from string, was, is []string) {
	for _, n := range now.Nodes {
		switch wasCut, isCut := slices.Contains(was, n.Tag), slices.Contains(is, n.Tag); {
		case isCut && !wasCut:
			w.note(eventlog.Event{Severity: eventlog.Warning, Node: n.Tag, Text: fmt.Sprintf("Node %s cannot connect to node %s", from, n.Tag)})
		case wasCut && !isCut:
			w.note(eventlog.Event{Severity: eventlog.Good, Node: n.Tag, Text: fmt.Sprintf("Node %s can connect to node %s again", from, n.Tag)})
		}
	}
}

// checkConnections finds the nodes that are partitioned from this one, and records when a partition
// begins and ends. A node is partitioned if, for partitionRounds rounds, it refuses this node's
// connections, or is unreachable although its reports still arrive. A node that has stopped sends
// no reports, and so does not count.
func (w *watcher) noteConnections(now ClusterOverview) {
	own, unreached, links := w.service.cluster.Tag(), w.service.cluster.Unreached(), map[string]failingLink{}
	var cut []string
	for _, n := range now.Nodes {
		err, link := unreached[n.Tag], w.failing[n.Tag]
		wasCut := link.rounds >= cutRounds
		if err == nil {
			if wasCut {
				w.note(eventlog.Event{Severity: eventlog.Good, Node: n.Tag, Text: fmt.Sprintf("Node %s can connect to node %s again", own, n.Tag)})
			}
			continue
		}
		e := eventlog.Event{Severity: eventlog.Warning, Node: n.Tag, Text: fmt.Sprintf("Node %s cannot connect to node %s: %v", own, n.Tag, err)}
		if _, isRefused := errors.AsType[*transport.RefusedError](err); isRefused {
			e.Kind = eventlog.RefusalEvent
		}
		switch {
		case e.Kind == eventlog.RefusalEvent || !link.heard.IsZero() && n.Heard.After(link.heard):
			link.rounds++
		case !n.Responds && !wasCut:
			link.rounds = 0
		}
		link.heard = n.Heard
		if links[n.Tag] = link; link.rounds >= cutRounds {
			if cut = append(cut, n.Tag); !wasCut {
				w.note(e)
			}
		}
	}
	w.failing = links
	w.service.cut.Store(&cut)
}

// failingLink tracks a node that this node cannot connect to.
type failingLink struct {
	heard  time.Time // time of the node's last report, as of the previous round
	rounds int       // number of rounds in which the node has shown that it is running
}

// partitionedNodes returns the tags of the nodes that are running, but that this node cannot
// connect to.
func (s *Service) cutNodes() []string {
	if cut := s.cut.Load(); cut != nil {
		return *cut
	}
	return nil
}

// record adds an event to the event log. The default kind is eventlog.NodeEvent, and the default
// severity is Info.
func (w *watcher) note(e eventlog.Event) {
	e.Kind = cmp.Or(e.Kind, eventlog.NodeEvent)
	e.Severity = cmp.Or(e.Severity, eventlog.Info)
	w.service.events.Add(e)
}
