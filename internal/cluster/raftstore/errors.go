package raftstore

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// CorruptError reports stored bytes that this package cannot have written.
type CorruptError struct {
	What   string // "hard state", "entry 17", …
	Reason string
}

func (e *CorruptError) Kind() fault.Kind { return fault.Corrupt }

func (e *CorruptError) Error() string { return fmt.Sprintf("raft log: %s %s", e.What, e.Reason) }
