package docstore

import (
	"bytes"
	"cmp"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/documents/tally"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// A draft is a write up to its decision: the stored state, the request and the resulting change.
// Preparing one needs only a snapshot.
type draft struct {
	store *Store
	cfg   *docpolicy.Config
	headReader
	request version.Request
	change  version.Change

	stripper                  version.Stripper
	collection, collectionKey []byte // see setCollection
}

// setCollection sets d.collection to the given name in the casing in which it was first written, and
// d.collectionKey to its key. The head must be loaded.
func (d *draft) setCollection(tx storage.Tx, name []byte) (err error) {
	d.collectionKey = append(appendFolded(d.collectionKey[:0], name), 0)
	switch {
	case d.old.State == version.Live && bytes.Equal(d.collectionKey, d.old.CollectionKey):
		d.collection = append(d.collection[:0], d.old.Collection...)
	case string(d.collectionKey) == EmptyCollection+"\x00":
		d.collection = append(d.collection[:0], EmptyCollection...)
	default:
		d.collection, err = appendCollectionName(d.collection[:0], tx, d.collectionKey, name)
	}
	return err
}

// setContent completes a version that was made elsewhere with its body, in the form in which it is
// stored here. If data is nil, the version is a delete in the given collection.
func (d *draft) setContent(tx storage.Tx, v *version.Version, data jsondoc.Doc, collection string) error {
	if data == nil {
		v.Deleted = true
		err := d.setCollection(tx, []byte(cmp.Or(collection, EmptyCollection)))
		v.Collection, v.CollectionKey = d.collection, d.collectionKey
		return err
	}
	input, err := version.ParseInput(v.ID, data)
	if err == nil {
		err = d.setCollection(tx, input.CollectionName())
	}
	if err == nil {
		err = d.stripper.StripInput(&input, d.collection)
	}
	v.Collection, v.CollectionKey = d.collection, d.collectionKey
	v.Body, v.Dates = input.Data, input.Dates
	return err
}

// decide sets d.change from the head and the request.
func (d *draft) decide() error {
	d.request.Stripper = &d.stripper
	d.request.Now = timeToTicks(d.store.now())
	return version.Next(&d.change, &d.old, &d.request, d.cfg)
}

// write holds the state of one write in progress. The store has one, whose buffers are reused, so
// writes allocate little.
type write struct {
	draft
	tx        *storage.WriteTx
	state     state // the store's state, with the last etag that the write has assigned
	startEtag int64 // the value of state.etag before the write
	etagMin   int64 // the store's last etag must not be lower afterwards; see predecessor.go
	// previousSnapshot holds the counters and time series for the revision of the replaced version,
	// if they have already changed.
	previousSnapshot *Extensions
	beginsFlag       Flags      // docrow.BeginsCommand if the new document or tombstone has it
	stored           storedBody // the new document's body, until its revision has been stored
	revision         revision.Revision

	fields                           [documentFields][]byte
	etagField, ticksField            [8]byte
	idField, flagsField, vectorField []byte
	record                           []byte // a value for one of the auxiliary trees
	compressed                       []byte
	conflictCounts                   tally.Buffer
}

// startWrite prepares the store's reusable write. The caller must call release, even after an error.
func (s *Store) startWrite(tx *storage.WriteTx) (w *write, err error) {
	w = &s.scratch
	w.store, w.tx = s, tx
	w.cfg = s.writerConfig()
	w.state, err = s.stateForWrite(tx)
	w.startEtag, w.etagMin = w.state.etag, 0
	return w, err
}

// startWriteOf is like startWrite, and also loads the head of id.
func (s *Store) startWriteOf(tx *storage.WriteTx, id string, loading bodyLoading) (*write, error) {
	w, err := s.startWrite(tx)
	if err == nil {
		err = w.read(s, tx, id, loading)
	}
	return w, err
}

// release drops the references to the caller's data, and the buffers that a huge document has grown.
func (w *write) release() {
	w.tx, w.previousSnapshot = nil, nil
	w.request = version.Request{}
	w.change = version.Change{}
	w.old.Body, w.old.Conflicts = nil, nil
	w.revision.Body, w.fields[fieldData] = nil, nil
	w.stored = storedBody{}
	for _, buffer := range [...]*[]byte{&w.rowBuffer, &w.bodyBuffer, &w.flagsField, &w.compressed} {
		if cap(*buffer) > scratchBytesMax {
			*buffer = nil
		}
	}
}

// NextEtag allocates the etag of a row that has a flags field, and returns its share of the flags.
func (w *write) NextEtag() (int64, Flags) {
	w.state.etag++
	return w.state.etag, w.store.takeBeginsFlag()
}

// NextVector returns previous with this replica's entry for the next etag.
func (w *write) NextVector(previous []byte) ([]byte, error) {
	return w.store.appendVector(nil, previous, w.state.etag+1)
}

// saveEtags calls putState if the write has assigned an etag.
func (w *write) saveEtags() error {
	if w.state.etag == w.startEtag {
		return nil
	}
	return w.putState()
}

// putState stores the last etag and the database's change vector. It ends the write.
func (w *write) putState() (err error) {
	if w.state.isNew() {
		if err := markDatesTracked(w.tx, Expiration); err != nil {
			return err
		}
	}
	w.state.etag = max(w.state.etag, w.etagMin)
	w.record, err = w.store.writeState(w.tx, w.record[:0], w.state)
	return err
}
