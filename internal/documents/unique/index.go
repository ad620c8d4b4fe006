package unique

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"math"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// A Definition names fields whose values, taken together, must be unique in a collection.
type Definition struct {
	Name          string `json:",omitempty"`
	Collection    string
	Fields        []string // paths, as for fieldpath.Parse
	CaseSensitive bool
	// Where is a condition in RQL. If it is not empty, only the documents that satisfy it must be unique.
	Where string `json:",omitempty"`
}

// An Index gives access to the stored entries of a Definition. It is immutable. Definitions that
// differ only in their names share their entries.
type Index struct {
	Definition
	paths   []fieldpath.Path // of Fields
	encoded []byte           // the definition as JSON, from which id is derived
	id      [idBytes]byte
	// selects evaluates Where. It is nil without one, and in the results of List, which must not be updated.
	selects func(*docstore.Document) bool
}

// NewIndex returns the index of d. The first Update creates it in storage.
func NewIndex(d Definition) *Index {
	x := &Index{Definition: d}
	for _, field := range d.Fields {
		x.paths = append(x.paths, fieldpath.Parse(field))
	}
	d.Name = ""
	d.Collection = string(docstore.FoldCase(d.Collection))
	x.encoded, _ = json.Marshal(d) // Strings and booleans always encode.
	hash := sha256.Sum256(x.encoded)
	copy(x.id[:], hash[:])
	return x
}

// NewPartialIndex is like NewIndex for a definition with Where, which selects must evaluate.
func NewPartialIndex(d Definition, selects func(*docstore.Document) bool) *Index {
	x := NewIndex(d)
	x.selects = selects
	return x
}

// Equal reports whether x and other share their entries.
func (x *Index) Equal(other *Index) bool { return x.id == other.id }

// IsUpToDate reports whether the index exists, and reflects all documents in tx.
func (x *Index) IsUpToDate(tx storage.Tx, store *docstore.Store) (bool, error) {
	h, exists, err := x.loadHeader(tx)
	if err != nil || !exists {
		return false, err
	}
	if mustRebuild, err := x.mustRebuild(tx, store, h); err != nil || mustRebuild {
		return false, err
	}
	hasChanges, err := store.ChangeFeed().HasChangesSince(tx, x.Collection, h.writtenEtag, h.removedEtag)
	return !hasChanges, err
}

// mustRebuild reports whether the index is obsolete, or has missed a purged tombstone.
func (x *Index) mustRebuild(tx storage.Tx, store *docstore.Store, h header) (bool, error) {
	purged, err := store.CollectionPurgedEtag(tx, x.Collection)
	return h.isObsolete || purged > h.removedEtag, err
}

// Update indexes a bounded number of changes, and reports whether the index is then up to date. It
// writes nothing if the index was up to date before. If one call does not complete a new index, only an
// Updater can.
func (x *Index) Update(tx *storage.WriteTx, store *docstore.Store) (isUpToDate bool, err error) {
	w, err := x.newWriter(tx, store)
	if err != nil || w.header.needsBuild() {
		return false, err
	}
	mustRebuild, err := x.mustRebuild(tx, store, w.header)
	if err != nil {
		return false, err
	}
	if mustRebuild {
		return false, x.Delete(tx)
	}
	for isFull := false; !isUpToDate && !isFull; isFull = w.isFull() {
		if isUpToDate, err = w.applyChunk(); err != nil {
			return false, err
		}
	}
	if w.isNew && !isUpToDate {
		w.header = buildHeader(w.header.removedEtag, 0)
	}
	return isUpToDate, w.saveHeader()
}

// Enforce indexes all changes since the index was last up to date, which must have been in tx. It
// returns a *ViolationError if they have given a document a key that another document has. Only the
// final state counts, so documents may swap values. After an error, the caller must roll back tx.
func (x *Index) Enforce(tx *storage.WriteTx, store *docstore.Store) error {
	w, err := x.newWriter(tx, store)
	if err != nil {
		return err
	}
	if w.header.isObsolete {
		return fault.Errorf(fault.Unavailable, "the index of unique constraint %q must be rebuilt first", x.Name)
	}
	for isUpToDate := false; !isUpToDate; {
		if isUpToDate, err = w.applyChunk(); err != nil {
			return err
		}
	}
	if w.oversizedID != nil {
		return x.violation(tx, store, w.oversizedID, nil)
	}
	for _, c := range w.collisions {
		ids, err := x.listIDs(tx, c.key, 2)
		if err != nil {
			return err
		}
		for _, other := range ids {
			if !bytes.Equal(other, c.id) {
				return x.violation(tx, store, c.id, other)
			}
		}
	}
	return w.saveHeader()
}

// violation returns a *ViolationError with the IDs in their original case. otherID may be nil.
func (x *Index) violation(tx storage.Tx, store *docstore.Store, id, otherID []byte) (err error) {
	violation := &ViolationError{Constraint: x.Definition}
	if violation.ID, err = store.StoredID(tx, string(id)); err == nil && otherID != nil {
		violation.OtherID, err = store.StoredID(tx, string(otherID))
	}
	if err != nil {
		return err
	}
	return violation
}

// listIDs returns the lower-case IDs of up to limit documents that have key.
func (x *Index) listIDs(tx storage.Tx, key []byte, limit int) ([][]byte, error) {
	return listSuffixes(tx, x.treeKey(keyEntry, key, nil), limit)
}

// Delete deletes a bounded number of entries, and with the last one the index. The caller repeats it
// while List returns the index. The trees are dropped with the last index.
func (x *Index) Delete(tx *storage.WriteTx) error {
	isEmpty, err := x.deleteEntries(tx)
	if err != nil {
		return err
	}
	if !isEmpty {
		return x.putHeader(tx, header{isObsolete: true})
	}
	indexes, err := tx.WriteTree(indexesTree)
	if err != nil {
		return err
	}
	if _, err := indexes.Delete(x.id[:]); err != nil || indexes.View().Entries() > 0 {
		return err
	}
	if err := tx.Drop(entriesTree); err != nil {
		return err
	}
	return tx.Drop(indexesTree)
}

// deleteEntries deletes a bounded number of entries, and reports whether they were the last.
func (x *Index) deleteEntries(tx *storage.WriteTx) (isEmpty bool, err error) {
	suffixes, err := listSuffixes(tx, x.id[:], updateEntriesMax)
	if err != nil {
		return false, err
	}
	entries, err := tx.WriteTree(entriesTree)
	if err != nil {
		return false, err
	}
	for _, suffix := range suffixes {
		if _, err := entries.Delete(slices.Concat(x.id[:], suffix)); err != nil {
			return false, err
		}
	}
	return len(suffixes) < updateEntriesMax, nil
}

// PurgeLimit returns the etag up to which tombstones can be purged without forcing an index to be
// rebuilt.
func PurgeLimit(tx storage.Tx, store *docstore.Store) (int64, error) {
	indexes, err := List(tx)
	if err != nil || len(indexes) == 0 {
		return math.MaxInt64, err
	}
	limit, err := store.LastEtag(tx)
	if err != nil {
		return 0, err
	}
	for _, x := range indexes {
		h, _, err := x.loadHeader(tx)
		if err != nil {
			return 0, err
		}
		for removed, err := range store.RemovedDocuments(tx, x.Collection, h.removedEtag) {
			if err != nil {
				return 0, err
			}
			limit = min(limit, removed.Etag-1)
			break
		}
	}
	return limit, nil
}
