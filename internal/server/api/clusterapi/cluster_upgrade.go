package clusterapi

import (
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// getUpgrade returns the build that each node runs, and whether the cluster version can be raised.
// The cluster version determines which commands may appear in the Raft log, so it can be raised
// only when the builds of all nodes know the new version.
func (h *handler) getUpgrade(r *web.Request) error {
	return r.JSON(h.addGossipedBuilds(h.server.Cluster().CheckUpgrade(r.HTTP.Context())))
}

// finishUpgrade raises the cluster version.
func (h *handler) finishUpgrade(r *web.Request) error {
	upgrade, err := h.membership.FinishUpgrade(r.HTTP.Context(), r.RaftRequestID())
	if err != nil {
		return err
	}
	return r.JSON(upgrade)
}

// addGossipedBuilds fills in the build of each node that responded to Cluster.CheckUpgrade without
// naming its build. It uses the release of Rookery that the node gossips. A NewestVersion of 0
// means that the node did not respond.
func (h *handler) addGossipedBuilds(upgrade cluster.Upgrade) cluster.Upgrade {
	overview := h.monitor.ClusterOverview()
	for i := range upgrade.Nodes {
		node := &upgrade.Nodes[i]
		if n, _ := overview.Node(node.Tag); node.Build == "" && n.Responsive && node.NewestVersion > 0 {
			node.Build = n.Record.Version
		}
	}
	return upgrade
}
