package task

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newSubscriptionCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "subscription",
		Short: "Manage subscriptions and their dead letters",
		Example: `  rookery subscription create http://127.0.0.1:8080/Northwind mail "from Orders" --retries 5 --order-by Company
  rookery subscription list http://127.0.0.1:8080/Northwind
  rookery subscription show http://127.0.0.1:8080/Northwind mail
  rookery subscription update http://127.0.0.1:8080/Northwind mail "from Orders where Freight > 100"
  rookery subscription dead-letters http://127.0.0.1:8080/Northwind mail
  rookery subscription retry http://127.0.0.1:8080/Northwind mail --all
  rookery subscription discard http://127.0.0.1:8080/Northwind mail --all
  rookery subscription drop http://127.0.0.1:8080/Northwind mail
  rookery subscription disable http://127.0.0.1:8080/Northwind mail
  rookery subscription enable http://127.0.0.1:8080/Northwind mail
  rookery subscription delete http://127.0.0.1:8080/Northwind mail`,
	}
	cmd.AddCommand(
		newSubscriptionListCommand(),
		newSubscriptionShowCommand(),
		newSubscriptionCreateCommand(),
		newSubscriptionUpdateCommand(),
		newSubscriptionDeleteCommand(),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/tasks/state",
			newSubscriptionToggleCommand("enable", "Enable a disabled subscription", false)),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/tasks/state",
			newSubscriptionToggleCommand("disable", "Disable a subscription: end its workers and keep its position", true)),
		newSubscriptionDropCommand(),
	)
	cmd.AddCommand(deadLetterCommands[subscriptionDeadLetter](deadLetterKind{
		taskNoun:         "subscription",
		listPath:         "/subscriptions/dead-letters",
		changePath:       "/subscriptions/dead-letters",
		changePermission: access.WriteDatabase,
		listShort:        "List the dead letters of a subscription with their errors",
		retryShort:       "Deliver dead letters again",
		discardShort:     "Remove dead letters; their documents stay",
		retriedLabel:     "Dead letters to deliver again",
		hasRetries:       true,
		errEmptyName:     errNoSubscriptionName,
	})...)
	return cmd
}

// subscriptionDeadLetter holds the table columns of a dead letter.
type subscriptionDeadLetter struct {
	ID                       string
	Tries                    int
	FailedAt, NextTry, Error string
}

// subscriptionStatus is the server's report on a subscription. If Lag.AtLeast is true,
// Lag.Documents is only a lower bound. InFlight counts the documents that workers have received but
// not acknowledged.
type subscriptionStatus struct {
	SubscriptionName, State, Owner, Reason string
	Workers                                []json.RawMessage
	Lag                                    struct {
		Documents int64
		AtLeast   bool
		Seconds   float64
	}
	InFlight, Retrying, DeadLetters int64
}

// row returns the table row of the subscription.
func (s *subscriptionStatus) row() any {
	lag := strconv.FormatInt(s.Lag.Documents, 10)
	if s.Lag.AtLeast {
		lag += "+"
	}
	return struct {
		Name, State, Owner              string
		Workers                         int
		Lag, LagSeconds                 string
		InFlight, Retrying, DeadLetters int64
		Reason                          string
	}{
		s.SubscriptionName, s.State, s.Owner, len(s.Workers), lag, strconv.FormatFloat(s.Lag.Seconds, 'f', 1, 64),
		s.InFlight, s.Retrying, s.DeadLetters, s.Reason,
	}
}

func newSubscriptionListCommand() *cobra.Command {
	return cli.Requires(access.ReadDatabase, "GET /databases/{db}/subscriptions/status",
		cli.WithOutput(cli.DatabaseCommand("list URL/DATABASE", "List subscriptions with their owners, workers and lag", cobra.ExactArgs(1),
			func(cmd *cobra.Command, db cli.Remote, _ []string) error {
				var resp struct{ Results []json.RawMessage }
				if err := db.Get(cmd.Context(), "/subscriptions/status", nil, &resp); err != nil {
					return err
				}
				if len(resp.Results) == 0 {
					fmt.Fprintln(cmd.ErrOrStderr(), "No subscriptions. Create one with rookery subscription create.")
				}
				return cli.ShowResults(cmd, resp.Results, (*subscriptionStatus).row, cli.FullTable)
			})))
}

