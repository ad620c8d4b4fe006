package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"
)

// ShowList is like [ShowFull], but takes a slice of any element type.
func ShowList[T any](cmd *cobra.Command, list []T) error {
	rows := make([]any, len(list))
	for i, r := range list {
		rows[i] = r
	}
	return ShowFull(cmd, rows)
}

// ShowObject prints one object, as JSON or as a table with a row for each property.
func ShowObject(cmd *cobra.Command, object any) error {
	text, err := json.Marshal(object)
	if err != nil {
		return err
	}
	switch format, err := OutputFormat(cmd.Flag("output").Value.String(), IsTerminal(cmd.OutOrStdout())); {
	case err != nil:
		return err
	case format == "json":
		return PrintJSON(cmd, text)
	case format == "ndjson":
		return PrintRows(cmd.OutOrStdout(), format, []json.RawMessage{UnescapeHTML(text)})
	}
	rows, err := flattenProperties("", UnescapeHTML(text))
	if err != nil {
		return err
	}
	return ShowList(cmd, rows)
}

// property is a row of the table that ShowObject prints. Its field names are the column headings.
type property struct{ Property, Value string }

// flattenProperties returns the properties of an object, each named by path followed by its own
// name. Nested objects and arrays of objects are expanded into names such as "A.B" and "A[0].B".
func flattenProperties(path string, object json.RawMessage) ([]property, error) {
	r, err := ParseRow(object)
	if err != nil {
		return nil, err
	}
	var properties []property
	for _, name := range r.Names {
		value := r.Cells[name]
		var objects []json.RawMessage
		isObjectArray := bytes.HasPrefix(value, []byte("[{")) && json.Unmarshal(value, &objects) == nil &&
			!slices.ContainsFunc(objects, func(o json.RawMessage) bool { return o[0] != '{' })
		if !isObjectArray && value[0] != '{' {
			properties = append(properties, property{path + name, FormatCell(value)})
			continue
		}
		if !isObjectArray {
			objects = []json.RawMessage{value}
		}
		for i, object := range objects {
			prefix := path + name + "."
			if isObjectArray {
				prefix = fmt.Sprintf("%s%s[%d].", path, name, i)
			}
			inner, err := flattenProperties(prefix, object)
			if err != nil {
				return nil, err
			}
			properties = append(properties, inner...)
		}
	}
	return properties, nil
}

// PrintJSON prints a value with indentation. It preserves numbers and the order of properties.
func PrintJSON(cmd *cobra.Command, text []byte) error {
	var b bytes.Buffer
	if err := json.Indent(&b, UnescapeHTML(text), "", "  "); err != nil {
		return err
	}
	_, err := fmt.Fprintln(TerminalSafe(cmd.OutOrStdout()), b.String())
	return err
}

// WithLimit adds the flags --limit and --output to cmd.
func WithLimit(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().Uint32("limit", DefaultLimit, "maximum number of results")
	return WithOutput(cmd)
}

// DefaultLimit is the default of --limit: roughly what fits into the scrollback of a terminal.
const DefaultLimit = 100

// PageSize returns the pageSize parameter for --limit. It requests one extra result, so that
// [ApplyLimit] can detect that there are more. The value is capped to fit a signed 32-bit integer.
func PageSize(cmd *cobra.Command) string {
	limit, _ := cmd.Flags().GetUint32("limit")
	return fmt.Sprint(min(int64(limit)+1, 1<<31-1))
}

// ApplyLimit truncates list to --limit and prints a note if it did. For an empty list, it prints
// emptyNote.
func ApplyLimit[T any](cmd *cobra.Command, list []T, emptyNote string) []T {
	limit, _ := cmd.Flags().GetUint32("limit")
	if int64(len(list)) <= int64(limit) {
		return NoteIfEmpty(cmd, list, emptyNote)
	}
	Notef(cmd, "Showing the first %d. Raise --limit to see more.", limit)
	return list[:limit]
}

// NoteIfEmpty prints emptyNote if list is empty, and returns list.
func NoteIfEmpty[T any](cmd *cobra.Command, list []T, emptyNote string) []T {
	if len(list) == 0 {
		Notef(cmd, "%s", emptyNote)
	}
	return list
}

