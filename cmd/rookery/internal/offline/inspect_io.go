package offline

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
)

// newInspectIOCommand returns "inspect io", which draws a timeline from a recording of I/O events.
func newInspectIOCommand() *cobra.Command {
	var timeline iometrics.Timeline
	cmd := &cobra.Command{
		Use:   "io FILE|URL",
		Short: "Draw a timeline of a database's disk I/O",
		Long: `Draw a timeline of journal writes, flushes and syncs, with statistics and the slowest operations.

FILE is a recording from GET /databases/{db}/debug/io-metrics?format=file. Use "-" for standard input.
URL is the URL of a database on a running server.`,
		Example: `  rookery inspect io http://127.0.0.1:8080/Northwind --last 10s
  rookery inspect io io-metrics.ndjson --width 150`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return inspectIO(cmd, args[0], timeline)
		},
	}
	cmd.Flags().IntVar(&timeline.Width, "width", 100, "width of the timeline in columns, 10 to 1000")
	cmd.Flags().DurationVar(&timeline.Last, "last", time.Duration(0), "draw only this much time before the last event; 0 draws everything")
	return cli.UsesFiles(cli.Requires(access.ReadDatabase, "GET /databases/{db}/debug/io-metrics",
		cli.WithCredentials(cmd)))
}

func inspectIO(cmd *cobra.Command, source string, timeline iometrics.Timeline) error {
	r, err := openIORecording(cmd.Context(), source, cmd.InOrStdin())
	if err != nil {
		return err
	}
	defer func() { _ = r.Close() }()
	export, err := iometrics.ReadExport(r)
	if err != nil {
		return err
	}
	return timeline.Draw(cmd.OutOrStdout(), export)
}

// openIORecording opens a recording of I/O events from a file, from standard input, or from a
// server.
func openIORecording(ctx context.Context, source string, stdin io.Reader) (io.ReadCloser, error) {
	if source == "-" {
		return io.NopCloser(stdin), nil
	}
	u, err := url.Parse(source)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" {
		return os.Open(source)
	}
	const route = "/debug/io-metrics"
	if u.Path = strings.TrimRight(u.Path, "/"); !strings.HasSuffix(strings.ToLower(u.Path), route) {
		u.Path += route
	}
	u.RawQuery = "format=file"
	body, err := cli.Call(ctx, http.MethodGet, u.String(), "")
	if err != nil {
		return nil, err
	}
	return io.NopCloser(bytes.NewReader(body)), nil
}
