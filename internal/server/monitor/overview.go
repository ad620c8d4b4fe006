package monitor

import (
	"math/bits"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/peers"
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
	Tag      string
	Heard    time.Time // when it last said something, by the clock here; zero: never since this node started
	Responds bool      // that was not long ago
	Record   peers.Record
	Err      error  // why the record cannot be read; nil when it can
	life     uint64 // another one after each start
}

// ClusterOverview returns the cluster as this node knows it at the moment.
func (s *Service) ClusterOverview() ClusterOverview {
	o, told := s.heard()
	for i := range o.Nodes {
		n := &o.Nodes[i]
		if j := slices.IndexFunc(told, func(t cluster.Told) bool { return t.Tag == n.Tag }); j >= 0 {
			n.Record, n.Err = peers.DecodeRecord(told[j].Text)
		}
	}
	s.addDifferences(&o)
	return o
}

// heard returns the overview without records, and the texts that have them: reading those of many nodes takes a while.
func (s *Service) heard() (ClusterOverview, []cluster.Told) {
	o := ClusterOverview{State: s.cluster.State(), Leadership: s.cluster.Leadership()}
	told := s.cluster.Told()
	for _, n := range o.State.Nodes {
		one := NodeOverview{Tag: n.Tag}
		if i := slices.IndexFunc(told, func(t cluster.Told) bool { return t.Tag == n.Tag }); i >= 0 {
			t := told[i]
			one.Heard, one.life = t.At, t.Life
			one.Responds = s.now().Sub(t.At) < time.Duration(silentRounds+bits.Len(uint(len(o.State.Nodes))))*tellEvery
		}
		o.Nodes = append(o.Nodes, one)
	}
	return o, told
}

// Node returns what is known of the node with a tag.
func (o *ClusterOverview) Node(tag string) (NodeOverview, bool) {
	i := slices.IndexFunc(o.Nodes, func(n NodeOverview) bool { return n.Tag == tag })
	if i < 0 {
		return NodeOverview{}, false
	}
	return o.Nodes[i], true
}

// addDifferences gives each node a problem for each setting in which it differs from most others. No node says so of itself: an older build would not know.
func (s *Service) addDifferences(o *ClusterOverview) {
	for _, d := range s.cluster.Differences() {
		if i := slices.IndexFunc(o.Nodes, func(n NodeOverview) bool { return n.Tag == d.Node }); i >= 0 {
			r := &o.Nodes[i].Record
			r.Problems = append(r.Problems, peers.Problem{Kind: peers.SettingDiffers, Text: d.String() + "."})
		}
	}
}

// IsSuspect reports whether the last report of a node is too old for the observer to use.
func (s *Service) IsSuspect(n NodeOverview) bool {
	return s.now().Sub(n.Heard) > s.reportAgeMax
}
