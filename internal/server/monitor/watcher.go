package monitor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
)

// watcher records events by comparing the cluster with its previous observation. It never waits for
// the disk or for another node.
type watcher struct {
	service  *Service
	previous ClusterOverview          // the previous overview; empty at the first check
	problems map[string]gossip.Record // the last reported problems and unreachable peers of each node, by tag
	// failingLinks holds the nodes that this node cannot connect to, by tag.
	failingLinks map[string]failingLink
	lastRefusal  uint64 // sequence number of the last refused connection that was recorded
	lastElection uint64 // sequence number of the last leader change that was recorded
	votes        voteRecorder
}

// RunWatcher records events until ctx ends. It checks the cluster shortly after each change of its
// state, and once a second.
func (s *Service) RunWatcher(ctx context.Context) {
	w := watcher{service: s}
	ticker := time.NewTicker(reportInterval)
	defer ticker.Stop()
	for {
		_, changed := s.cluster.Changed()
		w.checkState()
		select {
		case <-changed:
			select {
			case <-time.After(watchDebounce):
			case <-ctx.Done():
			}
		case <-ticker.C:
			w.checkReports()
		case <-ctx.Done():
			// Record the last changes: a leader that is shutting down has just transferred its
			// leadership.
			w.checkState()
			return
		}
	}
}

// checkState records elections, changes of the cluster's state, and changes in the liveness of
// nodes.
func (w *watcher) checkState() {
	w.recordElections()
	current, _ := w.service.overviewWithoutRecords()
	switch previous := w.previous.State; {
	case previous == nil:
	case previous.ClusterID != current.State.ClusterID:
		w.record(eventlog.Event{
			Kind: eventlog.MembershipEvent, Node: w.service.cluster.Tag(),
			Text: fmt.Sprintf("This node is now node %s of cluster %s", w.service.cluster.Tag(), current.State.ClusterID),
		})
	default:
		w.compareLiveness(current)
		for _, e := range stateEvents(previous, current.State) {
			w.record(e)
		}
		w.recordGuarantees(previous, current.State)
	}
	w.previous = current
}

// checkReports runs one round of the checks that are due once a second: the problems that nodes
// report, failing connections, and refused connections.
func (w *watcher) checkReports() {
	current, statuses := w.service.overviewWithoutRecords()
	problems := map[string]gossip.Record{}
	for _, status := range statuses {
		prev, next := w.problems[status.Tag], gossip.DecodeProblems(status.Payload)
		w.compareProblems(status.Tag, prev.Problems, next.Problems)
		// Skip this node's own report, because checkConnections has more detail about its
		// connections.
		if problems[status.Tag] = next; status.Tag != w.service.cluster.Tag() {
			w.comparePartitions(current, status.Tag, prev.Unreached, next.Unreached)
		}
	}
	w.problems = problems
	w.checkConnections(current)
	for _, refusal := range w.service.cluster.RefusedConnections(w.lastRefusal) {
		w.lastRefusal = refusal.Number
		w.service.events.AddRepeated(eventlog.Event{
			Kind: eventlog.RefusalEvent, Severity: eventlog.Warning,
			Text: fmt.Sprintf("A connection from %s was refused: %s", refusal.From, refusal.Reason),
		})
	}
	w.service.events.Tick()
}

// recordElections records the votes and leader changes since the last call, in their order.
func (w *watcher) recordElections() {
	changes := w.service.cluster.LeaderChanges(w.lastElection)
	votes := w.service.cluster.Votes(w.votes.lastSeq)
	for i, c := range changes {
		w.votes.record(w.service.events, votes, c.Seq)
		w.lastElection = c.Seq
		if c.Leader == "" && c.Reason == raft.LeadershipTransfer && i+1 < len(changes) {
			continue // the gap during a leadership transfer needs no warning
		}
		e := eventlog.Event{At: c.At, Kind: eventlog.ElectionEvent, Node: c.Leader, Term: c.Term, Text: c.String()}
		if c.Leader == "" {
			e.Severity, e.Node = eventlog.Warning, c.Former
		}
		w.record(e)
	}
	w.votes.record(w.service.events, votes, math.MaxUint64)
}

// compareLiveness records the nodes that have stopped responding, have restarted, or respond again.
func (w *watcher) compareLiveness(current ClusterOverview) {
	for _, n := range current.Nodes {
		switch prev, _ := w.previous.Node(n.Tag); {
		case prev.LastReport.IsZero() || n.LastReport.IsZero() || n.Tag == w.service.cluster.Tag():
			// There is nothing to compare: n is this node, or one of the two overviews has no
			// report from n, as after this node has started or joined another cluster.
		case prev.Responsive && !n.Responsive:
			w.record(eventlog.Event{Severity: eventlog.Warning, Node: n.Tag, Text: fmt.Sprintf("Node %s does not respond", n.Tag)})
		case prev.generation != n.generation:
			w.record(eventlog.Event{Node: n.Tag, Text: fmt.Sprintf("Node %s restarted", n.Tag)})
		case !prev.Responsive && n.Responsive:
			w.record(eventlog.Event{Severity: eventlog.Good, Node: n.Tag, Text: fmt.Sprintf("Node %s responds again", n.Tag)})
		}
	}
}

