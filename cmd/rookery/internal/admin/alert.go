package admin

import (
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newAlertCommand() *cobra.Command {
	cmd := cli.WithLongHelp(&cobra.Command{
		Use: "alert", Short: "List, dismiss and postpone alerts",
		Example: `  rookery alert list http://127.0.0.1:8080
  rookery alert list http://127.0.0.1:8080/Northwind --check
  rookery alert postpone http://127.0.0.1:8080 $ID 8h
  rookery alert dismiss http://127.0.0.1:8080 $ID`,
	}, `Every node lists the alerts of the whole cluster. An alert clears by itself when its cause is gone.
With DATABASE, the commands cover only the alerts about that database, and need only access to it.`)
	cmd.AddCommand(
		cli.Requires(access.Operate, "GET /admin/alerts", newAlertListCommand()),
		cli.Requires(access.Operate, "POST /admin/alerts/dismiss", newAlertDismissCommand()),
		cli.Requires(access.Operate, "POST /admin/alerts/postpone", cli.WithLongHelp(
			cli.ServerCommand("postpone URL[/DATABASE] ID DURATION", "Silence an alert for some time", cli.NonEmptyArgs(3, 3), postponeAlert),
			"DURATION is, for example, 8h or 2d. 0 ends a dismissal or postponement.")),
	)
	return cmd
}

func newAlertListCommand() *cobra.Command {
	var check bool
	cmd := cli.ServerCommand("list URL[/DATABASE]", "List alerts and hints with their cures, causes first", cobra.ExactArgs(1),
		func(cmd *cobra.Command, target cli.Remote, _ []string) error {
			var list alert.List
			if err := target.Get(cmd.Context(), target.ScopedPath("/alerts"), nil, &list); err != nil {
				return err
			}
			if err := showAlerts(cmd, list); err != nil {
				return err
			}
			if health := alert.HealthOf(list.Results); check && len(health.Alerts) > 0 {
				return fmt.Errorf("the status is %s", health.Status)
			}
			return nil
		})
	cmd.Flags().BoolVar(&check, "check", false, "exit with 1 if a warning or critical alert is neither dismissed nor postponed")
	return cli.WithOutput(cmd)
}

func showAlerts(cmd *cobra.Command, list alert.List) error {
	format, err := cmd.Flags().GetString("output")
	if err != nil {
		return err
	}
	if format, err = cli.OutputFormat(format, cli.IsTerminal(cmd.OutOrStdout())); err != nil {
		return err
	}
	if list.Omitted > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "Other nodes have %d more alerts or hints. Each node lists all of its own.\n", list.Omitted)
	}
	alerts := cli.NoteIfEmpty(cmd, list.Results, "No alerts.")
	if format != "table" {
		return cli.ShowList(cmd, alerts)
	}
	for _, a := range alerts { // The texts are too long for columns.
		printAlert(cmd.OutOrStdout(), a)
	}
	return nil
}

// printAlert prints a paragraph, which is indented if the preceding cause explains the alert.
func printAlert(w io.Writer, a alert.Alert) {
	indent := ""
	if a.CausedBy != "" {
		indent = "    "
	}
	heading := fmt.Sprintf("%s %s since %s", a.Severity, a.ID, a.Since.Local().Format(time.DateTime))
	if a.Dismissed {
		heading += " (dismissed)"
	} else if a.PostponedUntil != nil {
		heading += " (postponed until " + a.PostponedUntil.Local().Format(time.DateTime) + ")"
	}
	fmt.Fprintf(w, "%s%s\n", indent, cli.OneLine(heading))
	fmt.Fprintf(w, "%s  %s\n", indent, cli.OneLine(a.Text))
	for _, e := range a.Examples {
		example := e.Key
		if a.Name == alert.SlowQuery { // The key is only a hash of the shape.
			example = e.Text
		}
		fmt.Fprintf(w, "%s  Example: %s\n", indent, cli.OneLine(example))
	}
	fmt.Fprintf(w, "%s  Cure: %s\n", indent, cli.OneLine(a.Cure))
}

func newAlertDismissCommand() *cobra.Command {
	var forever bool
	cmd := cli.ServerCommand("dismiss URL[/DATABASE] ID", "Silence an alert until it clears", cli.NonEmptyArgs(2, 2),
		func(cmd *cobra.Command, target cli.Remote, args []string) error {
			params := cli.Params("id", args[0], "forever", strconv.FormatBool(forever))
			err := target.SendJSON(cmd.Context(), http.MethodPost, target.ScopedPath("/alerts/dismiss"), params, nil, nil)
			return cli.PrintIfOK(cmd, err, "Alert %s dismissed.", args[0])
		})
	cmd.Flags().BoolVar(&forever, "forever", false, "also dismiss it whenever it returns; 'rookery alert postpone' with 0 undoes this")
	return cmd
}

func postponeAlert(cmd *cobra.Command, target cli.Remote, args []string) error {
	var flag cli.DurationFlag
	err := flag.Set(args[1])
	d := time.Duration(flag)
	if err != nil || d%time.Second != 0 {
		return cli.Usagef("%q is not a duration in whole seconds, such as 90s, 8h or 2d", args[1])
	}
	params := cli.Params("id", args[0], "seconds", strconv.FormatInt(int64(d/time.Second), 10))
	err = target.SendJSON(cmd.Context(), http.MethodPost, target.ScopedPath("/alerts/postpone"), params, nil, nil)
	if d == 0 {
		return cli.PrintIfOK(cmd, err, "Alert %s is no longer dismissed or postponed.", args[0])
	}
	return cli.PrintIfOK(cmd, err, "Alert %s postponed for %s.", args[0], args[1])
}
