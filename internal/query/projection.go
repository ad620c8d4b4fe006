package query

import (
	"bytes"
	"math"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/script"
)

// projector applies the select clause to the rows of one result. It copies fields as JSON text from
// where they are stored, without decoding the document.
type projector struct {
	r     *Result
	row   *Row
	slots binding.Row // the document of row, and what the load clause has found for it

	callResults  jsondoc.Doc    // results of the declared functions for the current row; nil until first needed
	metadata     jsondoc.Value  // metadata that the projection added to the row
	returnedNull bool           // the program that builds the whole row returned null or undefined
	returnedID   string         // ID of the document that the last program returned, if any
	scriptArgs   []script.Value // reusable buffer for program arguments
	host         scriptHost
	wholeRowBuf  []byte       // buffer for a column that is the whole row
	distinct     *distinctSet // the rows seen by select distinct; nil before the first

	storedInScript []string // see Result.findStoredInScript
	// projected is the value of binding.Row.Projected while an expression reads Plan.projectedFields.
	projected func(*binding.Field) (jsondoc.Value, bool)
	compiled  map[*program]*script.Program // for scriptCall
}

// AppendRow appends the JSON of a row that Rows yielded, with the select clause applied.
func (r *Result) AppendRow(dst []byte, row *Row) ([]byte, error) {
	if row.spooled != nil {
		dst, err := r.appendSpooled(dst, row.spooled)
		return append(dst, row.RawJSON...), err
	}
	if row.RawJSON != nil {
		return append(dst, row.RawJSON...), nil
	}
	sel := r.plan.selection
	switch {
	case sel == nil && r.returnsStoredRows():
		return r.appendStoredRow(dst, row)
	case sel == nil:
		return row.AppendJSON(dst), nil
	}
	p := &r.projector
	if err := p.moveTo(r, row); err != nil {
		return dst, err
	}
	if r.page.SeriesAsArray && sel.isOneSeries() {
		return p.appendSeriesRow(dst, &sel.columns[0])
	}
	start := len(dst)
	dst, err := p.appendColumns(append(dst, '{'), sel)
	if err != nil {
		return dst[:start], err
	}
	switch doc, err := p.returnedDocument(dst[start+1:]); {
	case err != nil:
		return dst[:start], err
	case doc != nil:
		dst = doc.AppendJSONWith(dst[:start], row.appendSearchMetadata(nil))
	default:
		dst = append(p.appendMetadata(dst), '}')
	}
	return dst, r.collectProjectedIncludes(dst[start:])
}

// returnedDocument returns the stored document that the function of the select clause has returned
// unchanged, for official clients only. Otherwise it returns nil: a client that tracked a
// changed document would save the changes. columns is the output of appendColumns.
func (p *projector) returnedDocument(columns []byte) (doc *docstore.Document, err error) {
	if p.returnedID == "" || !p.r.page.OfficialClient || !p.r.plan.selection.programBuildsRow {
		return nil, nil
	}
	if doc = &p.row.Document; p.returnedID != doc.ID {
		if doc, err = p.r.loadRelated(p.returnedID); doc == nil {
			return nil, err
		}
	}
	var stored projector
	text, err := stored.appendWithoutMetadata(nil, doc.AppendJSON(nil))
	if err != nil || !bytes.Equal(text, columns) {
		return nil, err
	}
	for name, v := range p.metadata.Fields() {
		if original, ok := stored.metadata.Field(name); !isServerMetadata(name) && (!ok || !bytes.Equal(original.Raw(), v.Raw())) {
			return nil, nil
		}
	}
	return doc, nil
}

// moveTo makes row the current row and runs the load clause for it.
func (p *projector) moveTo(r *Result, row *Row) error {
	p.setSource(r, row)
	for i := 0; i < len(r.plan.loads) && !row.isExpanded; i++ {
		if err := p.load(i); err != nil {
			return err
		}
	}
	return nil
}

