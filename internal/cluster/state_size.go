package cluster

import (
	"sync"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// stateSize tracks the size of the encoded State. Measuring it takes several times as much memory, so that
// happens rarely, and never concurrently.
type stateSize struct {
	addedBytes atomic.Int64 // of the commands and snapshots that were applied since the last measurement

	mu            sync.Mutex // held during a measurement
	measuredBytes int64      // 0 before the first one
}

// StateBytes returns the approximate size of the settings and definitions of all databases.
func (c *Cluster) StateBytes() int64 {
	return c.measureState(func(measured, added int64) bool { return added > max(measured/4, reservedProposalBytesMin) })
}

// measureState returns an upper estimate of the size, and first renews it if isNeeded reports true.
func (c *Cluster) measureState(isNeeded func(measured, added int64) bool) int64 {
	s := &c.stateSize
	s.mu.Lock()
	defer s.mu.Unlock()
	if added := s.addedBytes.Load(); s.measuredBytes == 0 || added > 0 && isNeeded(s.measuredBytes, added) {
		s.measuredBytes = int64(len(state.AppendState(nil, c.State())))
		s.addedBytes.Add(-added)
	}
	return s.measuredBytes + s.addedBytes.Load()
}

// checkStateSize refuses a large command that could make the state too large, which every node keeps
// in memory. Small commands, such as those that delete something, always pass.
func (c *Cluster) checkStateSize(cmd state.Command, dataBytes int) error {
	if _, isOnDisk := cmd.(values.Command); isOnDisk || dataBytes < reservedProposalBytesMin {
		return nil
	}
	limitBytes := max(c.options.Memory.LimitBytes()/stateShare, stateLimitBytesMin)
	roomBytes := limitBytes - int64(dataBytes)
	if c.measureState(func(measured, added int64) bool { return measured+added > roomBytes }) <= roomBytes {
		return nil
	}
	return fault.Errorf(fault.TooLarge, "the settings and definitions of all databases would exceed %d MiB, "+
		"the limit on this node: make them smaller, or give the nodes more memory (Memory.LimitInMb)", limitBytes>>20)
}
