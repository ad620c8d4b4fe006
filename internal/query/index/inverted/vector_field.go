package inverted

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/pacing"
	"github.com/rookerydb/rookery/internal/query/index/vector"
	"github.com/rookerydb/rookery/internal/storage"
)

// Package vector stores the vectors of a row. The row's record has a single term in their place,
// which holds their hash, so that an update skips vectors that have not changed.
type vectorTerm [vectorTermBytes]byte

const vectorTermBytes = 1 + 16

// VectorField describes the vectors of a field. The field's first vector determines it.
type VectorField struct {
	embedding.Options        // for parsing query values
	Task              string // the embeddings task that generates the vectors, or ""
}

func appendVectorField(dst []byte, v *VectorField) []byte {
	dst = binary.BigEndian.AppendUint16(append(dst, byte(v.Source), byte(v.Destination)), uint16(v.Dimensions))
	return append(binary.AppendUvarint(dst, uint64(len(v.Task))), v.Task...)
}

func decodeVectorField(src []byte) (_ *VectorField, rest []byte, ok bool) {
	if len(src) < 4 || embedding.Type(max(src[0], src[1])) > embedding.Binary {
		return nil, nil, false
	}
	options := embedding.Options{
		Source:      embedding.Type(src[0]),
		Destination: embedding.Type(src[1]),
		Dimensions:  int(binary.BigEndian.Uint16(src[2:])),
	}
	task, rest, err := cutBytes(src[4:])
	return &VectorField{options, string(task)}, rest, err == nil
}

// pendingVectors holds the vectors of the buffered records.
type pendingVectors struct {
	byTerm map[vectorTerm][]embedding.Vector
	bytes  int
}

// appendVectorTerm validates and buffers the vectors of v, and appends their term if there are any.
func (w *Writer) appendVectorTerm(dst []byte, f *Field, v *entry.Field) ([]byte, error) {
	options := w.fieldOptions[v.Name].Vector
	if f.Vector != nil {
		options.Destination = f.Vector.Destination
	}
	if err := w.reserve(len(v.Value.Raw()) / 2); err != nil {
		return dst, err
	}
	vectors, err := options.Parse(nil, v.Value)
	for i := 0; i < len(v.ExtraValues) && err == nil; i++ {
		vectors, err = options.Parse(vectors, v.ExtraValues[i])
	}
	if err != nil || len(vectors) == 0 {
		return dst, err
	}

	description := f.Vector
	if description == nil {
		description = &VectorField{Task: embedding.TaskOf(v.Value)}
		description.Source = max(options.Source, embedding.Single)
		description.Destination = vectors[0].Type
		description.Dimensions = vectors[0].Dimensions
	}
	var hasher xxh3.Hasher
	_, _ = hasher.WriteString(f.Name) // equal bytes may have another type in another field
	for i := range vectors {
		if vectors[i].Dimensions != description.Dimensions {
			return dst, &dimensionsError{first: vectors[0].Dimensions, got: vectors[i].Dimensions, want: description.Dimensions}
		}
		vectors[i] = vectors[i].Convert(description.Destination)
		_, _ = hasher.Write(vectors[i].Data)
	}
	if f.Vector == nil {
		f.Vector = description
		w.changedFields = append(w.changedFields, f)
	}

	hash := hasher.Sum128().Bytes()
	dst = append(append(dst, markVector), hash[:]...)
	if w.vectors.byTerm == nil {
		w.vectors.byTerm = map[vectorTerm][]embedding.Vector{}
	}
	w.vectors.byTerm[vectorTerm(dst[len(dst)-vectorTermBytes:])] = vectors
	w.vectors.bytes += len(vectors) * len(vectors[0].Data)
	return dst, nil
}

// dimensionsError reports a vector whose length differs from that of its field. first is the length of
// the first vector of the value.
type dimensionsError struct{ first, got, want int }

func (e *dimensionsError) Error() string {
	if e.first != e.got {
		return fmt.Sprintf("its vectors have %d and %d dimensions", e.first, e.got)
	}
	return fmt.Sprintf("the vector has %d dimensions, but the first vector of the field had %d; "+
		"after a change of the model, reset the index", e.got, e.want)
}

// variantSeparator joins the name of a field and a number of dimensions to the name of a variant. A
// field with entry.Options.SkipsInvalid keeps the vectors of each further length in such a field, so
// that no search depends on which vector came first.
const variantSeparator = "#"

