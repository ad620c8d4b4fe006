package data

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"unicode/utf8"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// importReport is the server's report on an import.
type importReport = transfer.Report

// These limits bound how much of a file a dry run shows.
const (
	previewRowsMax     = 10
	previewWidthMax    = 150 // in characters; fields that do not fit are only counted
	previewProblemsMax = 20
)

// printImportReport prints the outcome of an import. Warnings and omissions come last, so that the
// user notices them.
func printImportReport(w io.Writer, file importFile, r *importReport) {
	for _, c := range file.retypedColumns {
		fmt.Fprintf(w, "%s: column %q: has the type %s, because %s\n", file.name, c.Header, c.Suggested, retypedReason(c))
	}
	for _, note := range withoutOmissions(r.Notes, r) {
		fmt.Fprintf(w, "%s: %s\n", file.name, appendFlagHints(note))
	}
	printProblems(w, file, r, len(r.Problems))
	printCounts(w, r, "written")
	for _, warning := range withoutOmissions(r.Warnings, r) {
		fmt.Fprintf(w, "%s: warning: %s\n", file.name, appendFlagHints(warning))
	}
	for _, omission := range r.LeftOut {
		fmt.Fprintf(w, "%s: warning: left out: %s\n", file.name, appendFlagHints(omission))
	}
}

// withoutOmissions returns the messages that r.LeftOut does not repeat.
func withoutOmissions(messages []string, r *importReport) []string {
	return slices.DeleteFunc(slices.Clone(messages), func(m string) bool { return slices.Contains(r.LeftOut, m) })
}

// retypedReason explains why the whole file gives column c a different type than its first rows.
// Either later cells did not fit the inferred type (c.Misfits counts them), or the first rows had
// no values in the column.
func retypedReason(c dump.Column) string {
	if c.Misfits == 0 {
		return "later rows require it"
	}
	return fmt.Sprintf("cells after the first rows do not fit the type %s (%d)", c.Type, c.Misfits)
}

// printProblems prints up to limit invalid items with their positions in the file, and then the
// number of the remaining ones.
func printProblems(w io.Writer, file importFile, r *importReport, limit int) {
	shown := r.Problems[:min(limit, len(r.Problems))]
	for _, p := range shown {
		id := ""
		if p.ID != "" {
			id = " " + strconv.Quote(p.ID)
		}
		fmt.Fprintf(w, "%s:%d:%d: %s%s: %s\n", file.name, p.Line, p.Column, p.Kind, id, appendFlagHints(p.Message))
	}
	if omitted := r.ProblemCount - int64(len(shown)); omitted > 0 {
		fmt.Fprintf(w, "%s: and %d more\n", file.name, omitted)
	}
}

// printCounts prints a line for each item type, with writtenLabel after the number of written
// items. If some of the written documents were not new, it breaks their number down into new
// documents, documents that the database already had unchanged, documents that replaced an existing
// one, and duplicates of an ID that occurs earlier in the file. Of these four counts, only the
// first is shown if it is 0.
func printCounts(w io.Writer, r *importReport, writtenLabel string) {
	for _, kind := range slices.Sorted(maps.Keys(r.Items)) {
		c := r.Items[kind]
		fmt.Fprintf(w, "%-20s %10d %s %10d skipped %10d failed\n", kind, c.WrittenCount, writtenLabel, c.SkippedCount, c.ErroredCount)
		notNewCount := r.ReplacedCount + r.UnchangedCount + r.DuplicateCount
		if kind != "Documents" || notNewCount == 0 {
			continue
		}
		for i, count := range []int64{c.WrittenCount - notNewCount, r.UnchangedCount, r.ReplacedCount, r.DuplicateCount} {
			if count > 0 || i == 0 {
				fmt.Fprintf(w, "%31d %s\n", count,
					[...]string{
						"new", "already there, unchanged", "in place of an existing document", "with an ID that is earlier in the file",
					}[i])
			}
		}
	}
}

// optionPhrases maps the phrases with which the server's messages refer to import options to the
// corresponding flags. The messages do not name flags, because the Studio shows them too.
var optionPhrases = []struct{ phrase, flag string }{
	{"set a collection", "--collection"},
	{"the ID field", "--id"},
	{"ID prefix", "--id-prefix"},
	{"column's type", "--column HEADER=TYPE"},
	{"date order", "--date-order"},
	{"decimal separator", "--decimal"},
	{"set the format", "--format"},
	{"set the delimiter", "--delimiter"},
	{"set the encoding", "--encoding"},
	{"header line", "--header"},
	{"null marker", "--null"},
	{"set the sheet", "--sheet"},
	{"rename ", "--rename HEADER=NAME"},
	{"set the path", "--path"},
	{"set the key", "--key"},
	{"set the origin", "--from"},
}

// appendFlagHints appends to message the flags for the options that it mentions.
func appendFlagHints(message string) string {
	var flags []string
	for _, o := range optionPhrases {
		if strings.Contains(message, o.phrase) {
			flags = append(flags, o.flag)
		}
	}
	if len(flags) > 0 {
		message += " [" + strings.Join(flags, ", ") + "]"
	}
	return cli.OneLine(message)
}

