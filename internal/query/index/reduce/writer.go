package reduce

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/query/index/pacing"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/btree"
)

// Writer is the common part of RowWriter and TotalsWriter. It buffers the contributions of
// documents to groups and writes them in batches. It is not safe for concurrent use.
type Writer struct {
	aggregator aggregator
	documents  []document
	rows       []row
	data       arena
	groups     groupTable
	batchBytes int
	store      store         // valid during Flush
	meter      *pacing.Meter // may be nil
	// transition is set while the batch is one of its steps, and partial while Flush replaces the
	// document that the step changes only in part.
	transition, partial *Transition
	// scratch holds reusable buffers. key and value hold a B+tree entry to write, and groups holds
	// a copy of one record from groupsTree.
	scratch struct{ key, value, groups []byte }
}

// aggregator is the strategy by which the state of groups is maintained. It identifies a group by
// its index in Writer.groups.
type aggregator interface {
	// replace records that the document with the given number now contributes data to a group, in
	// place of the contribution old. data is nil if the document no longer contributes. old is
	// empty if the document did not contribute before, or if needsOldData is false.
	replace(group int, document uint64, old, data []byte) error
	// finish applies the recorded changes to r, the record of a group, and reports whether the
	// group still has rows. reduceErr is an error of the reduce function, which leaves the group
	// without a result.
	finish(ctx context.Context, s *store, group int, id GroupID, r *record) (hasRows bool, reduceErr, err error)
	// reset discards all recorded changes.
	reset()
	// needsOldData reports whether replace needs the old contribution of a document, which must
	// then be stored in documentsTree.
	needsOldData() bool
}

// document is a buffered put or delete. Its rows are rows[from:to], each in a different group.
type document struct {
	id       string
	from, to int
}

// row is the buffered contribution of a document to one group. For a RowWriter, data is a map
// result, or several that were combined (multi_row.go). For a TotalsWriter, it is an encoded count
// and sums (totals.go).
type row struct {
	group int // index in Writer.groups
	data  []byte
}

// store holds the trees and counters that a Writer updates in one transaction.
type store struct {
	documents, keys, groups *btree.Tree
	counters                idCounters
	tx                      *storage.WriteTx
}

// Delete removes all contributions of a document. id must be lowercase, as for Put.
func (w *Writer) Delete(id string) { w.addDocument(id, len(w.rows)) }

// Bytes returns the approximate memory used by the current batch.
func (w *Writer) Bytes() int { return w.batchBytes }

// Buffer returns w itself, also for the writers that embed it.
func (w *Writer) Buffer() *Writer { return w }

// RowsPerGroup returns the average number of buffered rows in a group.
func (w *Writer) RowsPerGroup() int { return len(w.rows) / max(1, len(w.groups.entries)) }

// MoveTo moves the current batch to an empty writer for the same definition.
func (w *Writer) MoveTo(other *Writer) {
	other.documents, w.documents = w.documents, make([]document, 0, len(w.documents))
	other.rows, w.rows = w.rows, make([]row, 0, len(w.rows))
	other.data, w.data = w.data, other.data
	other.groups, w.groups = w.groups, other.groups
	other.batchBytes, w.batchBytes = w.batchBytes, 0
}

// UseMeter makes w reserve its memory from m, and fail if m refuses.
func (w *Writer) UseMeter(m *pacing.Meter) { w.meter = m }

// reserveRows reserves the memory for the batch, and for n more bytes.
func (w *Writer) reserveRows(n int) error {
	rowBytes := 2 * int64(w.batchBytes+w.groups.keyBytes+n)
	return w.meter.Cover(pacing.Groups, rowBytes+int64(len(w.groups.entries))*bufferedGroupBytes)
}

// reserveChanges reserves the memory that Flush has needed so far.
func (w *Writer) reserveChanges() error {
	if err := w.meter.Cover(pacing.Changes, int64(len(w.groups.entries))*changedGroupBytes); err != nil {
		return err
	}
	return w.meter.Cover(pacing.Pages, w.store.tx.PageBytes())
}

