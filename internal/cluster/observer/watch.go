package observer

import (
	"time"

	"github.com/rookerydb/rookery/internal/cluster/peers"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Watch is what a leader remembers from one look to the next, for one term. Its methods must not be called at the same time.
type Watch struct {
	o      Options
	former string
	began  time.Time
	looked time.Time
	nodes  map[uint64]*watched // by Raft id
	groups map[string]stamped  // by the id of the database
}

type watched struct {
	excused time.Time // silence before it does not count
	steady  time.Time // since when it is heard without a gap; zero: it is not
	away    time.Time // since when it is away
	silent  bool
	failed  map[string]time.Time
}

type stamped struct {
	index uint64
	at    time.Time
}

// NewWatch begins a term. former is the tag of the leader before, if there was one.
func NewWatch(o Options, now time.Time, former string) *Watch {
	return &Watch{o: o, former: former, began: now, looked: now}
}

// Look returns the nodes that have gone away or come back. heard says when the node with a Raft id was last heard; the leader hears itself all the time. Call it
// several times in each election timeout.
func (w *Watch) Look(s *state.State, now time.Time, heard func(id uint64) time.Time) (list []state.SetAway) {
	awayAfter := awayElections * w.o.ElectionTimeout
	stalled := now.Sub(w.looked) > w.o.ElectionTimeout // the leader itself has stood still, and has asked nobody
	nodes := make(map[uint64]*watched, len(s.Nodes))
	for _, node := range s.Nodes {
		n := w.nodes[node.ID()]
		if n == nil {
			n = &watched{excused: now.Add(w.grace(node.Tag))}
		}
		nodes[node.ID()] = n
		if !node.IsAway() {
			n.away = time.Time{}
		}
		if stalled && !n.silent && n.excused.Before(now) {
			n.excused = now
		}
		quiet := now.Sub(heard(node.ID())) >= awayAfter
		switch n.silent = quiet && now.Sub(n.excused) >= awayAfter; {
		case n.silent:
			n.steady = time.Time{}
		case !quiet && n.steady.IsZero():
			n.steady = now
		}
		switch {
		case n.silent && !node.IsAway():
			list = append(list, state.SetAway{Tag: node.Tag, Away: true})
		case node.IsAway() && !quiet && now.Sub(n.steady) >= max(w.o.Stabilization, awayAfter):
			list = append(list, state.SetAway{Tag: node.Tag})
		}
	}
	w.nodes, w.looked = nodes, now
	return list
}

// grace returns how much later than now the silence of a node begins to count that is looked at for the first time.
func (w *Watch) grace(tag string) time.Duration {
	switch {
	case w.nodes != nil: // it joins, and has to be connected first
		return w.o.ReportAgeMax()
	case tag == w.former: // followers hear their leader, so its silence is known: it only gets the time to answer a heartbeat
		return w.o.ElectionTimeout/2 - awayElections*w.o.ElectionTimeout
	}
	return 0
}

// View returns what is known as of the last Look. reports are the recent ones, by tag.
func (w *Watch) View(s *state.State, reports map[string]*peers.Record) View {
	now := w.looked
	v := View{State: s, Now: now, Led: now.Sub(w.began), Nodes: map[string]Sample{}, Changed: map[string]time.Time{}}
	for _, node := range s.Nodes {
		n, report := w.nodes[node.ID()], reports[node.Tag]
		if n == nil {
			continue
		}
		if report != nil {
			n.failed = failedSince(report, n.failed, now)
		}
		if n.away.IsZero() {
			n.away = node.AwaySince
			if n.away.After(now) { // by the clock of an earlier leader
				n.away = now
			}
		}
		v.Nodes[node.Tag] = Sample{Silent: n.silent, AwaySince: n.away, Report: report, Failed: n.failed}
	}
	groups := make(map[string]stamped, len(w.groups))
	for d := range s.Databases() {
		g := w.groups[d.ID]
		if g.index != d.Topology.Stamp.Index { // the stamp has the time of another node's clock
			g = stamped{index: d.Topology.Stamp.Index, at: now}
		}
		groups[d.ID], v.Changed[d.ID] = g, g.at
	}
	w.groups = groups
	return v
}

// failedSince returns since when the databases that have failed by a report are known to have.
func failedSince(report *peers.Record, before map[string]time.Time, now time.Time) map[string]time.Time {
	failed := map[string]time.Time{}
	for _, p := range report.Problems {
		if !stopsWrites(p) {
			continue
		}
		failed[p.Database] = now
		if since, ok := before[p.Database]; ok {
			failed[p.Database] = since
		}
	}
	return failed
}
