package demo

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/cmd/rookery/internal/launch"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/listen"
)

// NewCommand returns the command "demo". A secured demo runs as a cluster even if it has only one
// node.
func NewCommand() *cobra.Command {
	var address string
	var once, secure bool
	var nodes int
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Start a temporary server with sample data and run example queries",
		Example: `  rookery demo
  rookery demo --once
  rookery demo --nodes 3`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if secure {
				address = strings.Replace(address, "http://", "https://", 1)
			}
			if nodes > 1 || strings.HasPrefix(address, "https:") {
				return runClusterDemo(cmd, address, max(nodes, 1), once)
			}
			return runSingleServerDemo(cmd, address, once)
		},
	}
	cmd.Flags().StringVar(&address, "url", "http://127.0.0.1:8080", "address to listen on; falls back to a free port if it is in use")
	cmd.Flags().BoolVar(&once, "once", false, "exit after the example queries")
	cmd.Flags().BoolVar(&secure, "secure", false, "use TLS and authentication; the nodes join with a token")
	cmd.Flags().IntVar(&nodes, "nodes", 1,
		"number of nodes; with 2 to 7 they form a cluster, and commands on standard input kill, pause and cut them off, or break their disks")
	return cli.UsesFiles(cmd)
}

// demoDatabase is the name of the database with the sample data.
const demoDatabase = "Northwind"

// demoQueries are the example queries that the demo prints with their results.
var demoQueries = []string{
	"from Employees limit 3",
	"from Orders where ShipTo.Country = 'Spain' and Freight > 100 order by Freight as double desc select Freight, ShipTo.City as City limit 3",
	"from Orders group by Company order by count() as long desc select key() as Company, count() as Orders limit 3",
	"from Orders as o join Companies as c on id(c) = o.Company unnest o.Lines as l group by c.Name " +
		"order by Revenue desc select c.Name, sum(l.Quantity * l.PricePerUnit) as Revenue limit 3",
	"from Employees where search(Notes, 'crate order') select FirstName, Notes",
	"from Orders as o where o.Lines.Discount > 0.1 select { company: o.Company, total: o.Lines.reduce((sum, l) " +
		"=> sum + l.Quantity * l.PricePerUnit, 0) } limit 3",
	"from Orders where id() = 'orders/830-A' include Company",
}

// runSingleServerDemo starts a server, loads the sample data and runs the example queries. Unless
// once is set, the server then keeps running until it is stopped.
func runSingleServerDemo(cmd *cobra.Command, address string, once bool) error {
	dir, err := os.MkdirTemp("", "rookery-demo-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	cfg, _, err := config.Parse([]string{launch.ServerURLSetting(freeAddress(address)), "--DataDir=" + dir}, nil, os.ReadFile)
	if err != nil {
		return err
	}
	stopper := launch.NewStopper(cfg, cmd.InOrStdin())
	defer stopper.Close()
	n, err := launch.Start(launch.Options{
		Config:      cfg,
		Logs:        launch.NewLogs(cmd.ErrOrStderr(), cfg),
		Version:     cmd.Root().Version,
		RequestStop: stopper.RequestStop,
	})
	if err != nil {
		return err
	}
	out := cmd.OutOrStdout()
	if err := runExamples(cmd.Context(), out, n.URL); err != nil {
		return errors.Join(err, n.Stop())
	}
	fmt.Fprintf(out, "Server available on: %s\n", n.URL)
	if once {
		return n.Stop()
	}
	fmt.Fprintf(out, "\nThe server keeps running until you stop it; its data is then deleted. Open the "+
		"Studio:\n\n  %s/studio/#/db/%s/documents\n\nor try:\n\n  %s shell %s/%s\n  %s subscribe %s/%s 'from "+
		"Orders' --from now    # prints each order that you save\n  curl "+
		"'%s/databases/%s/docs?id=orders/1-A'\n\nStop with Ctrl-C.\n",
		n.URL, demoDatabase, os.Args[0], n.URL, demoDatabase, os.Args[0], n.URL, demoDatabase, n.URL, demoDatabase)
	if _, err := stopper.Wait(n); err != nil {
		return errors.Join(err, n.Server.Close())
	}
	return n.Stop()
}

// freeAddress returns address if its port is available, and otherwise the same host with port 0,
// which picks a free port.
func freeAddress(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return address
	}
	l, err := listen.TCP(u.Host)
	if err != nil {
		u.Host = net.JoinHostPort(u.Hostname(), "0")
		return u.String()
	}
	_ = l.Close()
	return address
}

