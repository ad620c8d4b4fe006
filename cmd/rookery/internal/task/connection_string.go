package task

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

const connectionStringsPath = "/admin/connection-strings"

func newConnectionStringCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "connection-string", Short: "Manage the addresses and credentials that ETL, queue sinks and replication use",
		Long: "Manage connection strings. Tasks only name them, so the same task can lead to another system in " +
			"each environment. You cannot read a secret back.",
		Example: `  printenv DW_PASSWORD | rookery connection-string put http://127.0.0.1:8080/Northwind dw --postgres 'Host=db.example.com;Database=dw' --user etl --password-file -
  rookery connection-string put http://127.0.0.1:8080/Northwind events --kafka kafka.example.com:9092
  rookery connection-string list http://127.0.0.1:8080/Northwind
  rookery connection-string show http://127.0.0.1:8080/Northwind dw
  rookery connection-string test http://127.0.0.1:8080/Northwind dw
  rookery connection-string delete http://127.0.0.1:8080/Northwind events`,
	}
	test := newConnectionStringActionCommand("test", "Connect from the server, and report what is missing", testConnectionString)
	test.Flags().String("for", "", "the `type` of task to test it for, such as Replication; by default, ETL")
	test.Flags().Bool("allow-non-encrypted", false, "connect without TLS although the database is encrypted")
	cmd.AddCommand(
		cli.Requires(access.AdminDatabase, "GET /databases/{db}/admin/connection-strings",
			cli.WithOutput(cli.DatabaseCommand("list URL/DATABASE",
				"List the connection strings with the tasks that use them", cobra.ExactArgs(1), listConnectionStrings))),
		cli.Requires(access.AdminDatabase, "GET /databases/{db}/admin/connection-strings",
			newConnectionStringActionCommand("show", "Print a connection string as JSON, with *** for its secrets", showConnectionString)),
		newConnectionStringPutCommand(),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/connection-strings/test", test),
		cli.Requires(access.AdminDatabase, "DELETE /databases/{db}/admin/connection-strings",
			newConnectionStringActionCommand("delete", "Delete a connection string that no task uses",
				func(cmd *cobra.Command, db cli.Remote, name, kind string) error {
					return cli.PrintIfOK(cmd,
						db.SendJSON(cmd.Context(), http.MethodDelete, connectionStringsPath, cli.Params("name", name, "type", kind), nil, nil),
						"Connection string %q deleted.", name)
				})),
	)
	return cmd
}

// newConnectionStringActionCommand returns a command that calls action with a connection string's
// name and its kind (the value of --type). The kind may be empty unless two connection strings have
// that name.
func newConnectionStringActionCommand(
	verb, short string, action func(cmd *cobra.Command, db cli.Remote, name, kind string) error,
) *cobra.Command {
	var kind string
	cmd := cli.DatabaseCommand(verb+" URL/DATABASE NAME", short, cli.NonEmptyArgs(2, 2),
		func(cmd *cobra.Command, db cli.Remote, args []string) error { return action(cmd, db, args[0], kind) })
	cmd.Flags().StringVar(&kind, "type", "", "Raven, Sql, Olap, ElasticSearch, Queue or Ai, if two have the name")
	return cmd
}

// connectionInfo is an entry of the server's list of connection strings.
type connectionInfo struct {
	Name, Type string
	Target     struct{ Driver, Location string }
	UsedBy     []string
}

func listConnectionStrings(cmd *cobra.Command, db cli.Remote, _ []string) error {
	var resp struct{ Results []json.RawMessage }
	if err := db.Get(cmd.Context(), connectionStringsPath, nil, &resp); err != nil {
		return err
	}
	if len(resp.Results) == 0 {
		fmt.Fprintln(cmd.ErrOrStderr(), "No connection strings. Create one with 'rookery connection-string put'.")
	}
	return cli.ShowResults(cmd, resp.Results, func(c *connectionInfo) any {
		return struct{ Name, Type, Driver, Location, UsedBy string }{
			c.Name, c.Type, cmp.Or(c.Target.Driver, "none"), c.Target.Location, strings.Join(c.UsedBy, ", "),
		}
	}, cli.FullTable)
}

// showConnectionString prints one connection string. The response lists all of them twice: as
// summaries in Results, and as definitions by name in one property for each type, such as
// SqlConnectionStrings. The summary gives the type and the exact spelling of the name.
func showConnectionString(cmd *cobra.Command, db cli.Remote, name, kind string) error {
	var resp map[string]json.RawMessage
	var connections []connectionInfo
	if err := db.Get(cmd.Context(), connectionStringsPath, cli.Params("type", kind), &resp); err != nil {
		return err
	}
	if err := json.Unmarshal(resp["Results"], &connections); err != nil {
		return err
	}
	var names []string
	var found connectionInfo
	for _, c := range connections {
		switch names = append(names, c.Name); {
		case !strings.EqualFold(c.Name, name):
		case found.Name != "":
			return cli.Usagef("two connection strings are named %q: add --type %s or --type %s", name, found.Type, c.Type)
		default:
			found = c
		}
	}
	var byName map[string]json.RawMessage
	if found.Name == "" || json.Unmarshal(resp[found.Type+"ConnectionStrings"], &byName) != nil {
		return fmt.Errorf("connection string %q does not exist%s", name, cli.DidYouMean(name, names))
	}
	return cli.PrintJSON(cmd, byName[found.Name])
}

func testConnectionString(cmd *cobra.Command, db cli.Remote, name, kind string) error {
	var report struct {
		Reachable           bool
		Server, Error, Note string
		Missing             []string
	}
	params := cli.Params("name", name, "type", kind, "taskType", cmd.Flag("for").Value.String(), "allowNonEncrypted",
		cmd.Flag("allow-non-encrypted").Value.String())
	if err := db.SendJSON(cmd.Context(), http.MethodPost, connectionStringsPath+"/test", params, nil, &report); err != nil {
		return err
	}
	if !report.Reachable {
		return fmt.Errorf("the server cannot connect with %q: %s", name, report.Error)
	}
	lines := []string{"Connected to " + cmp.Or(report.Server, "the target") + "."}
	for _, missing := range report.Missing {
		lines = append(lines, "Missing: "+missing)
	}
	if report.Note != "" {
		lines = append(lines, "Note: "+report.Note)
	}
	if err := cli.PrintIfOK(cmd, nil, "%s", strings.Join(lines, "\n")); err != nil || len(report.Missing) == 0 {
		return err
	}
	return errors.New("the target responds, but lacks something that tasks need")
}
