package transfer

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// ParameterError reports an invalid value of an import parameter.
type ParameterError struct{ Name, Value, Want string }

func (*ParameterError) Kind() fault.Kind { return fault.Invalid }

func (e *ParameterError) Error() string {
	return fmt.Sprintf("parameter %s is %q: expected %s", e.Name, e.Value, e.Want)
}

// parameter describes one import parameter. set returns "" on success, and otherwise a description
// of the expected value.
type parameter struct {
	name       string
	repeatable bool
	set        func(value string) (want string)
}

// SetParameters parses the import parameters described in docs/reference/http. The
// callback looks up a parameter by name. Empty values are ignored, and so are repetitions of a
// parameter that is not repeatable. SetParameters also rejects a limit outside a dry run, and an
// idPrefix that does not end in a slash if the server is to generate the IDs.
//
// The command line reads a file itself before it sends the file to the server. Both use this
// method, so that they interpret the parameters identically. Any error is a *ParameterError or a
// *dump.MarkError.
func (o *ImportOptions) SetParameters(values func(name string) []string) (err error) {
	for _, p := range o.parameters() {
		for i, value := range values(p.name) {
			if value == "" || i > 0 && !p.repeatable {
				continue
			}
			if want := p.set(value); want != "" {
				return &ParameterError{Name: p.name, Value: value, Want: want}
			}
		}
	}
	if marks := values("resume"); len(marks) > 0 && marks[0] != "" {
		if o.ResumeFrom, o.ResumeCompleteness, err = ParseMarker(marks[0]); err != nil {
			return err
		}
	}
	if o.IDProperty == "" && o.Source == "" && o.IDPrefix != "" && !strings.HasSuffix(o.IDPrefix, "/") {
		return &ParameterError{Name: "idPrefix", Value: o.IDPrefix, Want: `a prefix that ends with "/", unless id or source is set`}
	}
	if o.Limit > 0 && !o.DryRun {
		return &ParameterError{Name: "limit", Value: strconv.FormatInt(o.Limit, 10), Want: "no limit, except in a dry run"}
	}
	return nil
}

func (o *ImportOptions) parameters() []parameter {
	read := &o.Read
	formats := map[string]dump.Format{
		"dump": dump.Dump, "lines": dump.Lines, "jsonl": dump.Lines, "array": dump.Array, "document": dump.Single, "csv": dump.CSV,
		"xlsx": dump.Workbook, "bson": dump.BSON,
	}
	return []parameter{
		{name: "dryRun", set: setChoice(&o.DryRun, map[string]bool{"true": true, "false": false}, "true or false")},
		{name: "strict", set: setChoice(&o.Strict, map[string]bool{"true": true, "false": false}, "true or false")},
		{name: "limit", set: setCount(&o.Limit)},
		{name: "maxErrors", set: setCount(&o.ProblemsMax)},
		{name: "size", set: setCount(&read.TotalBytes)},
		{name: "source", set: setString(&o.Source)},
		{name: "collection", set: setString(&o.Collection)},
		{name: "id", set: setString(&o.IDProperty)},
		{name: "idPrefix", set: setString(&o.IDPrefix)},
		{name: "format", set: setChoice(&read.Format, formats, "dump, lines, array, document, csv, xlsx or bson")},
		{name: "encoding", set: setString(&read.Encoding)},
		{name: "decimal", set: setChoice(&read.Decimal, map[string]byte{".": '.', ",": ','}, `"." or ","`)},
		{name: "dateOrder", set: setChoice(&read.DateOrder, map[string]string{"dmy": "dmy", "mdy": "mdy"}, "dmy or mdy")},
		{name: "null", set: setString(&read.Null)},
		{name: "sheet", set: setString(&read.Sheet)},
		{name: "path", set: setString(&read.Path)},
		{name: "key", repeatable: true, set: func(value string) string {
			read.Keys = append(read.Keys, value)
			return ""
		}},
		{name: "delimiter", set: func(value string) string {
			if value == `\t` || strings.EqualFold(value, "tab") {
				value = "\t"
			}
			read.Delimiter = value[0]
			return wantIfInvalid(len(value) == 1, `one character, or "tab"`)
		}},
		{name: "header", set: func(value string) string {
			if strings.EqualFold(value, "none") {
				value = "-1"
			}
			line, err := strconv.Atoi(value)
			read.HeaderLine = line
			return wantIfInvalid(err == nil && line >= -1, `the number of the line with the column names, or "none"`)
		}},
		{name: "from", set: func(value string) string {
			origin, err := dump.ParseOrigin(value)
			read.Origin = origin
			return wantIfInvalid(err == nil, "json, mongodb, couchdb, dynamodb, elasticsearch, postgresql, postgresql-copy or ravendb")
		}},
		{name: "column", repeatable: true, set: func(value string) string {
			header, name := cutAtLastEquals(value)
			t, err := dump.ParseColumnType(name)
			read.Columns = append(read.Columns, dump.ColumnOption{Header: header, Type: t})
			return wantIfInvalid(err == nil && header != "",
				"HEADER=TYPE, with the type text, number, boolean, date, json, array, mixed, skip or auto")
		}},
		{name: "rename", repeatable: true, set: func(value string) string {
			header, name := cutAtLastEquals(value)
			read.Columns = append(read.Columns, dump.ColumnOption{Header: header, Name: name})
			return wantIfInvalid(header != "" && name != "", "HEADER=NAME")
		}},
	}
}

// cutAtLastEquals splits a value of the form HEADER=X at the last equals sign, because the header
// of a column may itself contain one. If there is no equals sign, the first result is empty.
func cutAtLastEquals(value string) (before, after string) {
	i := strings.LastIndexByte(value, '=')
	return value[:max(i, 0)], value[i+1:]
}

// wantIfInvalid returns the result of parameter.set: "" if the value is valid, and otherwise want.
func wantIfInvalid(ok bool, want string) string {
	if ok {
		return ""
	}
	return want
}

func setString(dst *string) func(string) string {
	return func(value string) string {
		*dst = value
		return ""
	}
}

func setCount(dst *int64) func(string) string {
	return func(value string) string {
		n, err := strconv.ParseInt(value, 10, 64)
		*dst = n
		return wantIfInvalid(err == nil && n >= 0, "a non-negative integer")
	}
}

func setChoice[T any](dst *T, choices map[string]T, want string) func(string) string {
	return func(value string) string {
		choice, ok := choices[unicode15.ToLower(value)]
		*dst = choice
		return wantIfInvalid(ok, want)
	}
}
