package monitor

import (
	"math/bits"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// ClusterOverview is the cluster as this node knows it: the committed state, and each node's last
// health report.
type ClusterOverview struct {
	State *state.State
	cluster.Leadership
	Nodes []NodeOverview // in the order of State.Nodes
}

// NodeOverview is one node of the cluster.
type NodeOverview struct {
	Tag string
	// LastReport is when the node's last report arrived, by the local clock. It is zero if no
	// report has arrived since the local node started.
	LastReport time.Time
	Responsive bool // the last report is recent
	// Record is the node's last health report, decoded.
	Record     gossip.Record
	Err        error  // the error from decoding Record, if any
	generation uint64 // changes each time the node starts
}

// ClusterOverview returns the cluster as this node knows it at the moment.
func (s *Service) ClusterOverview() ClusterOverview {
	o, statuses := s.overviewWithoutRecords()
	for i := range o.Nodes {
		n := &o.Nodes[i]
		if j := slices.IndexFunc(statuses, func(status cluster.PeerStatus) bool { return status.Tag == n.Tag }); j >= 0 {
			n.Record, n.Err = gossip.DecodeRecord(statuses[j].Payload)
		}
	}
	s.addSettingMismatches(&o)
	return o
}

// overviewWithoutRecords returns the overview without the Record of each node, together with the
// encoded reports. Decoding the reports of many nodes is slow, so it is left to the caller.
func (s *Service) overviewWithoutRecords() (ClusterOverview, []cluster.PeerStatus) {
	o := ClusterOverview{State: s.cluster.State(), Leadership: s.cluster.Leadership()}
	statuses := s.cluster.PeerStatuses()
	for _, n := range o.State.Nodes {
		node := NodeOverview{Tag: n.Tag}
		if i := slices.IndexFunc(statuses, func(status cluster.PeerStatus) bool { return status.Tag == n.Tag }); i >= 0 {
			status := statuses[i]
			node.LastReport, node.generation = status.At, status.Generation
			node.Responsive = s.now().Sub(status.At) < o.silenceMax()
		}
		o.Nodes = append(o.Nodes, node)
	}
	return o, statuses
}

// silenceMax returns the age of its last report at which a node counts as unresponsive.
func (o *ClusterOverview) silenceMax() time.Duration {
	return time.Duration(missedReportsBase+bits.Len(uint(len(o.State.Nodes)))) * reportInterval
}

// Node returns the overview of the node with this tag, and reports whether there is one.
func (o *ClusterOverview) Node(tag string) (NodeOverview, bool) {
	i := slices.IndexFunc(o.Nodes, func(n NodeOverview) bool { return n.Tag == tag })
	if i < 0 {
		return NodeOverview{}, false
	}
	return o.Nodes[i], true
}

// addSettingMismatches adds a problem to each node for every setting in which it differs from most
// other nodes. Nodes do not report this problem themselves, because an older build would not detect
// it.
func (s *Service) addSettingMismatches(o *ClusterOverview) {
	for _, d := range s.cluster.SettingDifferences() {
		if i := slices.IndexFunc(o.Nodes, func(n NodeOverview) bool { return n.Tag == d.Node }); i >= 0 {
			r := &o.Nodes[i].Record
			r.Problems = append(r.Problems, gossip.Problem{Kind: gossip.SettingDiffers, Text: d.String() + "."})
		}
	}
}

// IsSuspect reports whether the last report of a node is too old for the observer to use.
func (s *Service) IsSuspect(n NodeOverview) bool {
	return s.now().Sub(n.LastReport) > s.reportAgeMax
}
