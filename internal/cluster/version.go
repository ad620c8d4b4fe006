package cluster

import (
	"context"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// checkVersion refuses a command that nodes of older builds would stop at. A node that is alone has nobody to wait for, and raises the version instead.
func (c *Cluster) checkVersion(ctx context.Context, cmd state.Command) error {
	needs := state.VersionFor(cmd)
	if needs <= c.State().ClusterVersion() {
		return nil
	}
	if err := c.raiseIfAlone(ctx); err != nil {
		return err
	}
	if found := c.State().ClusterVersion(); found < needs {
		return &state.VersionError{Command: cmd.Type(), Needs: needs, Found: found}
	}
	return nil
}

// raiseIfAlone switches a cluster of one node to the newest version.
func (c *Cluster) raiseIfAlone(ctx context.Context) error {
	if !c.IsAlone() || c.State().ClusterVersion() == state.NewestVersion {
		return nil
	}
	_, err := c.proposeUntilDone(ctx, Proposal{Command: state.RaiseVersion{To: state.NewestVersion}})
	return err
}
