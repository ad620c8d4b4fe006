package raftstore

import (
	"encoding/json"
	"fmt"

	"github.com/rookerydb/rookery/internal/storage"
)

// Refusals lists the members that refuse this node's connections. The list no longer applies once
// the node has another Raft ID or its cluster was recovered.
type Refusals struct {
	RaftID     uint64 // this node's Raft ID
	Recoveries int    // how many times the cluster had been recovered after losing its majority
	// NewestVersion is the highest cluster version (see version.go in package state) that this
	// node's build supported when it was refused. Once the node runs a build whose highest version
	// differs, refusals with the cause RefusedOutdatedBuild no longer apply.
	NewestVersion int
	Peers         []Refusal
}

// Refusal is one member's refusal of this node. Cause classifies it, and Reason and Remedy are
// texts for the operator.
type Refusal struct {
	RaftID uint64 // the refusing member's Raft ID
	Cause  RefusalCause
	Reason string
	Remedy string `json:",omitempty"`
}

// RefusalCause classifies a Refusal.
type RefusalCause string

// The causes of refusals.
const (
	RefusedCopy           RefusalCause = "Copied"   // the data directory is a copy
	RefusedRemoved        RefusalCause = "Removed"  // the node was removed from the cluster
	RefusedMissedRecovery RefusalCause = "Behind"   // the cluster was recovered without the node
	RefusedOutdatedBuild  RefusalCause = "Outdated" // the node's build does not support the cluster's current version
	RefusedOther          RefusalCause = "Other"    // anything else, such as an expired certificate
)

// Refusals returns the refusals that SaveRefusals has stored, or the zero value.
func (s *Store) Refusals() (r Refusals, err error) {
	err = s.env.View(func(tx *storage.ReadTx) error {
		b, ok, err := stateValue(tx, refusalsKey)
		if err != nil || !ok {
			return err
		}
		if err := json.Unmarshal(b, &r); err != nil {
			return &CorruptError{What: "refusals by other nodes", Reason: err.Error()}
		}
		return nil
	})
	return r, err
}

// SaveRefusals durably replaces the refusals in the environment of a Store. It is not a method of
// Store, which belongs to the Raft loop, because a refused node's Raft loop may have ended.
func SaveRefusals(env *storage.Env, r Refusals) error {
	text, err := json.Marshal(r)
	if err == nil {
		err = env.Update(func(tx *storage.WriteTx) error { return putState(tx, refusalsKey, text) })
	}
	if err != nil {
		return fmt.Errorf("write refusals by other nodes: %w", err)
	}
	return nil
}
