package admin

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// metricSeries is one result of GET /admin/metrics/history.
type metricSeries struct {
	Name, Note string
	Labels     map[string]string
	Value      *float64
	Values     []*float64
}

// metricRow is one line of the table that "metrics" prints.
type metricRow struct {
	Name, Labels string
	Value        *float64
	Min, Max     *float64 `json:",omitempty"`
	Note         string
}

func newMetricsCommand() *cobra.Command {
	var database string
	var since time.Duration
	run := func(cmd *cobra.Command, server cli.Remote, names []string) error {
		if since < 0 {
			return cli.Usagef("--since must not be negative")
		}
		params := url.Values{"name": names, "database": {database}}
		if since > 0 {
			params.Set("since", since.String())
		}
		var response json.RawMessage
		if err := server.Get(cmd.Context(), "/admin/metrics/history", params, &response); err != nil {
			return err
		}
		var history struct{ Results []metricSeries }
		if err := json.Unmarshal(response, &history); err != nil {
			return fmt.Errorf("decode the metrics: %w", err)
		}
		var rows []any
		for _, series := range history.Results {
			rows = append(rows, series.row())
		}
		return cli.ShowResponse(cmd, response, rows)
	}
	cmd := cli.WithOutput(cli.ServerCommand("metrics URL [NAME...]", "Show the metrics of a node", cobra.MinimumNArgs(1), run))
	cmd.Long = "Show the latest values of the metrics of the node at URL. With names or --since, also show the range of " +
		"their samples of up to 30 minutes. The JSON output has every sample."
	cmd.Example = `  rookery metrics http://127.0.0.1:8080
  rookery metrics http://127.0.0.1:8080 cpu_used_ratio index_lag_seconds --since 5m`
	cmd.Flags().StringVar(&database, "database", "", "leave out all databases but the one with this `name`")
	cmd.Flags().DurationVar(&since, "since", 0, "only samples of this last `duration`, such as 5m")
	return cli.Requires(access.Operate, "GET /admin/metrics/history", cmd)
}

func (s *metricSeries) row() metricRow {
	var labels []string
	for _, name := range slices.Sorted(maps.Keys(s.Labels)) {
		labels = append(labels, name+"="+s.Labels[name])
	}
	row := metricRow{Name: s.Name, Labels: strings.Join(labels, " "), Note: s.Note}
	var samples []float64
	for _, value := range s.Values {
		if value != nil {
			samples = append(samples, *value)
		}
	}
	if s.Value != nil {
		row.Value = roundMetric(*s.Value)
		samples = append(samples, *s.Value)
	}
	if len(s.Values) > 0 && len(samples) > 0 {
		row.Min, row.Max = roundMetric(slices.Min(samples)), roundMetric(slices.Max(samples))
	}
	return row
}

// roundMetric rounds value to four decimal places.
func roundMetric(value float64) *float64 {
	if value == math.Trunc(value) {
		return &value
	}
	return new(math.Round(value*1e4) / 1e4)
}
