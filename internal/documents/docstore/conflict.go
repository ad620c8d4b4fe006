package docstore

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"iter"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// A document is in conflict when replicas have written it concurrently and the conflict has not
// been resolved yet. It is then in neither the documents table nor the tombstones table: all its
// versions are rows of the conflicts table. Its extensions stay in place. Put and Delete resolve
// the conflict, because their change vector includes the vectors of all versions.

// verbConflict identifies a write by AddConflict.
const verbConflict = "AddConflict"

// Version is one of the conflicting versions of a document. Its Etag is assigned when it is added
// to the conflict.
type Version = docrow.Version

// AddConflict adds a conflicting version from another replica. It uses v.Data, which must not point
// into a page, v.ChangeVector, v.LastModified, v.Flags, v.Origin, and for a delete v.Collection.
// The extensions are replicated separately. When a conflict starts, the local document or tombstone
// also becomes a version, with a new etag so that readers of the change feed notice.
//
// AddConflict returns false and writes nothing if there is no conflict, because one change vector
// includes the other or nothing is stored under the ID. The caller must then skip an older version
// or store a newer one.
func (s *Store) AddConflict(tx *storage.WriteTx, v Version) (bool, error) {
	w := s.startVersion(tx, &v)
	vector, err := changevector.Parse(v.ChangeVector)
	if w.err == nil {
		w.err = err
	}
	return w.addConflict(v, w.compareVersions(vector))
}

// startVersion starts a write that adds v. It validates v and loads the local state.
func (s *Store) startVersion(tx *storage.WriteTx, v *Version) *write {
	w := s.startWrite(tx, verbConflict, Any())
	if w.err == nil {
		w.err = checkID(v.ID)
	}
	if v.Deleted {
		v.Collection = cmp.Or(v.Collection, EmptyCollection)
	} else {
		w.parseInput(Put{ID: v.ID, Data: v.Data})
	}
	if w.err == nil && !v.Deleted {
		v.Collection = string(w.input.collectionName())
		if w.input.needsStrip {
			w.strip(v.Collection)
		}
	}
	w.setID(v.ID)
	w.needsOldBody = true
	w.load()
	return w
}

// addConflict completes the write that adds v. rel is the relation of v to the local versions.
func (w *write) addConflict(v Version, rel versionRelation) (bool, error) {
	if w.err != nil || !rel.addsConflict {
		return false, w.finish()
	}
	w.dates = dates{}
	w.moveToConflicts()
	for _, etag := range rel.replacedEtags {
		w.dropVersion(etag)
	}
	flags, lists := v.Flags&^inheritedFlags|rel.flags, Extensions{}
	if rel.inheritsLists {
		flags, lists = flags|w.newFlags&^Archived, w.extensions
	}
	w.addVersion(versionRow{
		vector: []byte(v.ChangeVector), ticks: timeToTicks(v.LastModified),
		flags:      docrow.AppendFlags(nil, flags|w.store.takeBeginsFlag()|Conflicted, lists),
		collection: []byte(v.Collection), body: w.input.data, origin: v.Origin,
	})
	w.putState()
	if w.err == nil {
		w.store.RecordChange(changes.Document{Type: changes.Conflict, ID: w.id, Collection: v.Collection, ChangeVector: v.ChangeVector})
	}
	return w.err == nil, w.finish()
}

// versionRelation describes how a new version relates to the local ones.
type versionRelation struct {
	addsConflict  bool
	replacedEtags [][]byte // the etags of the stored versions that the new one replaces
	flags         Flags    // the flags that the new version inherits from the replaced ones
	inheritsLists bool     // a replaced version carried the document's extension lists, which the new one inherits
}

// compareVersions compares incoming with the local document, tombstone or conflicting versions.
func (w *write) compareVersions(incoming changevector.Vector) (rel versionRelation) {
	if w.err != nil {
		return rel
	}
	if w.exists || w.wasDeleted {
		local, err := changevector.Parse(string(w.oldVector))
		w.err = err
		order, _ := changevector.CompareStates(incoming, local)
		return versionRelation{addsConflict: err == nil && order == changevector.Conflict}
	}
	for row, err := range w.versions() {
		var stored changevector.Vector
		if err == nil {
			stored, err = changevector.Parse(string(row.Field(fieldVector)))
		}
		if err != nil {
			w.err = err
			return versionRelation{}
		}
		switch order, _ := changevector.CompareStates(incoming, stored); order {
		case changevector.Conflict:
			rel.addsConflict = true
		case changevector.After:
			rel.replacedEtags = append(rel.replacedEtags, bytes.Clone(row.Field(fieldEtag)))
			flags, lists, _ := docrow.DecodeFlags(row.Field(fieldFlags))
			rel.flags |= flags & HasRevisions
			rel.inheritsLists = rel.inheritsLists || lists.Flags() != 0
		case changevector.Before, changevector.Equal:
			return versionRelation{}
		}
	}
	return rel
}

