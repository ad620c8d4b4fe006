package main

import (
	"bytes"
	"cmp"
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

// idColumn is the column of documents' ids.
const idColumn = "id()"

// cellRunesMax is how much of a value a table on a terminal shows.
const cellRunesMax = 40

// wholeTable is the form of a table whose values are not cut.
const wholeTable = "whole table"

// row is an answer's row taken apart, with the members in the order in which the node wrote them.
type row struct {
	names []string
	cells map[string]json.RawMessage
}

// printRows writes the rows of an answer.
func printRows(w io.Writer, form string, rows []json.RawMessage) error {
	w = forTerminal(w)
	switch form {
	case "json":
		var b bytes.Buffer
		if err := json.Indent(&b, joined(rows), "", "  "); err != nil {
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
	taken := make([]row, len(rows))
	for i, r := range rows {
		var err error
		if taken[i], err = takeRow(r); err != nil {
			return err
		}
	}
	if form == "csv" {
		return printCSV(w, taken)
	}
	return printTable(w, taken, form == wholeTable)
}

// joined returns the rows as one array. json.Marshal would do so as well, but write <, > and & so that nobody can read them.
func joined(rows []json.RawMessage) []byte {
	all := []byte{'['}
	for i, r := range rows {
		if i > 0 {
			all = append(all, ',')
		}
		all = append(all, r...)
	}
	return append(all, ']')
}

// takeRow takes a row apart. Of its metadata only the id is kept.
func takeRow(text json.RawMessage) (row, error) {
	r := row{cells: map[string]json.RawMessage{}}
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
				r.names, r.cells[idColumn] = slices.Insert(r.names, 0, idColumn), m.ID
			}
			continue
		}
		r.names, r.cells[fmt.Sprint(name)] = append(r.names, fmt.Sprint(name)), value
	}
	return r, nil
}

// columnsOf returns the names of all rows, in the order in which they are met.
func columnsOf(rows []row) []string {
	var names []string
	seen := map[string]bool{}
	for _, r := range rows {
		for _, name := range r.names {
			if !seen[name] {
				seen[name] = true
				names = append(names, name)
			}
		}
	}
	return names
}

// cell returns a value as a table shows it: texts without quotes, nothing for null and for what is not there.
func cell(value json.RawMessage) string {
	var text string
	if len(value) > 0 && value[0] == '"' && json.Unmarshal(value, &text) == nil {
		return text
	}
	if string(value) == "null" {
		return ""
	}
	return string(value)
}

func printCSV(w io.Writer, rows []row) error {
	names := columnsOf(rows)
	if len(names) == 0 {
		return nil
	}
	out := csv.NewWriter(w)
	_ = out.Write(names) // errors stick, and Error returns them
	for _, r := range rows {
		cells := make([]string, len(names))
		for i, name := range names {
			cells[i] = cell(r.cells[name])
		}
		_ = out.Write(cells)
	}
	out.Flush()
	return out.Error()
}

func printTable(w io.Writer, rows []row, whole bool) error {
	names := columnsOf(rows)
	if len(names) == 0 {
		return nil
	}
	out := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(out, strings.Join(names, "\t"))
	for _, r := range rows {
		cells := make([]string, len(names))
		for i, name := range names {
			if cells[i] = oneLine(cell(r.cells[name])); name != idColumn && !whole { // half an id is of no use
				cells[i] = cut(cells[i])
			}
		}
		fmt.Fprintln(out, strings.Join(cells, "\t"))
	}
	return out.Flush()
}

// oneLine returns a text without signs that would break the table.
func oneLine(text string) string {
	return strings.Map(func(r rune) rune {
		if isControl(r) {
			return ' '
		}
		return r
	}, text)
}

// isControl tells the characters that a terminal takes for commands, or that reorder what it shows.
func isControl(r rune) bool { return unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) }

// escapeControls returns the same JSON for a terminal: JSON itself escapes only the control characters below the space.
func escapeControls(text []byte) []byte {
	out := make([]byte, 0, len(text))
	for _, r := range string(text) {
		if r > ' ' && isControl(r) {
			out = fmt.Appendf(out, `\u%04x`, r)
		} else {
			out = utf8.AppendRune(out, r)
		}
	}
	return out
}

// cut leaves of a text what fits into a cell.
func cut(text string) string {
	if runes := []rune(text); len(runes) > cellRunesMax {
		return string(runes[:cellRunesMax-1]) + "…"
	}
	return text
}

// show writes the steps below each other, the longest first.
func (t *timing) show(w io.Writer, name string, depth int) {
	fmt.Fprintf(w, "%*s%-*s %8.2f ms\n", 2*depth, "", 24-2*depth, name, t.DurationInMs)
	steps := make([]string, 0, len(t.Timings))
	for step := range t.Timings {
		steps = append(steps, step)
	}
	slices.SortFunc(steps, func(a, b string) int {
		return cmp.Or(cmp.Compare(t.Timings[b].DurationInMs, t.Timings[a].DurationInMs), strings.Compare(a, b))
	})
	for _, step := range steps {
		t.Timings[step].show(w, step, depth+1)
	}
}
