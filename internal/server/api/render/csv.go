package render

import (
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
)

// Descriptions of the parameters that ReadSpreadsheetOptions reads.
var (
	SpreadsheetParam = openapi.Param{
		"spreadsheet", "bool", "write CSV for Excel and other spreadsheets instead of the exact form: text never becomes a formula, number or date",
	}
	DecimalParam = openapi.Param{
		"decimal", "'.' | ','", "decimal separator for spreadsheets; a comma makes the semicolon the default delimiter",
	}
)

// ReadSpreadsheetOptions reads the options for writing CSV for a spreadsheet. CSV has two forms:
// the default form can be imported again without loss, and the spreadsheet form is written so that
// a program such as Excel does not turn text into a formula, number or date.
//
// ReadSpreadsheetOptions returns nil if the request does not ask for the spreadsheet form. isCSV is
// true if the requested format is CSV; asking for the spreadsheet form of any other format is an
// error.
func ReadSpreadsheetOptions(r *web.Request, isCSV bool) (*dump.SpreadsheetOptions, error) {
	forSpreadsheet, err := r.BoolParam("spreadsheet")
	separator := r.Params.Get("decimal")
	switch {
	case err != nil:
		return nil, err
	case !forSpreadsheet:
		return nil, nil
	case !isCSV:
		return nil, &web.InvalidError{
			What: "parameter format", Value: r.Params.Get("format"), Want: "csv, which the spreadsheet form requires",
		}
	case separator == "":
		return &dump.SpreadsheetOptions{}, nil
	case separator != "." && separator != ",":
		return nil, &web.InvalidError{What: "parameter decimal", Value: separator, Want: `"." or ","`}
	}
	return &dump.SpreadsheetOptions{Decimal: separator[0]}, nil
}
