package admin

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

const suspendedText = "The observer is suspended: it changes no database group until 'rookery cluster resume'."

// newObserverCommands returns the subcommands of "cluster" that inspect and control the observer.
// The observer runs on the leader, and changes database groups when nodes fail or return: it
// demotes, promotes, replaces and removes replicas. Each such change is one of its decisions.
func newObserverCommands() []*cobra.Command {
	var database string
	decisions := cli.WithOutput(&cobra.Command{
		Use: "decisions URL", Short: "Show what the observer has decided, and why", Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return showDecisions(cmd, args[0], database) },
	})
	decisions.Flags().StringVar(&database, "database", "", "only the decisions about this database")
	newToggleCommand := func(use, short string, suspended bool, confirmation string) *cobra.Command {
		return &cobra.Command{
			Use: use + " URL", Short: short, Args: cobra.ExactArgs(1),
			RunE: func(cmd *cobra.Command, args []string) error {
				if _, err := cli.Call(cmd.Context(), http.MethodPost,
					args[0]+"/admin/cluster/observer/suspend?value="+strconv.FormatBool(suspended), ""); err != nil {
					return err
				}
				fmt.Fprintln(cmd.OutOrStdout(), confirmation)
				return nil
			},
		}
	}
	return []*cobra.Command{
		cli.Requires(access.Operate, "GET /admin/cluster/observer/decisions", decisions),
		cli.Requires(access.AdminCluster, "POST /admin/cluster/observer/suspend",
			newToggleCommand("suspend", "Stop the observer from changing database groups", true, "observer suspended")),
		cli.Requires(access.AdminCluster, "POST /admin/cluster/observer/suspend",
			newToggleCommand("resume", "Let the observer change database groups again", false, "observer resumed")),
	}
}

// showDecisions prints the observer's decisions, oldest first.
func showDecisions(cmd *cobra.Command, address, database string) error {
	address += "/admin/cluster/observer/decisions"
	if database != "" {
		address += "?database=" + url.QueryEscape(database)
	}
	text, err := cli.Call(cmd.Context(), http.MethodGet, address, "")
	if err != nil {
		return err
	}
	var resp struct {
		Suspended   bool
		ObserverLog []struct {
			Date                                    time.Time
			Database, Node, Action, Reason, Message string
		}
	}
	if err := json.Unmarshal(text, &resp); err != nil {
		return fmt.Errorf("read the decisions: %w", err)
	}
	if resp.Suspended {
		fmt.Fprintln(cmd.ErrOrStderr(), suspendedText)
	}
	format, err := cmd.Flags().GetString("output")
	if err != nil {
		return err
	}
	if format, err = cli.OutputFormat(format, cli.IsTerminal(cmd.OutOrStdout())); err != nil {
		return err
	}
	if format == "table" { // Do not print a real table, which would truncate the reasons.
		for _, d := range slices.Backward(resp.ObserverLog) {
			fmt.Fprintf(cmd.OutOrStdout(), "%s  %s\n", d.Date.Local().Format(time.DateTime), cli.OneLine(d.Message))
		}
		return nil
	}
	type row struct{ Time, Database, Node, Action, Reason string }
	var rows []any
	for _, d := range slices.Backward(resp.ObserverLog) {
		rows = append(rows, row{d.Date.Format(time.RFC3339Nano), d.Database, d.Node, d.Action, d.Reason})
	}
	return cli.Show(cmd, rows)
}

// catchUpStatus describes a replica that is catching up: a promotable or a rehab. Node, Mentor and
// Replaces are node tags; Replaces is set if the replica is to take the place of another. Status is
// the API's name for the replica's state, which catchUpRows translates for the user.
type catchUpStatus struct{ Node, Role, Mentor, Replaces, Status string }

// catchUpRows returns a table row for each replica that is not a member of its database group.
func (c *clusterReport) catchUpRows() (rows []any) {
	type row struct{ Database, Node, Role, Mentor, Replaces, State string }
	states := map[string]string{
		"Ok": "Up to date", "NotResponding": "No response", "Faulted": "Failed", "WaitingForResponse": "Starting",
		"ChangeVectorNotMerged": "Catching up", "IndexNotUpToDate": "Indexing",
	}
	for _, d := range c.Databases {
		for _, r := range d.CatchingUp {
			rows = append(rows, row{d.Name, r.Node, r.Role, r.Mentor, r.Replaces, states[r.Status]})
		}
	}
	return rows
}

// suspensionRows returns one table row if the observer is suspended, and otherwise nil.
func (c *clusterReport) suspensionRows() []any {
	if !c.ObserverSuspended {
		return nil
	}
	return []any{struct{ Observer string }{"Suspended"}}
}
