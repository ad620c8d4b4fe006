package templates

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

type object = map[string]any

// chart is one panel of the dashboard. Its query, unit and description derive from the metric.
type chart struct {
	title  string
	metric metrics.Name
}

// dashboardRows has the panels of the dashboard, three for each row of the screen.
var dashboardRows = [][3]chart{
	{{"Alerts", metrics.AlertActive}, {"Leader", metrics.ClusterIsLeader}, {"Peers up", metrics.PeerUp}},
	{
		{"Requests", metrics.RequestsTotal},
		{"Request duration, p99", metrics.RequestDurationSeconds},
		{"Running requests", metrics.RequestsRunning},
	},
	{{"CPU", metrics.CPUUsedRatio}, {"Memory", metrics.MemoryBytes}, {"Open files", metrics.OpenFilesRatio}},
	{
		{"Free disk space", metrics.DiskFreeBytes},
		{"Disk duration, p99", metrics.DiskDurationSeconds},
		{"Disk writes", metrics.DiskWrittenBytesTotal},
	},
	{
		{"Writes", metrics.DatabaseWritesTotal},
		{"Commit duration, p99", metrics.DatabaseCommitDurationSeconds},
		{"Queries", metrics.DatabaseQueriesTotal},
	},
	{
		{"Documents", metrics.DatabaseDocuments},
		{"Database size", metrics.DatabaseSizeBytes},
		{"Replication lag", metrics.ReplicationLagSeconds},
	},
	{
		{"Index lag", metrics.IndexLagSeconds},
		{"Indexing time", metrics.IndexBusySecondsTotal},
		{"Index errors", metrics.IndexErrorsTotal},
	},
	{
		{"Task backlog", metrics.TaskLagItems},
		{"Task failures", metrics.TaskFailuresTotal},
		{"Time since the last backup", metrics.BackupLastSuccess},
	},
}

// GrafanaDashboard returns a dashboard for a Prometheus data source.
func GrafanaDashboard() ([]byte, error) {
	const size = 8 // of a panel; Grafana's grid has 24 columns
	var panels []object
	for y, row := range dashboardRows {
		for x, c := range row {
			d, ok := metrics.Lookup(c.metric)
			if !ok || d.Internal {
				return nil, fmt.Errorf("panel %q: metric %s is not exported", c.title, c.metric)
			}
			legend := "{{" + strings.Join(append([]string{"instance"}, d.Labels...), "}} {{") + "}}"
			panels = append(panels, object{
				"id":          len(panels) + 1,
				"type":        "timeseries",
				"title":       c.title,
				"description": d.Help,
				"datasource":  dataSource(),
				"gridPos":     object{"x": x * size, "y": y * size, "w": size, "h": size},
				"fieldConfig": object{"defaults": object{"unit": unit(d), "min": 0}, "overrides": []object{}},
				"targets":     []object{{"refId": "A", "expr": expression(d), "legendFormat": legend}},
			})
		}
	}
	text, err := json.MarshalIndent(object{
		"uid":           "rookery",
		"title":         "Rookery",
		"schemaVersion": 39,
		"refresh":       "30s",
		"time":          object{"from": "now-1h", "to": "now"},
		"panels":        panels,
		"annotations":   object{"list": []object{}},
		"templating": object{"list": []object{
			{"name": "datasource", "type": "datasource", "query": "prometheus"},
			labelVariable("namespace", metrics.BuildInfo, ""),
			labelVariable("job", metrics.BuildInfo, namespaceFilter),
			labelVariable("instance", metrics.BuildInfo, clusterFilter),
			labelVariable("database", metrics.DatabaseUp, clusterFilter),
		}},
	}, "", "  ")
	return append(text, '\n'), err
}

// These label matchers select one of the clusters in a Prometheus. "All" also matches a missing label.
const (
	namespaceFilter = `namespace=~"$namespace"`
	clusterFilter   = namespaceFilter + `,job=~"$job"`
)

func dataSource() object { return object{"type": "prometheus", "uid": "${datasource}"} }

// labelVariable returns a dashboard variable that selects values of a metric's label.
func labelVariable(label string, metric metrics.Name, filter string) object {
	const onTimeRangeChange = 2
	return object{
		"name":       label,
		"type":       "query",
		"datasource": dataSource(),
		"query":      fmt.Sprintf("label_values(%s%s{%s}, %s)", metrics.Prefix, metric, filter, label),
		"refresh":    onTimeRangeChange,
		"multi":      true,
		"includeAll": true,
		"allValue":   ".*",
	}
}

// expression returns the PromQL query that charts a metric.
func expression(d metrics.Definition) string {
	name := metrics.Prefix + string(d.Name)
	filter := `{` + clusterFilter + `,instance=~"$instance"}`
	if slices.Contains(d.Labels, "database") {
		// The empty alternative keeps the alerts that concern no database.
		filter = `{` + clusterFilter + `,instance=~"$instance",database=~"$database|"}`
	}
	switch {
	case d.Type == metrics.Counter:
		return fmt.Sprintf("rate(%s%s[$__rate_interval])", name, filter)
	case d.Type == metrics.Histogram:
		// Prometheus stores the native or the classic histogram, depending on its settings.
		const p99 = "histogram_quantile(0.99, rate(%s%s[$__rate_interval]))"
		return fmt.Sprintf(p99+" or "+p99, name, filter, name+"_bucket", filter)
	case strings.HasSuffix(name, "_timestamp_seconds"):
		return "time() - " + name + filter
	}
	return name + filter
}

// unit returns Grafana's name for the unit of a metric's expression.
func unit(d metrics.Definition) string {
	for _, u := range []struct{ suffix, unit string }{
		{"_bytes_total", "binBps"},
		{"_seconds_total", "percentunit"},
		{"_total", "ops"},
		{"_bytes", "bytes"},
		{"_seconds", "s"},
		{"_ratio", "percentunit"},
	} {
		if strings.HasSuffix(string(d.Name), u.suffix) {
			return u.unit
		}
	}
	return "short"
}