// Flush writes the batch to tx, and calls onChange for each group whose result has changed, in
// group ID order. Change.Result is valid only until onChange returns. If a document was put or
// deleted several times in the batch, the last Put or Delete wins. The batch is empty afterwards,
// even after an error.
//
// Errors of the reduce function are reported in Change.Err. Flush itself returns a *CorruptError,
// or an error from storage, ctx or onChange; the caller must then discard the transaction.
func (w *Writer) Flush(ctx context.Context, tx *storage.WriteTx, onChange func(Change) error) error {
	defer w.reset()
	if err := w.openTrees(tx); err != nil {
		return err
	}
	w.sortDocuments()
	oldCounters := w.store.counters
	if err := w.assignGroupIDs(); err != nil {
		return err
	}
	if err := w.replaceRows(ctx); err != nil {
		return err
	}
	if err := w.finishGroups(ctx, onChange); err != nil || w.store.counters == oldCounters {
		return err
	}
	return w.store.groups.Put(idCountersKey[:], appendIDCounters(nil, w.store.counters))
}

// addRow buffers a row, whose data must be in w.data. For the size of the batch, it estimates an
// overhead of 32 bytes per row.
func (w *Writer) addRow(groupKey, data []byte) {
	w.rows = append(w.rows, row{group: w.groups.indexByKey(groupKey), data: data})
	w.batchBytes += len(data) + 32
}

// addDocument buffers a document whose rows are w.rows[from:]. For the size of the batch, it
// estimates an overhead of 64 bytes per document.
func (w *Writer) addDocument(id string, from int) {
	w.documents = append(w.documents, document{id: id, from: from, to: len(w.rows)})
	w.batchBytes += len(id) + 64
}

func (w *Writer) reset() {
	w.documents, w.rows, w.batchBytes = resetSlice(w.documents), resetSlice(w.rows), 0
	w.scratch.key, w.scratch.value, w.scratch.groups = resetSlice(w.scratch.key), resetSlice(w.scratch.value), resetSlice(w.scratch.groups)
	w.data.reset()
	w.groups.reset()
	w.aggregator.reset()
	w.store = store{}
	w.transition, w.partial = nil, nil
}

func (w *Writer) openTrees(tx *storage.WriteTx) (err error) {
	w.store.tx = tx
	if w.store.documents, err = tx.WriteTree(documentsTree); err != nil {
		return err
	}
	if w.store.keys, err = tx.WriteTree(keysTree); err != nil {
		return err
	}
	if w.store.groups, err = tx.WriteTree(groupsTree); err != nil {
		return err
	}
	value, ok, err := w.store.groups.Get(idCountersKey[:])
	if err == nil && ok {
		w.store.counters, err = decodeIDCounters(value)
	}
	return err
}

// idCountersKey is the key of the idCounters in groupsTree: the group ID 0, which no group has.
var idCountersKey [groupIDBytes]byte

// sortDocuments sorts the buffered documents by ID, and keeps only the last put or delete for each
// ID.
func (w *Writer) sortDocuments() {
	slices.SortStableFunc(w.documents, func(a, b document) int { return strings.Compare(a.id, b.id) })
	kept := w.documents[:0]
	for i, d := range w.documents {
		if i+1 == len(w.documents) || w.documents[i+1].id != d.id {
			kept = append(kept, d)
		}
	}
	w.documents = kept
}

// assignGroupIDs looks up the groups of the buffered rows in key order, and assigns IDs to new
// groups.
func (w *Writer) assignGroupIDs() error {
	used := make([]int, 0, len(w.groups.entries))
	for _, d := range w.documents {
		for _, r := range w.rows[d.from:d.to] {
			if g := &w.groups.entries[r.group]; !g.hasNewRows {
				g.hasNewRows = true
				used = append(used, r.group)
			}
		}
	}
	slices.SortFunc(used, func(a, b int) int { return bytes.Compare(w.groups.entries[a].key, w.groups.entries[b].key) })
	for _, i := range used {
		if err := w.assignGroupID(i); err != nil {
			return err
		}
	}
	return nil
}

func (w *Writer) assignGroupID(i int) error {
	g := &w.groups.entries[i]
	key := toStoredKey(w.scratch.key, g.key)
	value, ok, err := w.store.keys.Get(key)
	if err != nil {
		return err
	}
	if ok {
		if g.id, ok = decodeGroupID(value); !ok {
			return &CorruptError{Tree: keysTree, Reason: "a key has no group number"}
		}
	} else {
		w.store.counters.group++
		g.id = GroupID(w.store.counters.group)
		if err := w.store.keys.Put(key, appendGroupID(nil, g.id)); err != nil {
			return err
		}
	}
	w.groups.byID[g.id] = i
	return w.reserveChanges()
}

