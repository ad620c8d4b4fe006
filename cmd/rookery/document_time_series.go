package main

import (
	"encoding/json"
	"math"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
)

func newTimeSeriesCommand() *cobra.Command {
	cmd := explained(&cobra.Command{
		Use: "time-series", Short: "Read, append to and delete the time series of a document",
		Example: `  rookery document time-series append http://127.0.0.1:8080/Northwind products/1-A Prices 18.5 22.02 --tag catalog
  rookery document time-series list http://127.0.0.1:8080/Northwind products/1-A
  rookery document time-series get http://127.0.0.1:8080/Northwind products/1-A Prices --from 7d
  rookery document time-series delete http://127.0.0.1:8080/Northwind products/1-A Prices --to 30d --yes`,
	}, `For retention and rollups, see "rookery database time-series".`)
	cmd.AddCommand(
		withOutput(onDatabase("list URL/DATABASE ID", "List the time series of a document", named(2, 2), listTimeSeries)),
		newEntriesCommand(), newAppendCommand(), newEntriesDeleteCommand(),
	)
	return cmd
}

// timeRange is the flags --from and --to. Both ends are included.
type timeRange struct{ From, To moment }

func (r *timeRange) register(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().Var(&r.From, "from", "only from this time on, "+momentHelp)
	cmd.Flags().Var(&r.To, "to", "only up to this time")
	return cmd
}

func listTimeSeries(cmd *cobra.Command, db remoteDatabase, args []string) error {
	if _, err := db.head(cmd, args[0]); err != nil {
		return err
	}
	var got struct{ TimeSeries []json.RawMessage }
	if err := db.get(cmd.Context(), "/timeseries/stats", given("docId", args[0]), &got); err != nil {
		return err
	}
	return showAll(cmd, noteIfEmpty(cmd, got.TimeSeries, "No time series. Create one with rookery document time-series append."))
}

// entries returns a page of a range, and how many entries the range has.
func (d remoteDatabase) entries(cmd *cobra.Command, id, name string, r *timeRange, pageSize string) ([]json.RawMessage, int64, error) {
	var got struct {
		Entries      []json.RawMessage
		TotalResults int64
	}
	err := d.get(cmd.Context(), "/timeseries", given("docId", id, "name", name, "from", r.From.String(), "to", r.To.String(), "pageSize", pageSize), &got)
	return got.Entries, got.TotalResults, orMissing(err, "time series %q of document %q does not exist", name, id)
}

func newEntriesCommand() *cobra.Command {
	var r timeRange
	return r.register(withLimit(onDatabase("get URL/DATABASE ID NAME", "List the entries of a time series, oldest first", named(3, 3), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
		entries, _, err := db.entries(cmd, args[0], args[1], &r, pageSize(cmd))
		if err != nil {
			return err
		}
		return showAll(cmd, limited(cmd, entries, "No entries in this range."))
	})))
}

func newAppendCommand() *cobra.Command {
	var at moment
	var tag string
	cmd := onDatabase("append URL/DATABASE ID NAME VALUE…", "Add an entry to a time series", named(4, anyNumber), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
		var values []float64
		for _, text := range args[2:] {
			value, err := strconv.ParseFloat(text, 64)
			if err != nil || math.IsNaN(value) || math.IsInf(value, 0) {
				return usagef("%q is not a number such as 18.5", text)
			}
			values = append(values, value)
		}
		if at.IsZero() {
			at.Time = time.Now()
		}
		entry, verb := object{"Timestamp": &at, "Values": values}, "Appends"
		if tag != "" {
			entry["Tag"] = tag
		}
		if strings.HasPrefix(strings.ToUpper(args[1]), "INC:") {
			verb = "Increments"
		}
		return said(cmd, db.exchange(cmd.Context(), http.MethodPost, "/timeseries", given("docId", args[0]), object{"Name": args[1], verb: []object{entry}}, nil), "Entry saved.")
	})
	cmd.Flags().Var(&at, "time", "time of the entry, "+momentHelp+" (default: now)")
	cmd.Flags().StringVar(&tag, "tag", "", "tag of the entry")
	return explained(cmd, "It replaces an entry with the same time; in an incremental time series (INC:NAME), it adds to it. Put -- before negative values.")
}

func newEntriesDeleteCommand() *cobra.Command {
	var r timeRange
	return r.register(withConfirmation(onDatabase("delete URL/DATABASE ID NAME", "Delete a time series, or a range of it", named(3, 3), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
		_, count, err := db.entries(cmd, args[0], args[1], &r, "1")
		if err != nil {
			return err
		}
		if err := confirm(cmd, "delete entries of the time series %q (now %d)", args[1], count); err != nil {
			return err
		}
		body := object{"Name": args[1], "Deletes": []*timeRange{&r}}
		return said(cmd, db.exchange(cmd.Context(), http.MethodPost, "/timeseries", given("docId", args[0]), body, nil), "Entries deleted: %d.", count)
	})))
}
