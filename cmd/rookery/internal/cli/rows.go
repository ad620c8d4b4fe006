package cli

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"unicode"
	"unicode/utf8"
)

// IDColumn is the name of the column that holds document IDs.
const IDColumn = "id()"

// cellRunesMax is the maximum length of a table cell, in runes. Longer values are truncated.
const cellRunesMax = 40

// FullTable is an internal output format: a table whose values are not truncated. Users cannot
// select it with --output.
const FullTable = "whole table"

// Row is a parsed JSON object. Names lists its properties in the order in which the server wrote
// them.
type Row struct {
	Names []string
	Cells map[string]json.RawMessage
}

// PrintRows writes JSON objects in the given output format.
func PrintRows(w io.Writer, format string, rows []json.RawMessage) error {
	w = TerminalSafe(w)
	switch format {
	case "json":
		var b bytes.Buffer
		if err := json.Indent(&b, JoinArray(rows), "", "  "); err != nil {
			return err
		}
		_, err := fmt.Fprintln(w, b.String())
		return err
	case "spreadsheet":
		return printSpreadsheet(w, rows)
	case "ndjson":
		for _, r := range rows {
			if _, err := fmt.Fprintf(w, "%s\n", r); err != nil {
				return err
			}
		}
		return nil
	}
	parsed := make([]Row, len(rows))
	for i, r := range rows {
		var err error
		if parsed[i], err = ParseRow(r); err != nil {
			return err
		}
	}
	if format == "csv" {
		return printCSV(w, parsed)
	}
	return printTable(w, parsed, format == FullTable)
}

// JoinArray returns the rows as one JSON array. Unlike json.Marshal, it does not escape <, > and &.
func JoinArray(rows []json.RawMessage) []byte {
	array := []byte{'['}
	for i, r := range rows {
		if i > 0 {
			array = append(array, ',')
		}
		array = append(array, r...)
	}
	return append(array, ']')
}

// ParseRow parses a JSON object. It drops the property @metadata, except for the document ID, which
// becomes the first cell of the row, named [IDColumn].
func ParseRow(text json.RawMessage) (Row, error) {
	r := Row{Cells: map[string]json.RawMessage{}}
	d := json.NewDecoder(bytes.NewReader(text))
	if _, err := d.Token(); err != nil {
		return r, fmt.Errorf("read a row: %w", err)
	}
	for d.More() {
		name, err := d.Token()
		if err != nil {
			return r, fmt.Errorf("read a row: %w", err)
		}
		var value json.RawMessage
		if err := d.Decode(&value); err != nil {
			return r, fmt.Errorf("read a row: %w", err)
		}
		if name == "@metadata" {
			var m struct {
				ID json.RawMessage `json:"@id"`
			}
			if json.Unmarshal(value, &m) == nil && m.ID != nil {
				r.Names, r.Cells[IDColumn] = slices.Insert(r.Names, 0, IDColumn), m.ID
			}
			continue
		}
		r.Names, r.Cells[fmt.Sprint(name)] = append(r.Names, fmt.Sprint(name)), value
	}
	return r, nil
}

// Columns returns the property names of all rows, in order of first appearance.
func Columns(rows []Row) []string {
	var names []string
	seen := map[string]bool{}
	for _, r := range rows {
		for _, name := range r.Names {
			if !seen[name] {
				seen[name] = true
				names = append(names, name)
			}
		}
	}
	return names
}

// FormatCell returns a value as a table shows it: strings without quotes, and "" for null or a
// missing value.
func FormatCell(value json.RawMessage) string {
	var text string
	if len(value) > 0 && value[0] == '"' && json.Unmarshal(value, &text) == nil {
		return text
	}
	if string(value) == "null" {
		return ""
	}
	return string(value)
}

func printCSV(w io.Writer, rows []Row) error {
	names := Columns(rows)
	if len(names) == 0 {
		return nil
	}
	out := csv.NewWriter(w)
	_ = out.Write(names) // Write errors are sticky, and out.Error returns them below.
	for _, r := range rows {
		cells := make([]string, len(names))
		for i, name := range names {
			cells[i] = FormatCell(r.Cells[name])
		}
		_ = out.Write(cells)
	}
	out.Flush()
	return out.Error()
}

func printTable(w io.Writer, rows []Row, full bool) error {
	names := Columns(rows)
	if len(names) == 0 {
		return nil
	}
	out := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(out, strings.Join(names, "\t"))
	for _, r := range rows {
		cells := make([]string, len(names))
		for i, name := range names {
			// A truncated ID would be useless.
			if cells[i] = OneLine(FormatCell(r.Cells[name])); name != IDColumn && !full {
				cells[i] = Truncate(cells[i])
			}
		}
		fmt.Fprintln(out, strings.Join(cells, "\t"))
	}
	return out.Flush()
}

// OneLine replaces control characters, including line breaks, with spaces.
func OneLine(text string) string {
	return strings.Map(func(r rune) rune {
		if IsControl(r) {
			return ' '
		}
		return r
	}, text)
}

// IsControl reports whether r is a control character, which a terminal may interpret as a command,
// or a bidirectional control, which changes the order in which text is displayed.
func IsControl(r rune) bool { return unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) }

// EscapeControls returns equivalent JSON that is safe for a terminal. JSON requires escapes only
// for the control characters below U+0020, so valid JSON can still contain the others for which
// [IsControl] reports true. EscapeControls replaces those with \u escapes.
func EscapeControls(text []byte) []byte {
	out := make([]byte, 0, len(text))
	for _, r := range string(text) {
		if r > ' ' && IsControl(r) {
			out = fmt.Appendf(out, `\u%04x`, r)
		} else {
			out = utf8.AppendRune(out, r)
		}
	}
	return out
}

// Truncate shortens text to the width of a table cell.
func Truncate(text string) string {
	if runes := []rune(text); len(runes) > cellRunesMax {
		return string(runes[:cellRunesMax-1]) + "…"
	}
	return text
}
