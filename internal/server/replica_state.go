package server

import (
	"cmp"
	"errors"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
)

var errIncomplete = fault.Errorf(fault.Unavailable,
	"it lacks acknowledged writes, and refuses requests until another replica has sent them")

// state returns the state of a settled replica without waiting. A database that is closed on purpose
// counts as serving.
func (r *localReplica) state(s *Server) replica.State {
	if r.DB == nil {
		if discarding, ok := errors.AsType[*replica.NotServingError](r.err); ok {
			return discarding.State
		}
		if _, failed := errors.AsType[*replica.LoadError](r.err); failed {
			return failedState(r.err)
		}
		return replica.State{Condition: replica.Serving}
	}
	if err := cmp.Or(r.Damage.Err(), r.DB.Failed()); err != nil {
		return failedState(err)
	}
	if err := r.DB.LastRefusal(); err != nil && storage.IsDiskFull(err) {
		return failedState(err)
	}
	if err := s.cluster.LogError(); err != nil && r.DB.IsStrict() {
		return replica.State{Condition: replica.Stuck, Cause: err}
	}
	if err := r.Refill.Err(); err != nil {
		return replica.State{Condition: replica.Behind, Cause: err}
	}
	if r.strict.IsIncomplete() {
		return replica.State{Condition: replica.Behind, Cause: errIncomplete}
	}
	return replica.State{Condition: replica.Serving}
}

func failedState(err error) replica.State {
	if fault.Of(err) == fault.Corrupt {
		return replica.State{Condition: replica.Damaged, Cause: err}
	}
	return replica.State{Condition: replica.Stuck, Cause: err}
}

// CheckServing returns an error if clients should use another replica of a database, and otherwise nil. A
// replica that is not serving keeps its clients if no other one is, unless it has discarded its data.
func (s *Server) CheckServing(name string) *replica.NotServingError {
	r, ok := s.replicas.Load().find(name)
	if !ok {
		return nil
	}
	return r.checkServing(s)
}

func (r *localReplica) checkServing(s *Server) *replica.NotServingError {
	if !r.isSettled() {
		return nil
	}
	state := r.state(s)
	if state.Condition == replica.Serving || !r.Refill.IsAfterDamage() && !r.hasServingPeer(s, state.Condition) {
		return nil
	}
	if err := r.Refill.Err(); err != nil && state.Condition == replica.Stuck { // A stuck replica may serve reads.
		state = replica.State{Condition: replica.Behind, Cause: err}
	}
	return &replica.NotServingError{Name: r.Record.Name, State: state}
}

// ShouldFailOver reports whether a request that has failed on this node's disk with err should go to
// another replica. The replica that returned err may have been replaced since, to be filled again.
func (s *Server) ShouldFailOver(name string, err error) bool {
	r, ok := s.replicas.Load().find(name)
	if !ok {
		return false
	}
	if (!r.isSettled() || errors.As(err, new(*replica.LoadError))) && r.hasServingPeer(s, failedState(err).Condition) {
		return true
	}
	return r.checkServing(s) != nil
}

// hasServingPeer reports whether another member has recently reported no problem with the database. A node
// that has just started on damaged files assumes that of the members that it has not heard from.
func (r *localReplica) hasServingPeer(s *Server, own replica.Condition) bool {
	record, peers := r.LatestRecord(), s.cluster.PeerStatuses()
	return slices.ContainsFunc(record.Topology.Members, func(tag string) bool {
		if tag == s.NodeTag() {
			return false
		}
		i := slices.IndexFunc(peers, func(peer cluster.PeerStatus) bool { return peer.Tag == tag })
		if i < 0 {
			return own == replica.Damaged && s.now().Sub(s.startedAt) <= peerReportAgeMax
		}
		peer := peers[i]
		if s.now().Sub(peer.At) > peerReportAgeMax {
			return false
		}
		stopsDatabase := func(p gossip.Problem) bool { return p.Stops(record.Name) }
		return !slices.ContainsFunc(gossip.DecodeProblems(peer.Payload).Problems, stopsDatabase)
	})
}

func (n serviceNode) ReplicaProblems() []gossip.Problem {
	var list []gossip.Problem
	for r := range n.replicas.Load().settledReplicas() {
		state := r.state(n.Server)
		add := func(kind gossip.ProblemKind) {
			list = append(list, gossip.Problem{Kind: kind, Database: r.Record.Name, Text: state.Cause.Error()})
		}
		switch {
		case state.Condition == replica.Serving:
		case state.Condition == replica.Behind:
			add(gossip.Incomplete)
		case r.DB == nil:
			add(gossip.DatabaseFailed)
		case r.DB.Failed() != nil: // The monitor reports a database that takes no writes.
		case state.Condition == replica.Damaged:
			add(gossip.Damaged)
		case r.DB.LastRefusal() == nil:
			add(gossip.LogStuck)
		}
	}
	return list
}
