package inverted

import (
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/pacing"
	"github.com/rookerydb/rookery/internal/storage"
)

// Writer buffers the rows of documents and applies them to the trees of an index. Call Put and
// Delete, and then Flush.
//
// A Writer lives as long as its index is open, and reuses its memory from batch to batch. It
// remembers which fields it has written to the fields tree, so the caller must create a new Writer
// if the transaction of a Flush does not commit. It is not safe for concurrent use.
type Writer struct {
	fieldOptions  map[string]entry.Options
	fields        map[string]*Field
	byNumber      []*Field // the first is nil, because number 0 is metaField
	savedFields   int      // number of leading entries of byNumber that are already in the fields tree
	changedFields []*Field // fields whose entry in the fields tree must be rewritten

	arena []byte       // holds the IDs and records
	docs  []pendingDoc // in call order
	// records locates the buffered records in the arena, in call order.
	records []span
	vectors pendingVectors

	totalCache *TotalCache   // may be nil
	tuner      *Tuner        // may be nil
	meter      *pacing.Meter // may be nil

	// These are set while the Writer holds a step of a Transition.
	isStep       bool
	changedTerms *positionRange // if not nil, the other terms are known to be unchanged

	parser   jsondoc.Parser
	analyzed analyzedField
	flush    flushState
}

// span is a range of the arena, given by its offset and its length in bytes.
type span struct{ off, bytes uint32 }

// pendingDoc is a buffered document whose rows will be replaced.
type pendingDoc struct {
	id          span
	firstRecord uint32 // index of its first record in Writer.records
	recordCount uint32 // number of records; 0 deletes the document
}

// NewWriter returns a Writer for the index in tx. The options map provides the options of a new
// field, by name, if its entry.Field has none; a field that is not in the map gets the zero
// Options.
func NewWriter(tx storage.Tx, options map[string]entry.Options) (*Writer, error) {
	w := &Writer{fieldOptions: options, fields: map[string]*Field{}, byNumber: []*Field{nil}}
	fields, err := loadFields(tx)
	if err != nil {
		return nil, err
	}
	w.byNumber = append(w.byNumber, make([]*Field, len(fields))...)
	for _, f := range fields {
		if int(f.number) >= len(w.byNumber) || w.byNumber[f.number] != nil {
			return nil, &FormatError{What: "field " + f.Name, Reason: "its number is invalid or already in use"}
		}
		w.fields[f.Name], w.byNumber[f.number] = f, f
	}
	w.savedFields = len(w.byNumber)
	return w, nil
}

// Bytes returns the memory used by the buffered rows. It is about half of what Flush will write,
// and a good measure for deciding when to flush.
func (w *Writer) Bytes() int { return len(w.arena) + w.vectors.bytes }

// UseMeter makes Put and Flush reserve their memory from m, and fail if m refuses.
func (w *Writer) UseMeter(m *pacing.Meter) { w.meter = m }

// reserve reserves the memory for the buffered rows, and for n more bytes of them.
func (w *Writer) reserve(n int) error {
	return w.meter.Cover(pacing.Entries, int64(w.Bytes())+int64(n))
}

// DocumentCount returns the number of buffered documents.
func (w *Writer) DocumentCount() int { return len(w.docs) }

// Detach moves the buffered documents to another Writer and returns that Writer, which can be
// flushed while w buffers more. It must be flushed in the same transaction as w's next Flush, and
// before that Flush. chunk is nil, or the result of the previous Detach, already flushed, whose
// memory is then reused.
func (w *Writer) Detach(chunk *Writer) *Writer {
	if chunk == nil {
		chunk = &Writer{}
	}
	chunk.arena, w.arena = w.arena, chunk.arena
	chunk.docs, w.docs = w.docs, chunk.docs
	chunk.records, w.records = w.records, chunk.records
	chunk.vectors, w.vectors = w.vectors, pendingVectors{}
	chunk.totalCache, chunk.tuner = w.totalCache, w.tuner
	chunk.meter = w.meter
	// The chunk treats all fields as saved. Only w saves them, since w may still change them.
	chunk.byNumber, chunk.savedFields = slices.Clip(w.byNumber), len(w.byNumber)
	return chunk
}

// Delete buffers the removal of all rows of a document.
func (w *Writer) Delete(id string) error { return w.Put(id, nil) }

