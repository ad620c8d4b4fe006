package membership

import (
	"context"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/observer"
	"github.com/rookerydb/rookery/internal/cluster/peers"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// checksPerElectionTimeout is how many times per election timeout the leader checks for
// unresponsive nodes.
const looksPerElection = 5

// observerLoop holds the state of RunObserver, which runs the cluster observer while this node is
// the leader.
type observing struct {
	service *Service
	leader  string          // tag of the last known leader
	term    uint64          // the Raft term for which detector was created
	watch   *observer.Watch // nil unless this node is the leader
	judged  time.Time       // when decideGroups last ran
	hurry   bool            // a database group is changing, so decideGroups runs at the next tick
	reports map[string]report
}

// cachedReport is the decoded health report of a node. The cache avoids decoding a report twice.
type report struct {
	at     time.Time
	record *peers.Record
}

// RunObserver runs the cluster observer whenever this node is the leader, until ctx ends.
func (s *Service) RunObserver(ctx context.Context) {
	o := observing{service: s}
	tick := time.NewTicker(s.config.Cluster.ElectionTimeout / looksPerElection)
	defer tick.Stop()
	for {
		now, changed := s.cluster.Changed()
		ticks := tick.C
		if now.ClusterVersion() < state.ObserverVersion || len(now.Nodes) == 1 && !now.Nodes[0].IsAway() {
			o.watch, ticks = nil, nil
		} else {
			o.look(ctx, now)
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
func (o *observing) look(ctx context.Context, decided *state.State) {
	s := o.service
	lead, now := s.cluster.Leadership(), s.now()
	if lead.Role != raft.Leader {
		o.watch, o.reports = nil, nil
	} else if o.watch == nil || o.term != lead.Term {
		o.watch, o.term = observer.NewWatch(s.ObserverOptions(), now, o.leader), lead.Term
	}
	if lead.Leader != "" {
		o.leader = lead.Leader
	}
	if o.watch == nil {
		return
	}
	presence := o.watch.Look(decided, now, func(id uint64) time.Time {
		if id == s.cluster.RaftID() {
			return now
		}
		return s.cluster.LastHeard(id)
	})
	for _, cmd := range presence {
		if !o.propose(ctx, cmd) {
			return
		}
		o.hurry = true
	}
	if len(presence) == 0 && (o.hurry || now.Sub(o.judged) >= s.config.Cluster.Observer.DecideEvery) {
		o.judge(ctx, decided, now)
	}
}

// decideGroups proposes the next change for each database group that needs one.
func (o *observing) judge(ctx context.Context, decided *state.State, now time.Time) {
	reports := o.recentReports(now)
	changes := observer.Decide(o.watch.View(decided, reports), o.service.ObserverOptions())
	o.judged, o.hurry = now, len(changes) > 0 && o.propose(ctx, state.Regroup{Term: o.term, Changes: changes})
	for _, r := range reports {
		o.hurry = o.hurry || len(r.CatchingUp) > 0 && !decided.ObserverSuspended()
	}
}

// recentReports returns the health reports that are recent enough for the observer to use, by node
// tag.
func (o *observing) recentReports(now time.Time) map[string]*peers.Record {
	recent, read := map[string]*peers.Record{}, map[string]report{}
	for _, told := range o.service.cluster.Told() {
		if now.Sub(told.At) > o.service.ObserverOptions().ReportAgeMax() {
			continue
		}
		r := o.reports[told.Tag]
		if !r.at.Equal(told.At) {
			record, err := peers.DecodeRecord(told.Text)
			if err != nil {
				continue // the cluster status shows the error
			}
			r = report{at: told.At, record: &record}
		}
		recent[told.Tag], read[told.Tag] = r.record, r
	}
	o.reports = read
	return recent
}

// propose proposes a decision of the observer, logs it, and reports whether it was committed. It
// does not wait for a new leader, which makes its own observations.
func (o *observing) propose(ctx context.Context, cmd state.Command) bool {
	s := o.service
	bounded, cancel := context.WithTimeout(ctx, 2*s.config.Cluster.ElectionTimeout)
	defer cancel()
	result, err := s.cluster.Propose(bounded, cluster.Proposal{Command: cmd})
	if err != nil {
		s.log.Debug("observer decision was not confirmed", "command", cmd.Type(), "err", err)
		return false
	}
	list := s.cluster.State().Decisions()
	for _, d := range slices.DeleteFunc(slices.Clone(list), func(d state.Decision) bool { return d.Index != result.Index }) {
		s.log.Info("observer decision committed", "decision", d.Text())
	}
	return true
}