// runExamples creates the sample database on the server at the given URL, prints the example
// queries with their results, and deletes the auto-indexes that they created.
func runExamples(ctx context.Context, out io.Writer, base string) error {
	record := fmt.Sprintf(`{"DatabaseName":%q}`, demoDatabase)
	if _, err := cli.Call(ctx, http.MethodPut, base+"/admin/databases?name="+demoDatabase+"&replicationFactor=1", record); err != nil {
		return err
	}
	dbURL := base + "/databases/" + demoDatabase
	if _, err := cli.Call(ctx, http.MethodPost, dbURL+"/studio/sample-data", ""); err != nil {
		return err
	}
	counts, err := cli.Call(ctx, http.MethodGet, dbURL+"/collections/stats", "")
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "Database %s created with sample data:\n%s\n", demoDatabase, indentJSON(counts))
	for _, q := range demoQueries {
		body, err := json.Marshal(map[string]string{"Query": q})
		if err != nil {
			return err
		}
		response, err := cli.Call(ctx, http.MethodPost, dbURL+"/queries", string(body))
		if err != nil {
			return err
		}
		if err := printQueryResult(out, q, response); err != nil {
			return err
		}
	}
	return deleteAutoIndexes(ctx, dbURL)
}

// deleteAutoIndexes deletes the auto-indexes that the example queries created. The guides in
// the manual start from this database and show how a first query creates its index, so that index
// must not exist yet.
func deleteAutoIndexes(ctx context.Context, dbURL string) error {
	text, err := cli.Call(ctx, http.MethodGet, dbURL+"/indexes?namesOnly=true", "")
	if err != nil {
		return err
	}
	var names struct{ Results []string }
	if err := json.Unmarshal(text, &names); err != nil {
		return fmt.Errorf("read the names of indexes: %w", err)
	}
	for _, name := range names.Results {
		if !strings.HasPrefix(name, "Auto/") {
			continue // Keep the indexes of the sample data.
		}
		if _, err := cli.Call(ctx, http.MethodDelete, dbURL+"/indexes?name="+url.QueryEscape(name), ""); err != nil {
			return err
		}
	}
	return nil
}

// printQueryResult prints a query, followed by one line for each result and included document.
func printQueryResult(out io.Writer, query string, response []byte) error {
	var result struct {
		Results      []json.RawMessage
		Includes     map[string]json.RawMessage
		TotalResults int
		DurationInMs int
	}
	if err := json.Unmarshal(response, &result); err != nil {
		return fmt.Errorf("read the response to %q: %w", query, err)
	}
	fmt.Fprintf(out, "> %s\n  %d of %d results, %d ms\n", query, len(result.Results), result.TotalResults, result.DurationInMs)
	for _, row := range result.Results {
		fmt.Fprintf(out, "  %s\n", truncateToLine(row))
	}
	for id, doc := range result.Includes {
		fmt.Fprintf(out, "  included %s: %s\n", id, truncateToLine(doc))
	}
	fmt.Fprintln(out)
	return nil
}

// truncateToLine truncates a document to fit on one line.
func truncateToLine(doc []byte) string {
	const lineRunesMax = 140
	runes := []rune(string(doc))
	if len(runes) <= lineRunesMax {
		return string(runes)
	}
	return string(runes[:lineRunesMax]) + "…"
}

func indentJSON(text []byte) string {
	var b bytes.Buffer
	if err := json.Indent(&b, text, "", "  "); err != nil {
		return string(text)
	}
	return b.String()
}