// compareProblems records when a problem of a node begins and when it ends. It identifies a problem
// by its kind and database, because the text changes while the problem lasts.
func (w *watcher) compareProblems(tag string, previous, current []gossip.Problem) {
	contains := func(list []gossip.Problem, p gossip.Problem) bool {
		return slices.ContainsFunc(list, func(q gossip.Problem) bool { return q.Kind == p.Kind && q.Database == p.Database })
	}
	for i, p := range current {
		if !contains(previous, p) && !contains(current[:i], p) {
			w.record(eventlog.Event{
				Severity: eventlog.Warning, Node: tag, Database: p.Database,
				Text: fmt.Sprintf("Node %s reports %s: %s", tag, w.problemName(p), p.Text),
			})
		}
	}
	for i, p := range previous {
		if !contains(current, p) && !contains(previous[:i], p) {
			w.record(eventlog.Event{
				Severity: eventlog.Good, Node: tag, Database: p.Database,
				Text: fmt.Sprintf("Node %s no longer reports %s", tag, w.problemName(p)),
			})
		}
	}
}

// problemName returns a noun phrase that describes p in the text of an event, such as "a full
// disk".
func (w *watcher) problemName(p gossip.Problem) string {
	name := "a problem"
	switch p.Kind {
	case gossip.DiskFull:
		name = "a full disk"
	case gossip.SlowDisk:
		name = "a slow disk"
	case gossip.LowMemory:
		name = "low memory"
	case gossip.Excluded:
		name = "its exclusion from the cluster"
	case gossip.LogFailed:
		name = "a failed Raft log"
	case gossip.Abstaining:
		name = "copied files"
	case gossip.Damaged:
		name = "damaged files"
	case gossip.LogStuck:
		name = "a log that it cannot store"
	case gossip.Incomplete:
		name = "missing writes"
	default:
		name = cmp.Or(w.service.problems.ProblemName(p.Kind), name)
	}
	if p.Database != "" {
		name += " in database " + p.Database
	}
	return name
}

// comparePartitions records the peers that the node reporterTag can no longer connect to, or can
// connect to again. prev and next are the unreachable peers in its last two reports.
func (w *watcher) comparePartitions(current ClusterOverview, reporterTag string, prev, next []string) {
	for _, n := range current.Nodes {
		switch wasPartitioned, isPartitioned := slices.Contains(prev, n.Tag), slices.Contains(next, n.Tag); {
		case isPartitioned && !wasPartitioned:
			w.record(eventlog.Event{
				Severity: eventlog.Warning, Node: n.Tag, Text: fmt.Sprintf("Node %s cannot connect to node %s", reporterTag, n.Tag),
			})
		case wasPartitioned && !isPartitioned:
			w.record(eventlog.Event{
				Severity: eventlog.Good, Node: n.Tag, Text: fmt.Sprintf("Node %s can connect to node %s again", reporterTag, n.Tag),
			})
		}
	}
}

// checkConnections finds the nodes that are partitioned from this one, and records when a partition
// begins and ends. A node is partitioned if, for partitionRounds rounds, it refuses this node's
// connections, or is unreachable although its reports still arrive. A node that has stopped sends
// no reports, and so does not count.
func (w *watcher) checkConnections(current ClusterOverview) {
	self, unreachable, links := w.service.cluster.Tag(), w.service.cluster.UnreachableNodes(), map[string]failingLink{}
	var partitioned []string
	for _, peer := range current.Nodes {
		err, link := unreachable[peer.Tag], w.failingLinks[peer.Tag]
		wasPartitioned := link.rounds >= partitionRounds
		if err == nil {
			if wasPartitioned {
				w.record(eventlog.Event{
					Severity: eventlog.Good, Node: peer.Tag, Text: fmt.Sprintf("Node %s can connect to node %s again", self, peer.Tag),
				})
			}
			continue
		}
		event := eventlog.Event{
			Severity: eventlog.Warning, Node: peer.Tag, Text: fmt.Sprintf("Node %s cannot connect to node %s: %v", self, peer.Tag, err),
		}
		if _, isRefused := errors.AsType[*transport.RefusedError](err); isRefused {
			event.Kind = eventlog.RefusalEvent
		}
		switch {
		case event.Kind == eventlog.RefusalEvent || !link.lastReport.IsZero() && peer.LastReport.After(link.lastReport):
			link.rounds++
		case !peer.Responsive && !wasPartitioned:
			link.rounds = 0
		}
		link.lastReport = peer.LastReport
		if links[peer.Tag] = link; link.rounds >= partitionRounds {
			if partitioned = append(partitioned, peer.Tag); !wasPartitioned {
				w.record(event)
			}
		}
	}
	w.failingLinks = links
	w.service.partitioned.Store(&partitioned)
}

// failingLink tracks a node that this node cannot connect to.
type failingLink struct {
	lastReport time.Time // time of the node's last report, as of the previous round
	rounds     int       // number of rounds in which the node was running, but could not be connected to
}

// partitionedNodes returns the tags of the nodes that are running, but that this node cannot
// connect to.
func (s *Service) partitionedNodes() []string {
	if tags := s.partitioned.Load(); tags != nil {
		return *tags
	}
	return nil
}

// record adds an event to the event log. The default kind is eventlog.NodeEvent, and the default
// severity is Info.
func (w *watcher) record(e eventlog.Event) {
	e.Kind = cmp.Or(e.Kind, eventlog.NodeEvent)
	e.Severity = cmp.Or(e.Severity, eventlog.Info)
	w.service.events.Add(e)
}
