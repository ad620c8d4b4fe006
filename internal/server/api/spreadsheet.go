package api

import "github.com/rookerydb/rookery/internal/documents/dump"

// spreadsheet reads whether CSV is to be written for a spreadsheet, and how; nil for the exact form. isCSV says whether CSV was asked for at all.
func (r *request) spreadsheet(isCSV bool) (*dump.SpreadsheetOptions, error) {
	wanted, err := r.boolParam("spreadsheet")
	mark := r.params.get("decimal")
	switch {
	case err != nil:
		return nil, err
	case !wanted:
		return nil, nil
	case !isCSV:
		return nil, &invalidError{what: "parameter format", value: r.params.get("format"), want: "csv, as the file is for a spreadsheet"}
	case mark == "":
		return &dump.SpreadsheetOptions{}, nil
	case mark != "." && mark != ",":
		return nil, &invalidError{what: "parameter decimal", value: mark, want: `"." or ","`}
	}
	return &dump.SpreadsheetOptions{Decimal: mark[0]}, nil
}
