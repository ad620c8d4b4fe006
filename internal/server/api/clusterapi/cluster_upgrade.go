package clusterapi

import (
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// getUpgrade returns the build that each node runs, and whether the cluster version can be raised.
func (h *handler) getUpgrade(r *web.Request) error {
	return r.JSON(h.withBuilds(h.server.Cluster().CheckUpgrade(r.HTTP.Context())))
}

// finishUpgrade raises the cluster version.
func (h *handler) finishUpgrade(r *web.Request) error {
	u, err := h.membership.FinishUpgrade(r.HTTP.Context(), r.RaftRequestID())
	if err != nil {
		return err
	}
	return r.JSON(u)
}

// addGossipedBuilds fills in the build of nodes that report their version only through gossip.
func (h *handler) withBuilds(u cluster.Upgrade) cluster.Upgrade {
	o := h.monitor.ClusterOverview()
	for i := range u.Nodes {
		b := &u.Nodes[i]
		if n, _ := o.Node(b.Tag); b.Build == "" && n.Responsive && b.NewestVersion > 0 {
			b.Build = n.Record.Version
		}
	}
	return u
}
