package revision

import (
	"bytes"
	"cmp"
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/tally"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// A Revision is a version of a document that is about to be stored.
type Revision struct {
	ID     string
	Vector []byte // the change vector as text
	Ticks  int64
	Key    Key
	Flags  docrow.Flags // may include the internal flags
	Lists  docrow.Extensions
	// IsSnapshot is true if Lists has the values of the counters and time series, as revisions store
	// them. Otherwise it has their names, and the current values are stored.
	IsSnapshot bool
	IsRepeated bool // of an imported revision; see PortableOrder

	Collection, CollectionKey []byte
	Body                      jsondoc.Doc // of a delete revision, only the metadata with the collection
}

// Writer is the write of the document store in which a History changes.
type Writer interface {
	// NextEtag allocates an etag. It also returns docrow.BeginsCommand if the row starts a command.
	NextEtag() (int64, docrow.Flags)
	// NextVector returns previous with this replica's entry for the next etag.
	NextVector(previous []byte) ([]byte, error)
	// Retain returns the body and the lists of r in their stored form, and keeps the dictionary and
	// the attachments that they refer to. Release undoes that, and invalidates the row.
	Retain(r *Revision) (body []byte, lists docrow.Extensions, err error)
	Release(row *table.Row) error
}

// A History adds and removes the revisions of one document during a write.
type History struct {
	store  *Store
	tx     *storage.WriteTx
	writer Writer
	cfg    *docpolicy.Config
	prefix []byte

	// These buffers are reused for each row.
	id, flagsField, entry []byte
	etag, ticks           [8]byte
	counts                tally.Buffer
}

// History returns the history of the document with the given lower-case ID. The result is valid until
// the next call.
func (s *Store) History(tx *storage.WriteTx, w Writer, cfg *docpolicy.Config, lowerID []byte) *History {
	h := &s.history
	h.store, h.tx = s, tx
	h.writer, h.cfg = w, cfg
	h.prefix = append(append(h.prefix[:0], lowerID...), 0)
	return h
}

// Append stores the revision of a version that was just written, as the newest one.
func (h *History) Append(r *Revision) error {
	newest, err := keyBefore(h.tx, h.prefix, keyAfterAll())
	if err == nil && newest.IsZero() && h.store.removals.Count(h.tx) > 0 {
		// The record that removed the delete revision of a pair must not cover its put revision.
		newest, err = h.highestRetiredKey()
	}
	if err != nil {
		return err
	}
	r.Key = r.Key.After(newest)
	return h.Insert(r)
}

// AppendImported is like Append for a version that has its time from another database.
func (h *History) AppendImported(r *Revision) error {
	if err := h.rankImported(r, 0); err != nil {
		return err
	}
	return h.Append(r)
}

// rankImported makes an imported version that replaces a later one rank as a write made at importTicks,
// or now if that is 0. Otherwise it keeps its time, so that the next dump from the same source
// continues the history.
func (h *History) rankImported(r *Revision, importTicks int64) error {
	newest, err := keyBefore(h.tx, h.prefix, keyAfterAll())
	if !newest.IsZero() && r.Key.compareTimes(newest) < 0 {
		r.Key.Rank = cmp.Or(importTicks, docrow.TimeToTicks(h.store.now()))
	}
	return err
}

// SaveCurrent stores the revision of the stored document, which must have none; see Store.HasCurrent.
func (h *History) SaveCurrent(r *Revision) error {
	if err := h.placeCurrent(r); err != nil {
		return err
	}
	if err := h.avoidRemovals(r); err != nil {
		return err
	}
	r.Flags |= docrow.Late
	return h.insertInCausalOrder(r)
}

// SaveLoser stores a conflict revision, unless the version has a revision or had one that was removed.
// winner is the change vector of the version that replaces it.
func (h *History) SaveLoser(r *Revision, winner []byte) error {
	r.Flags |= docrow.Conflicted | docrow.Late
	if err := h.placeAfterEarlierDelete(r, NewKey(winner, 0, 0).ClusterTx); err != nil {
		return err
	}
	if err := h.placeAmongRelatives(r); err != nil {
		return err
	}
	return h.InsertIfNew(r)
}

// InsertIfOvertaken handles the revision of a write that other replicas have made before this one. It
// reports whether replication has delivered the revision, its removal, or a descendant. In the last
// case it stores r before that descendant.
func (h *History) InsertIfOvertaken(r *Revision) (bool, error) {
	if has, err := h.HasOrHad(r); has || err != nil {
		return has, err
	}
	found, err := h.findRelatives(r.lineage())
	if len(found.descendants) == 0 || err != nil {
		return false, err
	}
	r.Key = found.place(r.Key)
	return true, h.Insert(r)
}

// InsertIfNew is like Insert, unless the revision is stored or was removed.
func (h *History) InsertIfNew(r *Revision) error {
	if has, err := h.HasOrHad(r); has || err != nil {
		return err
	}
	return h.insertInCausalOrder(r)
}

// HasOrHad reports whether a revision is stored or was removed.
func (h *History) HasOrHad(r *Revision) (bool, error) {
	if _, found, err := h.store.Find(h.tx, h.prefix, r.Vector, typeOf(r.Flags)); found || err != nil {
		return found, err
	}
	records, err := h.store.coveringRecords(h.tx, h.prefix, r)
	return len(records) > 0, err
}

// Insert stores r under its key and the next etag.
func (h *History) Insert(r *Revision) error {
	etag, begins := h.writer.NextEtag()
	body, lists, err := h.writer.Retain(r)
	if err != nil {
		return err
	}
	flags := r.Flags&^docrow.InferredRevisions | begins | docrow.HasRevisions | docrow.Revision
	h.flagsField = docrow.AppendFlags(h.flagsField[:0], flags, lists)
	h.id = append(h.id[:0], r.ID...)
	binary.BigEndian.PutUint64(h.etag[:], uint64(etag))
	binary.BigEndian.PutUint64(h.ticks[:], uint64(r.Ticks))
	fields := [docrow.DocumentFields][]byte{
		docrow.FieldKey: h.prefix, docrow.FieldID: h.id, docrow.FieldEtag: h.etag[:],
		docrow.FieldVector: r.Vector, docrow.FieldTime: h.ticks[:], docrow.FieldFlags: h.flagsField,
		docrow.FieldCollectionKey: r.CollectionKey, docrow.FieldCollection: r.Collection, docrow.FieldData: body,
	}
	if err := h.store.revisions.Insert(h.tx, fields[:]); err != nil {
		return err
	}
	h.entry = appendEntry(h.entry[:0], h.prefix, entry{key: r.Key, etag: etag}, flags, r.Vector)
	if err := putEntry(h.tx, h.entry, r.Key == KeyAt(r.Ticks)); err != nil {
		return err
	}
	if flags&docrow.DeleteRevision != 0 {
		if err := putInTree(h.tx, deletesTree, h.etag[:], h.prefix); err != nil {
			return err
		}
	}
	return h.addCounts(r.CollectionKey, 1, docrow.FieldBytes(fields[:]))
}

// remove deletes the revisions with the given etags, without removal records.
func (h *History) remove(etags ...int64) error {
	for _, etag := range etags {
		row, err := h.store.indexedRow(h.tx, h.prefix, etag)
		if err == nil {
			err = h.removeRow(&row)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (h *History) removeRow(row *table.Row) error {
	// The row points into a page, which the first write invalidates.
	encoded, err := entryOfRow(h.tx, row)
	if err != nil {
		return err
	}
	key := rowKey(h.prefix, docrow.Etag(row))
	collectionKey := bytes.Clone(row.Field(docrow.FieldCollectionKey))
	sizeBytes := int64(row.FieldBytes())
	wasDelete := isDelete(row)

	if err := h.writer.Release(row); err != nil {
		return err
	}
	if _, err := h.store.revisions.Delete(h.tx, key); err != nil {
		return err
	}
	if err := deleteEntry(h.tx, encoded); err != nil {
		return err
	}
	if wasDelete {
		if err := deleteFromTree(h.tx, deletesTree, key[len(h.prefix):]); err != nil {
			return err
		}
	}
	return h.addCounts(collectionKey, -1, -sizeBytes)
}

// addCounts adds to the counts of the document and of a collection.
func (h *History) addCounts(collectionKey []byte, n, sizeBytes int64) error {
	if err := h.counts.Add(h.tx, countsTree, lowerID(h.prefix), n); err != nil {
		return err
	}
	return h.counts.Add(h.tx, collectionsTree, lowerID(collectionKey), n, sizeBytes)
}
