package bundle

import (
	"encoding/binary"
	"errors"
	"iter"
	"math"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// A Part is a part of a bundle that replicas compare on its own.
type Part string

// The parts of a bundle. Attachments belong to the document, with which they are replicated.
const (
	DocumentPart  Part = "Document"
	RevisionsPart Part = "Revisions"
	CountersPart  Part = "Counters"
	SeriesPart    Part = "TimeSeries"
)

// Parts returns all parts.
func Parts() []Part { return []Part{DocumentPart, RevisionsPart, CountersPart, SeriesPart} }

// A Digest summarizes one part of one bundle on one replica. Replicas exchange it as JSON.
type Digest struct {
	ID string // in lower case
	// Hash covers what clients can read, and nothing that may differ between equal replicas: etags,
	// compression, the division into rows, tombstones and the output of indexes. It is 0 if the part is empty.
	Hash uint64
	// Etag is the highest etag of the part's rows, which shows whether it has changed.
	Etag  int64 `json:",omitempty"`
	Count int64 `json:",omitempty"` // attachments, revisions, counters or entries of time series
	Bytes int64 `json:",omitempty"` // the amount that was hashed

	// These fields describe the document or its tombstone, and are set only for DocumentPart.
	ChangeVector string `json:",omitempty"`
	InConflict   bool   `json:",omitempty"`
}

// A Digester computes digests in one transaction.
type Digester struct {
	store  *Store
	tx     storage.Tx
	digest Digest // the one being computed
	fields []byte // of the element being hashed
}

// NewDigester returns a Digester that reads from tx.
func NewDigester(s *Store, tx storage.Tx) *Digester { return &Digester{store: s, tx: tx} }

// Scan yields the digests of a part for the lower-case IDs after the given one, in their order. It omits
// empty parts, and ends at the first error.
func (d *Digester) Scan(part Part, after string) iter.Seq2[Digest, error] {
	return func(yield func(Digest, error) bool) {
		emit := func(err error) bool {
			if err == nil && d.digest.Hash == 0 {
				return true
			}
			return yield(d.digest, err) && err == nil
		}
		if part == DocumentPart {
			for doc, err := range d.store.ByID(d.tx, after) {
				if d.digest = (Digest{ID: string(foldID(doc.ID))}); err == nil {
					err = d.addDocument(&doc)
				}
				if !emit(err) {
					return
				}
			}
			return
		}
		for id, err := range d.ids(part, after) {
			if err == nil {
				_, err = d.Load(part, id)
			}
			if !emit(err) {
				return
			}
		}
	}
}

func (d *Digester) ids(part Part, after string) iter.Seq2[string, error] {
	switch part {
	case CountersPart:
		return d.store.counters.Documents(d.tx, after)
	case SeriesPart:
		return d.store.series.Documents(d.tx, after)
	default:
		return d.store.Revisions().IDs(d.tx, after)
	}
}

// Load returns the digest of a part of the bundle with a lower-case ID.
func (d *Digester) Load(part Part, id string) (_ Digest, err error) {
	d.digest = Digest{ID: id}
	switch part {
	case DocumentPart:
		err = d.addHead()
	case RevisionsPart:
		err = d.addRevisions()
	case CountersPart:
		err = d.addCounters()
	case SeriesPart:
		err = d.addSeries()
	default:
		err = fault.Errorf(fault.Invalid, "a bundle has no part %q", part)
	}
	return d.digest, err
}

func (d *Digester) addHead() error {
	doc, found, err := d.store.Get(d.tx, d.digest.ID)
	if _, inConflict := errors.AsType[*docstore.InConflictError](err); inConflict {
		return d.addConflict()
	}
	if found {
		return d.addDocument(&doc)
	}
	if err != nil {
		return err
	}
	tombstone, _, err := d.store.Tombstone(d.tx, d.digest.ID)
	d.digest.Etag = tombstone.Etag
	d.digest.ChangeVector = tombstone.ChangeVector
	return err
}

func (d *Digester) addDocument(doc *docstore.Document) error {
	if doc.Flags&docstore.Conflicted != 0 {
		if err := d.addConflict(); err != nil || d.digest.InConflict {
			return err
		}
	}
	if doc.Flags&docstore.FromIndex != 0 {
		return nil
	}
	d.digest.ChangeVector = doc.ChangeVector
	d.addVersion(doc)
	if len(doc.Extensions.Attachments) == 0 {
		return nil
	}
	for a, err := range d.store.attachments.All(d.tx, []byte(d.digest.ID)) {
		if err != nil {
			return err
		}
		d.fields = a.AppendEntry(d.fields)
		d.endElement(0)
		d.digest.Count++
	}
	return nil
}

func (d *Digester) addConflict() error {
	for v, err := range d.store.Versions(d.tx, d.digest.ID) {
		if err != nil {
			return err
		}
		d.digest.InConflict = true
		d.addVersion(&v.Document)
	}
	return nil
}

func (d *Digester) addRevisions() error {
	for revision, err := range d.store.Revisions().List(d.tx, d.digest.ID) {
		if err != nil {
			return err
		}
		d.addVersion(&revision)
		d.digest.Count++
	}
	return nil
}

func (d *Digester) addVersion(v *docstore.Document) {
	d.addString(v.ChangeVector)
	d.addNumber(xxh3.Hash(v.Data.Text()))
	d.addNumber(xxh3.Hash(v.Extensions.Attachments))
	d.digest.Bytes += int64(len(v.Data.Text()))
	d.endElement(v.Etag)
}

func (d *Digester) addCounters() error {
	for c, err := range d.store.Counters(d.tx, d.digest.ID) {
		if err != nil {
			return err
		}
		d.addString(c.Name)
		d.addNumber(uint64(c.Total))
		d.endElement(c.Etag)
		d.digest.Count++
	}
	return nil
}

func (d *Digester) addSeries() error {
	key, series := []byte(d.digest.ID), d.store.series
	for record, err := range ifDocumentExists(d.store, d.tx, key, series.Records(d.tx, key)) {
		if err == nil {
			err = d.addEntries(record.Name, series.View(d.tx, key, record.Name))
		}
		if err != nil {
			return err
		}
	}
	for row, err := range series.RowVersions(d.tx, key) {
		if err != nil {
			return err
		}
		d.digest.Etag = max(d.digest.Etag, row.Etag)
	}
	return nil
}

func (d *Digester) addEntries(name string, series timeseries.View) error {
	for entry, err := range series.Range(timeseries.InstantMin, timeseries.InstantMax) {
		if err != nil {
			return err
		}
		d.addString(name)
		d.addNumber(uint64(entry.At))
		d.addString(entry.Tag)
		for _, value := range entry.Values {
			d.addNumber(math.Float64bits(value))
		}
		d.endElement(0)
		d.digest.Count++
	}
	return nil
}

func (d *Digester) addNumber(n uint64) { d.fields = binary.LittleEndian.AppendUint64(d.fields, n) }

func (d *Digester) addString(s string) {
	d.addNumber(uint64(len(s)))
	d.fields = append(d.fields, s...)
}

// endElement adds the hash of the fields to the digest. A sum does not depend on the order of the elements.
func (d *Digester) endElement(etag int64) {
	d.digest.Hash += xxh3.Hash(d.fields)
	d.digest.Bytes += int64(len(d.fields))
	d.digest.Etag = max(d.digest.Etag, etag)
	d.fields = d.fields[:0]
}
