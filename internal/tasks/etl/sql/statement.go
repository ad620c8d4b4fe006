package sql

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// Statement deletes rows from a table, or inserts rows that all have the same columns. It is a
// delete if Rows is nil.
type Statement struct {
	Table *Table
	Text  string

	args []any // parameters of a delete

	Columns         []string // columns of an insert; the first is the ID column
	Rows            []Row
	quotedColumns   string // Columns, quoted and separated by commas
	propertyIndexes []int  // for each of Columns[1:], the index of its property in the body of a row
}

// Row is a row to insert. ID is the ID of the document that produced it, and becomes the value of
// the ID column.
type Row struct {
	ID string
	// changeIndex is the index of the row's change in the batch.
	changeIndex int
	output      *load.Row
}

// Value is a row's value for a column other than the ID column.
type Value struct {
	jsondoc.Value
	Blob *load.Attachment // if not nil, replaces the JSON value
}

// Value returns the value of Columns[column] in a row. column must be at least 1.
func (s *Statement) Value(row, column int) Value {
	r := s.Rows[row].output
	name, v := r.Body.Root().Entry(s.propertyIndexes[column-1])
	if len(r.Blobs) > 0 {
		if blob, ok := r.Blobs[name.Str()]; ok {
			return Value{Blob: &blob}
		}
	}
	return Value{Value: v}
}

// IsNull reports whether the value is written as NULL.
func (v Value) IsNull() bool { return v.Blob == nil && v.Value.IsNull() }

// InsertTarget returns the target of an INSERT or COPY: the quoted table name followed by the
// column list.
func (s *Statement) InsertTarget() string { return s.Table.QuotedName + " (" + s.quotedColumns + ")" }

// InsertValues returns a multi-row INSERT. Nulls are written as literals: a parameter would need a
// type, and no type fits all columns in SQL Server.
func (s *Statement) InsertValues(placeholder func(n int) string) string {
	var b strings.Builder
	b.WriteString("INSERT INTO " + s.InsertTarget() + " VALUES ")
	n := 0
	for row := range s.Rows {
		if row > 0 {
			b.WriteString(", ")
		}
		n++
		b.WriteString("(" + placeholder(n))
		for column := 1; column < len(s.Columns); column++ {
			b.WriteString(", ")
			if s.Value(row, column).IsNull() {
				b.WriteString("NULL")
			} else {
				n++
				b.WriteString(placeholder(n))
			}
		}
		b.WriteByte(')')
	}
	return b.String()
}

// Statements is a rendered batch.
type Statements []*Statement

// Steps describes each statement for a dry run, with its parameters or rows. It executes nothing.
func (r Statements) Steps() []load.Step {
	steps := make([]load.Step, len(r))
	for i, s := range r {
		action, _, _ := strings.Cut(s.Text, " ")
		steps[i] = load.Step{Action: action, Target: s.Table.DeclaredName, Text: s.Text, Columns: s.Columns}
		for _, arg := range s.args {
			text, _ := json.Marshal(arg) // cannot fail for a string or a list of strings
			steps[i].Parameters = append(steps[i].Parameters, text)
		}
		for row := range s.Rows {
			steps[i].Rows = append(steps[i].Rows, s.previewRow(row))
		}
	}
	return steps
}

func (s *Statement) previewRow(row int) []json.RawMessage {
	values := []json.RawMessage{jsondoc.AppendString(nil, s.Rows[row].ID)}
	for column := 1; column < len(s.Columns); column++ {
		if v := s.Value(row, column); v.Blob != nil {
			values = append(values, jsondoc.AppendString(nil, fmt.Sprintf("<attachment %s, %d bytes>", v.Blob.Name, v.Blob.Size)))
		} else {
			values = append(values, v.AppendJSON(nil))
		}
	}
	return values
}
