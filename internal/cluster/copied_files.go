package cluster

import (
	"context"
	"path"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Peers cannot tell a copy that was made during a node's last run from a restart (see incarnations.go). The
// node can, because a copied file has another vfs.Info.Origin. It then abstains from elections until it has
// caught up. See ADR 0178.

// originName is the file that holds the origin of the log's data file.
const originName = "origin"

func (c *Cluster) originPath() string { return path.Join(c.options.Dir, originName) }

// detectCopiedFiles sets c.hasCopiedFiles, and returns the origin of the files if it has to be saved.
func (c *Cluster) detectCopiedFiles() (origin string) {
	info, err := c.options.FS.Stat(path.Join(c.options.Dir, "data"))
	if err != nil || info.Origin == "" || c.options.Network == nil {
		return ""
	}
	saved, _ := vfs.ReadFile(c.options.FS, c.originPath()) // Files of an unknown origin are trusted.
	if string(saved) == info.Origin {
		return ""
	}
	c.hasCopiedFiles.Store(len(saved) > 0)
	return info.Origin
}

// AbstentionError returns an error while this node does not vote, because its files are a copy.
func (c *Cluster) AbstentionError() error {
	if !c.hasCopiedFiles.Load() || c.IsSingleNode() {
		return nil
	}
	return fault.Errorf(fault.Unavailable, "its files are a copy, so it does not vote until it has caught up: "+
		"start all other nodes, or, if the copy is current, delete System/origin and restart it")
}

// adoptFiles saves the origin of the files, once they are known to be current.
func (c *Cluster) adoptFiles(ctx context.Context, origin string) {
	if err := c.AbstentionError(); err != nil {
		c.options.Logger.Warn("this node abstains from elections", "err", err)
	}
	for c.hasCopiedFiles.Load() {
		c.checkCaughtUp(ctx)
		if retry.Sleep(ctx, reconcileInterval) != nil {
			return
		}
	}
	if err := vfs.WriteFileDurable(c.options.FS, c.originPath(), []byte(origin)); err != nil {
		c.options.Logger.Warn("failed to save the origin of the cluster's files", "err", err)
	}
}

// checkCaughtUp ends the abstention if this node has everything that a leader has committed.
func (c *Cluster) checkCaughtUp(ctx context.Context) {
	checkCtx, cancel := context.WithTimeout(ctx, contactInterval)
	defer cancel()
	if c.leadership.Load().Leader != 0 && c.Barrier(checkCtx) == nil {
		c.hasCopiedFiles.Store(false)
		_ = c.runOnLoop(ctx, func() { c.log.EndAbstention() }) // It fails only if the loop has exited.
		return
	}
	reachesAll := true
	for _, n := range c.State().Nodes {
		if reachesAll && n.Tag != c.Tag() && n.Role == state.Member {
			_, err := c.Ping(checkCtx, n)
			reachesAll = err == nil
		}
	}
	_ = c.runOnLoop(ctx, func() { c.log.SetReachesAll(reachesAll) })
}
