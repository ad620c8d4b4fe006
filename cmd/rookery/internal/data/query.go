package data

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// queryFlags holds the flags that control how queries are run and how their results are printed.
type queryFlags struct {
	output  string
	params  []string
	wait    time.Duration
	explain bool
	timings bool
}

func newQueryCommand() *cobra.Command {
	var flags queryFlags
	cmd := &cobra.Command{
		Use:   "query URL/DATABASE QUERY",
		Short: "Run a query",
		Long: `Run a query and print its results to standard output. Messages go to standard error. Use "-" to read the query from
standard input.

Results are printed as a table in a terminal, otherwise as one JSON object per line. Large results are streamed.
A probable mistake, such as a misspelled field, gets a hint, often with a corrected query.`,
		Example: `  rookery query http://127.0.0.1:8080/Northwind "from Orders where Freight > 100 order by Freight as double desc limit 10"
  rookery query http://127.0.0.1:8080/Northwind 'from Orders where Company = $c select OrderedAt, Freight' -p c=companies/1-A -o csv
  rookery query http://127.0.0.1:8080/Northwind --explain "from Orders where ShipTo.City = 'London'"`,
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			db, err := cli.ParseDatabaseURL(args[0])
			if err != nil {
				return err
			}
			text := args[1]
			if text == "-" {
				input, err := io.ReadAll(cmd.InOrStdin())
				if err != nil {
					return fmt.Errorf("read the query: %w", err)
				}
				text = string(input)
			}
			qr, err := newQueryRunner(cmd, db, flags)
			if err != nil {
				return err
			}
			return qr.runQuery(cmd.Context(), text)
		},
	}
	flags.register(cmd)
	return cli.Requires(access.ReadDatabase, "POST /databases/{db}/queries", cmd)
}

func (f *queryFlags) register(cmd *cobra.Command) {
	cmd.Flags().StringVarP(&f.output, "output", "o", "", "output format: table, json, ndjson, csv or spreadsheet")
	cmd.Flags().StringArrayVarP(&f.params, "param", "p", nil, "query parameter as `name=value`; the value is JSON or a plain string")
	cmd.Flags().DurationVar(&f.wait, "wait", 0, "how long to wait for the index to include all current writes")
	cmd.Flags().BoolVar(&f.explain, "explain", false, "show which indexes could answer the query without running it")
	cmd.Flags().BoolVar(&f.timings, "timings", false, "show how long each step took")
}

// queryRunner runs queries against one database, and prints their results in the chosen format.
type queryRunner struct {
	db         cli.Remote
	flags      queryFlags
	params     map[string]json.RawMessage
	out        io.Writer // receives results
	stderr     io.Writer // receives all other output
	isTerminal bool      // whether out is a terminal
}

func newQueryRunner(cmd *cobra.Command, db cli.Remote, flags queryFlags) (*queryRunner, error) {
	qr := &queryRunner{db: db, flags: flags, out: cmd.OutOrStdout(), stderr: cmd.ErrOrStderr(), params: map[string]json.RawMessage{}}
	qr.isTerminal = cli.IsTerminal(qr.out)
	qr.out, qr.stderr = cli.TerminalSafe(qr.out), cli.TerminalSafe(qr.stderr)
	if err := qr.setOutput(flags.output); err != nil {
		return nil, err
	}
	for _, p := range flags.params {
		if err := qr.setParam(p); err != nil {
			return nil, err
		}
	}
	return qr, nil
}

// setOutput sets the output format. An empty format selects the default.
func (qr *queryRunner) setOutput(format string) error {
	format, err := cli.OutputFormat(format, qr.isTerminal)
	if err == nil {
		qr.flags.output = format
	}
	return err
}

// setParam sets a query parameter from text of the form name=value. A value that is not valid JSON
// is treated as a string, so that IDs need no quotes.
func (qr *queryRunner) setParam(text string) error {
	name, value, ok := strings.Cut(strings.TrimPrefix(text, "$"), "=")
	if !ok || name == "" {
		return cli.Usagef("%q is not a parameter: expected name=value", text)
	}
	raw := json.RawMessage(value)
	if !json.Valid(raw) {
		quoted, err := json.Marshal(value)
		if err != nil {
			return err
		}
		raw = quoted
	}
	qr.params[name] = raw
	return nil
}

// queryResponse is the server's response to a query.
type queryResponse struct {
	Results      []json.RawMessage
	Includes     map[string]json.RawMessage
	TotalResults int64
	DurationInMs int64
	IndexName    string
	IsStale      bool
	Timings      *timing
	queryNotes
}

// queryNotes holds the warnings and hints that the server returns with a query.
type queryNotes struct {
	Warnings []string
	Hints    []queryHint
}

// queryHint is a probable mistake in a query. Query is the proposed query, or empty.
type queryHint struct{ Kind, Message, Query string }

// timing is the duration of a query step, with the timings of its substeps.
type timing struct {
	DurationInMs float64
	Timings      map[string]*timing
}

// runQuery runs a query and prints its results. It streams them if the format is ndjson and neither
// --wait nor --timings is set. Otherwise it reads the whole response, and prints a summary after
// the results.
func (qr *queryRunner) runQuery(ctx context.Context, text string) error {
	if strings.TrimSpace(text) == "" {
		return cli.Usagef("the query is empty")
	}
	if qr.flags.explain {
		return qr.explain(ctx, text)
	}
	if qr.flags.timings {
		text = withTimings(text)
	}
	if qr.flags.output == "ndjson" && qr.flags.wait == 0 && !qr.flags.timings {
		return qr.stream(ctx, text)
	}
	var resp queryResponse
	if err := qr.post(ctx, "/queries", nil, text, func(body io.Reader) error { return json.NewDecoder(body).Decode(&resp) }); err != nil {
		return err
	}
	if err := cli.PrintRows(qr.out, qr.flags.output, resp.Results); err != nil {
		return err
	}
	qr.printSummary(&resp)
	return nil
}

