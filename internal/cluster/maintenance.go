package cluster

import (
	"cmp"
	"context"
	"fmt"

	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
)

// StartHandOver starts a leadership transfer if this node is the leader. The target is the voter
// with the highest match index for which eligible returns true. Unlike HandOver, StartHandOver
// does not wait for the outcome.
func (c *Cluster) StartHandOver(ctx context.Context, eligible func(tag string) bool) error {
	return c.runOnLoop(ctx, func() {
		if c.leadership.Load().Role != raft.Leader {
			return
		}
		var best raft.Progress
		for _, follower := range c.log.Followers() {
			if n, ok := c.State().NodeByID(follower.RaftID); ok && follower.IsVoter && follower.Match >= best.Match && eligible(n.Tag) {
				best = follower
			}
		}
		if best.RaftID != 0 {
			c.log.TransferLeadership(best.RaftID)
		}
	})
}

// rejectRebuiltMember refuses to add an empty node that has the URL of an existing member, which
// suggests that the member was rebuilt, that is, set up again without its data. Under a new tag,
// the node would get none of the member's databases, and the old member would remain as a voter
// that never returns. The node must not take the member's place automatically either, because its
// data directory may only have failed to mount.
//
// The check is skipped if the request names a tag, if the URL is unknown, or if a tag is already
// reserved for that URL (state.ReserveTag). It is also skipped if the cluster version is too low
// for such reservations, which the suggested remedy needs.
func (c *Cluster) rejectRebuiltMember(newNode NewNode, peer transport.Identity) error {
	st, url := c.State(), cmp.Or(newNode.URL, peer.URL)
	if newNode.Tag != "" || url == "" || st.ClusterVersion() < state.ObserverVersion || st.ReservedTag(url) != "" {
		return nil
	}
	var memberTag string
	for _, node := range st.Nodes {
		if node.Instance == peer.Instance {
			return nil // the node was already added, but has not learned that yet
		}
		if node.URL == url && node.Tag == c.Tag() {
			// This node has that URL too, so the nodes must share one URL, as they do behind a load
			// balancer.
			return nil
		}
		if node.URL == url {
			memberTag = node.Tag
		}
	}
	if memberTag == "" {
		return nil
	}
	return &JoinError{
		Node: url, Reason: fmt.Sprintf("it has the URL of node %s, but not its data", memberTag),
		Remedy: fmt.Sprintf("if node %s was rebuilt, run 'rookery node replace URL %[1]s' with the URL of another node; otherwise check its data directory",
			memberTag),
	}
}
