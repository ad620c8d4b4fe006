package queryapi

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// writeCSV writes the response as CSV. forEach must add every row to its argument. plan is nil if the
// rows are not those of a query.
//
// forEach may be called twice. The header precedes the rows, but the columns are not known until
// all rows have been seen, so a first pass collects them. This way, memory use does not depend on
// the number of rows. Of the metadata, only @id and @collection become columns.
//
// If the "field" parameters name the columns, the first pass examines the values in them, to decide
// which strings need quotes. It also writes a csvDraft, which usually saves the second pass. If the
// columns are named and the output is for a spreadsheet, there is no first pass.
func writeCSV(r *web.Request, plan *query.Plan, forEach func(*csvPass) error) error {
	columns, err := dump.NewColumns(r.Params.All("field")...)
	if err != nil {
		return err
	}
	if columns.ReachIntoArrays(); plan != nil {
		if columns.AliasIDFunction(); plan.IsProjection() {
			columns.AliasJoinedNames()
		}
	}
	spreadsheet, err := render.ReadSpreadsheetOptions(r, true)
	if err != nil {
		return err
	}
	pass := &csvPass{request: r, reserved: r.Memory().NewReservation()}
	defer pass.reserved.Release()
	if len(columns.Names()) == 0 {
		if err := forEach(pass.start(columns, columns.AddFields, columns.AddProperties)); err != nil {
			return err
		}
		names := dump.WithoutMetadata(columns.Names())
		if columns, err = dump.NewColumns(names...); err != nil || len(names) == 0 {
			return err
		}
	} else if spreadsheet == nil && columns.NeedsValues() {
		if isSent, err := sendDraft(r, columns, forEach); isSent || err != nil {
			return err
		}
	}
	body := web.BodyWriter{Response: r.Response}
	var out dump.RowWriter
	var addProperties func([]jsondoc.Property) error
	if spreadsheet != nil {
		spreadsheet.Columns = columns
		out, err = dump.NewSpreadsheetWriter(body, *spreadsheet)
	} else {
		var csv *dump.CSVWriter
		csv, err = dump.NewCSVWriter(body, dump.CSVOptions{Columns: columns})
		out, addProperties = csv, csv.AddProperties
	}
	if err != nil {
		return err
	}
	if err := forEach(pass.start(columns, out.Add, addProperties)); err != nil {
		return err
	}
	return out.Close()
}

// A csvPass receives the rows of a CSV file.
type csvPass struct {
	request  *web.Request
	reserved memory.Reservation

	addDocument   func(jsondoc.Doc) error
	addProperties func([]jsondoc.Property) error // is faster; nil if the pass needs whole rows
	needsIDs      bool
	draft         *csvDraft // set in the pass that writes it

	parser       jsondoc.Parser
	text, parsed []byte
	properties   []jsondoc.Property
}

func (p *csvPass) start(c *dump.Columns, addDocument func(jsondoc.Doc) error, addProperties func([]jsondoc.Property) error) *csvPass {
	p.addDocument, p.addProperties, p.needsIDs = addDocument, addProperties, c.HasIDColumns()
	if len(dump.WithoutMetadata(c.Names())) < len(c.Names()) {
		p.addProperties = nil
	}
	return p
}

// addJSON adds a row from its text.
func (p *csvPass) addJSON(row []byte) (err error) {
	const rowCopies = 2 // the parsed row, and its cells
	if err := p.reserved.Resize(p.request.HTTP.Context(), max(rowCopies*int64(len(row)), p.reserved.Bytes())); err != nil {
		return err
	}
	if p.parsed, err = p.parser.Append(p.parsed[:0], row); err != nil {
		return err
	}
	return p.addDocument(p.parsed)
}

// addResults runs a query and adds its rows.
func (p *csvPass) addResults(v executor.View) error {
	result, err := v.Run()
	if err != nil {
		return err
	}
	if p.draft != nil {
		return result.VisitRows(p.draft.newSink)
	}
	var row query.Row // escapes, so all rows share it
	for row, err = range result.Rows() {
		if err == nil {
			err = p.addResult(result, &row)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (p *csvPass) addResult(result *query.Result, row *query.Row) (err error) {
	const unreservedBytesMax = 16 << 10
	isInParts := false
	if p.addProperties != nil && len(row.Document.Data) <= unreservedBytesMax {
		p.properties, isInParts = result.AppendProperties(p.properties[:0], row)
	}
	size := 0
	for i := 0; i < len(p.properties) && isInParts; i++ {
		size += len(p.properties[i].Value.Raw())
	}
	if !isInParts || size > unreservedBytesMax {
		if p.text, err = result.AppendRow(p.text[:0], row); err != nil {
			return err
		}
		return p.addJSON(p.text)
	}
	if p.needsIDs {
		p.text = jsondoc.AppendString(append(p.text[:0], `{"@id":`...), row.Document.ID)
		if result.IsProjection() { // A document has its collection.
			p.text = jsondoc.AppendString(append(p.text, `,"@collection":`...), row.Document.Collection)
		}
		p.text = append(p.text, '}')
		if p.parsed, err = p.parser.Append(p.parsed[:0], p.text); err != nil {
			return err
		}
		p.properties = append(p.properties, jsondoc.Property{Name: "@metadata", Value: jsondoc.Doc(p.parsed).Root()})
	}
	return p.addProperties(p.properties)
}
