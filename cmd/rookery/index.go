package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"

	"github.com/spf13/cobra"
)

func newIndexCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "index",
		Short: "Manage the indexes of a database",
		Example: `  rookery index list http://127.0.0.1:8080/Northwind
  rookery index show http://127.0.0.1:8080/Northwind Products/Search > search.json
  rookery index test http://127.0.0.1:8080/Northwind search.json --documents 3
  rookery index put http://127.0.0.1:8080/Northwind search.json
  echo "map('Orders', o => ({ City: o.ShipTo.City }))" | rookery index put http://127.0.0.1:8080/Northwind - --name Orders/ByCity
  rookery index terms http://127.0.0.1:8080/Northwind Orders/ByCompanyName CompanyName
  rookery index map-reduce http://127.0.0.1:8080/Northwind Orders/SumByCompany orders/1-A
  rookery index performance http://127.0.0.1:8080/Northwind Orders/ByCity
  rookery index errors http://127.0.0.1:8080/Northwind
  rookery index clear-errors http://127.0.0.1:8080/Northwind Orders/ByCity
  rookery index pause http://127.0.0.1:8080/Northwind Orders/ByCity
  rookery index resume http://127.0.0.1:8080/Northwind Orders/ByCity
  rookery index disable http://127.0.0.1:8080/Northwind Orders/ByCity
  rookery index enable http://127.0.0.1:8080/Northwind Orders/ByCity
  rookery index priority http://127.0.0.1:8080/Northwind Orders/ByCity low
  rookery index lock http://127.0.0.1:8080/Northwind Products/Search error
  rookery index reset http://127.0.0.1:8080/Northwind Orders/ByCity
  rookery index delete http://127.0.0.1:8080/Northwind Orders/ByCity`,
	}
	cmd.AddCommand(
		newIndexListCommand(), newIndexShowCommand(), newIndexPutCommand(), newIndexErrorsCommand(),
		newIndexChangeCommand("reset", "Reset indexes: discard their data and re-index all documents", "RESET", "/indexes", "reset"),
		newIndexChangeCommand("delete", "Delete indexes", http.MethodDelete, "/indexes", "deleted"),
	)
	cmd.AddCommand(indexStateCommands()...)
	return cmd
}

// withOutput gives a command the flag that says how its rows are written.
func withOutput(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().StringP("output", "o", "", "output format: table, json, ndjson, csv or spreadsheet")
	return cmd
}

// show writes rows in the form that the flags of cmd say.
func show(cmd *cobra.Command, rows []any) error { return showWith(cmd, rows, "table") }

// showWhole is show for rows with messages, of which the first words say too little.
func showWhole(cmd *cobra.Command, rows []any) error { return showWith(cmd, rows, wholeTable) }

func showWith(cmd *cobra.Command, rows []any, table string) error {
	form, err := cmd.Flags().GetString("output")
	if err != nil {
		return err
	}
	if form, err = outputForm(form, isTerminal(cmd.OutOrStdout())); err != nil {
		return err
	}
	if form == "table" {
		form = table
	}
	texts := make([]json.RawMessage, len(rows))
	for i, r := range rows {
		if texts[i], err = json.Marshal(r); err != nil {
			return err
		}
		texts[i] = withPlainSigns(texts[i])
	}
	return printRows(cmd.OutOrStdout(), form, texts)
}

// showResults prints all properties of results in the formats json and ndjson, and their rows in the others.
func showResults[T any](cmd *cobra.Command, results []json.RawMessage, row func(*T) any, table string) error {
	terminal := isTerminal(cmd.OutOrStdout())
	form, err := outputForm(cmd.Flag("output").Value.String(), terminal)
	if err != nil {
		return err
	}
	if form == "json" || form == "ndjson" {
		for i := 0; terminal && i < len(results); i++ {
			results[i] = escapeControls(results[i])
		}
		return printRows(cmd.OutOrStdout(), form, results)
	}
	rows := make([]any, len(results))
	for i, text := range results {
		var result T
		if err := json.Unmarshal(text, &result); err != nil {
			return err
		}
		rows[i] = row(&result)
	}
	return showWith(cmd, rows, table)
}

func newIndexListCommand() *cobra.Command {
	type index struct {
		Name, Type, State, Status, Priority string
		EntriesCount, ErrorsCount           int64
		IsStale                             bool
		LastIndexingTime                    *string
	}
	return withOutput(onDatabase("list URL/DATABASE", "List indexes and their status", cobra.ExactArgs(1), func(cmd *cobra.Command, db remoteDatabase, _ []string) error {
		var got struct{ Results []index }
		if err := db.get(cmd.Context(), "/indexes/stats", nil, &got); err != nil {
			return err
		}
		rows := make([]any, len(got.Results))
		for i, r := range got.Results {
			rows[i] = r
		}
		return show(cmd, rows)
	}))
}

func newIndexShowCommand() *cobra.Command {
	return onDatabase("show URL/DATABASE NAME", "Print an index definition in the format that put accepts", cobra.ExactArgs(2), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
		text, err := db.definition(cmd, args[0])
		if err != nil {
			return err
		}
		return printJSON(cmd, text)
	})
}

