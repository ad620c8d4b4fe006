package node

import (
	"context"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/server/seed"
)

const (
	// seedCheckInterval is the time between a member's polls of a seed that is missing from its cluster.
	seedCheckInterval = time.Second
	// seedSilenceMax is how long a seed may send no gossip before it counts as missing.
	seedSilenceMax = 2 * time.Second
	// soleSeedDelay is how long the only seed of a list waits before it founds a cluster. It has no other
	// seed to poll, but members with a longer list poll it within this time.
	soleSeedDelay = seedSilenceMax + 2*seedCheckInterval
)

// seedMonitor detects seeds that are in another cluster than this member, and excludes this node if
// seed.Peers.Conflict requires it. It does not poll members whose gossip is current.
type seedMonitor struct {
	node *Node

	mu   sync.Mutex // serializes check
	last seed.Conflict
}

// run monitors the seeds until ctx ends.
func (m *seedMonitor) run(ctx context.Context, seeds []string) {
	var wg sync.WaitGroup
	for _, url := range seeds {
		wg.Go(func() { m.watch(ctx, url) })
	}
	wg.Wait()
}

func (m *seedMonitor) watch(ctx context.Context, url string) {
	ticker := time.NewTicker(seedCheckInterval)
	defer ticker.Stop()
	var last seed.Status
	for {
		self := m.node.Server.Security().SeedStatus()
		if self.State == seed.Member && !m.isPresent(self, last) {
			last = m.node.pollSeed(ctx, url).Status
		}
		m.check() // also without a poll, because another node may have polled this one
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

// isPresent reports whether other is this node, or a member of its cluster that sends gossip.
func (m *seedMonitor) isPresent(self, other seed.Status) bool {
	if other.Instance == self.Instance {
		return true
	}
	if other.State != seed.Member || other.ClusterID != self.ClusterID {
		return false
	}
	for _, peer := range m.node.Server.Cluster().PeerStatuses() {
		if peer.Tag == other.Tag {
			return time.Since(peer.At).Abs() < seedSilenceMax
		}
	}
	return false
}

// check applies and reports the current conflict, or the end of the previous one.
func (m *seedMonitor) check() {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.node.Server
	var conflict seed.Conflict
	if self := s.Security().SeedStatus(); self.State == seed.Member {
		conflict = s.Security().SeedConflict(self)
	}
	var excluded *cluster.ExcludedError
	if conflict.Excludes {
		excluded = &cluster.ExcludedError{Reason: conflict.Reason, Remedy: conflict.Remedy}
	} else if conflict.Reason != "" {
		s.Membership().RecordSeedConflict(conflict.Reason + "; " + conflict.Remedy)
	}
	s.Cluster().SetExclusion(excluded)
	switch {
	case conflict == m.last:
	case conflict.Reason == "":
		m.node.log.Info("the conflict between the seeds has ended")
	default:
		m.node.log.Error("the seeds do not form one cluster",
			"reason", conflict.Reason, "remedy", conflict.Remedy, "excluded", conflict.Excludes)
	}
	m.last = conflict
}
