package admin

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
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
		newIndexListCommand(),
		newIndexShowCommand(),
		newIndexPutCommand(),
		newIndexErrorsCommand(),
		cli.Requires(access.AdminDatabase, "RESET /databases/{db}/indexes",
			newIndexChangeCommand("reset", "Reset indexes: discard their data and re-index all documents", "RESET", "/indexes", "reset")),
		cli.Requires(access.AdminDatabase, "DELETE /databases/{db}/indexes",
			newIndexChangeCommand("delete", "Delete indexes", http.MethodDelete, "/indexes", "deleted")),
	)
	cmd.AddCommand(indexStateAndReportCommands()...)
	return cmd
}

// newIndexListCommand returns "index list", whose columns have the names that the API uses. State
// is the condition of the index: Normal, Idle, Disabled or Error. Status says whether it is
// indexing: Running, Paused or Disabled.
func newIndexListCommand() *cobra.Command {
	type index struct {
		Name, Type, State, Status, Priority string
		EntriesCount, ErrorsCount           int64
		IsStale                             bool
		LastIndexingTime                    *string
	}
	return cli.Requires(access.ReadDatabase, "GET /databases/{db}/indexes/stats",
		cli.WithOutput(cli.DatabaseCommand("list URL/DATABASE", "List indexes and their status", cobra.ExactArgs(1),
			func(cmd *cobra.Command, db cli.Remote, _ []string) error {
				var resp struct{ Results []index }
				if err := db.Get(cmd.Context(), "/indexes/stats", nil, &resp); err != nil {
					return err
				}
				rows := make([]any, len(resp.Results))
				for i, r := range resp.Results {
					rows[i] = r
				}
				return cli.Show(cmd, rows)
			})))
}

func newIndexShowCommand() *cobra.Command {
	return cli.Requires(access.ReadDatabase, "GET /databases/{db}/indexes",
		cli.DatabaseCommand("show URL/DATABASE NAME", "Print an index definition in the format that put accepts", cobra.ExactArgs(2),
			func(cmd *cobra.Command, db cli.Remote, args []string) error {
				text, err := getIndexDefinition(cmd, db, args[0])
				if err != nil {
					return err
				}
				return cli.PrintJSON(cmd, text)
			}))
}

// getIndexDefinition returns the definition of the named index, or an error if the index does not
// exist.
func getIndexDefinition(cmd *cobra.Command, db cli.Remote, name string) (json.RawMessage, error) {
	var resp struct{ Results []json.RawMessage }
	if err := db.Get(cmd.Context(), "/indexes", url.Values{"name": {name}}, &resp); err != nil {
		return nil, err
	}
	if len(resp.Results) == 0 {
		return nil, fmt.Errorf("index %s not found", name)
	}
	return resp.Results[0], nil
}

func newIndexPutCommand() *cobra.Command {
	var name string
	cmd := cli.DatabaseCommand("put URL/DATABASE FILE", "Create or update indexes", cobra.ExactArgs(2),
		func(cmd *cobra.Command, db cli.Remote, args []string) error {
			text, err := cli.ReadFileOrStdin(cmd.InOrStdin(), args[0])
			if err != nil {
				return err
			}
			list, err := parseIndexDefinitions(text, name)
			if err != nil {
				return fmt.Errorf("read %s: %w", args[0], err)
			}
			body, err := json.Marshal(map[string]any{"Indexes": list})
			if err != nil {
				return err
			}
			resp, err := db.Send(cmd.Context(), http.MethodPut, "/admin/indexes", nil, bytes.NewReader(body), "application/json")
			if err != nil {
				return err
			}
			defer func() { _ = resp.Body.Close() }()
			var saved struct{ Results []struct{ Index string } }
			if err := json.NewDecoder(resp.Body).Decode(&saved); err != nil {
				return err
			}
			for _, r := range saved.Results {
				cli.Notef(cmd, "index %s saved", r.Index)
			}
			return nil
		})
	cmd.Long = `Create or update indexes. FILE contains an index definition as JSON, as printed by "rookery index show", an array of
definitions, or a single map in JavaScript or C#, which needs --name. Use "-" for standard input.
When you change a definition, the old index keeps answering queries until the new one is up to date.`
	cmd.Flags().StringVar(&name, "name", "", "index name, required if FILE contains only a map")
	return cli.Requires(access.AdminDatabase, "PUT /databases/{db}/admin/indexes", cmd)
}

// parseIndexDefinitions parses one JSON index definition or an array of them. Any other text is
// treated as the map function of an index called name.
func parseIndexDefinitions(text []byte, name string) (list []json.RawMessage, err error) {
	text = bytes.TrimSpace(text)
	switch {
	case len(text) == 0:
		return nil, errors.New("it is empty")
	case text[0] == '[':
		err = json.Unmarshal(text, &list)
	case text[0] == '{':
		list = []json.RawMessage{text}
		if !json.Valid(text) {
			// Unmarshal is called only for its description of the syntax error.
			err = json.Unmarshal(text, &struct{}{})
		}
	case name == "":
		return nil, cli.Usagef("the file contains a map, not an index definition: set the index name with --name")
	default:
		text, err = json.Marshal(map[string]any{"Name": name, "Maps": []string{string(text)}})
		list = []json.RawMessage{text}
	}
	return list, err
}

func newIndexErrorsCommand() *cobra.Command {
	type indexingError struct{ Index, Timestamp, Document, Action, Error string }
	use := "errors URL/DATABASE [NAME…]"
	return cli.Requires(access.ReadDatabase, "GET /databases/{db}/indexes/errors",
		cli.WithOutput(cli.DatabaseCommand(use, "List recent indexing errors", cobra.MinimumNArgs(1),
			func(cmd *cobra.Command, db cli.Remote, names []string) error {
				var resp struct {
					Results []struct {
						Name   string
						Errors []indexingError
					}
				}
				if err := db.Get(cmd.Context(), "/indexes/errors", url.Values{"name": names}, &resp); err != nil {
					return err
				}
				var rows []any
				for _, index := range resp.Results {
					for _, indexingErr := range index.Errors {
						indexingErr.Index = index.Name
						rows = append(rows, indexingErr)
					}
				}
				return cli.Show(cmd, rows)
			})))
}

// newIndexChangeCommand returns a command that sends a request for each index in its arguments, and
// confirms each with pastVerb. It checks that all of the indexes exist before it changes any.
// method is the HTTP method, which may be the API's nonstandard RESET.
func newIndexChangeCommand(verb, short, method, path, pastVerb string) *cobra.Command {
	return cli.DatabaseCommand(verb+" URL/DATABASE NAME…", short, cli.NonEmptyArgs(2, cli.UnlimitedArgs),
		func(cmd *cobra.Command, db cli.Remote, names []string) error {
			for _, name := range names {
				if _, err := getIndexDefinition(cmd, db, name); err != nil {
					return err
				}
			}
			for _, name := range names {
				resp, err := db.Send(cmd.Context(), method, path, url.Values{"name": {name}}, nil, "")
				if err != nil {
					return err
				}
				if err := resp.Body.Close(); err != nil {
					return err
				}
				fmt.Fprintf(cmd.ErrOrStderr(), "index %s %s\n", name, pastVerb)
			}
			return nil
		})
}
