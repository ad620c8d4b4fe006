package queryapi

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// writeCSV answers with a table. each calls its argument with the text of every row, and may be called twice: a header stands in front of the rows, and
// what they have is not known before they were seen. So a table of any length takes no memory. The parameters field name the columns instead.
func writeCSV(r *web.Request, each func(take func(row []byte) error) error) error {
	columns, err := dump.ColumnsOf(r.Params.All("field")...)
	if err != nil {
		return err
	}
	spreadsheet, err := render.ReadCSVOptions(r, true)
	if err != nil {
		return err
	}
	var parser jsondoc.Parser
	var memory []byte
	parsed := func(use func(jsondoc.Doc) error) func(row []byte) error {
		return func(row []byte) error {
			if memory, err = parser.Append(memory[:0], row); err != nil {
				return err
			}
			return use(jsondoc.Doc(memory))
		}
	}
	if len(columns.Names()) == 0 {
		if err := each(parsed(columns.Note)); err != nil {
			return err
		}
		names := dump.WithoutMetadata(columns.Names())
		if columns, err = dump.ColumnsOf(names...); err != nil || len(names) == 0 {
			return err
		}
	} else if spreadsheet == nil { // whether strings need quotes to keep their type depends on all of them
		if err := each(parsed(func(doc jsondoc.Doc) error { columns.NoteValues(doc); return nil })); err != nil {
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
	if err := each(parsed(out.Add)); err != nil {
		return err
	}
	return out.Close()
}

// runRows runs the query and calls take with each row.
func runRows(v executor.View, take func(row []byte) error) error {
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
			err = take(text)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
