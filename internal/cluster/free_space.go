package cluster

import (
	"context"
	"math"
	"slices"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/storage"
)

// releaseFreeSpace returns the space of deleted entries and values to the disk, until ctx ends.
func (c *Cluster) releaseFreeSpace(ctx context.Context) {
	var releasedAt storage.TxID
	for pause := releaseInterval; retry.Sleep(ctx, pause) == nil; {
		pause = releaseInterval
		last := c.env.LastCommit().Tx
		if last == releasedAt {
			continue
		}
		switch isDone, err := c.env.ReleaseFreeSpace(); {
		case err != nil:
			c.options.Logger.Debug("failed to release the free space of the cluster's files", "err", err)
		case isDone:
			releasedAt = last
		default:
			pause = releaseRetryInterval
		}
	}
}

// FullestDisk returns the node with the least free disk space among those that store the log now. If none
// reports its space, tag is empty.
func (c *Cluster) FullestDisk() (tag string, freeBytes int64) {
	freeBytes = math.MaxInt64
	isFull := func(p gossip.Problem) bool { return p.Kind == gossip.DiskFull || p.Kind == gossip.LogStuck }
	for _, status := range c.PeerStatuses() {
		r, err := gossip.DecodeRecord(status.Payload)
		if err != nil || c.now().Sub(status.At) > diskReportAgeMax || slices.ContainsFunc(r.Problems, isFull) {
			continue
		}
		if free := r.Load.DiskFreeBytes; free != nil && *free < freeBytes {
			tag, freeBytes = status.Tag, *free
		}
	}
	return tag, freeBytes
}
