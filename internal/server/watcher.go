package server

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/peers"
	"github.com/rookerydb/rookery/internal/cluster/transport"
)

// watcher notes events: it compares the cluster with what it was at the last look. It waits for no disk and no other node.
type watcher struct {
	server   *Server
	before   ClusterOverview            // without nodes at the first look
	problems map[string][]peers.Problem // of each node, by tag
	cut      map[string]int             // for how many rounds this node has not reached another one that is up
	refusal  uint64                     // number of the last one that was noted
	election uint64                     // the same
}

// watchCluster notes events until ctx ends. It looks soon after each decision, and once a second.
func (s *Server) watchCluster(ctx context.Context) {
	w := watcher{server: s, problems: map[string][]peers.Problem{}, cut: map[string]int{}}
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
			w.look() // a leader has handed over just now
			return
		}
	}
}

func (w *watcher) look() {
	w.noteElections()
	now, _ := w.server.heard()
	switch before := w.before.State; {
	case before == nil:
	case before.ClusterID != now.State.ClusterID:
		w.server.note(Event{Kind: MembershipEvent, Node: w.server.NodeTag(), Text: fmt.Sprintf("This node is now node %s of cluster %s", w.server.NodeTag(), now.State.ClusterID)})
	default:
		w.compareSignsOfLife(now)
		for _, e := range decidedEvents(before, now.State) {
			w.server.note(e)
		}
	}
	w.before = now
}

// round notes what is looked at once a second.
func (w *watcher) round() {
	now, told := w.server.heard()
	problems := map[string][]peers.Problem{}
	for _, t := range told {
		problems[t.Tag] = peers.DecodeProblems(t.Text)
		w.compareProblems(t.Tag, w.problems[t.Tag], problems[t.Tag])
	}
	w.problems = problems
	w.noteConnections(now)
	for _, r := range w.server.cluster.Refusals(w.refusal) {
		w.refusal = r.Number
		w.server.noteRepeated(Event{Kind: RefusalEvent, Severity: Warning, Text: fmt.Sprintf("A connection from %s was refused: %s", r.From, r.Reason)})
	}
	w.server.events.Tick()
}

func (w *watcher) noteElections() {
	for _, c := range w.server.cluster.LeaderChanges(w.election) {
		w.election = c.Seq
		e := Event{At: c.At, Kind: ElectionEvent, Node: c.Leader, Term: c.Term, Text: c.String()}
		if c.Leader == "" {
			e.Severity, e.Node = Warning, c.Former
		}
		w.server.note(e)
	}
}

func (w *watcher) compareSignsOfLife(now ClusterOverview) {
	for _, n := range now.Nodes {
		switch was, _ := w.before.Node(n.Tag); {
		case was.Heard.IsZero() || n.Tag == w.server.NodeTag(): // one of the two has just started, or this one was paused
		case was.Responds && !n.Responds:
			w.server.note(Event{Severity: Warning, Node: n.Tag, Text: fmt.Sprintf("Node %s does not respond", n.Tag)})
		case was.life != n.life:
			w.server.note(Event{Node: n.Tag, Text: fmt.Sprintf("Node %s restarted", n.Tag)})
		case !was.Responds && n.Responds:
			w.server.note(Event{Severity: Good, Node: n.Tag, Text: fmt.Sprintf("Node %s responds again", n.Tag)})
		}
	}
}

// compareProblems notes when a problem of a node begins and ends; its text changes in between.
func (w *watcher) compareProblems(tag string, before, now []peers.Problem) {
	has := func(list []peers.Problem, p peers.Problem) bool {
		return slices.ContainsFunc(list, func(q peers.Problem) bool { return q.Kind == p.Kind && q.Database == p.Database })
	}
	for i, p := range now {
		if !has(before, p) && !has(now[:i], p) {
			w.server.note(Event{Severity: Warning, Node: tag, Database: p.Database, Text: fmt.Sprintf("Node %s reports %s: %s", tag, problemName(p), p.Text)})
		}
	}
	for i, p := range before {
		if !has(now, p) && !has(before[:i], p) {
			w.server.note(Event{Severity: Good, Node: tag, Database: p.Database, Text: fmt.Sprintf("Node %s no longer reports %s", tag, problemName(p))})
		}
	}
}

func problemName(p peers.Problem) string {
	name := "a problem"
	switch p.Kind {
	case peers.DiskFull:
		name = "a full disk"
	case peers.SlowDisk:
		name = "a slow disk"
	case peers.LowMemory:
		name = "low memory"
	case peers.LogFailed:
		name = "a failed Raft log"
	default:
	}
	if p.Database != "" {
		name += " in database " + p.Database
	}
	return name
}

// noteConnections notes the nodes that refuse this one, and those that it cannot reach although they are up.
func (w *watcher) noteConnections(now ClusterOverview) {
	own, unreached, cut := w.server.NodeTag(), w.server.cluster.Unreached(), map[string]int{}
	for _, n := range now.Nodes {
		err, rounds := unreached[n.Tag], w.cut[n.Tag]
		_, isRefused := errors.AsType[*transport.RefusedError](err)
		switch {
		case err == nil && rounds >= cutRounds:
			w.server.note(Event{Severity: Good, Node: n.Tag, Text: fmt.Sprintf("Node %s can connect to node %s again", own, n.Tag)})
		case err != nil && (n.Responds || isRefused || rounds >= cutRounds):
			if cut[n.Tag] = rounds + 1; rounds+1 == cutRounds {
				e := Event{Severity: Warning, Node: n.Tag, Text: fmt.Sprintf("Node %s cannot connect to node %s: %v", own, n.Tag, err)}
				if isRefused {
					e.Kind = RefusalEvent
				}
				w.server.note(e)
			}
		}
	}
	w.cut = cut
}
