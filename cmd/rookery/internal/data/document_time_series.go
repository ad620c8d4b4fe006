package data

import (
	"encoding/json"
	"math"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newTimeSeriesCommand() *cobra.Command {
	cmd := cli.WithLongHelp(&cobra.Command{
		Use: "time-series", Short: "Read, append to and delete the time series of a document",
		Example: `  rookery document time-series append http://127.0.0.1:8080/Northwind products/1-A Prices 18.5 22.02 --tag catalog
  rookery document time-series list http://127.0.0.1:8080/Northwind products/1-A
  rookery document time-series get http://127.0.0.1:8080/Northwind products/1-A Prices --from 7d
  rookery document time-series delete http://127.0.0.1:8080/Northwind products/1-A Prices --to 30d --yes`,
	}, `For retention and rollups, see "rookery database time-series".`)
	cmd.AddCommand(
		cli.Requires(access.ReadDatabase, "GET /databases/{db}/timeseries/stats",
			cli.WithOutput(cli.DatabaseCommand("list URL/DATABASE ID", "List the time series of a document",
				cli.NonEmptyArgs(2, 2), listTimeSeries))),
		newTimeSeriesGetCommand(),
		newTimeSeriesAppendCommand(),
		newTimeSeriesDeleteCommand(),
	)
	return cmd
}

// timeRange holds the flags --from and --to. Both bounds are inclusive. The fields are exported
// because a timeRange is also sent as JSON, in a request that deletes entries.
type timeRange struct{ From, To cli.TimeFlag }

func (r *timeRange) register(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().Var(&r.From, "from", "only from this time on, "+cli.TimeFlagHelp)
	cmd.Flags().Var(&r.To, "to", "only up to this time")
	return cmd
}

func listTimeSeries(cmd *cobra.Command, db cli.Remote, args []string) error {
	if _, err := loadMetadata(cmd, db, args[0]); err != nil {
		return err
	}
	var resp struct{ TimeSeries []json.RawMessage }
	if err := db.Get(cmd.Context(), "/timeseries/stats", cli.Params("docId", args[0]), &resp); err != nil {
		return err
	}
	return cli.ShowList(cmd, cli.NoteIfEmpty(cmd, resp.TimeSeries, "No time series. Create one with rookery document time-series append."))
}

// getTimeSeriesEntries returns the first page of the entries in r, and the total number of entries
// in r.
func getTimeSeriesEntries(
	cmd *cobra.Command, db cli.Remote, id, name string, r *timeRange, pageSize string,
) ([]json.RawMessage, int64, error) {
	var resp struct {
		Entries      []json.RawMessage
		TotalResults int64
	}
	err := db.Get(cmd.Context(), "/timeseries",
		cli.Params("docId", id, "name", name, "from", r.From.String(), "to", r.To.String(), "pageSize", pageSize), &resp)
	return resp.Entries, resp.TotalResults, cli.ReplaceNotFound(err, "time series %q of document %q does not exist", name, id)
}

func newTimeSeriesGetCommand() *cobra.Command {
	var r timeRange
	return cli.Requires(access.ReadDatabase, "GET /databases/{db}/timeseries",
		r.register(cli.WithLimit(cli.DatabaseCommand("get URL/DATABASE ID NAME", "List the entries of a time series, oldest first", cli.NonEmptyArgs(3, 3),
			func(cmd *cobra.Command, db cli.Remote, args []string) error {
				entries, _, err := getTimeSeriesEntries(cmd, db, args[0], args[1], &r, cli.PageSize(cmd))
				if err != nil {
					return err
				}
				return cli.ShowList(cmd, cli.ApplyLimit(cmd, entries, "No entries in this range."))
			}))))
}

// newTimeSeriesAppendCommand returns "time-series append". A name that starts with "INC:" denotes
// an incremental time series, which takes the entry as an increment instead of an append.
func newTimeSeriesAppendCommand() *cobra.Command {
	var timestamp cli.TimeFlag
	var tag string
	cmd := cli.DatabaseCommand("append URL/DATABASE ID NAME VALUE…", "Add an entry to a time series", cli.NonEmptyArgs(4, cli.UnlimitedArgs),
		func(cmd *cobra.Command, db cli.Remote, args []string) error {
			var values []float64
			for _, text := range args[2:] {
				value, err := strconv.ParseFloat(text, 64)
				if err != nil || math.IsNaN(value) || math.IsInf(value, 0) {
					return cli.Usagef("%q is not a number such as 18.5", text)
				}
				values = append(values, value)
			}
			if timestamp.IsZero() {
				timestamp.Time = time.Now()
			}
			entry, entriesProperty := cli.Object{"Timestamp": &timestamp, "Values": values}, "Appends"
			if tag != "" {
				entry["Tag"] = tag
			}
			if strings.HasPrefix(strings.ToUpper(args[1]), "INC:") {
				entriesProperty = "Increments"
			}
			return cli.PrintIfOK(cmd,
				db.SendJSON(cmd.Context(), http.MethodPost, "/timeseries", cli.Params("docId", args[0]),
					cli.Object{"Name": args[1], entriesProperty: []cli.Object{entry}}, nil),
				"Entry saved.")
		})
	cmd.Flags().Var(&timestamp, "time", "time of the entry, "+cli.TimeFlagHelp+" (default: now)")
	cmd.Flags().StringVar(&tag, "tag", "", "tag of the entry")
	return cli.Requires(access.WriteDatabase, "POST /databases/{db}/timeseries",
		cli.WithLongHelp(cmd, "It replaces an entry with the same time; in an incremental time series "+
			"(INC:NAME), it adds to it. Put -- before negative values."))
}

// newTimeSeriesDeleteCommand returns "time-series delete". The command first reads a page of one
// entry, only to learn how many entries the range contains.
func newTimeSeriesDeleteCommand() *cobra.Command {
	var r timeRange
	return cli.Requires(access.WriteDatabase, "POST /databases/{db}/timeseries",
		r.register(cli.WithConfirmation(cli.DatabaseCommand("delete URL/DATABASE ID NAME", "Delete a time series, or a range of it", cli.NonEmptyArgs(3, 3),
			func(cmd *cobra.Command, db cli.Remote, args []string) error {
				_, count, err := getTimeSeriesEntries(cmd, db, args[0], args[1], &r, "1")
				if err != nil {
					return err
				}
				if err := cli.Confirm(cmd, "delete entries of the time series %q (now %d)", args[1], count); err != nil {
					return err
				}
				body := cli.Object{"Name": args[1], "Deletes": []*timeRange{&r}}
				return cli.PrintIfOK(cmd,
					db.SendJSON(cmd.Context(), http.MethodPost, "/timeseries", cli.Params("docId", args[0]), body, nil),
					"Entries deleted: %d.", count)
			}))))
}