// formatTitles maps the formats in a report to the names that a dry run shows.
var formatTitles = map[string]string{
	"dump": "dump", "lines": "JSON Lines", "array": "JSON array", "document": "one JSON document", "csv": "CSV",
	"xlsx": "Excel workbook", "bson": "BSON",
}

// printDryRun prints how a file would be imported, and the flag that changes each setting.
func printDryRun(w io.Writer, file importFile, r *importReport) {
	fmt.Fprintf(w, "Dry run of %s. Nothing is written.\n\n", file.name)
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	printSetting := func(name, value, flag string) {
		if value != "" {
			fmt.Fprintf(table, "%s\t%s\t%s\n", name, cli.OneLine(value), flag)
		}
	}
	printSetting("Format", cmp.Or(formatTitles[r.Format], r.Format), "--format")
	printSetting("Source format", r.Origin, "--from")
	if t := r.Table; t != nil {
		header := "none"
		if t.HeaderLine > 0 {
			header = fmt.Sprint("line ", t.HeaderLine)
		}
		printSetting("Sheet", t.Sheet, "--sheet")
		printSetting("Encoding", t.Encoding, "--encoding")
		if t.Delimiter != "" {
			printSetting("Delimiter", strings.Replace(strconv.Quote(t.Delimiter), `"\t"`, "tab", 1), "--delimiter")
		}
		printSetting("Header", header, "--header")
		printSetting("Decimal separator", map[string]string{".": "point", ",": "comma"}[t.Decimal], "--decimal")
		printSetting("Date order", t.DateOrder, "--date-order")
	}
	if len(r.Columns) > 0 {
		fmt.Fprintln(table, "\nCOLUMN\tFIELD\tTYPE\tEMPTY\tSAMPLES\tWHY")
		for _, c := range r.Columns {
			if i := slices.IndexFunc(file.retypedColumns, func(other dump.Column) bool { return other.Header == c.Header }); i >= 0 {
				c.Reason = retypedReason(file.retypedColumns[i])
			}
			fmt.Fprintf(table, "%s\t%s\t%s\t%d\t%s\t%s\n", cli.OneLine(c.Header), cli.OneLine(c.Name), c.Type, c.Empty,
				cli.Truncate(cli.OneLine(strings.Join(c.Samples, " | "))), cli.OneLine(c.Reason))
		}
		fmt.Fprintln(table, "Change a column with --column HEADER=TYPE (text, number, boolean, date, json, array, mixed, skip) or --rename HEADER=NAME.")
	}
	// Ignore write errors, as for the other lines: a write fails only if the reader has closed the
	// output.
	_ = table.Flush()
	printPreview(w, r)
	fmt.Fprintln(w)
	for _, note := range withoutOmissions(r.Notes, r) {
		fmt.Fprintf(w, "note: %s\n", appendFlagHints(note))
	}
	printProblems(w, file, r, previewProblemsMax)
	printCounts(w, r, "to write")
	for _, warning := range withoutOmissions(r.Warnings, r) {
		fmt.Fprintf(w, "warning: %s\n", appendFlagHints(warning))
	}
	for _, omission := range r.LeftOut {
		fmt.Fprintf(w, "warning: left out: %s\n", appendFlagHints(omission))
	}
	var advice []string
	if r.SuggestedCollection != "" {
		advice = append(advice, "--collection", r.SuggestedCollection)
	}
	if r.SuggestedID != "" {
		advice = append(advice, "--id", r.SuggestedID)
		if r.SuggestedIDPrefix != "" {
			advice = append(advice, "--id-prefix", r.SuggestedIDPrefix)
		}
	}
	if len(advice) > 0 {
		fmt.Fprintf(w, "\nSuggested flags: %s\n", cli.OneLine(shellJoin(advice...)))
	}
}

// printPreview prints the first documents as a table. It shows the first two columns, and as many
// more as fit into previewWidthMax. Strings keep their quotes, because the purpose of the preview
// is to show the types.
func printPreview(w io.Writer, r *importReport) {
	var rows []cli.Row
	for _, doc := range r.Preview[:min(len(r.Preview), previewRowsMax)] {
		if row, err := cli.ParseRow(doc); err == nil {
			rows = append(rows, row)
		}
	}
	if len(rows) == 0 {
		return
	}
	names, lines, width := cli.Columns(rows), make([]string, 1+len(rows)), 0
	for i, name := range names {
		cells := []string{cli.Truncate(cli.OneLine(name))}
		for _, r := range rows {
			if name == cli.IDColumn {
				cells = append(cells, cli.OneLine(cli.FormatCell(r.Cells[name])))
			} else {
				cells = append(cells, cli.Truncate(cli.OneLine(string(r.Cells[name]))))
			}
		}
		widest := 0
		for _, text := range cells {
			widest = max(widest, utf8.RuneCountInString(text))
		}
		if width += widest + 2; width > previewWidthMax && i > 1 {
			lines[0] += fmt.Sprintf("(%d more)", len(names)-i)
			break
		}
		for j, text := range cells {
			lines[j] += fmt.Sprintf("%-*s", widest+2, text)
		}
	}
	fmt.Fprintln(w, "\nFirst documents:")
	for _, line := range lines {
		fmt.Fprintln(w, strings.TrimRight(line, " "))
	}
}