// replaceRows calls replaceDocument for each buffered document, and checks ctx from time to time.
func (w *Writer) replaceRows(ctx context.Context) error {
	for i, d := range w.documents {
		if i%1024 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		if err := w.replaceDocument(d); err != nil {
			return err
		}
	}
	return nil
}

// replaceDocument passes the changes of one document to the aggregator, and updates the document's
// entry in documentsTree. A new document gets a document number only if rows are stored. Totals
// (for which needsOldData is true) do not use the number.
func (w *Writer) replaceDocument(d document) error {
	key := append(w.scratch.key[:0], d.id...)
	w.scratch.key = key
	stored, found, err := w.store.documents.Get(key)
	if err != nil || !found && d.from == d.to {
		return err
	}
	rows := w.rows[d.from:d.to]
	if len(rows) > 1 {
		slices.SortFunc(rows, func(a, b row) int { return cmp.Compare(w.groups.entries[a.group].id, w.groups.entries[b.group].id) })
	}
	old := decoder{src: stored}
	number := uint64(0)
	if found {
		number = old.uint()
	} else if !w.aggregator.needsOldData() {
		w.store.counters.document++
		number = w.store.counters.document
	}
	w.partial = nil
	if t := w.transition; t != nil && t.partialID == d.id {
		w.partial = t
		for _, r := range rows {
			t.stepGroups = append(t.stepGroups, w.groups.entries[r.group].id)
		}
	}
	w.scratch.value = appendUint(w.scratch.value[:0], number)
	emptyBytes := len(w.scratch.value)
	value, err := w.diffRows(number, &old, rows)
	switch {
	case err != nil:
		return err
	case len(value) == emptyBytes:
		_, err = w.store.documents.Delete(key)
		return err
	case found && bytes.Equal(value, stored):
		return nil
	}
	return w.store.documents.Put(key, value)
}

// diffRows merges the old and the new rows of a document, both ordered by group ID. For each group
// in either list, it passes the old and the new contribution to the aggregator, even if they are
// equal. It completes the document's new value for documentsTree in w.scratch.value, and returns it.
func (w *Writer) diffRows(documentNumber uint64, old *decoder, rows []row) ([]byte, error) {
	keepData := w.aggregator.needsOldData()
	for _, r := range rows {
		groupID := w.groups.entries[r.group].id
		oldData, err := w.removeOldRows(documentNumber, old, groupID)
		if err != nil {
			return nil, err
		}
		if err := w.aggregator.replace(r.group, documentNumber, oldData, r.data); err != nil {
			return nil, err
		}
		value := appendUint(w.scratch.value, uint64(groupID))
		if keepData {
			w.scratch.value = appendBytes(value, r.data)
		} else {
			w.scratch.value = appendBytes(value, nil)
		}
	}
	_, err := w.removeOldRows(documentNumber, old, 0)
	return w.scratch.value, err
}

// removeOldRows advances old, which decodes the document's previous entry in documentsTree, up to
// and including the group stopAt. It removes the document's rows from the groups with lower IDs,
// and returns the old contribution to the group stopAt, or nil if there was none. If stopAt is 0,
// it removes all remaining rows.
func (w *Writer) removeOldRows(documentNumber uint64, old *decoder, stopAt GroupID) ([]byte, error) {
	for old.hasMore() {
		rest := old.src
		groupID, data := GroupID(old.uint()), old.bytes()
		switch {
		case old.truncated:
			return nil, old.err(documentsTree)
		case groupID == stopAt:
			return data, nil
		case stopAt != 0 && groupID > stopAt:
			old.src = rest
			return nil, nil
		case w.partial != nil && w.partial.keeps(groupID):
			w.scratch.value = append(w.scratch.value, rest[:len(rest)-len(old.src)]...)
			continue
		}
		if err := w.reserveChanges(); err != nil {
			return nil, err
		}
		if err := w.aggregator.replace(w.groups.indexByID(groupID), documentNumber, data, nil); err != nil {
			return nil, err
		}
	}
	return nil, nil
}
