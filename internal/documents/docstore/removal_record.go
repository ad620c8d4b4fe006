package docstore

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// If the database has other replicas, an explicitly removed revision leaves a removal record in a
// separate table (docs/internals/adr/0058). The record makes the other replicas remove the revision
// too, and keeps any replica from accepting it again from one that has not removed it yet.
//
// Revisions that a retention policy removes leave no record, because every replica applies the same
// policy. However, if the policy limits their number, a replica that never received the explicitly
// removed revision has kept an older one, which the removing replica had dropped to make space. The
// record therefore also holds the time of the removing replica's oldest revision, and the versions
// that the removing replica knew. Earlier revisions of those versions are removed too, but only
// within the group; see ExternalRemovalScope.
//
// A record covers both revisions of a pair (see revision_lookup.go), so an operation that writes
// records must remove both or neither.

// RemovedRevision is the record of an explicitly removed revision.
type RemovedRevision struct {
	ID, Collection string
	ChangeVector   string // the change vector of the removal itself
	At             time.Time
	Scope          []byte // the encoded removalScope, as the row stores it
}

// removalScope describes the revisions that must not come back. docrow/format.go has its encoding.
type removalScope struct {
	revisionVector []byte // the change vector of the explicitly removed revision
	beforeTicks    int64  // revisions before this time are removed too, if removalScope.known contains their writes
	known          changevector.Vector
}

func (s *removalScope) append(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint64(append(append(dst, s.revisionVector...), 0), uint64(s.beforeTicks))
	return append(dst, s.known.String()...)
}

func decodeRemovalScope(field []byte) (scope removalScope, err error) {
	revision, rest, ok := bytes.Cut(field, []byte{0})
	if !ok || len(revision) == 0 || len(rest) < 8 {
		return scope, &CorruptDocumentError{Where: removalRecordsTable, Reason: "it does not identify the removed revision"}
	}
	scope.revisionVector, scope.beforeTicks = revision, int64(binary.BigEndian.Uint64(rest))
	scope.known, err = changevector.Parse(string(rest[8:]))
	return scope, err
}

// covers reports whether the revision with the given change vector and time is in the scope.
func (s *removalScope) covers(vector []byte, ticks int64) (bool, error) {
	if isSameVersion(vector, s.revisionVector) {
		return true, nil
	}
	if ticks >= s.beforeTicks {
		return false, nil
	}
	v, err := changevector.Parse(string(vector))
	return err == nil && includesWrites(s.known, v), err
}

// removalRecordKey returns the primary key of the removal record for a revision.
func removalRecordKey(lowerID, vector []byte) []byte {
	sum := sha256.Sum256(vector)
	return append(append(bytes.Clone(lowerID), 0), sum[:16]...)
}

// isRemoved reports whether a removal record covers a revision of the document with the given
// lower-case ID, because that revision or a newer one was explicitly removed.
func (s *Store) isRemoved(tx storage.Tx, lowerID, vector []byte, ticks int64) (bool, error) {
	if s.removalRecords.Count(tx) == 0 { // the common case
		return false, nil
	}
	for row, err := range s.removalRecords.AscendPrefix(tx, "", append(bytes.Clone(lowerID), 0)) {
		if err != nil {
			return false, err
		}
		scope, err := decodeRemovalScope(row.Field(fieldData))
		if err != nil {
			return false, err
		}
		if covered, err := scope.covers(vector, ticks); covered || err != nil {
			return covered, err
		}
	}
	return false, nil
}

// currentVersionTicks is passed to isRemoved as the time of a document's current version. It is
// later than any revision, so only a record for exactly that version covers it.
const currentVersionTicks = math.MaxInt64

// needsRemovalRecords reports whether explicit removals must be recorded, for peers or backups.
func (s *Store) needsRemovalRecords() bool { return s.hasPeers() || s.forceRemovalRecords }

// recordRemoval writes the removal record for a revision that is removed locally, if one is needed.
func (w *write) recordRemoval(revision *table.Row) {
	if w.err != nil || !w.recordsRemovals || !w.store.needsRemovalRecords() {
		return
	}
	if w.removalScope == nil {
		if w.removalScope = w.newRemovalScope(); w.err != nil {
			return
		}
	}
	w.removalScope.revisionVector = revision.Field(fieldVector)
	r := RemovedRevision{
		ID: string(revision.Field(fieldID)), Collection: string(revision.Field(fieldCollection)), At: w.store.now(),
		Scope: w.removalScope.append(nil),
	}
	vector, err := w.store.appendVector(nil, nil, w.state.etag+1)
	if r.ChangeVector, w.err = string(vector), err; err == nil {
		w.putRemovalRecord(r, bytes.Clone(w.removalScope.revisionVector))
	}
}

