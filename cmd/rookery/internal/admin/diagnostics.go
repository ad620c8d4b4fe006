package admin

import (
	"encoding/json"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newDebugPackageCommand() *cobra.Command {
	var wholeCluster bool
	cmd := cli.ServerCommand("debug-package URL[/DATABASE] FILE", "Save diagnostics of a server or a database as a ZIP file", cli.NonEmptyArgs(2, 2),
		func(cmd *cobra.Command, target cli.Remote, args []string) error {
			path, params := target.ScopedPath("/debug/info-package"), cli.Params()
			if wholeCluster {
				path, params = clusterPackagePath, cli.Params("database", target.Name)
				target = target.Server()
			}
			resp, err := target.Send(cmd.Context(), http.MethodGet, path, params, nil, "")
			if err != nil {
				return err
			}
			defer func() { _ = resp.Body.Close() }()
			size, err := cli.SaveFile(cmd, args[0], resp.Body)
			if err == nil && args[0] != "-" {
				cli.Notef(cmd, "Debug package saved to %s (%s).", args[0], cli.FormatSize(size))
			}
			return err
		})
	cmd.Flags().BoolVar(&wholeCluster, "cluster", false, "include every node of the cluster; needs operator permission")
	cmd.Example = "  rookery debug-package http://127.0.0.1:8080 debug.zip"
	return cli.Requires(access.AdminDatabase, "GET /databases/{db}/debug/info-package",
		cli.WithLongHelp(cmd, `Send the file to whoever is helping you troubleshoot. It has settings, metrics, the log, and the statistics and index definitions of
databases. It has no documents or secrets, but errors can quote IDs, values and scripts of unencrypted databases.
With --cluster, the log, events, alerts and metrics cover all databases, even if the URL names one. Use "-" for standard output.`))
}

func newDatabaseDebugCommand() *cobra.Command {
	cmd := cli.DatabaseCommand("debug URL/DATABASE REPORT",
		"Print a diagnostic report of a database on one node as JSON", cli.NonEmptyArgs(2, 2),
		func(cmd *cobra.Command, db cli.Remote, args []string) error {
			route, err := cli.ParseChoice(args[0], [2]string{"jobs", "jobs"}, [2]string{"change-feed", "change-feed"},
				[2]string{"replication", "replication"},
				[2]string{"transactions", "txinfo"}, [2]string{"hints", "performance-hints"})
			if err != nil {
				return err
			}
			var report json.RawMessage
			if err := db.Get(cmd.Context(), "/debug/"+route, nil, &report); err != nil {
				return err
			}
			return cli.PrintJSON(cmd, report)
		})
	cmd.Example = "  rookery database debug http://127.0.0.1:8080/Northwind jobs\n  rookery database debug http://127.0.0.1:8080/Northwind transactions"
	return cli.Requires(access.AdminDatabase, "GET /databases/{db}/debug/txinfo",
		cli.WithLongHelp(cmd, `REPORT is one of:

  jobs           background jobs with their last runs and failures
  change-feed    consumers of the change feed, and the tombstones that they hold back
  replication    links to the other replicas with their lag
  transactions   open transactions, and the clients that hold them
  hints          slow disk operations`))
}

// newReportCommand returns a command that prints the response to a GET request for path on a
// server.
func newReportCommand(verb, short, path string) *cobra.Command {
	return cli.WithOutput(cli.ServerCommand(verb+" URL", short, cobra.ExactArgs(1), func(cmd *cobra.Command, server cli.Remote, _ []string) error {
		var report json.RawMessage
		if err := server.Get(cmd.Context(), path, nil, &report); err != nil {
			return err
		}
		return cli.ShowObject(cmd, report)
	}))
}
