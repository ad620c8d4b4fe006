package data

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newCounterCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "counter", Short: "List, increment and delete the counters of a document",
		Example: `  rookery document counter increment http://127.0.0.1:8080/Northwind products/1-A Likes --by 3
  rookery document counter list http://127.0.0.1:8080/Northwind products/1-A
  rookery document counter delete http://127.0.0.1:8080/Northwind products/1-A Likes`,
	}
	var delta int64
	increment := cli.DatabaseCommand("increment URL/DATABASE ID NAME", "Add to a counter, and print its new value", cli.NonEmptyArgs(3, 3),
		func(cmd *cobra.Command, db cli.Remote, args []string) error {
			value, err := changeCounter(cmd, db, args[0], cli.Object{"Type": "Increment", "CounterName": args[1], "Delta": delta})
			return cli.PrintIfOK(cmd, err, "%d", value)
		})
	increment.Flags().Int64Var(&delta, "by", 1, "the number to add; can be negative")
	cmd.AddCommand(
		cli.Requires(access.ReadDatabase, "GET /databases/{db}/counters",
			cli.WithOutput(cli.DatabaseCommand("list URL/DATABASE ID", "List the counters of a document", cli.NonEmptyArgs(2, 2),
				func(cmd *cobra.Command, db cli.Remote, args []string) error {
					counters, err := getCounters(cmd, db, args[0])
					if err != nil {
						return err
					}
					return cli.ShowList(cmd, cli.NoteIfEmpty(cmd, counters, "No counters. Create one with rookery document counter increment."))
				}))),
		cli.Requires(access.WriteDatabase, "POST /databases/{db}/counters", increment),
		cli.Requires(access.WriteDatabase, "POST /databases/{db}/counters",
			cli.DatabaseCommand("delete URL/DATABASE ID NAME", "Delete a counter", cli.NonEmptyArgs(3, 3), deleteCounter)),
	)
	return cmd
}

type remoteCounter struct {
	CounterName string
	TotalValue  int64
}

// getCounters returns the counters of a document, or an error if the document does not exist.
func getCounters(cmd *cobra.Command, db cli.Remote, id string) ([]remoteCounter, error) {
	if _, err := loadMetadata(cmd, db, id); err != nil {
		return nil, err
	}
	var resp struct{ Counters []remoteCounter }
	err := db.Get(cmd.Context(), "/counters", cli.Params("docId", id), &resp)
	return resp.Counters, err
}

// changeCounter applies a change, whose Type is "Increment" or "Delete", to a counter of a
// document. It returns the counter's new value, or 0 if the response has no value.
func changeCounter(cmd *cobra.Command, db cli.Remote, id string, change cli.Object) (int64, error) {
	var resp struct{ Counters []remoteCounter }
	body := cli.Object{"Documents": []cli.Object{{"DocumentId": id, "Operations": []cli.Object{change}}}}
	if err := db.SendJSON(cmd.Context(), http.MethodPost, "/counters", nil, body, &resp); err != nil || len(resp.Counters) == 0 {
		return 0, err
	}
	return resp.Counters[0].TotalValue, nil
}

func deleteCounter(cmd *cobra.Command, db cli.Remote, args []string) error {
	counters, err := getCounters(cmd, db, args[0])
	if err != nil {
		return err
	}
	var names []string
	for _, c := range counters {
		if names = append(names, c.CounterName); strings.EqualFold(c.CounterName, args[1]) {
			_, err := changeCounter(cmd, db, args[0], cli.Object{"Type": "Delete", "CounterName": c.CounterName})
			return cli.PrintIfOK(cmd, err, "Counter %q deleted.", c.CounterName)
		}
	}
	return fmt.Errorf("document %q has no counter %q%s", args[0], args[1], cli.DidYouMean(args[1], names))
}