// newRemovalScope returns a scope with the time of the oldest revision and all versions that this
// replica has. It must run before the first revision is removed.
func (w *write) newRemovalScope() *removalScope {
	scope := &removalScope{beforeTicks: currentVersionTicks}
	add := func(row *table.Row) {
		var v changevector.Vector
		if v, w.err = changevector.Parse(string(row.Field(fieldVector))); w.err == nil {
			scope.known = changevector.Merge(scope.known, v)
		}
	}
	for row, err := range w.store.revisions.AscendPrefix(w.tx, "", append(bytes.Clone(w.key), 0)) {
		if w.err = err; err == nil {
			scope.beforeTicks = min(scope.beforeTicks, int64(binary.BigEndian.Uint64(row.Field(fieldTime))))
			add(&row)
		}
		if w.err != nil {
			return scope
		}
	}
	for _, t := range [...]*table.Table{w.store.documents, w.store.tombstones} {
		if row, ok, err := t.Get(w.tx, w.key); err != nil {
			w.err = err
		} else if ok && w.err == nil {
			add(&row)
		}
	}
	return scope
}

// putRemovalRecord stores r under the next etag.
func (w *write) putRemovalRecord(r RemovedRevision, revisionVector []byte) {
	w.state.etag++
	var etag, ticks [8]byte
	binary.BigEndian.PutUint64(etag[:], uint64(w.state.etag))
	binary.BigEndian.PutUint64(ticks[:], uint64(timeToTicks(r.At)))
	w.err = w.store.removalRecords.Put(w.tx, [][]byte{
		fieldKey: removalRecordKey(appendFolded(nil, r.ID), revisionVector), fieldID: []byte(r.ID), fieldEtag: etag[:],
		fieldVector: []byte(r.ChangeVector), fieldTime: ticks[:],
		fieldFlags:         docrow.AppendFlags(nil, w.store.takeBeginsFlag(), Extensions{}),
		fieldCollectionKey: collectionKey(r.Collection), fieldCollection: []byte(r.Collection), fieldData: r.Scope,
	})
}

// ApplyRemovedRevision applies a removal from another replica, and stores its record. It is
// idempotent.
func (s *Store) ApplyRemovedRevision(tx *storage.WriteTx, r RemovedRevision) error {
	w := s.startWrite(tx, "ApplyRemovedRevision", Any())
	if w.err == nil {
		w.err = checkID(r.ID)
	}
	scope, err := decodeRemovalScope(r.Scope)
	if w.err == nil {
		w.err = err
	}
	if w.setID(r.ID); w.err != nil {
		return w.finish()
	}
	if _, known, err := s.removalRecords.Get(tx, removalRecordKey(w.key, scope.revisionVector)); known || err != nil {
		w.err = err
		return w.finish()
	}
	if w.continuesLastRemoval(&scope) {
		w.removeRevisionsWithVector(scope.revisionVector)
	} else {
		w.removeRevisionsInScope(&scope)
	}
	if w.err == nil {
		w.putRemovalRecord(r, scope.revisionVector)
	}
	w.putState()
	return w.finish()
}

// continuesLastRemoval reports whether the only revisions that scope adds to the last stored record
// are those with exactly its change vector. One removal of many revisions writes such records in a
// row, and scanning the history for each of them would take quadratic time.
func (w *write) continuesLastRemoval(scope *removalScope) bool {
	vector, err := changevector.Parse(string(scope.revisionVector))
	if err != nil || vector.HasExternalTag() || w.store.hasExternalPeers.Load() {
		return false // the same version may be stored under another change vector
	}
	row, found, err := firstRow(w.store.removalRecords.Descend(w.tx, etagIndex, etagKey(nil, math.MaxInt64)))
	if w.err = err; !found || !bytes.HasPrefix(row.Field(fieldKey), rowKeyPrefix(w.id)) {
		return false
	}
	last, err := decodeRemovalScope(row.Field(fieldData))
	w.err = err
	return last.beforeTicks == scope.beforeTicks && slices.Equal(last.known, scope.known)
}

func (w *write) removeRevisionsWithVector(vector []byte) {
	for w.err == nil {
		row, found, err := w.store.findRevision(w.tx, w.key, vector, allRevisions)
		if w.err = err; !found {
			return
		}
		w.removeRevision(row)
	}
}

func (w *write) removeRevisionsInScope(scope *removalScope) {
	for w.err == nil {
		row, found, err := w.findRevisionInScope(scope)
		if w.err = err; err != nil || !found {
			return
		}
		w.removeRevision(&row)
	}
}

