package cli

import (
	"encoding/json"
	"io"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// printSpreadsheet writes rows as CSV in the same form as the server's spreadsheet export.
func printSpreadsheet(w io.Writer, rows []json.RawMessage) error {
	docs := make([]jsondoc.Doc, len(rows))
	var seen dump.Columns
	for i, text := range rows {
		var err error
		if docs[i], err = jsondoc.Parse(text); err == nil {
			err = seen.AddFields(docs[i])
		}
		if err != nil {
			return err
		}
	}
	columns, err := dump.NewColumns(dump.WithoutMetadata(seen.Names())...)
	if err != nil || len(rows) == 0 {
		return err
	}
	out, err := dump.NewSpreadsheetWriter(w, dump.SpreadsheetOptions{Columns: columns})
	if err != nil {
		return err
	}
	for _, doc := range docs {
		if err := out.Add(doc); err != nil {
			return err
		}
	}
	return out.Close()
}
