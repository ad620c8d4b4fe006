package database

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/database/recording"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/storage"
)

// ChangeCounters applies operations to the counters of one document.
type ChangeCounters struct {
	ID  string
	Ops []counter.Op
	Out bundle.CountersResult
}

// Run implements Command.
func (c *ChangeCounters) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.Out, err = store.ChangeCounters(tx, c.ID, c.Ops)
	return err
}

// SizeBytes implements Command.
func (c *ChangeCounters) SizeBytes() int {
	n := len(c.ID)
	for i := range c.Ops {
		n += len(c.Ops[i].Name)
	}
	return n
}

// Traits implements Command.
func (c *ChangeCounters) Traits() Traits {
	for i := range c.Ops {
		if c.Ops[i].Kind != counter.Delete {
			return Ordinary
		}
	}
	return FreesSpace
}

// encodeCounters encodes c for a recording. The first field is the document ID. Each further field
// is one operation: its kind (1 byte), its value (8 bytes) and the counter's name. A command with a
// counter.Merge operation, which carries another replica's data, cannot be replayed, and is
// recorded as recording.Other.
func encodeCounters(c *ChangeCounters) (recording.Kind, [][]byte) {
	fields := make([][]byte, 1, 1+len(c.Ops))
	fields[0] = []byte(c.ID)
	for _, op := range c.Ops {
		if op.Kind == counter.Merge {
			return recording.Other, nil
		}
		if op.Kind == counter.GetAll {
			continue // It changes nothing, and earlier releases cannot replay it.
		}
		field := binary.BigEndian.AppendUint64([]byte{byte(op.Kind)}, uint64(op.Value))
		fields = append(fields, append(field, op.Name...))
	}
	return recording.Counters, fields
}

// decodeCounters reverses encodeCounters.
func decodeCounters(fields [][]byte) (Command, error) {
	const nameOff = 9
	if len(fields) == 0 {
		return nil, &recording.DecodeError{Reason: "counter operations without a document ID"}
	}
	c := &ChangeCounters{ID: string(fields[0]), Ops: make([]counter.Op, 0, len(fields)-1)}
	for _, f := range fields[1:] {
		if len(f) < nameOff || counter.OpKind(f[0]) >= counter.Merge {
			return nil, &recording.DecodeError{Reason: "a counter operation cannot be replayed"}
		}
		c.Ops = append(c.Ops, counter.Op{
			Kind: counter.OpKind(f[0]), Value: int64(binary.BigEndian.Uint64(f[1:])), Name: string(f[nameOff:]),
		})
	}
	return c, nil
}
