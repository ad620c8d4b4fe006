package security

import (
	"context"

	"github.com/rookerydb/rookery/internal/server/audit"
)

// AuditAnchors keeps the anchors of the nodes' audit logs in the cluster's state. It implements audit.Anchors for this node.
type AuditAnchors struct {
	s     *Service
	table table[NodeAnchor] // by the node's ID: a tag is given to another node after a removal
}

// NodeAnchor is the anchor of one node's audit log. It outlives the node, so that the files of a removed node can be verified.
type NodeAnchor struct {
	audit.Anchor
	NodeTag string
}

// AuditAnchors returns the anchors of the audit logs.
func (s *Service) AuditAnchors() *AuditAnchors {
	return &AuditAnchors{s: s, table: table[NodeAnchor]{kind: "audit anchor"}}
}

// All returns the anchors of all nodes, by node ID.
func (a *AuditAnchors) All() map[string]NodeAnchor {
	all := map[string]NodeAnchor{}
	for id, r := range a.table.in(a.s.state()) {
		all[id] = r.value
	}
	return all
}

// Load implements audit.Anchors.
func (a *AuditAnchors) Load() (anchor audit.Anchor, version uint64) {
	r := a.table.in(a.s.state())[a.s.o.Cluster.NodeID()]
	return r.value.Anchor, r.etag
}

// CatchUp implements audit.Anchors.
func (a *AuditAnchors) CatchUp(ctx context.Context) error {
	if !a.s.canSign() {
		return errNoAuthority()
	}
	return a.s.barrier(ctx)
}

// Store implements audit.Anchors.
func (a *AuditAnchors) Store(ctx context.Context, anchor audit.Anchor, version uint64) error {
	c := a.s.o.Cluster
	return a.s.change(ctx, "", a.table.put(c.NodeID(), NodeAnchor{anchor, c.Tag()}).If(version))
}
