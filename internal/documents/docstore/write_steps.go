package docstore

import (
	"bytes"
	"encoding/binary"
	"time"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/validation"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// The steps of Put and Delete, in order. The steps that may reject the write come first.

// parseInput validates the document: it must be an object, with a valid collection name.
func (w *write) parseInput(in Put) {
	if w.err != nil {
		return
	}
	if in.Body != nil {
		w.input, w.err = parseInput(in.ID, in.Body.metadata)
		w.input.data, w.input.compressed = nil, in.Body.stored
	} else {
		w.input, w.err = parseInput(in.ID, in.Data)
		w.input.compressed = in.Compressed
	}
	w.dates = w.input.dates
}

// decompressInput decompresses in.Body, unless the write only replaces the row of a document. In
// that case w.input.data stays nil.
func (w *write) decompressInput(in Put, schema *validation.Schema) {
	if w.err != nil || in.Body == nil {
		return
	}
	onlyReplacesRow := w.exists && !w.conflicted && !in.SkipUnchanged && w.clusterTx.Base == nil &&
		!w.needsStrip() && w.store.revisionPolicy(w.collectionKey) == nil &&
		schema == nil && !w.input.hasArchivedProperty
	if onlyReplacesRow {
		return
	}
	if in.Data, w.err = in.Body.Decompress(); w.err == nil {
		in.Compressed, in.Body = in.Body.stored, nil
		w.parseInput(in)
	}
}

// chooseID validates the ID, or generates one if the put requests that.
func (w *write) chooseID(in Put) {
	if w.err != nil {
		return
	}
	separator := in.Separator
	if separator == 0 {
		separator = separatorDefault
	}
	var plan idPlan
	if plan, w.err = planID(in.ID, separator); w.err != nil {
		return
	}
	switch plan {
	case idAsGiven:
		w.setID(in.ID)
	case idFromEtag:
		id, etag, err := w.store.findUnusedID(w.tx, in.ID, w.state.etag+1)
		if w.err = err; err == nil {
			w.setID(id)
			w.state.etag = etag - 1 // Skipping the etags of used IDs keeps later IDs in order.
		}
	case idRandom:
		w.setID(w.unusedGUID())
	}
}

// setID sets the ID of the document to write.
func (w *write) setID(id string) {
	if w.err == nil {
		w.id = id
		w.key = appendFolded(w.key[:0], id)
	}
}

// unusedGUID returns a GUID that no document has. A GUID repeats only if the random source reuses a
// seed, but even then no document may be overwritten.
func (w *write) unusedGUID() string {
	for {
		id := string(appendGUID(nil, w.store.rand))
		_, taken, err := w.store.documents.Get(w.tx, []byte(id))
		if err != nil || !taken {
			w.err = err
			return id
		}
	}
}

// load loads the stored document, or else its tombstone or its conflicting versions.
func (w *write) load() {
	if w.err != nil {
		return
	}
	row, ok, err := w.store.documents.Get(w.tx, w.key)
	if err == nil && ok {
		err = w.loadDocument(&row)
	}
	if err == nil && !ok {
		err = w.loadTombstone()
	}
	if err == nil && !ok && !w.wasDeleted {
		err = w.loadConflict()
	}
	w.err = err
}

func (w *write) loadDocument(row *table.Row) error {
	if err := checkLengths(documentsTable, row); err != nil {
		return err
	}
	w.exists = true
	w.id = reuseOrCopyString(w.id, row.Field(fieldID))
	w.collection = append(w.collection, row.Field(fieldCollection)...)
	// the row points into a page, which the first write invalidates
	w.oldFlagsField = append(w.oldFlagsField, row.Field(fieldFlags)...)
	flags, extensions, _ := docrow.DecodeFlags(w.oldFlagsField)
	w.newFlags, w.extensions = flags&(inheritedFlags|Archived), extensions
	w.oldEtag = docrow.Etag(row)
	body := row.Field(fieldData)
	dictionary, savedBytes, err := inspectBody(body)
	hasSchedule := docrow.HasAnyFlag(w.oldFlagsField, docrow.HasSchedule)
	if err == nil && (w.needsOldBody || hasSchedule) {
		w.oldBody, err = w.store.appendBody(w.oldBody, w.tx, body)
	}
	if err == nil && hasSchedule {
		w.oldDates = parseDates(w.oldBody)
	}
	w.loadOld(row)
	w.oldDictionary = dictionary
	w.removedCounts = counts{documents: -1, documentBytes: -int64(row.FieldBytes()), savedBytes: -savedBytes}
	return err
}

func (w *write) loadTombstone() error {
	row, ok, err := w.store.tombstones.Get(w.tx, w.key)
	if err != nil || !ok {
		return err
	}
	if err := checkLengths(tombstonesTable, &row); err != nil {
		return err
	}
	w.wasDeleted = true
	w.loadOld(&row)
	w.removedCounts = counts{tombstones: -1, tombstoneBytes: -int64(row.FieldBytes())}
	return nil
}

// loadOld copies the fields that the write needs from the document or tombstone that it replaces.
func (w *write) loadOld(row *table.Row) {
	w.oldVector = append(w.oldVector, row.Field(fieldVector)...)
	w.oldCollectionKey = append(w.oldCollectionKey, row.Field(fieldCollectionKey)...)
	w.wasIndexOutput = docrow.HasAnyFlag(row.Field(fieldFlags), FromIndex)
	w.loadRank(row.Field(fieldFlags), row.Field(fieldTime))
}

// checkExpected rejects the write if the stored document does not match the caller's precondition.
func (w *write) checkExpected() {
	if w.err != nil {
		return
	}
	var actual []byte
	if w.exists || w.conflicted {
		actual = w.oldVector
	}
	if !w.expected.matches(actual) {
		w.err = &ConflictError{ID: w.id, Verb: w.verb, Expected: w.expected.vector, Actual: string(actual)}
	}
}

// checkCollection rejects a write that would move the document to another collection. It also sets
// the collection name, which keeps the casing in which it was first written.
func (w *write) checkCollection() {
	if w.err != nil {
		return
	}
	w.collectionKey = append(appendFolded(w.collectionKey, w.input.collectionName()), 0)
	if w.conflicted {
		w.collection = w.collection[:0]
	}
	switch {
	case w.exists:
		if !bytes.Equal(w.collectionKey, w.oldCollectionKey) {
			w.err = &CollectionMismatchError{ID: w.id, Existing: string(w.collection), Given: string(w.input.collectionName())}
		}
	case string(w.collectionKey) == EmptyCollection+"\x00":
		w.collection = append(w.collection, EmptyCollection...)
	default:
		w.collection, w.err = appendCollectionName(w.collection, w.tx, w.collectionKey, w.input.collection)
	}
}

// stripInput removes the metadata that is not stored, and gives @collection its stored casing.
// Usually neither is needed, and the document is stored unchanged.
func (w *write) stripInput() {
	if w.err == nil && w.needsStrip() {
		w.strip(string(w.collection))
	}
}

// needsStrip reports whether stripInput changes the document.
func (w *write) needsStrip() bool {
	return w.input.needsStrip || !bytes.Equal(w.collection, w.input.collectionName())
}

// strip does the work of stripInput for a document in the given collection.
func (w *write) strip(collection string) {
	w.text = w.input.appendStripped(w.text[:0], collection)
	w.data, w.err = w.parser.Append(w.data[:0], w.text)
	w.input.data, w.input.compressed = w.data, nil
}

// isUnchanged reports whether the stored body equals the input.
func (w *write) isUnchanged() bool {
	return w.err == nil && w.exists && bytes.Equal(w.oldBody, w.input.data) &&
		(docrow.AllFlags(w.oldFlagsField)^w.newFlags)&Archived == 0
}

// The remaining steps modify the transaction.

// stamp assigns the write its etag, change vector and time.
func (w *write) stamp() {
	if w.err == nil && w.state.isNew() {
		w.err = markDatesTracked(w.tx, Expiration)
	}
	if w.err != nil {
		return
	}
	w.state.etag++
	w.documentEtag = w.state.etag
	if w.stampVector(); w.err != nil {
		return
	}
	w.stampOrigin()
	binary.BigEndian.PutUint64(w.etagBytes[:], uint64(w.state.etag))
	binary.BigEndian.PutUint64(w.ticksBytes[:], uint64(timeToTicks(w.at)))
	w.idBytes = append(w.idBytes[:0], w.id...)
}

// stampVector sets the change vector and the time, either for a local write or from the
// cluster-wide transaction.
func (w *write) stampVector() {
	if w.clusterTx.Index == 0 {
		w.vector, w.err = w.store.appendVector(w.vector, w.oldVector, w.state.etag)
		var restored bool
		if w.at, restored = w.restoredAt(); !restored {
			w.at = w.monotonicTime(w.store.now())
		}
		return
	}
	w.stampClusterTxVector()
	w.at = w.clusterTx.At
	w.newFlags |= FromClusterTransaction
}

// monotonicTime returns the time for a write at now. If other replicas also accept writes, the time
// is later than the previous version's, whatever the clock shows. Concurrent versions are ranked by
// time, so a write that ranked below the version it replaces would make the winner depend on the
// order in which the versions reach a replica.
func (w *write) monotonicTime(now time.Time) time.Time {
	if !w.replacesReplicated() {
		return now
	}
	return ticksToTime(max(timeToTicks(now), int64(binary.BigEndian.Uint64(w.oldTicks[:]))+1, w.rankTicksMin()))
}

// putRow stores the document.
func (w *write) putRow() {
	if w.err != nil {
		return
	}
	w.stored = w.compressInput(w.newFlags&Archived != 0 || w.store.compressionPolicy.Load().Compresses(w.collectionKey))
	if w.err != nil {
		return
	}
	fields := w.buildRow(w.collectionKey, w.stored.bytes)
	w.addedCounts = counts{documents: 1, documentBytes: sumLengths(fields), savedBytes: w.stored.savedBytes}
	if w.exists {
		w.err = w.store.documents.Put(w.tx, fields)
	} else {
		w.err = w.store.documents.Insert(w.tx, fields)
	}
	w.releaseDictionary(w.oldDictionary)
}

// clearTombstone removes the tombstone of a document that is created again or goes into conflict.
// If a local write leaves the document without attachments, it calls OnDocumentRecreated. It
// records a departure if the document is created in another collection.
func (w *write) clearTombstone() {
	if w.err == nil && w.wasDeleted {
		_, w.err = w.store.tombstones.Delete(w.tx, w.key)
		if w.err == nil && w.store.extensionStore != nil && w.verb != verbApply && w.extensions.Attachments == nil {
			w.err = w.store.extensionStore.OnDocumentRecreated(w.tx, w.key)
		}
	}
	if w.wasDeleted && w.verb != verbConflict && !bytes.Equal(w.collectionKey, w.oldCollectionKey) {
		w.recordDeparture(w.oldCollectionKey, w.documentEtag)
	}
}

func (w *write) deleteRow() {
	if w.releaseDictionary(w.oldDictionary); w.err == nil {
		_, w.err = w.store.documents.Delete(w.tx, w.key)
	}
}

func (w *write) putTombstone() {
	if w.err != nil {
		return
	}
	// a tombstone has no extensions or revision flags
	w.newFlags, w.extensions = w.newFlags&(Artificial|FromIndex), docrow.Extensions{}
	w.collectionKey = append(w.collectionKey, w.oldCollectionKey...)
	fields := w.buildRow(w.collectionKey, nil)[:tombstoneFields]
	w.addedCounts = counts{tombstones: 1, tombstoneBytes: sumLengths(fields)}
	w.err = w.store.tombstones.Put(w.tx, fields)
}

// buildRow returns the fields of the new row.
func (w *write) buildRow(collectionKey, data []byte) [][]byte {
	flags := w.newFlags
	if w.dates != (dates{}) {
		flags |= docrow.HasSchedule
	}
	if w.isMerged {
		flags |= docrow.Late
	}
	w.flagsField = docrow.AppendFlags(w.flagsField[:0], flags|w.store.takeBeginsFlag(), w.extensions)
	w.flagsField = docrow.WithOrigin(w.flagsField, w.origin)
	w.fields = [documentFields][]byte{
		fieldKey: w.key, fieldID: w.idBytes, fieldEtag: w.etagBytes[:], fieldVector: w.vector, fieldTime: w.ticksBytes[:],
		fieldFlags: w.flagsField, fieldCollectionKey: collectionKey, fieldCollection: w.collection, fieldData: data,
	}
	return w.fields[:]
}

func sumLengths(fields [][]byte) (n int64) {
	for _, f := range fields {
		n += int64(len(f))
	}
	return n
}

// updateCounts applies the write to the collection counts. A replaced tombstone may belong to a
// different collection than the new document.
func (w *write) updateCounts() {
	if w.err != nil {
		return
	}
	if !w.exists && !w.wasDeleted {
		w.err = w.addCollectionCounts(w.collectionKey, w.addedCounts)
		return
	}
	if bytes.Equal(w.collectionKey, w.oldCollectionKey) {
		w.err = w.addCollectionCounts(w.collectionKey, w.addedCounts.plus(w.removedCounts))
		return
	}
	if w.err = w.addCollectionCounts(w.collectionKey, w.addedCounts); w.err == nil {
		w.err = w.addCollectionCounts(w.oldCollectionKey, w.removedCounts)
	}
}

// putState stores the last etag and the database's change vector.
func (w *write) putState() {
	if w.err == nil {
		w.record, w.err = w.store.writeState(w.tx, w.record[:0], w.state)
	}
}