func newSubscriptionShowCommand() *cobra.Command {
	return cli.Requires(access.ReadDatabase, "GET /databases/{db}/subscriptions/status",
		newSubscriptionActionCommand("show", "Print the definition, workers and recent errors of a subscription",
			func(cmd *cobra.Command, db cli.Remote, name string) error {
				var resp struct{ Results []json.RawMessage }
				if err := db.Get(cmd.Context(), "/subscriptions/status", url.Values{"name": {name}}, &resp); err != nil {
					return err
				}
				if len(resp.Results) != 1 {
					return fmt.Errorf("there is no subscription %q", name)
				}
				return cli.PrintJSON(cmd, cli.EscapeControls(resp.Results[0]))
			}))
}

func newSubscriptionDeleteCommand() *cobra.Command {
	return cli.Requires(access.WriteDatabase, "DELETE /databases/{db}/subscriptions",
		newSubscriptionActionCommand("delete", "Delete a subscription with its dead letters", func(cmd *cobra.Command, db cli.Remote, name string) error {
			// Check that the subscription exists, because deleting a misspelled name would report
			// success.
			if err := db.Get(cmd.Context(), "/subscriptions/state", url.Values{"name": {name}}, &struct{}{}); err != nil {
				return err
			}
			return cli.PrintIfOK(cmd,
				db.SendJSON(cmd.Context(), http.MethodDelete, "/subscriptions", url.Values{"taskName": {name}}, nil, nil),
				"Subscription %q deleted.", name)
		}))
}

func newSubscriptionToggleCommand(verb, short string, disable bool) *cobra.Command {
	return newSubscriptionActionCommand(verb, short, func(cmd *cobra.Command, db cli.Remote, name string) error {
		params := url.Values{"type": {"Subscription"}, "taskName": {name}, "disable": {strconv.FormatBool(disable)}}
		return cli.PrintIfOK(cmd, db.SendJSON(cmd.Context(), http.MethodPost, "/admin/tasks/state", params, nil, nil),
			"Subscription %q %sd.", name, verb)
	})
}

func newSubscriptionDropCommand() *cobra.Command {
	var worker string
	cmd := newSubscriptionActionCommand("drop", "Disconnect the workers of a subscription", func(cmd *cobra.Command, db cli.Remote, name string) error {
		params, subject := url.Values{"name": {name}}, "Workers"
		if worker != "" {
			if err := requireWorker(cmd.Context(), db, name, worker); err != nil {
				return err
			}
			params["workerId"], subject = []string{worker}, fmt.Sprintf("Worker %q", worker)
		}
		return cli.PrintIfOK(cmd, db.SendJSON(cmd.Context(), http.MethodPost, "/subscriptions/drop", params, nil, nil),
			"%s of subscription %q disconnected.", subject, name)
	})
	cmd.Flags().StringVar(&worker, "worker", "", "disconnect only the worker with this `ID`")
	return cli.Requires(access.WriteDatabase, "POST /databases/{db}/subscriptions/drop", cmd)
}

// requireWorker returns an error unless the worker with the given ID is connected. Dropping a
// misspelled ID would report success.
func requireWorker(ctx context.Context, db cli.Remote, name, id string) error {
	type worker struct{ ID string }
	var resp struct{ Results []struct{ Workers []worker } }
	if err := db.Get(ctx, "/subscriptions/status", url.Values{"name": {name}}, &resp); err != nil {
		return err
	}
	if len(resp.Results) != 1 || !slices.Contains(resp.Results[0].Workers, worker{id}) {
		return fmt.Errorf("subscription %q has no worker %q: rookery subscription show lists the IDs", name, id)
	}
	return nil
}

var errNoSubscriptionName = cli.Usagef("the name of the subscription is empty: rookery subscription list shows the names")

// newSubscriptionActionCommand returns a command whose arguments are a database and the name of a
// subscription.
func newSubscriptionActionCommand(verb, short string, action func(cmd *cobra.Command, db cli.Remote, name string) error) *cobra.Command {
	return cli.DatabaseCommand(verb+" URL/DATABASE NAME", short, cobra.ExactArgs(2), func(cmd *cobra.Command, db cli.Remote, args []string) error {
		if args[0] == "" { // Some routes would treat an empty name as all subscriptions.
			return errNoSubscriptionName
		}
		return action(cmd, db, args[0])
	})
}