// findRevisionInScope returns a revision of the document that scope covers.
func (w *write) findRevisionInScope(scope *removalScope) (found table.Row, ok bool, err error) {
	for row, err := range w.store.revisions.AscendPrefix(w.tx, "", append(bytes.Clone(w.key), 0)) {
		if err != nil {
			return row, false, err
		}
		if covered, err := scope.covers(row.Field(fieldVector), int64(binary.BigEndian.Uint64(row.Field(fieldTime)))); covered || err != nil {
			return row, covered, err
		}
	}
	return found, false, nil
}

// DecodeRemovedRevision decodes a row from RemovedRevisionRows.
func DecodeRemovedRevision(row *table.Row) (RemovedRevision, error) {
	if reason := docrow.LengthProblem(row); reason != "" {
		return RemovedRevision{}, corruptRow(removalRecordsTable, row, reason)
	}
	return RemovedRevision{
		ID: string(row.Field(fieldID)), Collection: string(row.Field(fieldCollection)), ChangeVector: string(row.Field(fieldVector)),
		At: ticksToTime(int64(binary.BigEndian.Uint64(row.Field(fieldTime)))), Scope: bytes.Clone(row.Field(fieldData)),
	}, nil
}

// CountRemovedRevisions counts the removal records after the given etag, without reading them.
func (s *Store) CountRemovedRevisions(tx storage.Tx, after int64) (int64, error) {
	return s.removalRecords.CountFrom(tx, etagIndex, uint64(after)+1)
}

// HasPurgeableRemovals reports whether PurgeRemovals would remove anything.
func (s *Store) HasPurgeableRemovals(tx storage.Tx, upto int64, canPurge func(vector []byte) (bool, error)) (bool, error) {
	keys, err := s.purgeableRemovals(tx, upto, 1, canPurge)
	return len(keys) > 0, err
}

// PurgeRemovals deletes up to limit removal records at or below the given etag, if canPurge accepts
// them. It returns their number.
func (s *Store) PurgeRemovals(tx *storage.WriteTx, upto int64, limit int, canPurge func(vector []byte) (bool, error)) (int, error) {
	keys, err := s.purgeableRemovals(tx, upto, limit, canPurge)
	for _, key := range keys {
		if err == nil {
			_, err = s.removalRecords.Delete(tx, key)
		}
	}
	return len(keys), err
}

func (s *Store) purgeableRemovals(
	tx storage.Tx, upto int64, limit int, canPurge func(vector []byte) (bool, error),
) (keys [][]byte, err error) {
	if s.removalRecords.Count(tx) == 0 {
		return nil, nil
	}
	for row, err := range s.removalRecords.Ascend(tx, etagIndex, etagKey(nil, 0)) {
		if err != nil {
			return nil, err
		}
		if docrow.Etag(&row) > upto || len(keys) == limit {
			break
		}
		ok, err := canPurge(row.Field(fieldVector))
		if err == nil && ok {
			ok, err = s.isVersionReplaced(tx, &row)
		}
		if err != nil {
			return nil, err
		}
		if ok {
			keys = append(keys, bytes.Clone(row.Field(fieldKey)))
		}
	}
	return keys, nil
}

// isVersionReplaced reports whether a document has moved past the version whose revision was
// removed. Until then the record must be kept, or the document's next write would create that
// revision again.
func (s *Store) isVersionReplaced(tx storage.Tx, record *table.Row) (bool, error) {
	id := appendFolded(nil, string(record.Field(fieldID)))
	versions, err := loadInt64(tx, conflictCountsTree, id)
	if err != nil || versions > 0 {
		return false, err
	}
	scope, err := decodeRemovalScope(record.Field(fieldData))
	if err != nil {
		return false, err
	}
	doc, ok, err := s.documents.Get(tx, id)
	return err == nil && (!ok || !isSameVersion(doc.Field(fieldVector), scope.revisionVector)), err
}

func (c *checker) checkRemovals() {
	for row, err := range c.store.removalRecords.Ascend(c.tx, "", nil) {
		if err != nil || c.stopped {
			return // the table's Check has reported the error
		}
		r, err := DecodeRemovedRevision(&row)
		var scope removalScope
		if err == nil {
			scope, err = decodeRemovalScope(r.Scope)
		}
		if err != nil {
			c.report(err)
			continue
		}
		if !bytes.Equal(removalRecordKey(appendFolded(nil, r.ID), scope.revisionVector), row.Field(fieldKey)) {
			c.report(corruptRow(removalRecordsTable, &row, "its key does not match its revision"))
		}
		if etag := docrow.Etag(&row); etag <= 0 || etag > c.state.etag {
			c.report(corruptRow(removalRecordsTable, &row, fmt.Sprintf("etag %d was never assigned; the last etag is %d", etag, c.state.etag)))
		}
		if _, exists, err := c.store.findRevision(c.tx, appendFolded(nil, r.ID), scope.revisionVector, allRevisions); exists || err != nil {
			c.report(corruptRow(removalRecordsTable, &row, "the revision still exists"))
		}
	}
}
