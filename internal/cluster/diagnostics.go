package cluster

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/base/measure"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
)

// LogRange returns the first and last index of this node's log. Earlier entries have been compacted
// into a snapshot. Entries after State().Index are not applied yet.
func (c *Cluster) LogRange(ctx context.Context) (first, last uint64, err error) {
	result := make(chan [2]uint64, 1)
	err = c.runOnLoop(ctx, func() {
		index, _ := c.store.FirstIndex() // never fails
		result <- [2]uint64{index, c.log.LastIndex()}
	})
	if err != nil {
		return 0, 0, err
	}
	indexes := <-result
	return indexes[0], indexes[1], nil
}

// Ping opens a new connection to another node, and returns how long that took, including the
// handshake.
func (c *Cluster) Ping(ctx context.Context, n state.Node) (time.Duration, error) {
	if c.endpoint == nil {
		return 0, &JoinError{Reason: "this node does not connect to others"}
	}
	ctx, cancel := context.WithTimeout(ctx, pingTimeout)
	defer cancel()
	start := c.now()
	err := c.endpoint.Handshake(ctx, n.ID())
	return c.now().Sub(start), err
}

// ProposalDurations returns the durations of the successful calls of Propose.
func (c *Cluster) ProposalDurations() measure.Distribution { return c.proposalDurations.Distribution() }

// IO returns the recorder of the disk operations of the Raft log and the cluster state.
func (c *Cluster) IO() *iometrics.Recorder { return c.env.IO() }