// setSource is like moveTo, but leaves the other slots alone.
func (p *projector) setSource(r *Result, row *Row) {
	if p.r == nil {
		p.slots.Host, p.slots.Loaded = p, newSlots(r.plan.loads)
	}
	p.r, p.row, p.callResults, p.metadata, p.returnedNull = r, row, nil, jsondoc.Value{}, false
	p.slots.Source, p.slots.Search = &row.Document, row
	r.beginRow()
}

// appendColumns appends the columns as JSON properties, each followed by a comma. A column without
// a value is null, or is omitted if the request's FieldSource is FromIndex.
func (p *projector) appendColumns(dst []byte, sel *selection) ([]byte, error) {
	if err := p.addStoredFields(); err != nil {
		return dst, err
	}
	if sel.wantsCustomMetadata {
		p.metadata, _ = p.row.Document.Data.Root().Field(metadataName)
	}
	if sel.programBuildsRow {
		return p.appendObject(dst, sel)
	}
	if err := p.r.expectOutput(len(p.row.Document.Data) + p.loadedBytes()); err != nil {
		return dst, err
	}
	rowStart := len(dst)
	if sel.columnIsRow {
		text, _, err := sel.columns[0].value.append(p.wholeRowBuf[:0], p)
		p.wholeRowBuf = text
		return appendProperties(dst, text), err
	}
	for i := range sel.columns {
		c := &sel.columns[i]
		start := len(dst)
		dst = append(dst, c.label...)
		var found bool
		var err error
		if dst, found, err = c.value.append(dst, p); err == nil {
			err = p.r.reserveOutput(len(dst) - rowStart)
		}
		if err != nil {
			return dst[:start], err
		}
		if !found && !sel.isPlainObject && p.row.FoundByIndex && p.r.page.FieldSource == FromIndex {
			dst = dst[:start]
			continue
		}
		if !found {
			dst = append(dst, "null"...)
		}
		dst = append(dst, ',')
	}
	return dst, nil
}

// appendMetadata appends the metadata of a projected row as its last property. The @projection flag
// keeps clients from treating the row as a document.
func (p *projector) appendMetadata(dst []byte) []byte {
	dst = append(dst, `"@metadata":{"@projection":true`...)
	if p.row.IsDocument() {
		doc := &p.row.Document
		dst = jsondoc.AppendString(append(dst, `,"@id":`...), doc.ID)
		dst = jsondoc.AppendString(append(dst, `,"@collection":`...), doc.Collection)
		// a change vector needs no JSON escaping
		dst = append(append(dst, `,"@change-vector":"`...), doc.ChangeVector...)
		if doc.Flags != 0 {
			dst = doc.Flags.Append(append(dst, `","@flags":"`...))
		}
		dst = timestamp.Append(append(dst, `","@last-modified":"`...), doc.LastModified)
		dst = append(dst, '"')
	} else if p.r.page.OfficialClient {
		dst = append(dst, `,"@change-vector":null`...)
	}
	for name, v := range p.metadata.Fields() {
		if !isServerMetadata(name) {
			dst = v.AppendJSON(append(jsondoc.AppendString(append(dst, ','), name), ':'))
		}
	}
	return append(p.row.appendSearchMetadata(dst), '}')
}

// wholeDocument is a column that holds the documents in a slot of a binding.Row.
type wholeDocument int

func (slot wholeDocument) append(dst []byte, p *projector) ([]byte, bool, error) {
	if slot > 0 && p.slots.Loaded[slot-1].IsArray { // It can have the same document many times.
		if err := p.r.reserveOutput(p.loadedBytes()); err != nil {
			return dst, false, err
		}
	}
	f := binding.Field{Slot: int(slot)}
	dst, ok := f.AppendJSON(dst, &p.slots)
	return dst, ok, nil
}

// loadedBytes returns the size of the documents that the load clause has found for the current row.
func (p *projector) loadedBytes() int {
	var n int64
	for i := range p.slots.Loaded {
		n += int64(p.slots.Loaded[i].Bytes())
	}
	return int(min(n, math.MaxInt/2))
}
