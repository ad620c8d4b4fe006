package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Upgrade describes the progress of the nodes toward a newer cluster version. The cluster version
// determines which commands may appear in the log (see state.FirstVersion), so it can be raised
// only when the builds of all nodes know the new version.
type Upgrade struct {
	ClusterVersion int
	NewestVersion  int // the highest version that the build of any node knows, even if its settings do not allow it
	State          UpgradeState
	Text           string // a summary for the operator
	Nodes          []NodeBuild

	commonVersion int // the highest version that all nodes can switch to; 0 if a node was not reached
}

// UpgradeState indicates what an operator has to do about an upgrade.
type UpgradeState string

// The upgrade states.
const (
	// nothing to do: the version is the newest, or a single server will raise it when needed
	UpgradeDone    UpgradeState = "Done"
	UpgradeReady   UpgradeState = "Ready"   // all nodes support a newer version: call FinishUpgrade
	UpgradeWaiting UpgradeState = "Waiting" // fix the nodes that have an Obstacle
)

// UpgradeStatus returns the state of the upgrade, based on each node's last handshake. It never
// blocks.
func (c *Cluster) UpgradeStatus() Upgrade {
	st, self := c.State(), c.localIdentity()
	builds := make([]NodeBuild, len(st.Nodes))
	for i, n := range st.Nodes {
		builds[i].Tag = n.Tag
		if n.ID() == self.RaftID {
			builds[i] = newNodeBuild(self)
		} else if peer, ok := c.peerInfo(n); ok {
			builds[i] = newNodeBuild(peer.Identity)
		}
	}
	return evaluateUpgrade(st.ClusterVersion(), builds)
}

// CheckUpgrade is like UpgradeStatus, but contacts each node for its current build. It takes at
// most two seconds.
func (c *Cluster) CheckUpgrade(ctx context.Context) Upgrade {
	return c.fetchUpgradeState(ctx, c.State())
}

// fetchUpgradeState requests the build of each node in st concurrently, and evaluates the
// responses. A node that does not respond within pingTimeout counts as not reached.
func (c *Cluster) fetchUpgradeState(ctx context.Context, st *state.State) Upgrade {
	ctx, cancel := context.WithTimeout(ctx, pingTimeout)
	defer cancel()
	self := c.localIdentity()
	builds := make([]NodeBuild, len(st.Nodes))
	var wg sync.WaitGroup
	for i, n := range st.Nodes {
		builds[i].Tag = n.Tag
		if n.ID() == self.RaftID {
			builds[i] = newNodeBuild(self)
		} else if c.endpoint != nil {
			wg.Go(func() {
				if peer, err := c.endpoint.Identify(ctx, n.ID()); err == nil {
					builds[i] = newNodeBuild(peer)
				}
			})
		}
	}
	wg.Wait()
	return evaluateUpgrade(st.ClusterVersion(), builds)
}

// FinishUpgrade raises the cluster version to the highest one that all nodes support, provided that
// all of them respond. Errors: *state.UpgradeError, and the errors of Barrier and Propose.
//
// A node that is downgraded between its response and the commit stops at that log entry, and
// continues once it is upgraded again. No protocol can prevent this: even if the newer build stored
// a promise not to be downgraded, the older build would ignore it.
func (c *Cluster) FinishUpgrade(ctx context.Context, requestID string) (Upgrade, error) {
	// The barrier makes the list of nodes current. It also shows that a leader has a majority, so
	// the commit can follow soon after the nodes have responded.
	if err := c.Barrier(ctx); err != nil {
		return Upgrade{}, err
	}
	st := c.State()
	upgrade := c.fetchUpgradeState(ctx, st)
	switch {
	case upgrade.ClusterVersion >= upgrade.NewestVersion:
		return upgrade, nil
	case upgrade.commonVersion <= upgrade.ClusterVersion:
		return upgrade, &state.UpgradeError{Reason: obstaclesText(upgrade.Nodes)}
	}
	raise := state.RaiseVersion{To: upgrade.commonVersion}
	for _, n := range st.Nodes {
		raise.Asked = append(raise.Asked, n.ID())
	}
	if _, err := c.Propose(ctx, Proposal{RequestID: requestID, Command: raise}); err != nil {
		return upgrade, err
	}
	return evaluateUpgrade(c.State().ClusterVersion(), upgrade.Nodes), nil
}

// evaluateUpgrade returns the upgrade state of a cluster, given its cluster version and the build
// of each of its nodes.
func evaluateUpgrade(version int, builds []NodeBuild) Upgrade {
	upgrade := Upgrade{ClusterVersion: version, NewestVersion: version, Nodes: slices.Clone(builds), commonVersion: state.NewestVersion}
	for _, b := range builds {
		upgrade.NewestVersion, upgrade.commonVersion = max(upgrade.NewestVersion, b.NewestVersion), min(upgrade.commonVersion, b.SupportedVersion())
	}
	for i := range upgrade.Nodes {
		upgrade.Nodes[i].Obstacle = ""
		if version < upgrade.NewestVersion {
			upgrade.Nodes[i].Obstacle = upgrade.Nodes[i].describeObstacle(version)
		}
	}
	switch {
	case version == upgrade.NewestVersion:
		upgrade.State, upgrade.Text = UpgradeDone, fmt.Sprintf("The cluster is at version %d, the newest that its nodes know.", version)
	case len(builds) == 1 && upgrade.commonVersion > version:
		upgrade.State, upgrade.Text = UpgradeDone, fmt.Sprintf("This server is alone, and switches to cluster version %d when it first needs to.",
			upgrade.commonVersion)
	case upgrade.commonVersion > version:
		upgrade.State = UpgradeReady
		upgrade.Text = fmt.Sprintf("All nodes can switch from cluster version %d to %d. Run 'rookery cluster "+
			"upgrade' to switch on the new features; older builds cannot run afterwards.",
			version, upgrade.commonVersion)
	default:
		upgrade.State, upgrade.Text = UpgradeWaiting, fmt.Sprintf("The cluster stays at version %d, without the features of version %d. %s",
			version, upgrade.NewestVersion, obstaclesText(upgrade.Nodes))
	}
	return upgrade
}

// describeObstacle returns a sentence that explains why the node prevents an upgrade from the given
// cluster version, or "" if it does not.
func (b NodeBuild) describeObstacle(version int) string {
	switch {
	case b.NewestVersion == 0:
		return fmt.Sprintf("Node %s is unreachable: start it, or remove it from the cluster.", b.Tag)
	case b.NewestVersion <= version:
		return fmt.Sprintf("Node %s runs an older build: upgrade it.", b.Tag)
	case b.SupportedVersion() <= version:
		return fmt.Sprintf("Cluster.MaximalAllowedClusterVersion is %d on node %s.", b.AllowedVersion, b.Tag)
	}
	return ""
}

// obstaclesText returns the Obstacle sentences of all nodes as one text.
func obstaclesText(builds []NodeBuild) string {
	var list []string
	for _, b := range builds {
		if b.Obstacle != "" {
			list = append(list, b.Obstacle)
		}
	}
	return strings.Join(list, " ")
}
