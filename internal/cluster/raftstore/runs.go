package raftstore

import (
	"encoding/json"
	"fmt"

	"github.com/rookerydb/rookery/internal/storage"
)

// Incarnation identifies one start of a node.
type Run struct {
	Starts uint64 // number of starts, including this one
	Number uint32 // random
}

// Incarnations returns the last incarnation that this node has seen of each peer, by Raft ID.
func (s *Store) Runs() (runs map[uint64]Run, err error) {
	runs = map[uint64]Run{}
	err = s.env.View(func(tx *storage.ReadTx) error {
		b, ok, err := stateValue(tx, runsKey)
		if err != nil || !ok {
			return err
		}
		if err := json.Unmarshal(b, &runs); err != nil {
			return &CorruptError{What: "starts of other nodes", Why: err.Error()}
		}
		return nil
	})
	return runs, err
}

// SaveIncarnations durably replaces the map that Incarnations returns.
func (s *Store) SaveRuns(runs map[uint64]Run) error {
	text, err := json.Marshal(runs)
	if err != nil {
		return fmt.Errorf("write the start of a node: %w", err)
	}
	if err := s.env.Update(func(tx *storage.WriteTx) error { return putState(tx, runsKey, text) }); err != nil {
		return fmt.Errorf("write the start of a node: %w", err)
	}
	return nil
}
