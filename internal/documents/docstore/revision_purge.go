package docstore

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"iter"
	"slices"

	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// This file contains the steps of a write that remove the oldest revisions of its document.

// purgeRevisions removes the oldest revisions that p does not keep.
func (w *write) purgeRevisions(p *docpolicy.Revisions) {
	if w.err != nil || p.Keep == nil && p.KeepAge <= 0 {
		return
	}
	count, err := w.store.RevisionCount(w.tx, w.id)
	if err != nil {
		w.err = err
		return
	}
	excess, removed := int64(0), int64(0)
	if p.Keep != nil {
		excess = max(0, count-*p.Keep)
	} else {
		excess = count - 1 // the newest revision never expires
	}
	if excess <= 0 {
		return
	}
	cutoff := timeToTicks(w.at.Add(-p.KeepAge))
	w.removeOldestRevisions(func(row *table.Row) bool {
		if removed >= excess || p.DeletesMax > 0 && removed >= p.DeletesMax {
			return false
		}
		if p.KeepAge > 0 && int64(binary.BigEndian.Uint64(row.Field(fieldTime))) >= cutoff {
			return false
		}
		removed++
		return true
	})
}

// removeOldestRevisions removes revisions of the document, oldest first, until shouldRemove returns
// false.
func (w *write) removeOldestRevisions(shouldRemove func(*table.Row) bool) {
	if w.err != nil {
		return
	}
	for row, err := range w.oldestRevisions() {
		if w.err = err; err != nil || !shouldRemove(&row) {
			return
		}
		if w.removeRevision(&row); w.err != nil {
			return
		}
	}
}

// oldestRevisions yields the document's revisions in the order in which they are purged. The caller
// must remove each revision before it continues. The sequence ends at the first error.
//
// Without peers, that is the stored order, so that a write keeps the version that it replaces, even
// if that was imported with an old time. With peers, revisions arrive in any order and all replicas
// must keep the same ones, so it is the order of their times.
func (w *write) oldestRevisions() iter.Seq2[table.Row, error] {
	return func(yield func(table.Row, error) bool) {
		if w.store.hasPeers() {
			w.revisionsByTime()(yield)
			return
		}
		for {
			row, found, err := firstRow(w.revisionRows())
			if !found && err == nil || !yield(row, err) || err != nil {
				return
			}
		}
	}
}

// revisionsByTime yields the document's revisions in ascending order of times, and then of change
// vectors. It scans them all before it yields the first, so the caller may remove them. The
// sequence ends at the first error.
func (w *write) revisionsByTime() iter.Seq2[table.Row, error] {
	type sortKey struct {
		ticks, etag int64
		vector      []byte // points into a page, which the first removal invalidates
	}
	return func(yield func(table.Row, error) bool) {
		var keys []sortKey
		for row, err := range w.revisionRows() {
			if err == nil {
				err = checkLengths(revisionsTable, &row)
			}
			if err != nil {
				yield(table.Row{}, err)
				return
			}
			keys = append(keys, sortKey{revisionTicks(&row), docrow.Etag(&row), row.Field(fieldVector)})
		}
		slices.SortFunc(keys, func(a, b sortKey) int {
			return cmp.Or(cmp.Compare(a.ticks, b.ticks), bytes.Compare(a.vector, b.vector), cmp.Compare(a.etag, b.etag))
		})
		prefix := append(bytes.Clone(w.key), 0)
		for _, key := range keys {
			row, ok, err := w.store.revisions.Get(w.tx, etagKey(prefix, key.etag))
			if (ok || err != nil) && (!yield(row, err) || err != nil) {
				return
			}
		}
	}
}

func firstRow(rows iter.Seq2[table.Row, error]) (row table.Row, found bool, err error) {
	for row, err := range rows {
		return row, err == nil, err
	}
	return row, false, nil
}

// revisionRows yields the document's revisions in the order in which they were stored.
func (w *write) revisionRows() iter.Seq2[table.Row, error] {
	return w.store.revisions.AscendPrefix(w.tx, "", append(w.revisionKey[:0], append(w.key, 0)...))
}

func (w *write) removeRevision(row *table.Row) {
	w.revisionKey = append(w.revisionKey[:0], row.Field(fieldKey)...)
	etag := bytes.Clone(row.Field(fieldEtag))
	collectionKey := bytes.Clone(row.Field(fieldCollectionKey))
	sizeBytes := int64(row.FieldBytes())
	flags, extensions, _ := docrow.DecodeFlags(bytes.Clone(row.Field(fieldFlags)))
	dictionary, _, err := inspectBody(row.Field(fieldData))
	if w.err = err; err != nil {
		return
	}
	if w.recordRemoval(row); w.err != nil {
		return
	}
	if w.releaseDictionary(dictionary); w.err != nil {
		return
	}
	if _, w.err = w.store.revisions.Delete(w.tx, append(bytes.Clone(w.revisionKey), etag...)); w.err != nil {
		return
	}
	if flags&DeleteRevision != 0 {
		if w.err = w.indexDeleteRevision(etag, false); w.err != nil {
			return
		}
	}
	w.releaseExtensions(extensions)
	w.addRevisionCounts(collectionKey, -1, -sizeBytes)
}
