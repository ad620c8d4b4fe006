package monitor

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/replica"
)

// readAvailability adds the databases that cannot serve because nodes are down, whether or not this node
// has a replica. out must already have the series of metrics.PeerUp.
func (s *Service) readAvailability(out *metrics.Snapshot, overview *ClusterOverview) {
	var down []string
	for _, peer := range out.Series[metrics.PeerUp] {
		if peer.Value == 0 {
			down = append(down, peer.Labels[0])
		}
	}
	if len(down) == 0 {
		return
	}
	for d := range overview.State.Databases() {
		if outage := s.describeOutage(d, down, overview.Leader != ""); outage != "" {
			out.Add(metrics.DatabaseUnavailable, metrics.Series{Labels: metrics.Labels{d.Name}, Value: 1, Note: outage})
		}
	}
}

// describeOutage returns a verb phrase that says what a database cannot do, or "".
func (s *Service) describeOutage(d *state.Database, down []string, hasLeader bool) string {
	nodes := replica.ConfirmingNodes(&d.Topology)
	missing := slices.DeleteFunc(slices.Sorted(slices.Values(nodes)), func(tag string) bool { return !slices.Contains(down, tag) })
	cause := " without node " + strings.Join(missing, " or ")
	switch {
	case d.Disabled || len(nodes) == 0:
	case len(missing) == len(nodes):
		return "can be neither read nor written" + cause
	case d.IsStrict() && !hasLeader:
		return "is strict, and can be neither read nor written without a majority of the cluster"
	case !d.IsStrict() && 2*len(missing) >= len(nodes) && s.node.GroupQuorum(d).WaitForMajority:
		return "cannot confirm writes by a majority" + cause
	}
	return ""
}