// withPlainSigns returns JSON with <, > and & as they are, which nodes write as escapes: maps have many of them.
func withPlainSigns(text []byte) []byte {
	out := make([]byte, 0, len(text))
	for i := 0; i < len(text); i++ {
		if text[i] != '\\' || i+1 == len(text) {
			out = append(out, text[i])
			continue
		}
		if i+6 <= len(text) {
			if sign, ok := map[string]byte{`\u003c`: '<', `\u003e`: '>', `\u0026`: '&'}[string(text[i:i+6])]; ok {
				out = append(out, sign)
				i += 5
				continue
			}
		}
		out = append(out, text[i], text[i+1])
		i++
	}
	return out
}

// definition returns that of an index. There being none is an error.
func (d remoteDatabase) definition(cmd *cobra.Command, name string) (json.RawMessage, error) {
	var got struct{ Results []json.RawMessage }
	if err := d.get(cmd.Context(), "/indexes", url.Values{"name": {name}}, &got); err != nil {
		return nil, err
	}
	if len(got.Results) == 0 {
		return nil, fmt.Errorf("index %s not found", name)
	}
	return got.Results[0], nil
}

func newIndexPutCommand() *cobra.Command {
	var name string
	cmd := onDatabase("put URL/DATABASE FILE", "Create or update indexes", cobra.ExactArgs(2), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
		text, err := readFileOr(cmd.InOrStdin(), args[0])
		if err != nil {
			return err
		}
		list, err := readDefinitions(text, name)
		if err != nil {
			return fmt.Errorf("read %s: %w", args[0], err)
		}
		body, err := json.Marshal(map[string]any{"Indexes": list})
		if err != nil {
			return err
		}
		resp, err := db.send(cmd.Context(), http.MethodPut, "/admin/indexes", nil, bytes.NewReader(body), "application/json")
		if err != nil {
			return err
		}
		defer func() { _ = resp.Body.Close() }()
		var got struct{ Results []struct{ Index string } }
		if err := json.NewDecoder(resp.Body).Decode(&got); err != nil {
			return err
		}
		for _, r := range got.Results {
			note(cmd, "index %s saved", r.Index)
		}
		return nil
	})
	cmd.Long = `Create or update indexes. FILE contains an index definition as JSON, as printed by "rookery index show", an array of
definitions, or a single map in JavaScript or C#, which needs --name. Use "-" for standard input.
When you change a definition, the old index keeps answering queries until the new one is up to date.`
	cmd.Flags().StringVar(&name, "name", "", "index name, required if FILE contains only a map")
	return cmd
}

// readFileOr reads a file, or in for "-".
func readFileOr(in io.Reader, name string) ([]byte, error) {
	if name == "-" {
		return io.ReadAll(in)
	}
	return os.ReadFile(name)
}

// readDefinitions reads one definition or several. What is no JSON is a map.
func readDefinitions(text []byte, name string) (list []json.RawMessage, err error) {
	text = bytes.TrimSpace(text)
	switch {
	case len(text) == 0:
		return nil, errors.New("it is empty")
	case text[0] == '[':
		err = json.Unmarshal(text, &list)
	case text[0] == '{':
		list = []json.RawMessage{text}
		if !json.Valid(text) {
			err = json.Unmarshal(text, &struct{}{}) // which says where
		}
	case name == "":
		return nil, usagef("the file contains a map, not an index definition: set the index name with --name")
	default:
		text, err = json.Marshal(map[string]any{"Name": name, "Maps": []string{string(text)}})
		list = []json.RawMessage{text}
	}
	return list, err
}

func newIndexErrorsCommand() *cobra.Command {
	type failure struct{ Index, Timestamp, Document, Action, Error string }
	use := "errors URL/DATABASE [NAME…]"
	return withOutput(onDatabase(use, "List recent indexing errors", cobra.MinimumNArgs(1), func(cmd *cobra.Command, db remoteDatabase, names []string) error {
		var got struct {
			Results []struct {
				Name   string
				Errors []failure
			}
		}
		if err := db.get(cmd.Context(), "/indexes/errors", url.Values{"name": names}, &got); err != nil {
			return err
		}
		var rows []any
		for _, x := range got.Results {
			for _, f := range x.Errors {
				f.Index = x.Name
				rows = append(rows, f)
			}
		}
		return show(cmd, rows)
	}))
}

// newIndexChangeCommand returns a command that does something to each of the indexes that it is given. It looks first whether they are all there.
func newIndexChangeCommand(verb, short, method, path, done string) *cobra.Command {
	return onDatabase(verb+" URL/DATABASE NAME…", short, named(2, anyNumber), func(cmd *cobra.Command, db remoteDatabase, names []string) error {
		for _, name := range names {
			if _, err := db.definition(cmd, name); err != nil {
				return err
			}
		}
		for _, name := range names {
			resp, err := db.send(cmd.Context(), method, path, url.Values{"name": {name}}, nil, "")
			if err != nil {
				return err
			}
			if err := resp.Body.Close(); err != nil {
				return err
			}
			fmt.Fprintf(cmd.ErrOrStderr(), "index %s %s\n", name, done)
		}
		return nil
	})
}
