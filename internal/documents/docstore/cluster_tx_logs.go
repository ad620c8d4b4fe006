package docstore

import (
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/storage"
)

// A Raft index orders only the transactions of one log. A document can also contain transactions
// from other logs: from another cluster, from the source of a restored backup, or from this log
// before all nodes were rolled back. This file orders a new transaction after them
// (docs/internals/adr/0115).
//
// The proposing node adds a timestamp entry to ClusterTx.Base, and every replica copies it into the
// change vector. The entry looks like a transaction of a foreign log whose indexes are Unix
// microseconds. It therefore makes the write new to every other database, even if its Raft index
// was used before, and it dominates the sum by which transactions are ranked (see package version).
// Like every foreign entry, it does not count for the progress of replication within the group.

// timestampMax is the highest etag that external replication accepts.
const timestampMax = 1<<52 - 1

func timestampOf(v changevector.Vector) int64 {
	return v.Etag(changevector.ForeignRaftTag, changevector.TimestampID)
}

// isFromOtherLog reports whether e is a timestamp, or a transaction that the log with the given
// ClusterTx.ID has not delivered.
func isFromOtherLog(e changevector.Entry, clusterTxID string) bool {
	return e.Tag == changevector.ForeignRaftTag || e.Tag == ClusterTxTag && e.DatabaseID != clusterTxID
}

// otherLogEntries returns a new vector with the entries of v for which isFromOtherLog is true.
func otherLogEntries(v changevector.Vector, clusterTxID string) changevector.Vector {
	return slices.DeleteFunc(slices.Clone(v), func(e changevector.Entry) bool { return !isFromOtherLog(e, clusterTxID) })
}

// ClusterTxProposal describes a write that this node is about to propose in a cluster-wide
// transaction.
type ClusterTxProposal struct {
	DocumentID   string
	LoadedVector string // the change vector with which the client loaded the document, if any
	ClusterTxID  string // as in ClusterTx.ID
	At           time.Time
}

// ClusterTxBase returns the ClusterTx.Base for a write: the merge of the stored and the loaded
// change vector. It adds a timestamp if the write may have to be ordered after a transaction of
// another log: if the document has such a transaction, or if mayHaveOtherHistory is true.
func (s *Store) ClusterTxBase(tx storage.Tx, p ClusterTxProposal) (changevector.Vector, error) {
	stored, err := s.currentVector(tx, p.DocumentID)
	if err != nil {
		return nil, err
	}
	// The entries of other logs become part of the stored change vector, so a client must not be
	// able to choose them. An invalid change vector adds nothing.
	loaded, _ := changevector.Parse(p.LoadedVector)
	loaded = slices.DeleteFunc(loaded, func(e changevector.Entry) bool { return isFromOtherLog(e, p.ClusterTxID) })
	base := changevector.Merge(stored, loaded)
	if len(otherLogEntries(stored, p.ClusterTxID)) == 0 {
		if needed, err := s.mayHaveOtherHistory(tx, p.ClusterTxID); err != nil || !needed {
			return base, err
		}
	}
	timestamp := min(max(p.At.UnixMicro(), timestampOf(stored)+1), timestampMax)
	return base.With(changevector.ForeignRaftTag, timestamp, changevector.TimestampID), nil
}

// mayHaveOtherHistory reports whether another database may have transactions on these documents
// that this log lacks. That is the case if the database replicates externally, if it was restored
// from a backup, or if this replica has ever started an epoch, and so may have been rolled back.
func (s *Store) mayHaveOtherHistory(tx storage.Tx, clusterTxID string) (bool, error) {
	if s.Config().HasExternalPeers || s.WriterID() != s.databaseID {
		return true, nil
	}
	st, err := readState(tx)
	if err != nil {
		return false, err
	}
	if len(st.vector) > 0 && !s.isOwnVector(st.vector, s.databaseID) { // another replica has written in these files
		return true, nil
	}
	known, err := loadVector(tx, knownKey)
	return len(otherLogEntries(known, clusterTxID)) > 0, err
}

// commonEntries returns the entries that the write has on every replica, whichever version it
// replaces there: its own entries, and the entries of other logs in Base. The write thus outranks
// every version that its proposer had seen, even on a replica that receives that version later.
func (c *ClusterTx) commonEntries() changevector.Vector {
	var v changevector.Vector
	if c.Base != nil {
		base, _ := changevector.Parse(*c.Base) // ClusterTxBase has produced it
		v = otherLogEntries(base, c.ID)
	}
	v = v.With(ClusterTxTag, c.Index, c.ID)
	if c.Ordinal > 0 {
		v = v.With(OrderTag, c.Index*ClusterTxWritesMax+int64(c.Ordinal), c.ID)
	}
	return v
}
