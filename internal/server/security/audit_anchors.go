package security

import (
	"context"

	"github.com/rookerydb/rookery/internal/server/security/audit"
)

// AuditAnchors stores the anchors of all nodes' audit logs in the cluster state. It implements
// audit.Anchors for the local node.
type AuditAnchors struct {
	service *Service
	table   table[NodeAnchor] // by node ID, because the tag of a removed node may be reused
}

// NodeAnchor is the anchor of one node's audit log. It is kept after the node is removed, so that
// the node's files can still be verified.
type NodeAnchor struct {
	audit.Anchor
	NodeTag string
}

// AuditAnchors returns the store for audit log anchors.
func (s *Service) AuditAnchors() *AuditAnchors {
	return &AuditAnchors{service: s, table: table[NodeAnchor]{kind: "audit anchor"}}
}

// All returns the anchors of all nodes, by node ID.
func (a *AuditAnchors) All() map[string]NodeAnchor {
	all := map[string]NodeAnchor{}
	for id, r := range a.table.rows(a.service.state()) {
		all[id] = r.value
	}
	return all
}

// Load returns the local node's anchor and its version, or zero values if there is none.
func (a *AuditAnchors) Load() (anchor audit.Anchor, version uint64) {
	r := a.table.rows(a.service.state())[a.service.opts.Cluster.NodeID()]
	return r.value.Anchor, r.etag
}

// CatchUp waits until this node has applied all committed changes. It fails if the node is not in a
// secured cluster.
func (a *AuditAnchors) CatchUp(ctx context.Context) error {
	if !a.service.canSign() {
		return errNoAuthority()
	}
	return a.service.barrier(ctx)
}

// Store replaces the local node's anchor if its version is still the given one.
func (a *AuditAnchors) Store(ctx context.Context, anchor audit.Anchor, version uint64) error {
	c := a.service.opts.Cluster
	return a.service.applyChanges(ctx, "", a.table.put(c.NodeID(), NodeAnchor{anchor, c.Tag()}).IfEtag(version))
}
