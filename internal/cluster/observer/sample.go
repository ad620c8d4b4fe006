package observer

import (
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Options holds the timeouts and limits of the observer. A zero duration means that the observer
// does not wait, and a zero DistanceMax that it tolerates no backlog. Only ElectionTimeout must be
// positive.
type Options struct {
	ElectionTimeout time.Duration
	SuspectAfter    time.Duration // age at which a node's report is no longer trusted; see ReportAgeMax
	// Stabilization is how long a node must respond before it counts as back, how long a new leader
	// waits before it demotes, and how long a member may lag.
	Stabilization time.Duration
	// RotateAfter, RehabAfter and ReplaceAfter are all measured from the time when a replica
	// failed. After RotateAfter, the first replica in Topology.Members, which clients try first,
	// moves to the end of that list. After RehabAfter, a member becomes a rehab. After
	// ReplaceAfter, another node gets a replica in its place.
	RotateAfter, RehabAfter, ReplaceAfter time.Duration

	DistanceMax int64 // number of replicated writes by which a member may lag behind another
	HardDelete  bool  // erase the files of replaced replicas
}

// ReportAgeMax returns how long a node's report stays valid.
func (o Options) ReportAgeMax() time.Duration { return max(o.SuspectAfter, reportAgeMin) }

// Sample holds the leader's knowledge of one node.
type Sample struct {
	Silent    bool           // the node has been silent long enough to be marked away
	AwaySince time.Time      // zero unless it is marked away
	Report    *gossip.Record // nil if there is no recent report
	// Failed maps the name of each database that rejects writes to the time when that was first
	// seen. The name "" means all databases of the node.
	Failed map[string]time.Time
}

// View holds the leader's knowledge of the cluster at one point in time.
type View struct {
	State     *state.State
	Now       time.Time
	LeaderFor time.Duration     // how long this node has been the leader
	Nodes     map[string]Sample // by tag
	// when each group's topology last changed, by database ID; missing means long ago
	GroupChangedAt map[string]time.Time
}

// ReplicaStatus returns the status of d's replica on a node, given a recent report of that node. If
// the replica has failed, it also returns the problem. A replica that is not a member has
// state.StatusUnknown until the node has reported its progress for the current topology.
func ReplicaStatus(d *state.Database, tag string, report *gossip.Record) (status state.ReplicaStatus, problem string) {
	if i := slices.IndexFunc(report.Problems, func(p gossip.Problem) bool { return p.Stops(d.Name) }); i >= 0 {
		return state.StatusFaulted, report.Problems[i].Text
	}
	if slices.Contains(d.Topology.Members, tag) {
		return state.StatusOK, ""
	}
	i := slices.IndexFunc(report.CatchingUp, func(c gossip.CatchUp) bool { return c.ID == d.ID && c.Stamp == d.Topology.Stamp.Index })
	switch {
	case i < 0:
		return state.StatusUnknown, ""
	case !report.CatchingUp[i].Data:
		return state.StatusDataBehind, ""
	case !report.CatchingUp[i].Indexes:
		return state.StatusIndexesBehind, ""
	}
	return state.StatusOK, ""
}

// failedSince returns when the named database began to reject writes on the node. failed is false
// if it accepts writes.
func (s Sample) failedSince(name string) (since time.Time, failed bool) {
	if since, failed = s.Failed[name]; !failed {
		since, failed = s.Failed[""]
	}
	return since, failed
}

// replica returns the node's report on its replica of the named database. ok is false if there is
// none.
func (s Sample) replica(name string) (d gossip.Database, ok bool) {
	if s.Report == nil {
		return d, false
	}
	// A report is sorted by name, unless it was too long and had to be cut by priority.
	i, found := slices.BinarySearchFunc(s.Report.Databases, name, func(d gossip.Database, name string) int {
		return strings.Compare(d.Name, name)
	})
	if !found {
		i = slices.IndexFunc(s.Report.Databases, func(d gossip.Database) bool { return d.Name == name })
	}
	if i < 0 {
		return d, false
	}
	return s.Report.Databases[i], true
}