// ShowResponse prints the server's response if the output format is json or ndjson, with its
// control characters escaped. For the other formats, it prints rows, which the caller has derived
// from response.
func ShowResponse(cmd *cobra.Command, response json.RawMessage, rows []any) error {
	format, err := OutputFormat(cmd.Flag("output").Value.String(), IsTerminal(cmd.OutOrStdout()))
	switch {
	case err != nil:
		return err
	case format == "json" || format == "ndjson":
		return PrintRows(cmd.OutOrStdout(), format, []json.RawMessage{EscapeControls(response)})
	case len(rows) == 0:
		return nil
	}
	return ShowFull(cmd, rows)
}

// WithOutput adds the flag --output to cmd.
func WithOutput(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().StringP("output", "o", "", "output format: table, json, ndjson, csv or spreadsheet")
	return cmd
}

// Show prints rows in the format that --output selects. A table truncates long values.
func Show(cmd *cobra.Command, rows []any) error { return showRows(cmd, rows, "table") }

// ShowFull is like [Show], but does not truncate values. Use it for rows that contain messages.
func ShowFull(cmd *cobra.Command, rows []any) error { return showRows(cmd, rows, FullTable) }

// showRows prints rows in the format that --output selects. If that is a table, it uses
// tableFormat, which is "table" or [FullTable].
func showRows(cmd *cobra.Command, rows []any, tableFormat string) error {
	format, err := cmd.Flags().GetString("output")
	if err != nil {
		return err
	}
	if format, err = OutputFormat(format, IsTerminal(cmd.OutOrStdout())); err != nil {
		return err
	}
	if format == "table" {
		format = tableFormat
	}
	texts := make([]json.RawMessage, len(rows))
	for i, r := range rows {
		if texts[i], err = json.Marshal(r); err != nil {
			return err
		}
		texts[i] = UnescapeHTML(texts[i])
	}
	return PrintRows(cmd.OutOrStdout(), format, texts)
}

// ShowResults prints a list of results from the server. The formats json and ndjson show each
// result in full; for a terminal, ShowResults first escapes the control characters, and so
// overwrites the elements of the caller's slice. For the other formats, it decodes each result into
// a T, passes that to the row callback, and prints the returned value.
//
// tableFormat is the format to use for a table: "table", which truncates long values, or
// [FullTable].
func ShowResults[T any](cmd *cobra.Command, results []json.RawMessage, row func(*T) any, tableFormat string) error {
	terminal := IsTerminal(cmd.OutOrStdout())
	format, err := OutputFormat(cmd.Flag("output").Value.String(), terminal)
	if err != nil {
		return err
	}
	if format == "json" || format == "ndjson" {
		for i := 0; terminal && i < len(results); i++ {
			results[i] = EscapeControls(results[i])
		}
		return PrintRows(cmd.OutOrStdout(), format, results)
	}
	rows := make([]any, len(results))
	for i, text := range results {
		var result T
		if err := json.Unmarshal(text, &result); err != nil {
			return err
		}
		rows[i] = row(&result)
	}
	return showRows(cmd, rows, tableFormat)
}

// UnescapeHTML replaces the JSON escapes of <, > and &, which are frequent in index definitions,
// with the characters themselves.
func UnescapeHTML(text []byte) []byte {
	out := make([]byte, 0, len(text))
	for i := 0; i < len(text); i++ {
		if text[i] != '\\' || i+1 == len(text) {
			out = append(out, text[i])
			continue
		}
		if i+6 <= len(text) {
			if char, ok := map[string]byte{`\u003c`: '<', `\u003e`: '>', `\u0026`: '&'}[string(text[i:i+6])]; ok {
				out = append(out, char)
				i += 5
				continue
			}
		}
		out = append(out, text[i], text[i+1])
		i++
	}
	return out
}

// OutputFormat validates the value of --output. The default is table on a terminal, and ndjson
// otherwise.
func OutputFormat(format string, terminal bool) (string, error) {
	switch format {
	case "table", "json", "ndjson", "csv", "spreadsheet":
		return format, nil
	case "":
		if terminal {
			return "table", nil
		}
		return "ndjson", nil
	}
	return "", Usagef("%q is not an output format: use table, json, ndjson, csv or spreadsheet", format)
}

// PrintWarnings prints each warning on its own line.
func PrintWarnings(w io.Writer, warnings []string) {
	for _, text := range warnings {
		fmt.Fprintln(w, "warning:", text)
	}
}

// PrintIfOK prints a line to standard output if err is nil, and otherwise returns err. It lets a
// command end with one statement that either confirms a request or returns the request's error.
func PrintIfOK(cmd *cobra.Command, err error, format string, args ...any) error {
	if err == nil {
		_, err = fmt.Fprintln(TerminalSafe(cmd.OutOrStdout()), fmt.Sprintf(format, args...))
	}
	return err
}
