package alert

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

func checkNodeDown(e *evaluation) {
	for _, s := range e.all(metrics.PeerUp) {
		if s.Value != 0 || e.isStarting(metrics.PeerUp, s.Labels) {
			continue
		}
		peer := s.Labels[0]
		if last, ok := e.find(metrics.PeerLastReport, peer); ok {
			e.report("", peer, "Node %s has been silent since %s.", peer, formatTimestamp(last.Value))
		} else {
			e.report("", peer, "Node %s is silent: node %s has no report from it.", peer, e.node)
		}
	}
}

func checkNoMajority(e *evaluation) {
	s, ok := e.find(metrics.ClusterHasLeader)
	if !ok || s.Value != 0 || e.isStarting(metrics.ClusterHasLeader, s.Labels) {
		return
	}
	var unreachable []string
	for _, peer := range e.all(metrics.PeerUp) {
		if link, ok := e.find(metrics.PeerLinkUp, peer.Labels[0]); peer.Value == 0 || ok && link.Value == 0 {
			unreachable = append(unreachable, peer.Labels[0])
		}
	}
	if len(unreachable) == 0 {
		e.report("", "", "Node %s knows no leader.%s", e.node, s.Note)
		return
	}
	slices.Sort(unreachable)
	e.report("", "", "Node %s knows no leader, and cannot reach %s.%s", e.node, strings.Join(unreachable, " and "), s.Note)
}

func checkLinkDown(e *evaluation) {
	// The link to a stopped node fails at once, but the node counts as up for several more seconds.
	// Only a fresh report shows that the peer is running.
	const freshSeconds = 3.5
	for _, s := range e.all(metrics.PeerLinkUp) {
		peer := s.Labels[0]
		if s.Value != 0 || !e.isSet(metrics.PeerUp, peer) {
			continue
		}
		f := e.report("", peer, "Node %s cannot reach node %s at %s, although %s is running.",
			e.node, peer, cmp.Or(s.Note, "its address"), peer)
		last, ok := e.find(metrics.PeerLastReport, peer)
		f.marginal = ok && e.secondsSince(last.Value) > freshSeconds
	}
}

func checkLeaderUnstable(e *evaluation) {
	for _, s := range e.above(metrics.ClusterLeaderChangesTotal, 0) {
		if n := e.increase(metrics.ClusterLeaderChangesTotal, s, 5*time.Minute); n >= 3 {
			e.report("", "", "The leader changed %.0f times in 5 minutes without a handover%s", n, detail(s.Note))
		}
	}
}

// checkClockSkew compares each clock with the median clock, so that all nodes blame the same node.
// To the node with the wrong clock, all others appear to be wrong.
func checkClockSkew(e *evaluation) {
	type clock struct {
		node   string
		offset float64
	}
	clocks := []clock{{node: e.node}}
	for _, s := range e.all(metrics.PeerClockOffsetSeconds) {
		if !e.isPeerDown(s.Labels[0]) {
			clocks = append(clocks, clock{s.Labels[0], s.Value})
		}
	}
	slices.SortStableFunc(clocks, func(a, b clock) int { return cmp.Compare(a.offset, b.offset) })
	median := clocks[(len(clocks)-1)/2]
	for _, c := range clocks {
		skew := math.Abs(c.offset - median.offset)
		if skew <= 1 {
			continue
		}
		direction := "ahead of"
		if c.offset < median.offset {
			direction = "behind"
		}
		e.report("", c.node, "The clock of node %s is %s %s the clock of node %s.",
			c.node, formatSeconds(skew), direction, median.node)
	}
}

func checkSettingsDiffer(e *evaluation) {
	for _, s := range e.above(metrics.ClusterSettingsDiffering, 0) {
		e.report("", "", "The nodes differ in %s%s", count(s.Value, "setting"), detail(s.Note))
	}
}

// joinSubject marks a NodeRefused about a node that tries to join, and so has no tag.
const joinSubject = "join"

func checkNodeRefused(e *evaluation) {
	for _, s := range e.above(metrics.NodeRefused, 0) {
		e.report("", "", "The cluster refuses node %s%s", e.node, detail(s.Note))
	}
	for _, s := range e.above(metrics.JoinRefused, 0) {
		e.report("", joinSubject, "Attempts to join the cluster keep failing%s", detail(s.Note))
	}
}

func checkReplicaMissing(e *evaluation) {
	for _, s := range e.all(metrics.DatabaseMembers) {
		db := s.Labels[0]
		factor := e.get(metrics.DatabaseReplicationFactor, db).Value
		if s.Value+e.get(metrics.DatabasePlannedAbsences, db).Value < factor {
			e.report(db, "", "Database %s has %.0f of %.0f members%s", db, s.Value, factor, detail(s.Note))
		}
	}
}

func checkReplicationStuck(e *evaluation) {
	for _, s := range e.above(metrics.ReplicationLagItems, 0) {
		db, peer := s.Labels[0], s.Labels[1]
		position, ok := e.find(metrics.ReplicationPosition, db, peer)
		if !ok || e.isPeerDown(peer) { // one NodeDown is more useful than an alert for each database
			continue
		}
		f := e.report(db, peer, "Replication of %s from node %s to node %s is stuck with %s to send%s",
			db, e.node, peer, count(s.Value, "change"), detail(e.get(metrics.ReplicationConnected, db, peer).Note))
		f.setPosition(position.Value)
	}
}

func (e *evaluation) isPeerDown(peer string) bool {
	up, ok := e.find(metrics.PeerUp, peer)
	return ok && up.Value == 0
}