// versionRow holds the fields of a new row in the conflicts table.
type versionRow struct {
	vector     []byte
	ticks      int64
	flags      []byte // the encoded flags field
	collection []byte
	body       []byte // empty for a delete
	origin     Origin
}

// moveToConflicts turns the local document or tombstone into a conflicting version. It records
// departures from the collection and from the set of all documents, which has the empty name.
func (w *write) moveToConflicts() {
	if w.err != nil || !w.exists && !w.wasDeleted {
		return
	}
	v := versionRow{vector: w.oldVector, ticks: int64(binary.BigEndian.Uint64(w.oldTicks[:])), body: w.oldBody, origin: w.oldOrigin}
	if w.exists {
		w.deleteRow()
		w.updateSchedules()
	} else {
		var t Tombstone
		if t, _, w.err = w.store.Tombstone(w.tx, w.id); w.err != nil {
			return
		}
		w.id, v.ticks = t.ID, timeToTicks(t.DeletedAt)
		w.collection = append(w.collection[:0], t.Collection...)
		w.clearTombstone()
	}
	v.flags, v.collection = docrow.AppendFlags(nil, w.newFlags|w.store.takeBeginsFlag()|Conflicted, w.extensions), bytes.Clone(w.collection)
	if w.err == nil {
		w.err = w.addCollectionCounts(w.oldCollectionKey, w.removedCounts)
	}
	w.addVersion(v)
	w.recordDeparture(w.oldCollectionKey, w.state.etag)
	w.recordDeparture([]byte{0}, w.state.etag)
}

// addVersion stores a version under the next etag.
func (w *write) addVersion(v versionRow) {
	if w.err != nil {
		return
	}
	w.state.etag++
	var etag, ticks [8]byte
	binary.BigEndian.PutUint64(etag[:], uint64(w.state.etag))
	binary.BigEndian.PutUint64(ticks[:], uint64(v.ticks))
	fields := [documentFields][]byte{
		fieldKey: append(bytes.Clone(w.key), 0), fieldID: []byte(w.id), fieldEtag: etag[:], fieldVector: v.vector,
		fieldTime: ticks[:], fieldFlags: docrow.WithOrigin(v.flags, v.origin),
		fieldCollectionKey: collectionKey(string(v.collection)), fieldCollection: v.collection, fieldData: v.body,
	}
	if w.err = w.store.conflicts.Put(w.tx, fields[:]); w.err == nil {
		w.err = w.addCounts(conflictCountsTree, w.key, 1)
	}
}

func (w *write) dropVersion(etag []byte) {
	if w.err != nil {
		return
	}
	if _, w.err = w.store.conflicts.Delete(w.tx, append(append(bytes.Clone(w.key), 0), etag...)); w.err == nil {
		w.err = w.addCounts(conflictCountsTree, w.key, -1)
	}
}

func (w *write) versions() iter.Seq2[table.Row, error] {
	return w.store.conflicts.AscendPrefix(w.tx, "", append(bytes.Clone(w.key), 0))
}

// loadConflict loads the conflicting versions of an ID that has neither a document nor a tombstone.
// Usually no document is in conflict, and the tree of conflict counts does not even exist.
func (w *write) loadConflict() error {
	n, err := loadInt64(w.tx, conflictCountsTree, w.key)
	if err != nil || n == 0 {
		return err
	}
	return w.loadVersions()
}

// loadVersions loads the conflicting versions. It is separate from loadConflict because its
// variables would otherwise cost every put of a new document an allocation.
func (w *write) loadVersions() error {
	var merged changevector.Vector
	for row, err := range w.versions() {
		if err == nil {
			err = checkLengths(conflictsTable, &row)
		}
		var vector changevector.Vector
		if err == nil {
			vector, err = changevector.Parse(string(row.Field(fieldVector)))
		}
		if err != nil {
			return err
		}
		merged = changevector.Merge(merged, vector)
		w.loadRank(row.Field(fieldFlags), row.Field(fieldTime))
		w.conflicted = true
		w.id = reuseOrCopyString(w.id, row.Field(fieldID))
		w.collection = append(w.collection[:0], row.Field(fieldCollection)...)
		w.oldCollectionKey = append(w.oldCollectionKey[:0], row.Field(fieldCollectionKey)...)
		flags, extensions, _ := docrow.DecodeFlags(row.Field(fieldFlags))
		w.newFlags |= flags & (inheritedFlags | Archived)
		if extensions.Flags() != 0 { // this version was the local document
			w.oldFlagsField = append(w.oldFlagsField[:0], row.Field(fieldFlags)...)
			_, w.extensions, _ = docrow.DecodeFlags(w.oldFlagsField)
		}
	}
	w.oldVector = merged.AppendText(w.oldVector)
	return nil
}

