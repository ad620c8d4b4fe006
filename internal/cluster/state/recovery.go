package state

import "slices"

// epochEntries is the size of an index epoch: an aligned range of Raft log indexes. Each recovery
// from the loss of the majority continues the log in a later epoch. These epochs are unrelated to
// the epochs of replicas, and to the log epochs of package cluster.
//
// Indexes cannot use all 64 bits: the change vector of a cluster-wide transaction's document may
// contain the log index multiplied by 65,536 (see docstore.OrderTag). This size leaves room for
// 16,000 recoveries.
const epochEntries = 1 << 32

// IndexAfterRecovery returns the index at which a recovered log continues, given that it ended at
// lastIndex.
//
// The lost nodes may have committed entries after lastIndex. The indexes of those entries survive
// in change vectors, in ETL destinations (as a Task.Term), in backups and in clients, and all of
// these rely on indexes never being reused. So the log skips at least 2^31 entries, to the start of
// an epoch.
func IndexAfterRecovery(lastIndex uint64) uint64 {
	return EpochStart(lastIndex+epochEntries/2) + epochEntries
}

// EpochStart returns the first index of the index epoch that contains index (see epochEntries).
// Entries of earlier epochs may have been lost in a recovery.
func EpochStart(index uint64) uint64 { return index - index%epochEntries }

// Recover returns the State in which the node with the given tag is the only node, after the
// cluster has lost its majority. recoveryID is a new GUID, which is appended to State.Recoveries.
// Nodes that lack that GUID were left out of the recovery, and are refused until they rejoin. Each
// database that had replicas only on the lost nodes is removed, and is reported in an Outcome. The
// error is a *NodeMissingError.
//
// Recover is not a Command, because there is no majority to commit it.
func (s *State) Recover(e Entry, tag, recoveryID string) (*State, []Outcome, error) {
	i, ok := s.findNode(tag)
	if !ok {
		return nil, nil, &NodeMissingError{Tag: tag}
	}
	next := *s
	next.LastTag, next.TopologyEtag = s.lastTag(), e.Index
	next.Recoveries = append(slices.Clone(s.Recoveries), recoveryID)
	next.Nodes = []Node{s.Nodes[i]}
	next.Nodes[0].Role = Member
	result, outcomes := &next, []Outcome(nil)
	for _, lost := range s.Nodes {
		if lost.Tag == tag {
			continue
		}
		var removed []Outcome
		result, removed = result.withoutReplicas(e, lost.Tag)
		outcomes = append(outcomes, removed...)
	}
	return result.WithIndex(e.Index), outcomes, nil
}

// RecoveryOrder is the result of comparing the recovery histories of two nodes of one cluster.
type RecoveryOrder uint8

// The results of CompareRecoveries.
const (
	// the two nodes have the same history, and so still belong to the same cluster
	RecoveriesEqual RecoveryOrder = iota
	// the first node was left out of a recovery that the second took part in
	RecoveriesBehind
	// the second node was left out of a recovery that the first took part in
	RecoveriesAhead
	RecoveriesDiverged // each was recovered without the other
)

// CompareRecoveries compares the recovery histories a and b of two nodes (see State.Recoveries).
func CompareRecoveries(a, b []string) RecoveryOrder {
	n := min(len(a), len(b))
	switch {
	case !slices.Equal(a[:n], b[:n]):
		return RecoveriesDiverged
	case len(a) < len(b):
		return RecoveriesBehind
	case len(a) > len(b):
		return RecoveriesAhead
	}
	return RecoveriesEqual
}

// withoutReplicas returns s without the replicas on the node with the given tag. A database that is
// left without any replica is removed, and is reported in an Outcome. The Outcome has a Reason
// unless the database was being deleted anyway.
func (s *State) withoutReplicas(e Entry, tag string) (*State, []Outcome) {
	result, outcomes := s, []Outcome(nil)
	for d := range s.AllDatabases() {
		if _, isLeaving := d.Topology.LeavingReplica(tag); !isLeaving && !d.Topology.Has(tag) {
			continue
		}
		remaining := d.withoutNode(e, tag)
		if !remaining.Topology.isEmpty() {
			result = result.withDatabase(remaining)
			continue
		}
		result = result.withoutDatabase(d.Name)
		outcome := Outcome{Name: d.Name, Done: true}
		if d.Deletion == NotDeleting {
			outcome.Reason = "had no replica on another node"
		}
		outcomes = append(outcomes, outcome)
	}
	return result, outcomes
}
