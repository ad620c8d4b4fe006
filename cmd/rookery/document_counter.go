package main

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"
)

func newCounterCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "counter", Short: "List, increment and delete the counters of a document",
		Example: `  rookery document counter increment http://127.0.0.1:8080/Northwind products/1-A Likes --by 3
  rookery document counter list http://127.0.0.1:8080/Northwind products/1-A
  rookery document counter delete http://127.0.0.1:8080/Northwind products/1-A Likes`,
	}
	var by int64
	increment := onDatabase("increment URL/DATABASE ID NAME", "Add to a counter, and print its new value", named(3, 3), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
		value, err := db.changeCounter(cmd, args[0], object{"Type": "Increment", "CounterName": args[1], "Delta": by})
		return said(cmd, err, "%d", value)
	})
	increment.Flags().Int64Var(&by, "by", 1, "the number to add; can be negative")
	cmd.AddCommand(
		withOutput(onDatabase("list URL/DATABASE ID", "List the counters of a document", named(2, 2), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
			all, err := db.counters(cmd, args[0])
			if err != nil {
				return err
			}
			return showAll(cmd, noteIfEmpty(cmd, all, "No counters. Create one with rookery document counter increment."))
		})),
		increment,
		onDatabase("delete URL/DATABASE ID NAME", "Delete a counter", named(3, 3), deleteCounter),
	)
	return cmd
}

type remoteCounter struct {
	CounterName string
	TotalValue  int64
}

func (d remoteDatabase) counters(cmd *cobra.Command, id string) ([]remoteCounter, error) {
	if _, err := d.head(cmd, id); err != nil {
		return nil, err
	}
	var got struct{ Counters []remoteCounter }
	err := d.get(cmd.Context(), "/counters", given("docId", id), &got)
	return got.Counters, err
}

// changeCounter returns the value that the counter has afterwards.
func (d remoteDatabase) changeCounter(cmd *cobra.Command, id string, operation object) (int64, error) {
	var got struct{ Counters []remoteCounter }
	body := object{"Documents": []object{{"DocumentId": id, "Operations": []object{operation}}}}
	if err := d.exchange(cmd.Context(), http.MethodPost, "/counters", nil, body, &got); err != nil || len(got.Counters) == 0 {
		return 0, err
	}
	return got.Counters[0].TotalValue, nil
}

func deleteCounter(cmd *cobra.Command, db remoteDatabase, args []string) error {
	all, err := db.counters(cmd, args[0])
	if err != nil {
		return err
	}
	var names []string
	for _, c := range all {
		if names = append(names, c.CounterName); strings.EqualFold(c.CounterName, args[1]) {
			_, err := db.changeCounter(cmd, args[0], object{"Type": "Delete", "CounterName": c.CounterName})
			return said(cmd, err, "Counter %q deleted.", c.CounterName)
		}
	}
	return fmt.Errorf("document %q has no counter %q%s", args[0], args[1], didYouMean(args[1], names))
}
