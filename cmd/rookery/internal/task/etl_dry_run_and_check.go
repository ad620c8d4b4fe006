package task

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// etlDryRunResult describes what a transform would send. For each document, Rows is the number of
// rows that the script produced, and Output holds the lines that the script logged.
type etlDryRunResult struct {
	Transform string
	Steps     []etlDryRunStep
	Documents []struct {
		ID     string
		Rows   int
		Output []string
		Error  *struct {
			Message      string
			Line, Column int
		}
	}
}

// etlDryRunStep is a statement, command or message that would go to the destination. Action is in
// the destination's own terms, such as DELETE or publish, and Target is a table, file, topic or the
// like.
type etlDryRunStep struct {
	Action, Target, Text string
	Parameters           []json.RawMessage
	Headers              map[string]string
	Columns              []string
	Rows                 [][]json.RawMessage
}

// newETLTestCommand returns "etl test". It accepts up to 102 arguments: the URL, the name of the
// task, and 100 document IDs.
func newETLTestCommand() *cobra.Command {
	var flags etlFlags
	var documentFiles []string
	var deleted, asJSON bool
	cmd := cli.DatabaseCommand("test URL/DATABASE NAME [ID...]", "Show what an ETL task would send, without sending it", cli.NonEmptyArgs(2, 102),
		func(cmd *cobra.Command, db cli.Remote, args []string) error {
			def, _, err := flags.definition(cmd, db, args[0])
			if err != nil {
				return err
			}
			documents := make([]json.RawMessage, len(documentFiles))
			for i, file := range documentFiles {
				if documents[i], err = cli.ReadJSON(cmd, file); err != nil {
					return err
				}
			}
			var text json.RawMessage
			request := etlObject{
				"Configuration": def, "Transform": flags.transform, "DocumentIds": args[1:], "Documents": documents, "Deleted": deleted,
			}
			if err := db.SendJSON(cmd.Context(), http.MethodPost, "/admin/etl/test", nil, request, &text); err != nil {
				return err
			}
			var resp struct{ Results []etlDryRunResult }
			if err := json.Unmarshal(text, &resp); err != nil {
				return err
			}
			var buf bytes.Buffer
			failedCount := 0
			for i := range resp.Results {
				failedCount += resp.Results[i].writeTo(&buf)
			}
			if asJSON {
				err = cli.PrintJSON(cmd, cli.EscapeControls(cli.UnescapeHTML(text)))
			} else if _, err = buf.WriteTo(cli.TerminalSafe(cmd.OutOrStdout())); err == nil {
				cli.Notef(cmd, "Dry run: nothing was sent.")
			}
			if err == nil && failedCount > 0 {
				err = fmt.Errorf("documents that would become dead letters: %d", failedCount)
			}
			return err
		})
	flags.register(cmd).Long += "\nWithout IDs it takes the first three documents. It exits with 1 if one of them fails."
	cmd.Flags().StringArrayVar(&documentFiles, "document", nil,
		"try the document in this JSON `file`, with @id and @collection in its @metadata; repeat for more")
	cmd.Flags().BoolVar(&deleted, "deleted", false, "show what a delete of the documents would send")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the response of the server")
	return cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/etl/test", cmd)
}

// writeTo prints r, and returns the number of documents that failed.
func (r *etlDryRunResult) writeTo(w io.Writer) (failedCount int) {
	fmt.Fprintf(w, "Transform %s\n", r.Transform)
	if len(r.Documents) == 0 {
		fmt.Fprintln(w, "  No documents in its collections.")
	}
	for _, d := range r.Documents {
		switch {
		case d.Error == nil && d.Rows == 1:
			fmt.Fprintf(w, "  %s: 1 row\n", d.ID)
		case d.Error == nil:
			fmt.Fprintf(w, "  %s: %d rows\n", d.ID, d.Rows)
		case d.Error.Line > 0:
			fmt.Fprintf(w, "  %s: FAILED at line %d, column %d: %s\n", d.ID, d.Error.Line, d.Error.Column, d.Error.Message)
		default:
			fmt.Fprintf(w, "  %s: FAILED: %s\n", d.ID, d.Error.Message)
		}
		if d.Error != nil {
			failedCount++
		}
		for _, line := range d.Output {
			fmt.Fprintln(w, indent("log: "+line, "    "))
		}
	}
	for i := range r.Steps {
		r.Steps[i].writeTo(w)
	}
	fmt.Fprintln(w)
	return failedCount
}

func (s *etlDryRunStep) writeTo(w io.Writer) {
	fmt.Fprintf(w, "\n%s %s\n", s.Action, s.Target)
	for _, name := range slices.Sorted(maps.Keys(s.Headers)) {
		fmt.Fprintf(w, "  %s: %s\n", name, s.Headers[name])
	}
	if s.Text != "" {
		fmt.Fprintln(w, indent(s.Text, "  "))
	}
	for i, value := range s.Parameters {
		fmt.Fprintf(w, "  parameter %d: %s\n", i+1, cli.UnescapeHTML(value))
	}
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	if len(s.Columns) > 0 && len(s.Rows) > 0 {
		fmt.Fprintln(table, "  "+strings.Join(s.Columns, "\t"))
	}
	for _, values := range s.Rows {
		cells := make([]string, len(values))
		for i, value := range values {
			cells[i] = string(cli.UnescapeHTML(value))
		}
		fmt.Fprintln(table, "  "+strings.Join(cells, "\t"))
	}
	_ = table.Flush() // The writer is an in-memory buffer, so this cannot fail.
}

func indent(text, prefix string) string {
	return prefix + strings.ReplaceAll(strings.TrimRight(text, "\n"), "\n", "\n"+prefix)
}

func newETLCheckCommand() *cobra.Command {
	var flags etlFlags
	return cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/etl/check",
		flags.register(cli.DatabaseCommand("check URL/DATABASE NAME",
			"Check that the destination of an ETL task responds and has what the task needs", cli.NonEmptyArgs(2, 2),
			func(cmd *cobra.Command, db cli.Remote, args []string) error {
				def, _, err := flags.definition(cmd, db, args[0])
				if err != nil {
					return err
				}
				var resp struct {
					Results []struct {
						Transform, Server, Error, Guarantee, Note string
						Reachable                                 bool
						Missing                                   []string
					}
				}
				if err := db.SendJSON(cmd.Context(), http.MethodPost, "/admin/etl/check", nil, def, &resp); err != nil {
					return err
				}
				w := cli.TerminalSafe(cmd.OutOrStdout())
				for _, r := range resp.Results {
					if !r.Reachable {
						return fmt.Errorf("the destination is not reachable: %s", r.Error)
					}
					fmt.Fprintf(w, "Transform %s: %s responds. Guarantee: %s.\n", r.Transform, cmp.Or(r.Server, "the destination"), r.Guarantee)
					if r.Note != "" {
						fmt.Fprintln(w, indent(r.Note, "  "))
					}
					for _, text := range r.Missing {
						fmt.Fprintln(w, indent("Missing: "+text, "  "))
						err = errors.New("the destination lacks something that the task needs")
					}
				}
				return err
			})))
}