// withTimings adds "include timings()" to a query. If text does not parse, it is returned
// unchanged, so that the server reports the error.
func withTimings(text string) string {
	q, err := rql.Parse(text)
	if err != nil {
		return text
	}
	q.Include = append(q.Include, &rql.IncludeTimings{})
	return q.String()
}

func (n *queryNotes) printNotes(w io.Writer) {
	cli.PrintWarnings(w, n.Warnings)
	printHints(w, n.Hints)
}

// printHints prints each hint with its proposed query, unless the previous hint proposed the same.
func printHints(w io.Writer, hints []queryHint) {
	for i, hint := range hints {
		fmt.Fprintln(w, "hint:", cli.OneLine(hint.Message))
		if hint.Query != "" && (i == 0 || hint.Query != hints[i-1].Query) {
			// The line breaks stay, because one may end a comment in a script.
			fmt.Fprintln(w, "  try:", hint.Query)
		}
	}
}

func (qr *queryRunner) printSummary(resp *queryResponse) {
	stale := ""
	if resp.IsStale {
		stale = " (stale: recent writes are not indexed yet)"
	}
	fmt.Fprintf(qr.stderr, "%d of %d results in %d ms from %s%s\n", len(resp.Results), resp.TotalResults, resp.DurationInMs,
		resp.IndexName, stale)
	if len(resp.Includes) > 0 {
		fmt.Fprintf(qr.stderr, "%d documents included\n", len(resp.Includes))
	}
	if resp.Timings != nil {
		resp.Timings.writeTo(qr.stderr, "all", 0)
	}
	resp.printNotes(qr.stderr)
}

// post sends the query in text, with the values of its $parameters from qr.params, to path. It
// calls read with the body of a successful response.
func (qr *queryRunner) post(ctx context.Context, path string, urlParams url.Values, text string, read func(io.Reader) error) error {
	body := map[string]any{"Query": text, "QueryParameters": qr.params}
	if qr.flags.wait > 0 {
		body["WaitForNonStaleResults"], body["WaitForNonStaleResultsTimeout"] = true, qr.flags.wait.Milliseconds()
	}
	encoded, err := json.Marshal(body)
	if err != nil {
		return err
	}
	resp, err := qr.db.Send(ctx, http.MethodPost, path, urlParams, bytes.NewReader(encoded), "application/json")
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	return read(resp.Body)
}

// stream runs a streaming query, and prints each result as it arrives. Each line of the response
// holds either a result (Item) or statistics (Stats), of which only the warnings and hints are
// printed.
func (qr *queryRunner) stream(ctx context.Context, text string) error {
	return qr.post(ctx, "/streams/queries", url.Values{"format": {"jsonl"}}, text, func(body io.Reader) error {
		out := bufio.NewWriter(qr.out)
		lines := json.NewDecoder(body)
		for {
			var line struct {
				Item  json.RawMessage
				Stats queryNotes
			}
			err := lines.Decode(&line)
			if errors.Is(err, io.EOF) {
				return out.Flush()
			}
			if err != nil {
				return errors.Join(out.Flush(), fmt.Errorf("the response ended early: %w", err))
			}
			line.Stats.printNotes(qr.stderr)
			if line.Item != nil {
				_, _ = out.Write(line.Item)
				if err := out.WriteByte('\n'); err != nil {
					return err
				}
			}
		}
	})
}

// indexExplanation explains why an index can or cannot serve a query.
type indexExplanation struct{ Index, Reason string }

// explain prints which indexes could serve a query, without running it.
func (qr *queryRunner) explain(ctx context.Context, text string) error {
	var resp struct {
		Results   []indexExplanation
		IndexName string // the index that would serve the query; empty if none exists yet
	}
	err := qr.post(ctx, "/queries", url.Values{"debug": {"explain"}}, text, func(body io.Reader) error { return json.NewDecoder(body).Decode(&resp) })
	if err != nil {
		return err
	}
	for _, r := range resp.Results {
		fmt.Fprintf(qr.out, "%s: %s\n", r.Index, r.Reason)
	}
	switch {
	case resp.IndexName == "":
		fmt.Fprintln(qr.stderr, "running the query creates an auto-index for it")
	case !slices.ContainsFunc(resp.Results, func(r indexExplanation) bool { return r.Index == resp.IndexName }):
		fmt.Fprintf(qr.out, "%s: answers the query, no other index is considered\n", resp.IndexName)
	}
	return nil
}

// writeTo writes t and its substeps as an indented tree, with the slowest substep first.
func (t *timing) writeTo(w io.Writer, name string, depth int) {
	fmt.Fprintf(w, "%*s%-*s %8.2f ms\n", 2*depth, "", 24-2*depth, name, t.DurationInMs)
	steps := make([]string, 0, len(t.Timings))
	for step := range t.Timings {
		steps = append(steps, step)
	}
	slices.SortFunc(steps, func(a, b string) int {
		return cmp.Or(cmp.Compare(t.Timings[b].DurationInMs, t.Timings[a].DurationInMs), strings.Compare(a, b))
	})
	for _, step := range steps {
		t.Timings[step].writeTo(w, step, depth+1)
	}
}
