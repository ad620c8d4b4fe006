package observer

import (
	"time"

	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// FailureDetector holds the history that a leader keeps between checks, for one term. It is not
// safe for concurrent use.
type FailureDetector struct {
	options      Options
	formerLeader string
	termStart    time.Time
	lastCheck    time.Time
	nodes        map[uint64]*nodeHistory // by Raft ID
	groups       map[string]groupStamp   // by database ID
}

// nodeHistory holds the detector's past observations of one node.
type nodeHistory struct {
	graceUntil      time.Time // silence before this time does not count
	responsiveSince time.Time // since when the node has responded without a gap; zero if it is silent
	awaySince       time.Time // when it was marked away
	silent          bool
	// failedSince maps a database name to the time when it began to reject writes; see
	// Sample.Failed.
	failedSince map[string]time.Time
}

// groupStamp records the Raft index of the last change to a group's topology
// (Topology.Stamp.Index), and when this node first saw that index.
type groupStamp struct {
	index uint64
	at    time.Time
}

// NewFailureDetector returns a detector for a term that starts now. formerLeader is the tag of the
// previous leader, or "" if there was none.
func NewFailureDetector(o Options, now time.Time, formerLeader string) *FailureDetector {
	return &FailureDetector{options: o, formerLeader: formerLeader, termStart: now, lastCheck: now}
}

// Check returns a command for each node that must be marked away, or is no longer away. lastContact
// returns the time of the last message from the node with a Raft ID; for the leader itself it must
// return the current time. Call Check several times per election timeout.
//
// A node is silent, and is marked away, when awayElectionTimeouts election timeouts have passed
// both since its last message and since the end of its grace period. It is back when it has
// responded without such a gap for Options.Stabilization or for awayElectionTimeouts election
// timeouts, whichever is longer.
func (f *FailureDetector) Check(s *state.State, now time.Time, lastContact func(id uint64) time.Time) (commands []state.SetAway) {
	awayAfter := awayElectionTimeouts * f.options.ElectionTimeout
	// A long gap between checks means that the leader itself was paused and has sent no heartbeats.
	// The other nodes then get a new grace period.
	leaderPaused := now.Sub(f.lastCheck) > f.options.ElectionTimeout
	nodes := make(map[uint64]*nodeHistory, len(s.Nodes))
	for _, node := range s.Nodes {
		history := f.nodes[node.ID()]
		if history == nil {
			history = &nodeHistory{graceUntil: now.Add(f.gracePeriod(node.Tag))}
		}
		nodes[node.ID()] = history
		if !node.IsAway() {
			history.awaySince = time.Time{}
		}
		if leaderPaused && !history.silent && history.graceUntil.Before(now) {
			history.graceUntil = now
		}
		contactOverdue := now.Sub(lastContact(node.ID())) >= awayAfter
		switch history.silent = contactOverdue && now.Sub(history.graceUntil) >= awayAfter; {
		case history.silent:
			history.responsiveSince = time.Time{}
		case !contactOverdue && history.responsiveSince.IsZero():
			history.responsiveSince = now
		}
		switch {
		case history.silent && !node.IsAway():
			commands = append(commands, state.SetAway{Tag: node.Tag, Away: true})
		case node.IsAway() && !contactOverdue && now.Sub(history.responsiveSince) >= max(f.options.Stabilization, awayAfter):
			commands = append(commands, state.SetAway{Tag: node.Tag})
		}
	}
	f.nodes, f.lastCheck = nodes, now
	return commands
}

// gracePeriod returns how long after now the silence of a node starts to count, for a node that
// Check sees for the first time. The result may be negative.
func (f *FailureDetector) gracePeriod(tag string) time.Duration {
	switch {
	case f.nodes != nil: // this is not the first check, so the node has just joined, and has to connect first
		return f.options.ReportAgeMax()
	case tag == f.formerLeader:
		// As a follower, this node was already watching the former leader, and knows that it was
		// silent. The negative grace makes the former leader count as silent half an election
		// timeout from now, which is enough time to respond to one heartbeat.
		return f.options.ElectionTimeout/2 - awayElectionTimeouts*f.options.ElectionTimeout
	}
	return 0
}

// View returns the leader's knowledge as of the last Check. reports holds the recent reports, by
// tag. View also records when it first saw each failure of a database and each change of a group.
func (f *FailureDetector) View(s *state.State, reports map[string]*gossip.Record) View {
	now := f.lastCheck
	v := View{State: s, Now: now, LeaderFor: now.Sub(f.termStart), Nodes: map[string]Sample{}, GroupChangedAt: map[string]time.Time{}}
	for _, node := range s.Nodes {
		history, report := f.nodes[node.ID()], reports[node.Tag]
		if history == nil {
			continue
		}
		if report != nil {
			history.failedSince = updateFailedSince(report, history.failedSince, now)
		}
		if history.awaySince.IsZero() {
			history.awaySince = node.AwaySince
			if history.awaySince.After(now) { // the time was set by an earlier leader, whose clock was ahead
				history.awaySince = now
			}
		}
		v.Nodes[node.Tag] = Sample{Silent: history.silent, AwaySince: history.awaySince, Report: report, Failed: history.failedSince}
	}
	groups := make(map[string]groupStamp, len(f.groups))
	for d := range s.Databases() {
		g := f.groups[d.ID]
		if g.index != d.Topology.Stamp.Index { // use the local clock, because the stamp's time is from another node
			g = groupStamp{index: d.Topology.Stamp.Index, at: now}
		}
		groups[d.ID], v.GroupChangedAt[d.ID] = g, g.at
	}
	f.groups = groups
	return v
}

// updateFailedSince returns, for each database that rejects writes according to report, when that
// was first seen. previous is the result of the previous call.
func updateFailedSince(report *gossip.Record, previous map[string]time.Time, now time.Time) map[string]time.Time {
	failed := map[string]time.Time{}
	for _, p := range report.Problems {
		if !p.StopsReplica() {
			continue
		}
		failed[p.Database] = now
		if since, ok := previous[p.Database]; ok {
			failed[p.Database] = since
		}
	}
	return failed
}
