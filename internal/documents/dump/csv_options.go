package dump

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/documents/dump/cell"
)

// ColumnType is the type to which the cells of a CSV column are converted.
type ColumnType uint8

// The column types. For all of them, an empty cell omits its field.
const (
	AutoType ColumnType = iota // inferred from the first rows
	Text                       // a string, exactly as in the file
	Number
	Boolean
	Date  // a string in ISO 8601
	JSON  // any value, written as JSON
	Mixed // each cell individually: JSON if it is valid JSON, otherwise a string
	Skip  // the column is not imported
	List  // an array as PostgreSQL writes it: {1,2,3}; users know this type as "array"
)

var columnTypeNames = [...]string{"auto", "text", "number", "boolean", "date", "json", "mixed", "skip", "array"}

// String returns the name that ParseColumnType accepts.
func (t ColumnType) String() string {
	if int(t) < len(columnTypeNames) {
		return columnTypeNames[t]
	}
	return "unknown"
}

// MarshalText returns the same name as String.
func (t ColumnType) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// UnmarshalText parses a name, as ParseColumnType does.
func (t *ColumnType) UnmarshalText(name []byte) (err error) {
	*t, err = ParseColumnType(string(name))
	return err
}

// ParseColumnType returns the type with the given case-insensitive name. The error is an
// *OptionError.
func ParseColumnType(name string) (ColumnType, error) {
	for t, known := range columnTypeNames {
		if strings.EqualFold(name, known) {
			return ColumnType(t), nil
		}
	}
	if strings.EqualFold(name, "string") {
		return Text, nil
	}
	return AutoType, &OptionError{
		Option: "Columns", Msg: fmt.Sprintf("%s is not a column type (use one of: %s)", quote(name),
			strings.Join(columnTypeNames[:], ", ")),
	}
}

// ColumnOption overrides the name or type of a CSV column. Several options may refer to the same
// column.
type ColumnOption struct {
	Header string     // as in the file, or "#3" for the third column
	Name   string     // path of the field; "" keeps the path from the header
	Type   ColumnType // AutoType infers the type from the rows
}

// Column reports how a CSV column is being read, with statistics about its cells so far.
type Column struct {
	// Header is the header as in the file, or a position such as "#3" if the header is empty,
	// repeats an earlier one, or is very long. It can be used as ColumnOption.Header.
	Header  string
	Name    string // path of the field
	Type    ColumnType
	Reason  string   // why the column has this type, for users; empty if the reason is obvious
	Samples []string // the first distinct cells
	Empty   int64    // number of cells without a value
	Misfits int64    // number of cells that did not fit an inferred type, and were kept as strings
	// the type that fits all rows so far; differs from Type if there are misfits, or if the first
	// rows had no values
	Suggested ColumnType
}

// TableInfo describes the layout of a CSV file, as detected or given.
type TableInfo struct {
	Delimiter  string
	Decimal    string // "." or ","; empty if no number has revealed it
	Encoding   string
	HeaderLine int    // from 1; -1 if there is no header
	DateOrder  string // "dmy" or "mdy"; empty if no date has revealed it

	Sheet  string   `json:",omitempty"` // the sheet that is read, if the file is a workbook
	Sheets []string `json:",omitempty"` // all its sheets with data
}

// dateOrders maps the valid values of ReadOptions.DateOrder to cell kinds.
var dateOrders = map[string]cell.Kinds{"": 0, "dmy": cell.DayFirst, "mdy": cell.MonthFirst}

// checkCSVOptions rejects CSV options that are invalid for any file.
func (o *ReadOptions) checkCSVOptions() error {
	if d := o.Decimal; d != 0 && d != '.' && d != ',' {
		return &OptionError{Option: "Decimal", Msg: "the decimal separator must be a comma or a point"}
	}
	if _, ok := dateOrders[o.DateOrder]; !ok {
		return &OptionError{
			Option: "DateOrder", Msg: quote(o.DateOrder) + " is not a date order (use dmy for 31/01/2024, or mdy for 01/31/2024)",
		}
	}
	if o.HeaderLine < -1 {
		return &OptionError{Option: "HeaderLine", Msg: "line numbers start at 1, and -1 means that there is no header"}
	}
	return nil
}
