package runs

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/btree"
)

// Create starts a sort, which exists until Merge has finished it.
func Create(tx *storage.WriteTx) error {
	invariant.Assert(!Exists(tx), "the environment already has a sort")
	tree, err := tx.WriteTree(treeName)
	if err != nil {
		return err
	}
	return tree.Put([]byte(stateKey), appendState(nil, mergeState{}))
}

// Exists reports whether tx has an unfinished sort.
func Exists(tx storage.Tx) bool {
	_, ok := tx.Tree(treeName)
	return ok
}

// IsMerging reports whether Merge has been called for the sort in tx. No runs can be added then.
func IsMerging(tx storage.Tx) (bool, error) {
	tree, _ := tx.Tree(treeName)
	state, err := loadState(tree)
	return state.hasStarted(), err
}

// A Writer adds records to a sort, within one transaction.
type Writer struct {
	tree        *btree.Tree
	run         runID
	nextSegment uint32
	segment     []byte // the records that are not stored yet
	lastKey     []byte
}

// NewWriter returns a Writer that starts a new run. The caller must call Flush before it commits tx
// or creates another Writer.
func NewWriter(tx *storage.WriteTx) (*Writer, error) {
	isMerging, err := IsMerging(tx)
	if err != nil {
		return nil, err
	}
	invariant.Assert(!isMerging, "a run is added during the merge")
	tree, err := tx.WriteTree(treeName)
	if err != nil {
		return nil, err
	}
	var last runID
	cursor := tree.View().Cursor()
	if cursor.Last() && string(cursor.Key()) != stateKey {
		if last, _, err = decodeSegmentKey(cursor.Key()); err != nil {
			return nil, err
		}
	}
	return &Writer{tree: tree, run: last + runIDStep}, cursor.Err()
}

// Add copies a record, whose key must not be empty. Keys should ascend, because any other key
// starts a new run.
func (w *Writer) Add(key, value []byte) error {
	if bytes.Compare(key, w.lastKey) <= 0 {
		if err := w.Flush(); err != nil {
			return err
		}
		w.run += runIDStep
		w.nextSegment = 0
	}
	if size := len(w.segment); size > 0 {
		w.segment = appendRecord(w.segment, w.lastKey, key, value)
		if len(w.segment) > SegmentBytes {
			w.segment = w.segment[:size]
			if err := w.Flush(); err != nil {
				return err
			}
		}
	}
	if len(w.segment) == 0 {
		w.segment = appendRecord(w.segment, nil, key, value)
	}
	w.lastKey = append(w.lastKey[:0], key...)
	return nil
}

// Flush stores the buffered records as a segment.
func (w *Writer) Flush() error {
	if len(w.segment) == 0 {
		return nil
	}
	err := w.tree.Put(appendSegmentKey(nil, w.run, w.nextSegment), w.segment)
	w.segment = w.segment[:0]
	w.nextSegment++
	return err
}
