package render

import (
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
)

// Descriptions of the parameters that ReadCSVOptions reads.
var (
	SpreadsheetParam = openapi.Param{"spreadsheet", "bool", "write CSV for Excel and other spreadsheets instead of the exact form: text never becomes a formula, number or date"}
	DecimalParam     = openapi.Param{"decimal", "'.' | ','", "decimal separator for spreadsheets; a comma makes the semicolon the default delimiter"}
)

// ReadCSVOptions reads the options for writing CSV for a spreadsheet. It returns nil if the request
// does not ask for the spreadsheet form. isCSV is true if the requested format is CSV.
func ReadCSVOptions(r *web.Request, isCSV bool) (*dump.SpreadsheetOptions, error) {
	wanted, err := r.BoolParam("spreadsheet")
	mark := r.Params.Get("decimal")
	switch {
	case err != nil:
		return nil, err
	case !wanted:
		return nil, nil
	case !isCSV:
		return nil, &web.InvalidError{What: "parameter format", Value: r.Params.Get("format"), Want: "csv, as the file is for a spreadsheet"}
	case mark == "":
		return &dump.SpreadsheetOptions{}, nil
	case mark != "." && mark != ",":
		return nil, &web.InvalidError{What: "parameter decimal", Value: mark, Want: `"." or ","`}
	}
	return &dump.SpreadsheetOptions{Decimal: mark[0]}, nil
}