// Put buffers the replacement of all rows of a document with entries. It does not retain entries.
// If a document is put several times, the last call wins.
//
// A *RowError means that the document cannot be indexed. Nothing is then buffered, and the document
// keeps its rows.
func (w *Writer) Put(id string, entries []entry.Entry) error {
	arenaLen, recordCount := len(w.arena), len(w.records)
	if err := w.buffer(id, entries); err != nil {
		w.arena, w.records = w.arena[:arenaLen], w.records[:recordCount]
		return err
	}
	return nil
}

func (w *Writer) buffer(id string, entries []entry.Entry) error {
	if len(id) == 0 || len(id) > IDBytesMax {
		return &RowError{ID: id[:min(len(id), IDBytesMax)], Reason: fmt.Sprintf("an ID must be 1 to %d bytes long", IDBytesMax), TooLarge: id != ""}
	}
	start := len(w.arena)
	w.arena = appendFolded(w.arena, []byte(id))
	doc := pendingDoc{id: w.spanFrom(start), firstRecord: uint32(len(w.records)), recordCount: uint32(len(entries))}
	for i := range entries {
		start := len(w.arena)
		if err := w.appendRecord(doc.id, id, &entries[i]); err != nil {
			return err
		}
		if err := w.reserve(0); err != nil {
			return err
		}
		w.records = append(w.records, w.spanFrom(start))
	}
	w.docs = append(w.docs, doc)
	return nil
}

func (w *Writer) spanFrom(start int) span { return span{uint32(start), uint32(len(w.arena) - start)} }

// at returns the bytes of the arena that s covers.
func (w *Writer) at(s span) []byte { return w.arena[s.off : s.off+s.bytes : s.off+s.bytes] }

// appendRecord appends the record of one row to the arena; see record.go. The record holds
// foldedID, the lowercase document ID. id is the original ID, for errors.
func (w *Writer) appendRecord(foldedID span, id string, e *entry.Entry) error {
	w.arena = appendRecordHead(w.arena, w.at(foldedID), e.Boost)
	var skipped []jsondoc.Value
	for i := range e.Fields {
		f, err := w.field(&e.Fields[i])
		if err != nil {
			err.ID = id
			return err
		}
		start := len(w.arena)
		if err := w.appendValue(f, &e.Fields[i]); err != nil {
			if w.meter.Err() != nil {
				return err
			}
			if !w.fieldOptions[f.Name].SkipsInvalid {
				return &RowError{ID: id, Field: f.Name, Reason: err.Error()}
			}
			w.arena = w.arena[:start]
			skipped = w.handleInvalid(skipped, &e.Fields[i], err)
		}
		if w.Bytes() > BatchBytesMax {
			return &RowError{ID: id, Reason: "the batch is full", TooLarge: true}
		}
	}
	return w.appendSkipped(id, skipped)
}

// field returns the Field for v, creating it if there is none with that name. It fails if the
// options of v conflict with an existing field, or if a new field is invalid or exceeds a limit.
func (w *Writer) field(v *entry.Field) (*Field, *RowError) {
	f, ok := w.fields[v.Name]
	if ok && (v.Options == nil && !v.Spatial || f.isCompatible(v)) {
		return f, nil
	}
	if ok {
		return nil, &RowError{Field: v.Name, Reason: "another document indexes it with different spatial options"}
	}
	if v.Name == "" || len(v.Name) > FieldNameBytesMax {
		return nil, &RowError{
			Field:  v.Name[:min(len(v.Name), FieldNameBytesMax)],
			Reason: fmt.Sprintf("a name must be 1 to %d bytes long", FieldNameBytesMax), TooLarge: v.Name != "",
		}
	}
	if len(w.byNumber) > FieldsMax {
		return nil, &RowError{Field: v.Name, Reason: fmt.Sprintf("an index can have at most %d fields", FieldsMax), TooLarge: true}
	}
	f = &Field{Name: v.Name, number: uint16(len(w.byNumber)), Options: w.fieldOptions[v.Name]}
	if v.Options != nil {
		f.Options = *v.Options
	}
	if v.Spatial && f.Options.Spatial == nil {
		f.Options.Spatial = &entry.Spatial{}
	}
	if f.prepare() != nil {
		return nil, &RowError{Field: v.Name, Reason: fmt.Sprintf("unknown analyzer %q", f.Options.Analyzer)}
	}
	w.fields[v.Name] = f
	w.byNumber = append(w.byNumber, f)
	return f, nil
}
