package observer

import (
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/peers"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Options are the times and limits of the observer. Zero means at once, or no tolerance; only ElectionTimeout must be more.
type Options struct {
	ElectionTimeout time.Duration
	SuspectAfter    time.Duration // a report that is older says nothing
	// Stabilization is how long a node must respond until it is back, a new leader waits before it demotes, and a member may lag.
	Stabilization time.Duration
	// RotateAfter, RehabAfter and ReplaceAfter all count from when a replica failed.
	RotateAfter, RehabAfter, ReplaceAfter time.Duration

	DistanceMax int64 // changes that a member may lack
	HardDelete  bool  // erase the files of replaced replicas
}

// ReportAgeMax returns how long the report of a node counts.
func (o Options) ReportAgeMax() time.Duration { return max(o.SuspectAfter, reportAgeMin) }

// Sample is what the leader knows of a node.
type Sample struct {
	Silent    bool                 // it has not been heard for as long as makes a node away
	AwaySince time.Time            // zero while it is not away
	Report    *peers.Record        // nil when there is no recent one
	Failed    map[string]time.Time // since when each database takes no writes there, by name; the empty name stands for all
}

// View is what the leader knows at one moment.
type View struct {
	State   *state.State
	Now     time.Time
	Led     time.Duration        // for how long it has led
	Nodes   map[string]Sample    // by tag
	Changed map[string]time.Time // when each group changed last, by the id of its database; missing: long ago
}

// StatusOf says how the replica of d is on a node with a recent report, and what is wrong with it if it has failed.
func StatusOf(d *state.Database, tag string, report *peers.Record) (status state.ReplicaStatus, problem string) {
	if i := slices.IndexFunc(report.Problems, func(p peers.Problem) bool { return (p.Database == d.Name || p.Database == "") && stopsWrites(p) }); i >= 0 {
		return state.StatusFaulted, report.Problems[i].Text
	}
	if slices.Contains(d.Topology.Members, tag) {
		return state.StatusOK, ""
	}
	i := slices.IndexFunc(report.CatchingUp, func(c peers.CatchUp) bool { return c.ID == d.ID && c.Stamp == d.Topology.Stamp.Index })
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

func stopsWrites(p peers.Problem) bool {
	return p.Kind == peers.DatabaseFailed || p.Kind == peers.DiskFull || p.Hangs
}

// failedSince returns since when a database takes no writes on the node; failed is false when it does.
func (s Sample) failedSince(name string) (since time.Time, failed bool) {
	if since, failed = s.Failed[name]; !failed {
		since, failed = s.Failed[""]
	}
	return since, failed
}

// replica returns what the node says of its replica of a database; ok is false when it says nothing.
func (s Sample) replica(name string) (d peers.Database, ok bool) {
	if s.Report == nil {
		return d, false
	}
	i := slices.IndexFunc(s.Report.Databases, func(d peers.Database) bool { return d.Name == name })
	if i < 0 {
		return d, false
	}
	return s.Report.Databases[i], true
}
