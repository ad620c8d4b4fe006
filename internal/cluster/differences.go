package cluster

import (
	"fmt"
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
)

// SettingDifference describes a setting whose value on one node differs from its most common value
// in the cluster.
type SettingDifference struct {
	Key string
	// Node is the tag of the node that deviates, and Value is the setting's value there.
	Node, Value           string
	OtherNode, OtherValue string // the first node with the most common value
}

func (d SettingDifference) String() string {
	return fmt.Sprintf("%s is %.40s on node %s and %.40s on node %s", d.Key, d.Value, d.Node, d.OtherValue, d.OtherNode)
}

// SettingDifferences compares Options.Settings with the settings that the other nodes reported in
// their last handshake. The result is sorted by key and tag. A node whose build does not report a
// setting is ignored for that setting.
func (c *Cluster) SettingDifferences() (list []SettingDifference) {
	type nodeSettings struct {
		tag      string
		settings map[string]string
	}
	var nodes []nodeSettings
	for _, n := range c.State().Nodes {
		if n.ID() == c.RaftID() {
			nodes = append(nodes, nodeSettings{n.Tag, c.options.Settings})
		} else if info, ok := c.peerInfo(n); ok {
			nodes = append(nodes, nodeSettings{n.Tag, info.Settings})
		}
	}
	if len(nodes) < 2 {
		return nil
	}
	for _, key := range slices.Sorted(maps.Keys(c.options.Settings)) {
		counts := map[string]int{}
		for _, n := range nodes {
			if value, ok := n.settings[key]; ok {
				counts[value]++
			}
		}
		if len(counts) < 2 {
			continue
		}
		// If several values are equally common, MaxFunc returns the first node, so every node
		// reports the same differences.
		common := slices.MaxFunc(nodes, func(a, b nodeSettings) int { return counts[a.settings[key]] - counts[b.settings[key]] })
		for _, n := range nodes {
			if value, ok := n.settings[key]; ok && value != common.settings[key] {
				list = append(list, SettingDifference{
					Key: key, Node: n.tag, Value: value, OtherNode: common.tag, OtherValue: common.settings[key],
				})
			}
		}
	}
	return list
}

// peerInfo returns what node n reported in its last handshake.
func (c *Cluster) peerInfo(n state.Node) (transport.PeerInfo, bool) {
	if c.endpoint == nil {
		return transport.PeerInfo{}, false
	}
	return c.endpoint.PeerInfo(n.ID())
}
