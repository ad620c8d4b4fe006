package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"github.com/spf13/cobra"
)

// remoteDeadLetter has the columns of the table.
type remoteDeadLetter struct {
	ID                       string
	Tries                    int
	FailedAt, NextTry, Error string
}

func newDeadLettersCommand() *cobra.Command {
	var retrying bool
	var start, limit int
	cmd := onSubscription("dead-letters", "List the dead letters of a subscription with their errors", func(cmd *cobra.Command, db remoteDatabase, name string) error {
		params := url.Values{"name": {name}, "state": {"Dead"}, "start": {strconv.Itoa(start)}, "pageSize": {strconv.Itoa(limit)}}
		none := "No dead letters."
		if retrying {
			params["state"], none = []string{"Retrying"}, "No documents wait for a retry."
		}
		var got struct {
			TotalResults int
			Results      []json.RawMessage
		}
		if err := db.get(cmd.Context(), "/subscriptions/dead-letters", params, &got); err != nil {
			return err
		}
		if next := start + len(got.Results); got.TotalResults == 0 {
			fmt.Fprintln(cmd.ErrOrStderr(), none)
		} else if next < got.TotalResults {
			fmt.Fprintf(cmd.ErrOrStderr(), "Showing %d of %d. Continue with --start %d.\n", len(got.Results), got.TotalResults, next)
		}
		return showResults(cmd, got.Results, func(d *remoteDeadLetter) any { return d }, wholeTable)
	})
	cmd.Flags().BoolVar(&retrying, "retrying", false, "list the documents that wait for a retry instead")
	cmd.Flags().IntVar(&start, "start", 0, "how many to skip")
	cmd.Flags().IntVar(&limit, "limit", 100, "how many to list")
	return withOutput(cmd)
}

// onDeadLettersOf returns a command that changes some dead letters, or all. Their routes are below path, and they belong to an owner such as a subscription.
func onDeadLettersOf(path, owner, verb, short, did string) *cobra.Command {
	var all bool
	cmd := onDatabase(verb+" URL/DATABASE NAME [ID...]", short, cobra.MinimumNArgs(2), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
		which := map[string]any{"Ids": args[1:]}
		if all == (len(args) > 1) {
			return usagef("pass either document IDs or --all")
		} else if all {
			which = map[string]any{"All": true}
		}
		var got struct{ Count int64 }
		err := db.exchange(cmd.Context(), http.MethodPost, path+"/dead-letters/"+verb, url.Values{"name": args[:1]}, which, &got)
		return said(cmd, err, "%s: %d.", did, got.Count)
	})
	cmd.Flags().BoolVar(&all, "all", false, "all dead letters of the "+owner)
	return cmd
}
