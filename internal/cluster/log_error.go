package cluster

import (
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage"
)

// LogStuckError reports that this node cannot follow the Raft log, although other nodes may.
type LogStuckError struct {
	Cause error

	at    time.Time
	index uint64 // of the state at that time
}

func (*LogStuckError) Kind() fault.Kind { return fault.Unavailable }

func (e *LogStuckError) Error() string {
	return fmt.Sprintf("this node cannot store the cluster's log: %v", e.Cause)
}

// recordDiskFull is called by the Raft loop each time that it fails on a full disk.
func (c *Cluster) recordDiskFull(err error) {
	if published := c.published.Load(); published != nil {
		c.logStuck.Store(&LogStuckError{Cause: err, at: c.now(), index: published.state.Index})
		c.wakeStuckReads()
	}
}

// nextDiskFull returns a channel that is closed by the next call of recordDiskFull.
func (c *Cluster) nextDiskFull() <-chan struct{} {
	for {
		if signal := c.diskFullSignal.Load(); signal != nil {
			return *signal
		}
		c.diskFullSignal.CompareAndSwap(nil, new(make(chan struct{})))
	}
}

func (c *Cluster) wakeStuckReads() {
	if signal := c.diskFullSignal.Swap(nil); signal != nil {
		close(*signal)
	}
}

// LogError returns an error while this node cannot follow the log of a cluster of several nodes. It never
// blocks.
func (c *Cluster) LogError() error {
	if err := c.LoopError(); err != nil {
		return &LogStuckError{Cause: err}
	}
	stuck := c.logStuck.Load()
	if stuck == nil || stuck.index != c.State().Index || c.IsSingleNode() {
		return nil
	}
	// While there is something to store, the loop tries again after each election timeout.
	if c.now().Sub(stuck.at).Abs() > 2*c.options.HeartbeatIdleTimeout {
		return nil
	}
	return stuck
}

// Env returns the storage environment of the log and the values, for checks of its integrity.
func (c *Cluster) Env() *storage.Env { return c.env }
