package docstore

import (
	"bytes"
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/version"
)

// apply writes w.change on top of w.old. It is the only code that stores documents, tombstones and
// conflicting versions, and it never asks where the change comes from. After an error, the caller
// must roll back the transaction.
func (w *write) apply() (err error) {
	c := &w.change
	switch c.Action {
	case version.Skip:
		return nil
	case version.Replace:
		err = w.replaceHead()
	case version.AddConflict:
		err = w.addConflict()
	}
	if err != nil {
		return err
	}
	w.recordEvent()
	return w.putState()
}

// replaceHead stores a document or a tombstone. The revisions of replaced versions take the etags
// before it, and its own revision takes one after it.
func (w *write) replaceHead() error {
	if w.change.CompletesDelete {
		if err := w.completeDelete(); err != nil {
			return err
		}
	}
	if err := w.savePrevious(w.change.Previous); err != nil {
		return err
	}
	if err := w.saveLosers(); err != nil {
		return err
	}
	if err := w.stamp(); err != nil {
		return err
	}
	if err := w.changeExtensions(w.change.Extensions); err != nil {
		return err
	}
	if err := w.putRow(); err != nil {
		return err
	}
	if err := w.recordDepartures(); err != nil {
		return err
	}
	return w.updateHistory()
}

// stamp assigns the change its etag, and completes the change vector of a local write.
func (w *write) stamp() (err error) {
	c := &w.change
	c.Etag, w.beginsFlag = w.NextEtag()
	if c.IsLocalWrite {
		w.vectorField, err = w.store.appendVector(w.vectorField[:0], c.Vector, c.Etag)
		c.SetVector(w.vectorField)
	}
	return err
}

// putRow replaces the rows of the head with the new document or tombstone, and updates the schedules
// and the counts.
func (w *write) putRow() (err error) {
	c := &w.change
	var added counts
	newState := version.Live
	if c.Deleted {
		newState = version.Tombstone
		added, err = w.putTombstone()
	} else {
		added, err = w.putDocument()
	}
	if err == nil && w.old.State != newState {
		err = w.deleteOldRows()
	}
	if err == nil {
		err = w.releaseOldRow(c.Dates)
	}
	if err != nil {
		return err
	}
	if w.oldCounts == (counts{}) || bytes.Equal(c.CollectionKey, w.old.CollectionKey) {
		return w.addCollectionCounts(c.CollectionKey, c.Collection, added.plus(w.oldCounts))
	}
	if err := w.addCollectionCounts(c.CollectionKey, c.Collection, added); err != nil {
		return err
	}
	return w.addCollectionCounts(w.old.CollectionKey, w.old.Collection, w.oldCounts)
}

func (w *write) putDocument() (added counts, err error) {
	c := &w.change
	if w.stored, err = w.compressChange(); err != nil {
		return added, err
	}
	flags := w.beginsFlag
	if c.Dates != (version.Dates{}) {
		flags |= docrow.HasSchedule
	}
	fields := w.buildRow(w.key, &c.Version, flags, w.stored.bytes)
	added = counts{documents: 1, documentBytes: docrow.FieldBytes(fields), savedBytes: w.stored.savedBytes}
	if w.old.State == version.Live {
		return added, w.store.documents.Put(w.tx, fields)
	}
	return added, w.store.documents.Insert(w.tx, fields)
}

func (w *write) putTombstone() (counts, error) {
	fields := w.buildRow(w.key, &w.change.Version, w.beginsFlag, nil)[:tombstoneFields]
	return counts{tombstones: 1, tombstoneBytes: docrow.FieldBytes(fields)}, w.store.tombstones.Put(w.tx, fields)
}

// buildRow returns the fields of the row for v, with additional flags.
func (w *write) buildRow(key []byte, v *version.Version, flags Flags, body []byte) [][]byte {
	if v.IsLate {
		flags |= docrow.Late
	}
	w.flagsField = docrow.WithOrigin(docrow.AppendFlags(w.flagsField[:0], v.Flags|flags, v.Lists), v.Origin)
	w.idField = append(w.idField[:0], v.ID...)
	binary.BigEndian.PutUint64(w.etagField[:], uint64(v.Etag))
	binary.BigEndian.PutUint64(w.ticksField[:], uint64(v.Ticks))
	w.fields = [documentFields][]byte{
		fieldKey: key, fieldID: w.idField, fieldEtag: w.etagField[:],
		fieldVector: v.Vector, fieldTime: w.ticksField[:], fieldFlags: w.flagsField,
		fieldCollectionKey: v.CollectionKey, fieldCollection: v.Collection, fieldData: body,
	}
	return w.fields[:]
}