// appendVectorVariant appends v to the current record, in the variant for the given dimensions.
func (w *Writer) appendVectorVariant(v *entry.Field, dimensions int) error {
	f, rowErr := w.field(&entry.Field{Name: v.Name + variantSeparator + strconv.Itoa(dimensions)})
	if rowErr != nil {
		return errors.New(rowErr.Reason)
	}
	start := len(w.arena)
	err := w.appendFieldData(f, v)
	if err != nil {
		w.arena = w.arena[:start]
	}
	return err
}

// VectorVariants returns the fields that hold the vectors of other lengths for the named field. They
// may have no rows.
func (r *Reader) VectorVariants(name string) (variants []*Field, err error) {
	prefix := []byte(name + variantSeparator)
	cursor := r.fields.Cursor()
	for ok := cursor.Seek(prefix); ok && bytes.HasPrefix(cursor.Key(), prefix); ok = cursor.Next() {
		f, err := decodeField(cursor.Key(), cursor.Value())
		if err != nil {
			return nil, err
		}
		if f.Vector != nil && string(cursor.Key()[len(prefix):]) == strconv.Itoa(f.Vector.Dimensions) {
			variants = append(variants, f)
		}
	}
	return variants, cursor.Err()
}

// addVectorChange notes that a row gains or loses the vectors of a term. If it does both, the loss
// must come first.
func (c *fieldChanges) addVectorChange(change postingChange, term []byte, pending *pendingVectors) {
	if c.vectors == nil {
		c.vectors = map[uint32][]embedding.Vector{}
	}
	if c.vectors[change.row()] = nil; change.isAdd() {
		c.vectors[change.row()] = pending.byTerm[vectorTerm(term)]
	}
}

func (f *flushState) writeVectors(tx *storage.WriteTx) {
	for field := range f.changesByField {
		if c := &f.changesByField[field]; c.vectors != nil && f.err == nil {
			f.err = f.writeFieldVectors(tx, uint16(field), c.vectors)
			c.vectors = nil
		}
	}
	f.w.vectors = pendingVectors{}
}

func (f *flushState) writeFieldVectors(tx *storage.WriteTx, field uint16, byRow map[uint32][]embedding.Vector) error {
	w, err := vector.NewWriter(tx, field)
	if err != nil {
		return err
	}
	w.AfterWrite = func() error { return f.w.meter.Cover(pacing.Pages, tx.PageBytes()) }
	for _, row := range slices.Sorted(maps.Keys(byRow)) {
		if err := w.Set(row, byRow[row]); err != nil {
			return err
		}
	}
	return w.Flush()
}

// VectorField returns the description of a vector field, or nil if the field has had no values
// other than null. It returns a *QueryError if the field has ordinary values instead.
func (r *Reader) VectorField(name string) (*VectorField, error) {
	f, err := r.Field(name)
	if f == nil || err != nil {
		return nil, err
	}
	if f.Vector != nil {
		return f.Vector, nil
	}
	hasValues, err := r.hasTermsFrom(f, []byte{markNumber})
	if hasValues {
		return nil, &QueryError{Field: name, Reason: "it is not a vector field: the map must use CreateVector or LoadVector"}
	}
	return nil, err
}

// hasTermsFrom reports whether f has postings for a term that is not less than first. Vectors have
// no postings.
func (r *Reader) hasTermsFrom(f *Field, first []byte) (bool, error) {
	cursor := r.terms.Cursor()
	return cursor.Seek(fieldKey(f.number, first)) && binary.BigEndian.Uint16(cursor.Key()) == f.number, cursor.Err()
}

// DocumentVectors returns the indexed vectors of a document.
func (r *Reader) DocumentVectors(field, id string) (vectors []embedding.Vector, err error) {
	f, err := r.Field(field)
	if f == nil || err != nil || id == "" || len(id) > IDBytesMax {
		return nil, err
	}
	rows, err := r.appendDocumentRows(nil, appendFolded(nil, []byte(id)))
	if err != nil {
		return nil, err
	}
	reader, err := vector.NewReader(r.tx, f.number)
	for i := 0; i < len(rows) && err == nil; i++ {
		vectors, err = reader.AppendVectors(vectors, rows[i])
	}
	return vectors, err
}

// checkVectors verifies that exactly the fields with a vector term have vectors.
func (c *checker) checkVectors() {
	found := 0
	err := vector.Check(c.tx, func(field uint16, row uint32) error {
		found++
		r, recordErr := c.record(row)
		data, _, err := r.field(field)
		if len(data.terms) == 0 || data.terms[0] != markVector {
			c.reportf("row", "%d has surplus vectors in field %d", row, field)
		}
		return cmp.Or(recordErr, err)
	})
	if c.report(err); err == nil && found != c.vectorTerms {
		c.reportf("vectors", "found them for %d fields of rows, expected %d", found, c.vectorTerms)
	}
}
