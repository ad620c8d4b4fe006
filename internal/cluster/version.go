package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
)

// checkVersion refuses a command that nodes of older builds would stop at. A node that is alone has nobody to wait for, and raises the version instead: no further
// than it must, to keep the way back to older builds.
func (c *Cluster) checkVersion(ctx context.Context, cmd state.Command) error {
	if state.StartsReplication(cmd) {
		if err := c.PreferVersion(ctx, state.DurabilityVersion); err != nil {
			return err
		}
	}
	return c.RequireVersion(ctx, cmd.Type(), state.VersionFor(cmd))
}

// RequireVersion is checkVersion for anything that older builds cannot take part in. The error may be a *state.VersionError, which names what.
func (c *Cluster) RequireVersion(ctx context.Context, what string, needs int) error {
	if needs <= c.State().ClusterVersion() {
		return nil
	}
	if err := c.raiseIfAlone(ctx, needs); err != nil {
		return err
	}
	if found := c.State().ClusterVersion(); found < needs {
		return &state.VersionError{Command: what, Needs: needs, Found: found}
	}
	return nil
}

// PreferVersion raises the version of a node that is alone, as far as its settings allow. A larger
// cluster keeps its version, which is not an error.
func (c *Cluster) PreferVersion(ctx context.Context, version int) error {
	return c.raiseIfAlone(ctx, version)
}

// raiseIfAlone switches a cluster of one node to a version, or as near to it as the node's settings allow.
func (c *Cluster) raiseIfAlone(ctx context.Context, to int) error {
	to = min(to, buildOf(c.self()).Reach())
	if !c.IsAlone() || c.State().ClusterVersion() >= to {
		return nil
	}
	_, err := c.proposeUntilDone(ctx, Proposal{Command: state.RaiseVersion{To: to, Asked: []uint64{c.RaftID()}}})
	if _, joined := errors.AsType[*state.UpgradeError](err); joined {
		return nil // it is not alone any more
	}
	return err
}

// checkNewcomer refuses a node that cannot, or may not, work at the version of the cluster. The error is a *JoinError.
func (c *Cluster) checkNewcomer(peer transport.Identity, address string) error {
	switch b, version := buildOf(peer), c.State().ClusterVersion(); {
	case b.NewestVersion < version:
		return &JoinError{
			Node: address, Reason: fmt.Sprintf("it runs an older build, which only knows cluster version %d, and the cluster is at version %d", b.NewestVersion, version),
			Remedy: "upgrade that node",
		}
	case b.Reach() < version:
		return &JoinError{
			Node: address, Reason: fmt.Sprintf("Cluster.MaximalAllowedClusterVersion is %d there, and the cluster is at version %d", b.AllowedVersion, version),
			Remedy: "remove that setting",
		}
	}
	return nil
}

// tooOld refuses a member that was started with a build from before the cluster's version. Mostly it does not get this far, as it cannot read its own log.
func tooOld(from transport.Identity, version int) *transport.RefusedError {
	knows := buildOf(from).NewestVersion
	if knows >= version {
		return nil
	}
	return &transport.RefusedError{
		Reason: fmt.Sprintf("node %s runs an older build, which only knows cluster version %d, and the cluster is at version %d", from.Tag, knows, version),
		Remedy: "upgrade that node", Outdated: true,
	}
}

// NodeBuild says which cluster versions a node can work at.
type NodeBuild struct {
	Tag            string
	Build          string // version of the product; empty: the node does not tell
	NewestVersion  int    // that its build knows; 0: the node was not reached
	AllowedVersion int    // by its settings; 0: any
	Obstacle       string // a sentence on why it holds an upgrade up; empty: it does not
}

func buildOf(id transport.Identity) NodeBuild {
	return NodeBuild{Tag: id.Tag, Build: id.Build, NewestVersion: max(state.FirstVersion, id.NewestVersion), AllowedVersion: id.AllowedVersion}
}

// Reach returns the highest cluster version that the node can switch to.
func (b NodeBuild) Reach() int {
	return min(b.NewestVersion, cmp.Or(b.AllowedVersion, b.NewestVersion))
}