// deleteOldRows deletes the stored document, tombstone or conflicting versions.
func (w *write) deleteOldRows() (err error) {
	switch w.old.State {
	case version.Missing:
	case version.Live:
		_, err = w.store.documents.Delete(w.tx, w.key)
	case version.Tombstone:
		_, err = w.store.tombstones.Delete(w.tx, w.key)
	case version.InConflict:
		for i := 0; i < len(w.old.Conflicts) && err == nil; i++ {
			err = w.deleteConflictRow(w.old.Conflicts[i].Etag)
		}
	}
	return err
}

// releaseOldRow releases the dictionary of the replaced document, and moves its entries in the
// schedules to the given dates. Few documents have either.
func (w *write) releaseOldRow(dates version.Dates) error {
	if err := w.releaseDictionary(w.oldDictionary); err != nil || dates == w.old.Dates {
		return err
	}
	return moveDates(w.tx, w.key, w.old.Dates, dates)
}

// recordDepartures records a departure from each collection in which the document had a row, and now
// has none.
func (w *write) recordDepartures() error {
	depart := func(v *version.Version) error {
		if bytes.Equal(v.CollectionKey, w.change.CollectionKey) {
			return nil
		}
		return putDeparture(w.tx, v.CollectionKey, w.key, w.change.Etag)
	}
	if w.old.State == version.Live || w.old.State == version.Tombstone {
		return depart(&w.old.Version)
	}
	for i := range w.old.Conflicts {
		if err := depart(&w.old.Conflicts[i]); err != nil {
			return err
		}
	}
	return nil
}

// addConflict stores a conflicting version.
func (w *write) addConflict() error {
	if err := w.changeExtensions(w.change.Extensions); err != nil {
		return err
	}
	if w.old.State != version.InConflict {
		if err := w.startConflict(); err != nil {
			return err
		}
	}
	for _, etag := range w.change.ReplacedConflicts {
		if err := w.deleteConflictRow(etag); err != nil {
			return err
		}
	}
	return w.putConflictRow(w.change.Version)
}

// startConflict turns the stored document or tombstone into a conflicting version. It records
// departures from the collection and from the set of all documents, which has the empty name.
func (w *write) startConflict() error {
	if err := w.deleteOldRows(); err != nil {
		return err
	}
	if err := w.releaseOldRow(version.Dates{}); err != nil {
		return err
	}
	if err := w.addCollectionCounts(w.old.CollectionKey, w.old.Collection, w.oldCounts); err != nil {
		return err
	}
	if err := w.putConflictRow(w.old.AsConflict()); err != nil {
		return err
	}
	if err := putDeparture(w.tx, w.old.CollectionKey, w.key, w.state.etag); err != nil {
		return err
	}
	return putDeparture(w.tx, collectionKey(""), w.key, w.state.etag)
}

func (w *write) putConflictRow(v version.Version) error {
	var begins Flags
	v.Etag, begins = w.NextEtag()
	if err := w.store.conflicts.Put(w.tx, w.buildRow(docrow.KeyPrefix(v.ID), &v, begins, v.Body)); err != nil {
		return err
	}
	return w.conflictCounts.Add(w.tx, conflictCountsTree, w.key, 1)
}

func (w *write) deleteConflictRow(etag int64) error {
	if _, err := w.store.conflicts.Delete(w.tx, etagKey(docrow.KeyPrefix(w.old.ID), etag)); err != nil {
		return err
	}
	return w.conflictCounts.Add(w.tx, conflictCountsTree, w.key, -1)
}

func (w *write) recordEvent() {
	c := &w.change
	if w.store.events == nil || c.Flags&docrow.Redundant != 0 {
		return
	}
	event := changes.Document{Type: changes.Put, ID: c.ID, Collection: w.store.names.intern(c.Collection), ChangeVector: string(c.Vector)}
	if c.Action == version.AddConflict {
		event.Type = changes.Conflict
	} else if c.Deleted {
		event.Type = changes.Delete
	}
	w.store.RecordChange(event)
}
