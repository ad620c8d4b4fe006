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
	for row, err := range w.purgeCandidates(p) {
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

// purgeCandidates yields the revisions that p may purge, oldest first. The caller must remove each
// revision before it continues. The sequence ends at the first error.
//
// Without peers, that is the stored order, so that a write keeps the version that it replaces, even
// if that was imported with an old time. With peers, revisions arrive in any order and all replicas
// must keep the same ones, so it is the order of their times.
func (w *write) purgeCandidates(p *docpolicy.Revisions) iter.Seq2[table.Row, error] {
	if w.store.hasPeers() {
		return func(yield func(table.Row, error) bool) { w.purgeCandidatesByTime(p, yield) }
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

// purgeCandidatesByTime implements purgeCandidates with peers. Most writes need only the earliest
// revision, so it sorts the history only if the caller continues.
//
// A replica that lags may have taken p from a collection that the document has since left.
// Automatic retention therefore purges nothing if the collection of the latest revision has other
// limits.
func (w *write) purgeCandidatesByTime(p *docpolicy.Revisions, yield func(table.Row, error) bool) {
	earliest, latestCollection, err := w.scanRevisionTimes()
	if err != nil {
		yield(earliest, err)
		return
	}
	if latestCollection == nil {
		return
	}
	latest := cmp.Or(w.store.revisionPolicy(latestCollection), w.store.conflictPolicy.Load())
	if !w.recordsRemovals && !haveSameLimits(latest, p) {
		return
	}
	if !yield(earliest, nil) {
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

// scanRevisionTimes returns the revision with the lowest purgeKey, and the collection key of the
// revision with the highest. That key is nil if the document has no revisions.
func (w *write) scanRevisionTimes() (earliest table.Row, latestCollection []byte, err error) {
	var lowest, highest purgeKey
	for row, err := range w.revisionRows() {
		if err != nil {
			return row, nil, err
		}
		key := purgeKeyOf(&row)
		if latestCollection == nil || key.compare(lowest) < 0 {
			earliest, lowest = row, key
		}
		if latestCollection == nil || key.compare(highest) > 0 {
			latestCollection, highest = row.Field(fieldCollectionKey), key
		}
	}
	return earliest, latestCollection, nil
}

func haveSameLimits(a, b *docpolicy.Revisions) bool {
	hasSameCount := a.Keep == b.Keep || a.Keep != nil && b.Keep != nil && *a.Keep == *b.Keep
	return hasSameCount && a.KeepAge == b.KeepAge
}

// wasPurgedInFormerCollection reports whether a revision from another replica is in a collection
// that the document has left, and has as many successors there as that collection keeps. Retention
// has then purged it before, and the limits of the current collection would let it return. It also
// returns true after an error.
func (w *write) wasPurgedInFormerCollection(ticks int64) bool {
	if !w.exists || ticks >= w.storedTicks() || bytes.Equal(w.collectionKey, w.oldCollectionKey) {
		return false
	}
	p := w.collectionPolicy()
	if p == nil || p.Keep == nil || p.KeepAge > 0 || p.DeletesMax > 0 {
		return false
	}
	successors := int64(0)
	for row, err := range w.revisionRows() {
		if w.err = err; err != nil {
			return true
		}
		if revisionTicks(&row) > ticks && bytes.Equal(row.Field(fieldCollectionKey), w.collectionKey) {
			successors++
		}
	}
	return successors >= *p.Keep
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
