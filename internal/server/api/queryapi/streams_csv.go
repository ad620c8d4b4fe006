package queryapi

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// writeCSV writes the response as CSV. forEach must call its argument with the JSON text of every
// row.
//
// forEach may be called twice. The header precedes the rows, but the columns are not known until
// all rows have been seen, so a first pass collects them. This way, memory use does not depend on
// the number of rows. Of the metadata, only @id and @collection become columns.
//
// If the "field" parameters name the columns, the first pass only examines the values in them, to
// decide which strings need quotes. If the columns are named and the output is for a spreadsheet,
// there is no first pass.
func writeCSV(r *web.Request, forEach func(emit func(row []byte) error) error) error {
	columns, err := dump.NewColumns(r.Params.All("field")...)
	if err != nil {
		return err
	}
	spreadsheet, err := render.ReadSpreadsheetOptions(r, true)
	if err != nil {
		return err
	}
	var parser jsondoc.Parser
	var buf []byte
	reserved := r.Memory().NewReservation()
	defer reserved.Release()
	withParsed := func(fn func(jsondoc.Doc) error) func(row []byte) error {
		return func(row []byte) error {
			const rowCopies = 2 // the parsed row, and its cells
			if err := reserved.Resize(r.HTTP.Context(), max(rowCopies*int64(len(row)), reserved.Bytes())); err != nil {
				return err
			}
			if buf, err = parser.Append(buf[:0], row); err != nil {
				return err
			}
			return fn(jsondoc.Doc(buf))
		}
	}
	if len(columns.Names()) == 0 {
		if err := forEach(withParsed(columns.AddFields)); err != nil {
			return err
		}
		names := dump.WithoutMetadata(columns.Names())
		if columns, err = dump.NewColumns(names...); err != nil || len(names) == 0 {
			return err
		}
	} else if spreadsheet == nil {
		// Whether a column's strings need quotes, so that an import reads them as strings again,
		// depends on all values in the column.
		if err := forEach(withParsed(func(doc jsondoc.Doc) error { columns.ObserveValues(doc); return nil })); err != nil {
			return err
		}
	}
	var out dump.RowWriter
	if spreadsheet != nil {
		spreadsheet.Columns = columns
		out, err = dump.NewSpreadsheetWriter(web.BodyWriter{Response: r.Response}, *spreadsheet)
	} else {
		out, err = dump.NewCSVWriter(web.BodyWriter{Response: r.Response}, dump.CSVOptions{Columns: columns})
	}
	if err != nil {
		return err
	}
	if err := forEach(withParsed(out.Add)); err != nil {
		return err
	}
	return out.Close()
}

// forEachRow runs the query and calls emit with the JSON text of each result.
func forEachRow(v executor.View, emit func(row []byte) error) error {
	result, err := v.Run()
	if err != nil {
		return err
	}
	var text []byte
	for row, err := range result.Rows() {
		if err == nil {
			text, err = result.AppendRow(text[:0], &row)
		}
		if err == nil {
			err = emit(text)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
