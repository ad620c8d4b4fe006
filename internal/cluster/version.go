package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/documents/validation"
)

// ensureVersionFor rejects a command that needs a higher cluster version, since nodes with older
// builds would stop applying the log at that command. A single-node cluster has no other nodes to
// wait for, so it raises the version instead. It raises it only as far as needed, to keep a
// downgrade possible.
//
// For a command that sets up replication with another cluster, a single-node cluster also moves to
// state.DurabilityVersion if its settings allow that. The command does not require that version,
// but conflicts are resolved more safely with it (see state.StartsReplication). The same applies to
// a rolling index, whose deployment is recorded only from that version on.
func (c *Cluster) ensureVersionFor(ctx context.Context, cmd state.Command) error {
	if property, value := state.ActivatedProperty(cmd); property != "" {
		// An older build cannot compile such a pattern, and would leave all schemas of the database unapplied.
		mayHaveOlderBuilds := c.State().ClusterVersion() < state.WritePathVersion
		if property == state.SchemaValidationProperty && mayHaveOlderBuilds {
			exceeds, err := validation.ExceedsRE2(ctx, value)
			if err != nil {
				return err
			}
			if exceeds {
				return c.RequireVersion(ctx, "a schema with a pattern that is invalid in RE2", state.WritePathVersion)
			}
		}
		return c.RequireVersion(ctx, property, state.VectorVersion)
	}
	if state.SelectsStrictMode(cmd) {
		return c.RequireVersion(ctx, "strict consistency", state.StrictVersion)
	}
	if state.StartsReplication(cmd) || state.PutsRollingIndex(cmd) {
		if err := c.PreferVersion(ctx, state.DurabilityVersion); err != nil {
			return err
		}
	}
	return c.RequireVersion(ctx, cmd.Type(), state.RequiredVersion(cmd))
}

// RequireVersion ensures that the cluster version is at least requiredVersion, for a feature that
// older builds cannot take part in. A single-node cluster raises its version if necessary. If the
// version remains too low, RequireVersion returns a *state.VersionError that names the feature.
func (c *Cluster) RequireVersion(ctx context.Context, feature string, requiredVersion int) error {
	if requiredVersion <= c.State().ClusterVersion() {
		return nil
	}
	if err := c.raiseVersionIfSingleNode(ctx, requiredVersion); err != nil {
		return err
	}
	if found := c.State().ClusterVersion(); found < requiredVersion {
		return &state.VersionError{Command: feature, Needs: requiredVersion, Found: found}
	}
	return nil
}

// CanUseVersion reports whether the cluster has the given version, or is a single node that may raise it.
func (c *Cluster) CanUseVersion(version int) bool {
	return c.State().ClusterVersion() >= version ||
		c.IsSingleNode() && newNodeBuild(c.localIdentity()).SupportedVersion() >= version
}

// PreferVersion raises a single-node cluster to the given version, or as close to it as the node's
// settings allow. A larger cluster keeps its version. Unlike for RequireVersion, a version that
// remains lower is not an error.
func (c *Cluster) PreferVersion(ctx context.Context, version int) error {
	return c.raiseVersionIfSingleNode(ctx, version)
}

// raiseVersionIfSingleNode raises a single-node cluster to the given version, or as close to it as
// the node's settings allow.
func (c *Cluster) raiseVersionIfSingleNode(ctx context.Context, version int) error {
	version = min(version, newNodeBuild(c.localIdentity()).SupportedVersion())
	if !c.IsSingleNode() || c.State().ClusterVersion() >= version {
		return nil
	}
	_, err := c.proposeWithRetry(ctx, Proposal{Command: state.RaiseVersion{To: version, Asked: []uint64{c.RaftID()}}})
	if _, joined := errors.AsType[*state.UpgradeError](err); joined {
		return nil // another node has joined in the meantime
	}
	return err
}

// checkJoiningNodeVersion returns a *JoinError if the build or the settings of a joining node do
// not allow the cluster's version.
func (c *Cluster) checkJoiningNodeVersion(peer transport.Identity, address string) error {
	switch b, version := newNodeBuild(peer), c.State().ClusterVersion(); {
	case b.NewestVersion < version:
		return &JoinError{
			Node: address, Reason: fmt.Sprintf("it runs an older build, which only knows cluster version %d, and the cluster is at version %d",
				b.NewestVersion, version),
			Remedy: "upgrade that node",
		}
	case b.SupportedVersion() < version:
		return &JoinError{
			Node: address, Reason: fmt.Sprintf("Cluster.MaximalAllowedClusterVersion is %d there, and the cluster is at version %d",
				b.AllowedVersion, version),
			Remedy: "remove that setting",
		}
	}
	return nil
}

// refuseOutdatedBuild refuses a member whose build does not know the cluster's version. Such a node
// rarely gets as far as connecting, because it cannot read its own log.
func refuseOutdatedBuild(peer transport.Identity, version int) *transport.RefusedError {
	newestKnown := newNodeBuild(peer).NewestVersion
	if newestKnown >= version {
		return nil
	}
	return &transport.RefusedError{
		Reason: fmt.Sprintf("node %s runs an older build, which only knows cluster version %d, and the cluster is at version %d",
			peer.Tag, newestKnown, version),
		Remedy: "upgrade that node", OutdatedBuild: true,
	}
}

// NodeBuild describes which cluster versions a node supports.
type NodeBuild struct {
	Tag            string
	Build          string // product version; empty if the node does not report it
	NewestVersion  int    // the highest version that its build knows; 0 if the node was not reached
	AllowedVersion int    // the highest version that its settings allow; 0 means no limit
	Obstacle       string // a sentence that explains why the node blocks an upgrade; empty if it does not
}

// newNodeBuild describes the node that presented id in a handshake. A build that reports no cluster
// version counts as knowing only state.FirstVersion.
func newNodeBuild(id transport.Identity) NodeBuild {
	return NodeBuild{
		Tag: id.Tag, Build: id.Build, NewestVersion: max(state.FirstVersion, id.NewestVersion), AllowedVersion: id.AllowedVersion,
	}
}

// SupportedVersion returns the highest cluster version that both the build and the settings of the
// node allow.
func (b NodeBuild) SupportedVersion() int {
	return min(b.NewestVersion, cmp.Or(b.AllowedVersion, b.NewestVersion))
}
