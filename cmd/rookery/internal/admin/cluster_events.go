package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

const (
	// followPollInterval is the interval between requests for new events, and eventsRequestTimeout
	// is the timeout of each request.
	followPollInterval   = 500 * time.Millisecond
	eventsRequestTimeout = 10 * time.Second
)

// eventsPage is a page of a node's event log.
type eventsPage struct {
	// Started is when the node started, so a new value reveals a restart.
	Started time.Time
	// Last is the event number after which the next request continues.
	Last uint64
	// Error explains why the node cannot write its events to disk. It is empty if it can.
	Error   string
	Results []eventlog.Event
}

func newEventsCommand() *cobra.Command {
	var follow, asJSON bool
	var limit int
	var since time.Duration
	filters := map[string]*string{}
	cmd := cli.WithOutput(&cobra.Command{
		Use: "events URL", Short: "Show elections, decisions, joins and other events of the cluster", Args: cobra.ExactArgs(1),
		Long: fmt.Sprintf("Show the event log of the node at URL, oldest first. Each node keeps its last %d events, across restarts.",
			eventlog.EventsMax),
		Example: `  rookery cluster events http://127.0.0.1:8080 --follow
  rookery cluster events http://127.0.0.1:8080 --kind election,observer --since 2h`,
		RunE: func(cmd *cobra.Command, args []string) error {
			format, err := cmd.Flags().GetString("output")
			if err != nil {
				return err
			}
			if asJSON {
				format = "ndjson"
			}
			if format, err = cli.OutputFormat(format, cli.IsTerminal(cmd.OutOrStdout())); err != nil {
				return err
			}
			switch {
			case follow && format != "table" && format != "ndjson":
				return cli.Usagef("--follow cannot write %s: use table or ndjson", format)
			case limit < 0 || since < 0:
				return cli.Usagef("--limit and --since must not be negative")
			}
			reader := eventReader{
				address: strings.TrimRight(args[0], "/") + "/admin/cluster/events", filters: url.Values{},
				format: format, out: cmd.OutOrStdout(), stderr: cmd.ErrOrStderr(),
			}
			for name, value := range filters {
				if *value != "" {
					reader.filters.Set(name, *value)
				}
			}
			if since > 0 {
				reader.filters.Set("since", time.Now().Add(-since).UTC().Format(time.RFC3339Nano))
			}
			if err := reader.printNewest(cmd.Context(), limit); err != nil || !follow {
				return err
			}
			return reader.follow(cmd.Context())
		},
	})
	flags := cmd.Flags()
	flags.BoolVarP(&follow, "follow", "f", false, "keep printing new events, also after a restart of the node")
	flags.BoolVar(&asJSON, "json", false, "print one JSON object per line, like --output ndjson")
	flags.IntVar(&limit, "limit", 50, "maximum number of past events")
	flags.DurationVar(&since, "since", 0, "only events of this last `duration`, such as 30m")
	filters["kind"] = flags.String("kind", "",
		"only these `kinds`, separated by commas: node, election, membership, refusal, observer, replica, task, settings, version")
	filters["severity"] = flags.String("severity", "", "only this `severity`: info, good or warning")
	filters["node"] = flags.String("node", "", "only events about the node with this `tag`")
	filters["database"] = flags.String("database", "", "only events about the database with this `name`")
	filters["text"] = flags.String("text", "", "only events that contain this `text`")
	cmd.MarkFlagsMutuallyExclusive("json", "output")
	return cli.Requires(access.Operate, "GET /admin/cluster/events", cmd)
}

// eventReader prints the event log of a node.
type eventReader struct {
	address     string
	filters     url.Values
	format      string
	out, stderr io.Writer
	lastPage    eventsPage // the page that was printed last
}

// fetch returns up to size events that match the filters. If after is empty, these are the newest
// events, newest first. Otherwise they are the events that follow the event with that number,
// oldest first.
func (r *eventReader) fetch(ctx context.Context, size int, after string) (page eventsPage, err error) {
	ctx, cancel := context.WithTimeout(ctx, eventsRequestTimeout)
	defer cancel()
	params := maps.Clone(r.filters)
	params.Set("pageSize", strconv.Itoa(size))
	if after != "" {
		params.Set("after", after)
	}
	err = cli.GetJSON(ctx, r.address+"?"+params.Encode(), &page)
	return page, err
}

func (r *eventReader) printNewest(ctx context.Context, limit int) error {
	page, err := r.fetch(ctx, limit, "")
	if err != nil {
		return err
	}
	slices.Reverse(page.Results)
	return r.print(page)
}

// follow prints new events until ctx is canceled. If the node is down, follow keeps polling until
// it is back.
func (r *eventReader) follow(ctx context.Context) error {
	for isDown := false; ; {
		select {
		case <-time.After(followPollInterval):
		case <-ctx.Done():
			return nil
		}
		page, err := r.fetchNew(ctx)
		if err != nil && !isDown && ctx.Err() == nil {
			fmt.Fprintf(r.stderr, "waiting for the node: %s\n", eventlog.Printable(err.Error()))
		}
		if isDown = err != nil; isDown {
			continue
		}
		if err := r.print(page); err != nil {
			return err
		}
	}
}

// fetchNew returns the events that have not been printed yet.
func (r *eventReader) fetchNew(ctx context.Context) (eventsPage, error) {
	page, err := r.fetch(ctx, eventlog.EventsMax, strconv.FormatUint(r.lastPage.Last, 10))
	if err != nil || page.Started.Equal(r.lastPage.Started) {
		return page, err
	}
	// The node has restarted. After a crash it reuses the numbers of events that had not reached
	// the disk, so the last number is not a reliable position. Fetch all events instead, and drop
	// those already printed: the ones up to that number that happened before the restart.
	page, err = r.fetch(ctx, eventlog.EventsMax, "0")
	page.Results = slices.DeleteFunc(page.Results, func(e eventlog.Event) bool { return e.Number <= r.lastPage.Last && e.At.Before(page.Started) })
	return page, err
}

func (r *eventReader) print(page eventsPage) error {
	if page.Error != "" && r.lastPage.Error == "" {
		cli.PrintWarnings(r.stderr, []string{"new events will not survive a restart: " + eventlog.Printable(page.Error)})
	}
	r.lastPage = page
	if r.format == "table" { // Do not print a real table, which would truncate long messages.
		for _, e := range page.Results {
			line := fmt.Sprintf("%s  %-7s  %-10s  %s", e.At.Local().Format("2006-01-02 15:04:05.000"), e.Severity, e.Kind, eventText(e))
			if _, err := fmt.Fprintln(r.out, eventlog.Printable(line)); err != nil {
				return err
			}
		}
		return nil
	}
	rows := make([]json.RawMessage, len(page.Results))
	for i, e := range page.Results {
		var err error
		if rows[i], err = json.Marshal(e); err != nil {
			return err
		}
	}
	return cli.PrintRows(r.out, r.format, rows)
}

// eventText returns the text of e. If e summarizes repeats of an event, it adds their count.
func eventText(e eventlog.Event) string {
	if e.Count == 0 {
		return e.Text
	}
	return fmt.Sprintf("%s (repeated %s)", e.Text, cmp.Or(map[uint32]string{1: "once"}[e.Count], fmt.Sprint(e.Count, " times")))
}
