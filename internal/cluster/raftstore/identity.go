package raftstore

import (
	"encoding/json"
	"fmt"

	"github.com/rookerydb/rookery/internal/storage"
)

// Identity identifies this node in its cluster. It is stored with the log, because a vote is bound
// to the node that cast it.
type Identity struct {
	Tag    string // the node's name in change vectors and topologies
	RaftID uint64 // the node's ID in the Raft library; never 0
	// Instance is a GUID that identifies the node's data directory. It stays the same when the node
	// joins another cluster. It is empty in data of older versions.
	Instance string `json:",omitempty"`
	// ClusterID is the cluster that the node has joined. The node knows nothing else about that
	// cluster until it receives a snapshot. It is empty for a node that bootstrapped its own
	// cluster.
	ClusterID string `json:",omitempty"`
	// Recoveries has one ID for each recovery of the joined cluster from the loss of its majority.
	// Like ClusterID, it is used until the node receives its first snapshot.
	Recoveries []string `json:",omitempty"`
	// Starts counts the node's incarnations. An incarnation is a start of the node with networking
	// enabled. Runs has a random number for each of the latest incarnations, oldest first. Peers
	// use both to detect a copy of the data directory (see incarnations.go in package cluster).
	Starts uint64   `json:",omitempty"`
	Runs   []uint32 `json:",omitempty"`
	// Former reports that the databases in the data directory date from before the node joined.
	// They must be moved aside before any database is opened.
	Former bool `json:",omitempty"`
}

// Identity returns this node's identity. ok is false if none is stored.
func (s *Store) Identity() (id Identity, ok bool) { return s.identity, s.identity.RaftID != 0 }

func (s *Store) putIdentity(tx *storage.WriteTx, id Identity) error {
	encoded, err := json.Marshal(id)
	if err != nil {
		return fmt.Errorf("write identity: %w", err)
	}
	s.identity = id
	return putState(tx, identityKey, encoded)
}

func decodeIdentity(b []byte) (id Identity, err error) {
	if err := json.Unmarshal(b, &id); err != nil {
		return id, &CorruptError{What: "identity", Reason: err.Error()}
	}
	if id.RaftID == 0 || id.Tag == "" {
		return id, &CorruptError{What: "identity", Reason: "lacks the tag or the Raft ID"}
	}
	return id, nil
}
