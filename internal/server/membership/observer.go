package membership

import (
	"context"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/cluster/observer"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// checksPerElectionTimeout is how many times per election timeout the leader checks for
// unresponsive nodes.
const checksPerElectionTimeout = 5

// observerLoop holds the state of RunObserver, which runs the cluster observer while this node is
// the leader.
type observerLoop struct {
	service *Service
	// tag of the last known leader; a new detector receives it as the former leader
	leader         string
	term           uint64                    // the Raft term for which detector was created
	detector       *observer.FailureDetector // nil unless this node is the leader
	lastDecisionAt time.Time                 // when decideGroups last ran
	decideSoon     bool                      // a database group is changing, so decideGroups runs at the next tick
	// reports caches the decoded health reports, by node tag.
	reports map[string]cachedReport
}

// cachedReport is the decoded health report of a node. The cache avoids decoding a report twice.
type cachedReport struct {
	receivedAt time.Time
	record     *gossip.Record
}

// RunObserver runs the cluster observer whenever this node is the leader, until ctx ends.
//
// It normally calls observerLoop.step at each tick of a timer. While the cluster version is below
// state.ObserverVersion, or the cluster has a single node, it instead sleeps until the cluster's
// state changes. A single node that is still marked as away (not responding) keeps ticking, because
// the observer has to remove that mark.
func (s *Service) RunObserver(ctx context.Context) {
	o := observerLoop{service: s}
	ticker := time.NewTicker(s.config.Cluster.ElectionTimeout / checksPerElectionTimeout)
	defer ticker.Stop()
	for {
		st, changed := s.cluster.Changed()
		ticks := ticker.C
		if st.ClusterVersion() < state.ObserverVersion || len(st.Nodes) == 1 && !st.Nodes[0].IsAway() {
			o.detector, ticks = nil, nil
		} else {
			o.step(ctx, st)
			changed = nil
		}
		select {
		case <-ticks:
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// ObserverOptions returns the timeouts and limits that the observer uses on this node.
func (s *Service) ObserverOptions() observer.Options {
	c := s.config.Cluster
	return observer.Options{
		ElectionTimeout: c.ElectionTimeout, SuspectAfter: c.Observer.SuspectAfter, Stabilization: c.Observer.Stabilization,
		RotateAfter: c.Observer.RotateAfter, RehabAfter: c.Observer.RehabAfter, ReplaceAfter: c.Observer.ReplaceAfter,
		DistanceMax: c.Observer.DistanceMax, HardDelete: c.Observer.HardDelete,
	}
}

// step runs one iteration of the observer, and does nothing on a follower. It first proposes the
// commands of the failure detector, which mark nodes as away or back. If there are none, it calls
// decideGroups when that is due.
func (o *observerLoop) step(ctx context.Context, st *state.State) {
	s := o.service
	leadership, now := s.cluster.Leadership(), s.now()
	if leadership.Role != raft.Leader {
		o.detector, o.reports = nil, nil
	} else if o.detector == nil || o.term != leadership.Term {
		o.detector, o.term = observer.NewFailureDetector(s.ObserverOptions(), now, o.leader), leadership.Term
	}
	if leadership.Leader != "" {
		o.leader = leadership.Leader
	}
	if o.detector == nil {
		return
	}
	commands := o.detector.Check(st, now, func(id uint64) time.Time {
		if id == s.cluster.RaftID() {
			return now
		}
		return s.cluster.LastContact(id)
	})
	for _, cmd := range commands {
		if !o.propose(ctx, cmd) {
			return
		}
		o.decideSoon = true
	}
	if len(commands) == 0 && (o.decideSoon || now.Sub(o.lastDecisionAt) >= s.config.Cluster.Observer.DecisionInterval) {
		o.decideGroups(ctx, st, now)
	}
}

// decideGroups proposes the next change for each database group that needs one. It sets decideSoon
// if it has committed a change, or if a replica is catching up and the observer is not suspended,
// so that the next step follows without delay.
func (o *observerLoop) decideGroups(ctx context.Context, st *state.State, now time.Time) {
	reports := o.recentReports(now)
	changes := observer.Decide(o.detector.View(st, reports), o.service.ObserverOptions())
	o.lastDecisionAt, o.decideSoon = now, len(changes) > 0 && o.propose(ctx, state.Regroup{Term: o.term, Changes: changes})
	for _, r := range reports {
		o.decideSoon = o.decideSoon || len(r.CatchingUp) > 0 && !st.ObserverSuspended()
	}
}

// recentReports returns the health reports that are recent enough for the observer to use, by node
// tag.
func (o *observerLoop) recentReports(now time.Time) map[string]*gossip.Record {
	recent, cache := map[string]*gossip.Record{}, map[string]cachedReport{}
	for _, status := range o.service.cluster.PeerStatuses() {
		if now.Sub(status.At) > o.service.ObserverOptions().ReportAgeMax() {
			continue
		}
		r := o.reports[status.Tag]
		if !r.receivedAt.Equal(status.At) {
			record, err := gossip.DecodeRecord(status.Payload)
			if err != nil {
				continue // the cluster status shows the error
			}
			r = cachedReport{receivedAt: status.At, record: &record}
		}
		recent[status.Tag], cache[status.Tag] = r.record, r
	}
	o.reports = cache
	return recent
}

// propose proposes a decision of the observer, logs it, and reports whether it was committed. It
// gives up after two election timeouts: if this node has lost its leadership, the new leader
// decides from its own observations.
func (o *observerLoop) propose(ctx context.Context, cmd state.Command) bool {
	s := o.service
	proposeCtx, cancel := context.WithTimeout(ctx, 2*s.config.Cluster.ElectionTimeout)
	defer cancel()
	result, err := s.cluster.Propose(proposeCtx, cluster.Proposal{Command: cmd})
	if err != nil {
		s.log.Debug("observer decision was not confirmed", "command", cmd.Type(), "err", err)
		return false
	}
	decisions := s.cluster.State().Decisions()
	for _, d := range slices.DeleteFunc(slices.Clone(decisions), func(d state.Decision) bool { return d.Index != result.Index }) {
		s.log.Info("observer decision committed", "decision", d.Text())
	}
	return true
}
