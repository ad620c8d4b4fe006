package docstore

import (
	"bytes"
	"cmp"
	"iter"
	"math"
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
	excess := count - 1 // the newest revision never expires
	if p.Keep != nil {
		excess = count - *p.Keep
	}
	limit := excess
	if p.DeletesMax > 0 {
		limit = min(excess, p.DeletesMax)
	}
	cutoff := int64(math.MaxInt64)
	if p.KeepAge > 0 {
		cutoff = timeToTicks(w.at.Add(-p.KeepAge))
	}
	if limit <= 0 {
		return
	}
	removed := int64(0)
	for row, err := range w.oldestRevisions() {
		if w.err = err; err != nil || revisionTicks(&row) >= cutoff {
			return
		}
		if removed == excess-1 && w.recordsRemovals && w.store.needsRemovalRecords() {
			// The policy keeps the next revision, so the removal record must not cover it.
			_, isPaired, err := w.store.findPairedPut(w.tx, &row)
			if w.err = err; err != nil || isPaired {
				return
			}
		}
		w.removeRevision(&row)
		if removed++; removed == limit || w.err != nil {
			return
		}
	}
}

func (w *write) removeAllRevisions() { w.purgeRevisions(&docpolicy.Revisions{Keep: new(int64(0))}) }

// oldestRevisions yields the document's revisions in the order in which they are purged. The caller
// must remove each revision before it continues. The sequence ends at the first error.
//
// Without peers, that is the stored order, so that a write keeps the version that it replaces, even
// if that was imported with an old time. With peers, revisions arrive in any order and all replicas
// must keep the same ones, so it is the order of their times.
func (w *write) oldestRevisions() iter.Seq2[table.Row, error] {
	if w.store.hasPeers() {
		return w.revisionsByTime
	}
	return func(yield func(table.Row, error) bool) {
		for {
			row, found, err := firstRow(w.revisionRows())
			if !found && err == nil || !yield(row, err) || err != nil {
				return
			}
		}
	}
}

// revisionsByTime implements oldestRevisions with peers. Most writes need only the earliest
// revision, so it sorts the history only if the caller continues.
func (w *write) revisionsByTime(yield func(table.Row, error) bool) {
	row, found, err := w.earliestRevision()
	if !found && err == nil || !yield(row, err) || err != nil {
		return
	}
	var keys []purgeKey
	for row, err := range w.revisionRows() {
		if err != nil {
			yield(row, err)
			return
		}
		keys = append(keys, purgeKeyOf(&row))
	}
	slices.SortStableFunc(keys, purgeKey.compare)
	prefix := rowKeyPrefix(w.id)
	for _, key := range keys {
		row, found, err := w.store.revisions.Get(w.tx, etagKey(prefix, key.etag))
		if (found || err != nil) && (!yield(row, err) || err != nil) {
			return
		}
	}
}

// purgeKey orders revisions in the same way on all replicas: by time, and then by change vector.
// The delete revision of a pair comes before its put revision.
type purgeKey struct {
	ticks    int64
	vector   []byte // points into a page, which the next write invalidates
	etag     int64
	isDelete bool
}

func purgeKeyOf(row *table.Row) purgeKey {
	return purgeKey{
		ticks: revisionTicks(row), vector: row.Field(fieldVector), etag: docrow.Etag(row), isDelete: isDeleteRevision(row),
	}
}

func (k purgeKey) compare(other purgeKey) int {
	if k.ticks != other.ticks {
		return cmp.Compare(k.ticks, other.ticks)
	}
	if k.isDelete != other.isDelete && isSameVersion(k.vector, other.vector) {
		if k.isDelete {
			return -1
		}
		return 1
	}
	return bytes.Compare(k.vector, other.vector)
}

// earliestRevision returns the revision with the lowest purgeKey.
func (w *write) earliestRevision() (earliest table.Row, found bool, err error) {
	var lowest purgeKey
	for row, err := range w.revisionRows() {
		if err != nil {
			return row, false, err
		}
		if key := purgeKeyOf(&row); !found || key.compare(lowest) < 0 {
			earliest, lowest, found = row, key, true
		}
	}
	return earliest, found, nil
}

func firstRow(rows iter.Seq2[table.Row, error]) (row table.Row, found bool, err error) {
	for row, err := range rows {
		return row, err == nil, err
	}
	return row, false, nil
}

// revisionRows yields the document's revisions in the order in which they were stored. The sequence
// ends at the first error.
func (w *write) revisionRows() iter.Seq2[table.Row, error] {
	return func(yield func(table.Row, error) bool) {
		for row, err := range w.store.revisions.AscendPrefix(w.tx, "", append(w.revisionKey[:0], append(w.key, 0)...)) {
			if err == nil {
				err = checkLengths(revisionsTable, &row)
			}
			if !yield(row, err) || err != nil {
				return
			}
		}
	}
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
