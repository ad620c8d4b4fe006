package values

import (
	"encoding/binary"
	"errors"
	"fmt"
	"iter"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// A node that needs compacted log entries receives a snapshot instead, which includes the whole
// value store in chunks. The store consists of structures: its trees and tables. The receiver
// stages the chunks next to its own data, in structures whose names start with stagingPrefix. The
// transaction that installs the Raft snapshot swaps them in (Store.Install), so no reader ever sees
// a partial snapshot.
//
// A chunk is a sequence of records. A record is the number of its structure (1 byte), followed by
// its fields, each preceded by its length as a uvarint. A record of a tree has two fields, the key
// and the value. A record of a table has the fields of a row.

// stagingPrefix is the name prefix of the structures that hold a snapshot until it is installed.
const stagingPrefix = "incoming/"

// snapshotTrees lists the trees of a snapshot. Their order is part of the wire format, so new trees
// go at the end.
var snapshotTrees = [...]string{
	expiryTree, identitiesTree, countsTree, requestsTree, requestOrderTree, droppedTree, transactionProgressTree, valuesTree,
	strictLogsTree,
}

// The structure numbers of the tables. The number of a tree is its index in snapshotTrees.
const (
	exchangeRecord    = 64
	transactionRecord = 65
)

// Snapshot is a consistent view of the whole store.
type Snapshot struct {
	tx    *storage.ReadTx
	store *Store
}

// Snapshot returns a snapshot of the store's current contents. The caller must close it.
func (s *Store) Snapshot() (*Snapshot, error) {
	tx, err := s.env.Read()
	if err != nil {
		return nil, fmt.Errorf("open a snapshot of values: %w", err)
	}
	return &Snapshot{tx: tx, store: s}, nil
}

// Close releases the snapshot.
func (s *Snapshot) Close() { s.tx.Close() }

// Chunks yields the contents of the snapshot in chunks of about chunkBytes. Each chunk is valid
// until the next one. The sequence stops at the first error.
func (s *Snapshot) Chunks() iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		var chunk []byte
		for record, err := range s.records() {
			if err != nil {
				yield(nil, err)
				return
			}
			if len(chunk) > 0 && len(chunk)+len(record) > chunkBytes {
				if !yield(chunk, nil) {
					return
				}
				chunk = chunk[:0]
			}
			chunk = append(chunk, record...)
		}
		if len(chunk) > 0 {
			yield(chunk, nil)
		}
	}
}

// records yields an encoded record for each entry of the trees, and then for each row of the
// tables. Each record is valid until the next one.
func (s *Snapshot) records() iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		var record []byte
		for i, name := range snapshotTrees {
			view, ok := s.tx.Tree(name)
			if !ok {
				continue
			}
			c := view.Cursor()
			for ok := c.First(); ok; ok = c.Next() {
				record = appendField(appendField(append(record[:0], byte(i)), c.Key()), c.Value())
				if !yield(record, nil) {
					return
				}
			}
			if err := c.Err(); err != nil {
				yield(nil, err)
				return
			}
		}
		for _, t := range []struct {
			number byte
			*table.Table
		}{{exchangeRecord, newExchangeTable()}, {transactionRecord, newTransactionTable()}} {
			for row, err := range t.Ascend(s.tx, "", nil) {
				if err == nil {
					record = append(record[:0], t.number)
					for i := range row.Fields() {
						record = appendField(record, row.Field(i))
					}
				}
				if !yield(record, err) || err != nil {
					return
				}
			}
		}
	}
}

func appendField(dst, field []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(field))), field...)
}

// DropStaged discards the chunks that have been staged so far.
func (s *Store) DropStaged() error {
	return s.env.Update(func(tx *storage.WriteTx) error {
		for _, name := range structureNames() {
			if err := tx.Drop(stagingPrefix + name); err != nil {
				return err
			}
		}
		return nil
	})
}

// StageChunk stages a chunk of another node's snapshot. It returns a *state.DecodeError for a
// corrupt chunk, or a storage error.
func (s *Store) StageChunk(chunk []byte) error {
	return s.env.Update(func(tx *storage.WriteTx) error {
		tables := map[byte]*table.Table{
			exchangeRecord:    newNamedExchangeTable(stagingPrefix + exchangeTable),
			transactionRecord: newNamedTransactionTable(stagingPrefix + transactionTable),
		}
		fieldCounts := map[byte]int{exchangeRecord: exchangeFields, transactionRecord: transactionFields}
		for len(chunk) > 0 {
			number := chunk[0]
			t, fieldCount := tables[number], 2
			if t != nil {
				fieldCount = fieldCounts[number]
			} else if int(number) >= len(snapshotTrees) {
				return &state.DecodeError{What: "snapshot of values", Cause: fmt.Errorf("unknown structure %d", number)}
			}
			fields, rest, err := decodeFields(chunk[1:], fieldCount)
			if err != nil {
				return err
			}
			if len(fields[0]) == 0 { // In trees and tables alike, the first field is the key.
				return &state.DecodeError{What: "snapshot of values", Cause: errors.New("a record has no key")}
			}
			chunk = rest
			if t != nil {
				err = t.Put(tx, fields)
			} else {
				err = putStaged(tx, stagingPrefix+snapshotTrees[number], fields)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// putStaged stores the record of a tree, whose two fields are the key and the value, in the named
// tree.
func putStaged(tx *storage.WriteTx, name string, fields [][]byte) error {
	tree, err := tx.WriteTree(name)
	if err != nil {
		return err
	}
	return tree.Put(fields[0], fields[1])
}

func decodeFields(b []byte, n int) (fields [][]byte, rest []byte, err error) {
	fields = make([][]byte, n)
	for i := range fields {
		size, used := binary.Uvarint(b)
		if used <= 0 || size > uint64(len(b)-used) {
			return nil, nil, &state.DecodeError{What: "snapshot of values", Cause: errors.New("a record is truncated")}
		}
		fields[i], b = b[used:used+int(size)], b[used+int(size):]
	}
	return fields, b, nil
}

// Clear deletes all values, including staged ones. tx is the transaction that also deletes the log.
func (s *Store) Clear(tx *storage.WriteTx) error {
	for _, name := range structureNames() {
		if err := errors.Join(tx.Drop(name), tx.Drop(stagingPrefix+name)); err != nil {
			return err
		}
	}
	return nil
}

// Install replaces the store's contents with the staged ones. tx is the transaction that installs
// the Raft snapshot. Call Reload after it has committed.
func (s *Store) Install(tx *storage.WriteTx) error {
	for _, name := range structureNames() {
		if err := errors.Join(tx.Drop(name), tx.Rename(stagingPrefix+name, name)); err != nil {
			return err
		}
	}
	return nil
}

// Reload reloads the store's cached state, after Install or Clear has been committed. index is the
// index of the new Raft snapshot.
func (s *Store) Reload(index uint64) error {
	return s.env.View(func(tx *storage.ReadTx) (err error) {
		view, ok := tx.Tree(droppedTree)
		s.hasDroppedDatabases = ok && view.Entries() > 0
		s.tracker.reset(index)
		s.appliedIndex, err = readAppliedIndex(tx)
		return err
	})
}

// structureNames returns the names of all storage structures that make up the store.
func structureNames() []string {
	names := append([]string(nil), snapshotTrees[:]...)
	names = append(names, newExchangeTable().Structures()...)
	return append(names, newTransactionTable().Structures()...)
}
