package raftstore

import (
	"encoding/json"
	"fmt"

	"github.com/rookerydb/rookery/internal/storage"
)

// Incarnation identifies one start of a node. Peers remember it to detect a copy of the node's data
// directory (see incarnations.go in package cluster).
type Incarnation struct {
	Starts uint64 // number of starts, including this one
	Number uint32 // drawn at random at this start, so a copy with the same Starts has another Number
}

// Incarnations returns the last incarnation that this node has seen of each peer, by Raft ID.
func (s *Store) Incarnations() (incarnations map[uint64]Incarnation, err error) {
	incarnations = map[uint64]Incarnation{}
	err = s.env.View(func(tx *storage.ReadTx) error {
		b, ok, err := stateValue(tx, incarnationsKey)
		if err != nil || !ok {
			return err
		}
		if err := json.Unmarshal(b, &incarnations); err != nil {
			return &CorruptError{What: "incarnations of other nodes", Reason: err.Error()}
		}
		return nil
	})
	return incarnations, err
}

// SaveIncarnations durably replaces the map that Incarnations returns.
func (s *Store) SaveIncarnations(incarnations map[uint64]Incarnation) error {
	text, err := json.Marshal(incarnations)
	if err != nil {
		return fmt.Errorf("write node incarnations: %w", err)
	}
	if err := s.env.Update(func(tx *storage.WriteTx) error { return putState(tx, incarnationsKey, text) }); err != nil {
		return fmt.Errorf("write node incarnations: %w", err)
	}
	return nil
}
