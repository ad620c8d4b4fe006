package monitor

import (
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/monitor/sampler"
)

// clusterSource measures the cluster and the other nodes, as this node sees them.
type clusterSource struct {
	service       *Service
	lastChange    uint64 // sequence number of the last leader change that was examined
	leaderChanges metrics.Series
	clocks        map[string]peerClock // by tag
}

func (c *clusterSource) read(out *metrics.Snapshot) {
	s := c.service
	overview, statuses := s.overviewWithoutRecords()
	out.AddValue(metrics.BuildInfo, metrics.Labels{s.version, s.cluster.Tag(), overview.State.ClusterID}, 1)
	hasLeader := metrics.Series{Value: metrics.Bool(overview.Leader != "")}
	for _, n := range overview.Nodes {
		for _, p := range n.Record.Problems {
			if p.Kind == gossip.Abstaining {
				hasLeader.Note += " Node " + n.Tag + " abstains: " + p.Text + "."
			}
		}
	}
	out.Add(metrics.ClusterHasLeader, hasLeader)
	out.AddValue(metrics.ClusterIsLeader, metrics.Labels{}, metrics.Bool(overview.Role == raft.Leader))
	out.AddValue(metrics.ClusterTerm, metrics.Labels{}, float64(overview.Term))
	out.AddValue(metrics.ClusterAppliedIndex, metrics.Labels{}, float64(overview.State.Index))
	out.AddHistogram(metrics.ClusterProposalDurationSeconds, metrics.Labels{}, new(s.cluster.ProposalDurations()))

	for _, change := range s.cluster.LeaderChanges(c.lastChange) {
		c.lastChange = change.Seq
		if isUnplanned(change) {
			c.leaderChanges.Value++
			c.leaderChanges.Note = change.String()
		}
	}
	out.Add(metrics.ClusterLeaderChangesTotal, c.leaderChanges)

	var keys, texts []string
	for _, d := range s.cluster.SettingDifferences() {
		keys = append(keys, d.Key)
		texts = append(texts, d.String())
	}
	out.Add(metrics.ClusterSettingsDiffering, metrics.Series{
		Value: float64(len(slices.Compact(keys))), Note: strings.Join(texts, "; "),
	})
	c.readPeers(out, &overview, statuses)
	s.readAvailability(out, &overview)
	if err := s.cluster.LogError(); err != nil {
		out.Add(metrics.ClusterLogStuck, metrics.Series{Value: 1, Note: err.Error()})
	}
}

// isUnplanned reports whether change is an election that a failure has caused.
func isUnplanned(change cluster.LeaderChange) bool {
	planned := []raft.Reason{"", raft.FirstContact, raft.Reconnected, raft.LeadershipTransfer, raft.ElectionRequested}
	return change.Leader != "" && !slices.Contains(planned, change.Reason)
}

func (c *clusterSource) readPeers(out *metrics.Snapshot, overview *ClusterOverview, statuses []cluster.PeerStatus) {
	unreachable := c.service.cluster.UnreachableNodes()
	clocks := map[string]peerClock{}
	for i, peer := range overview.Nodes {
		if peer.Tag == c.service.cluster.Tag() {
			continue
		}
		labels := metrics.Labels{peer.Tag}
		// A value lasts until the next snapshot, so it must not outlast the timeout.
		isUp := c.service.now().Add(sampler.Interval).Sub(peer.LastReport) < overview.silenceMax()
		out.AddValue(metrics.PeerUp, labels, metrics.Bool(isUp))
		out.Add(metrics.PeerLinkUp, metrics.Series{
			Labels: labels,
			Value:  metrics.Bool(isUp && unreachable[peer.Tag] == nil),
			Note:   overview.State.Nodes[i].Address,
		})
		if !peer.Responsive {
			continue
		}
		status := statuses[slices.IndexFunc(statuses, func(s cluster.PeerStatus) bool { return s.Tag == peer.Tag })]
		if publishedAt, ok := gossip.DecodePublishedAt(status.Payload); ok {
			clock := c.clocks[peer.Tag]
			out.AddValue(metrics.PeerClockOffsetSeconds, labels, clock.observe(publishedAt, status.At).Seconds())
			clocks[peer.Tag] = clock
		}
	}
	c.clocks = clocks
}

// peerClock estimates how far the clock of a peer is ahead. A delay in the network makes the clock
// seem to be behind, so the largest of the recent offsets is the best estimate.
type peerClock struct {
	lastReport time.Time
	offsets    []time.Duration
}

// observe takes the time of a report by both clocks, and returns the estimate.
func (c *peerClock) observe(remote, local time.Time) time.Duration {
	if len(c.offsets) == 0 || !remote.Equal(c.lastReport) {
		c.lastReport = remote
		c.offsets = append(c.offsets[max(0, len(c.offsets)+1-clockOffsetsMax):], remote.Sub(local))
	}
	return slices.Max(c.offsets).Round(time.Millisecond)
}
