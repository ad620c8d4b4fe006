package replication

import (
	"context"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/database"
)

// A tombstone is removed when the known vector of every replica covers all entries of its change
// vector. The entries of cluster-wide transactions, which have the tags RAFT and TRXN, belong to no
// replica, so no replica can report them as its own writes. They enter the known vector in three
// steps:
//
//	1. The cluster's log shows that every replica has applied the transactions up to a Raft index.
//	2. Each replica then sends its remaining changes, and puts that index into
//	   batchHeader.Transactions of the last batch.
//	3. Once a replica has such a batch from all the others, it adds the lowest of their indexes to
//	   its known vector.
//
// A replica cannot add a transaction as soon as it has applied it, because the result depends on
// what the replica held. For example, a delete leaves no tombstone on a replica that had not
// received the document yet, and that replica still needs the tombstone from another replica.

// SetAppliedTransactions records that every replica has applied the cluster-wide transactions that
// v covers. It must not be called before the cluster version has reached state.DurabilityVersion.
func (s *Set) SetAppliedTransactions(v changevector.Vector) {
	text := v.String()
	s.mu.Lock()
	defer s.mu.Unlock()
	if text == s.appliedTxVector {
		return
	}
	s.appliedTxVector = text
	close(s.knownChanged)
	s.knownChanged = make(chan struct{})
}

func (s *Set) appliedTransactions() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.appliedTxVector
}

// learnTransactions records that another replica has sent all changes made by the cluster-wide
// transactions in vectorText. It then adds to the known vector the transactions for which all other
// replicas have done so (step 3 at the top of the file). known is this replica's current known
// vector.
func (s *Set) learnTransactions(ctx context.Context, replica, vectorText string, known changevector.Vector) error {
	sent, err := parseVector(vectorText)
	if err != nil || len(sent) == 0 {
		return err
	}
	s.mu.Lock()
	s.peerTransactions[replica] = sent
	for _, l := range s.links {
		sent = changevector.Intersect(sent, s.peerTransactions[l.member.ReplicaID])
	}
	s.mu.Unlock()
	if changevector.ContainsLocalWrites(known, sent) {
		return nil
	}
	if err := s.opts.DB.Do(ctx, &database.AdvanceKnown{Vector: sent}); err != nil {
		return err
	}
	s.mu.Lock()
	close(s.knownChanged) // wake the sessions, so that they send the new known vector
	s.knownChanged = make(chan struct{})
	s.mu.Unlock()
	return s.refreshSettled(ctx)
}