// resolveConflict removes the conflicting versions that the write replaces. It saves all but the
// deletes as revisions, unless conflict revisions are disabled or the write restores a backup.
func (w *write) resolveConflict() {
	if w.err != nil || !w.conflicted {
		return
	}
	policy := w.store.conflictPolicy.Load()
	if w.verb == verbVerbatim {
		policy = &docpolicy.Revisions{Disabled: true}
	}
	for w.err == nil {
		var found *Version
		for row, err := range w.versions() {
			if w.err = err; err == nil {
				var v Version
				if v, w.err = w.store.decodeVersion(w.tx, &row); w.err == nil {
					v.Data = bytes.Clone(v.Data) // Data points into a page, which the first write invalidates
					v.Extensions = w.versionExtensions(&v)
					found = &v
				}
			}
			break
		}
		if found == nil || w.err != nil {
			break
		}
		if !policy.Disabled && !found.Deleted && !mutation.Is(mutation.SkipConflictRevisions) {
			w.saveVersion(found)
		}
		w.dropVersion(etagKey(nil, found.Etag))
		if key := collectionKey(found.Collection); !bytes.Equal(key, w.finalCollectionKey()) {
			// Only now is it certain that the document has left this version's collection.
			w.recordDeparture(key, w.documentEtag)
		}
	}
	if w.policy == nil && !policy.Disabled && w.collectionPolicy() == nil {
		w.purgeRevisions(policy)
	}
}

// finalCollectionKey returns the collection key of the document or tombstone that the write stores.
func (w *write) finalCollectionKey() []byte {
	if len(w.collectionKey) == 0 {
		return w.oldCollectionKey
	}
	return w.collectionKey
}

// versionExtensions returns the extension lists of a version. Only the version that was the local
// document has any. The result points into the write's buffers.
func (w *write) versionExtensions(v *Version) Extensions {
	if v.Extensions.Flags() == 0 {
		return Extensions{}
	}
	return w.extensions
}

// saveVersion saves a conflicting version as a revision, unless it was already saved or removed.
func (w *write) saveVersion(v *Version) {
	if w.isSavedOrRemoved([]byte(v.ChangeVector), timeToTicks(v.LastModified), putRevisions) {
		return
	}
	r := revision{vector: []byte(v.ChangeVector), flags: v.Flags | Conflicted, extensions: v.Extensions, body: v.Data}
	binary.BigEndian.PutUint64(r.ticks[:], uint64(timeToTicks(v.LastModified)))
	w.addRevision(r)
}

func (s *Store) decodeVersions(tx storage.Tx, rows iter.Seq2[table.Row, error]) iter.Seq2[Version, error] {
	return func(yield func(Version, error) bool) {
		for row, err := range rows {
			var v Version
			if err == nil {
				v, err = s.decodeVersion(tx, &row)
			}
			if !yield(v, err) || err != nil {
				return
			}
		}
	}
}

func (s *Store) decodeVersion(tx storage.Tx, row *table.Row) (Version, error) {
	d, err := s.decodeDocument(tx, row, "")
	return Version{Document: d, Deleted: len(d.Data) == 0, Origin: docrow.ReadOrigin(row.Field(fieldFlags))}, err
}

// conflictVector returns the merged change vector of a document's conflicting versions, which a
// write that resolves the conflict replaces. It is empty if the document is not in conflict.
func (s *Store) conflictVector(tx storage.Tx, id string) ([]byte, error) {
	if _, ok := tx.Tree(conflictCountsTree); !ok || mutation.Is(mutation.MissConflict) { // the common case
		return nil, nil
	}
	var merged changevector.Vector
	for v, err := range s.Versions(tx, id) {
		var vector changevector.Vector
		if err == nil {
			vector, err = changevector.Parse(v.ChangeVector)
		}
		if err != nil {
			return nil, err
		}
		merged = changevector.Merge(merged, vector)
	}
	return merged.AppendText(nil), nil
}

// checkConflict returns an *InConflictError if the document is in conflict.
func (s *Store) checkConflict(tx storage.Tx, id string) error {
	if _, ok := tx.Tree(conflictCountsTree); !ok { // the common case
		return nil
	}
	n, err := loadInt64(tx, conflictCountsTree, appendFolded(nil, id))
	if err != nil || n == 0 {
		return err
	}
	conflictErr := &InConflictError{ID: id}
	var merged changevector.Vector
	for v, err := range s.Versions(tx, id) {
		var vector changevector.Vector
		if err == nil {
			vector, err = changevector.Parse(v.ChangeVector)
		}
		if err != nil {
			return err
		}
		merged = changevector.Merge(merged, vector)
		conflictErr.ID, conflictErr.LargestEtag = v.ID, v.Etag
	}
	conflictErr.ChangeVector = merged.String()
	return conflictErr
}
