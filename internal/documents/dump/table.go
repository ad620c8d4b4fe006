package dump

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/documents/dump/cell"
)

// ColumnType says what the cells of a column become.
type ColumnType uint8

// The types of columns. In all of them, an empty cell leaves its field out.
const (
	AutoType ColumnType = iota // the first rows tell
	Text                       // a string, as it stands in the file
	Number
	Boolean
	Date  // a string in ISO 8601
	JSON  // any value, written as JSON
	Mixed // each cell for itself: JSON if it is JSON, else a string
	Skip  // the column is left out
	List  // an array as PostgreSQL writes it: {1,2,3}
)

var columnTypeNames = [...]string{"auto", "text", "number", "boolean", "date", "json", "mixed", "skip", "array"}

// String returns the name that ParseColumnType reads.
func (t ColumnType) String() string {
	if int(t) < len(columnTypeNames) {
		return columnTypeNames[t]
	}
	return "unknown"
}

// MarshalText returns the name.
func (t ColumnType) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// UnmarshalText reads a name, as ParseColumnType does.
func (t *ColumnType) UnmarshalText(name []byte) (err error) {
	*t, err = ParseColumnType(string(name))
	return err
}

// ParseColumnType returns the type of that name, in any case. The error is an *OptionError.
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
		Option: "Columns", Msg: fmt.Sprintf("%s is not a column type (use one of: %s)", quote(name), strings.Join(columnTypeNames[:], ", ")),
	}
}

// ColumnOption is what the user says about a column. Several may speak of the same one.
type ColumnOption struct {
	Header string     // as in the file, or "#3" for the third column
	Name   string     // the field, as a path; "" keeps the one that the header names
	Type   ColumnType // AutoType leaves it to the rows
}

// Column is how a column is read, and what its cells were so far.
type Column struct {
	Header    string // as in the file, or "#3" if it has none or an earlier column has the same: what ColumnOption.Header takes
	Name      string // the field, as a path
	Type      ColumnType
	Reason    string     // why it has that type, for people; empty if that is obvious
	Samples   []string   // its first different cells
	Empty     int64      // cells without a value
	Misfits   int64      // cells that do not fit a detected type, and were kept as strings
	Suggested ColumnType // by all rows read so far; differs from Type if there are misfits, or the first rows had no values
}

// TableInfo is how a CSV file is written, as detected or given.
type TableInfo struct {
	Delimiter  string
	Decimal    string // "." or ","; empty if no number has told
	Encoding   string
	HeaderLine int    // from 1; -1 if there is no header
	DateOrder  string // "dmy" or "mdy"; empty if no date has told
}

// dateOrders are the values of ReadOptions.DateOrder.
var dateOrders = map[string]cell.Kinds{"": 0, "dmy": cell.DayFirst, "mdy": cell.MonthFirst}

// checkTable refuses options for CSV that fit no file.
func (o *ReadOptions) checkTable() error {
	if d := o.Decimal; d != 0 && d != '.' && d != ',' {
		return &OptionError{Option: "Decimal", Msg: "the decimal mark is a comma or a point"}
	}
	if _, ok := dateOrders[o.DateOrder]; !ok {
		return &OptionError{Option: "DateOrder", Msg: quote(o.DateOrder) + " is not a date order (use dmy for 31/01/2024, or mdy for 01/31/2024)"}
	}
	if o.HeaderLine < -1 {
		return &OptionError{Option: "HeaderLine", Msg: "lines count from 1, and -1 means that there is no header"}
	}
	return nil
}
