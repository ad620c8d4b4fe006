package monitorapi

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func (h *handler) metricsHistoryRoutes() []web.Route {
	return web.InGroup("Node and cluster", []web.Route{{
		Method: "GET", Path: "/admin/metrics/history", Permission: access.Operate,
		Handler: h.getMetricsHistory,
		Summary: "Returns metrics of this node with their samples of the last 30 minutes.",
		Query: []openapi.Param{
			{"name", "string[]", "names of metrics (default: all exported metrics, without samples unless since is given)"},
			{"database", "string", "leave out the series of other databases"},
			{"since", "string", "a time in RFC 3339 format, or a duration such as 5m"},
		},
		Responses: []string{`200 {Node: string, At: time, IntervalInSec: number, Times: time[],
			Results: {Name: string, Type: string, Help: string, Labels: {[name]: string}, Value: number | null, Note: string,
				Values: (number | null)[], Sums?: (number | null)[], P50?: (number | null)[], P99?: (number | null)[]}[]}`},
	}})
}

// historyResponse is the response of getMetricsHistory.
type historyResponse struct {
	Node          string
	At            time.Time // of the latest values
	IntervalInSec float64   // the usual time between two samples
	Times         []time.Time
	Results       []seriesHistory
}

// seriesHistory is one series. Its lists are parallel to historyResponse.Times, and have nil where
// the series was absent.
type seriesHistory struct {
	Name   metrics.Name
	Type   metrics.Type
	Help   string
	Labels map[string]string
	Value  *float64 // the latest value; nil if the series has disappeared
	Note   string
	Values []*float64
	// For histograms; see metrics.Summary.
	Sums, P50, P99 []*float64 `json:",omitempty"`
}

func (h *handler) getMetricsHistory(r *web.Request) error {
	history := h.monitor.Metrics()
	definitions, err := selectMetrics(r.Params.All("name"))
	if err != nil {
		return err
	}
	since, err := parseSince(r.Params.Get("since"), history.Latest().At)
	if err != nil {
		return err
	}
	database := r.Params.Get("database")
	if database != "" {
		if _, err := h.server.Cluster().State().Find(database); err != nil {
			return err
		}
	}
	response := historyResponse{
		Node: h.server.NodeTag(), At: history.Latest().At.UTC(), IntervalInSec: metrics.HistoryInterval.Seconds(),
		Times: []time.Time{}, Results: []seriesHistory{},
	}
	if r.Params.Has("name") || r.Params.Get("since") != "" {
		first, _ := slices.BinarySearchFunc(history.Times(), since, time.Time.Compare)
		response.Times = append(response.Times, history.Times()[first:]...)
	}
	for _, d := range definitions {
		if err := response.addMetric(history, d, database); err != nil {
			return err
		}
	}
	return r.JSON(response)
}

// selectMetrics returns the metrics with the given names, which may have the prefix. Without names,
// it returns all exported metrics.
func selectMetrics(names []string) ([]metrics.Definition, error) {
	wanted := map[metrics.Name]bool{}
	for _, name := range names {
		d, ok := metrics.Lookup(metrics.Name(strings.TrimPrefix(name, metrics.Prefix)))
		if !ok {
			return nil, &web.InvalidError{
				What: "parameter name", Value: web.Truncate(name), Want: "the name of a metric, such as database_documents",
			}
		}
		wanted[d.Name] = true
	}
	var list []metrics.Definition
	for _, d := range metrics.Definitions() {
		if wanted[d.Name] || len(names) == 0 && !d.Internal {
			list = append(list, d)
		}
	}
	return list, nil
}

// parseSince parses a time, or a duration before now. It returns the zero time for an empty text.
func parseSince(text string, now time.Time) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	if d, err := time.ParseDuration(text); err == nil && d >= 0 {
		return now.Add(-d), nil
	}
	since, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return since, &web.InvalidError{
			What: "parameter since", Value: web.Truncate(text), Want: "a time in RFC 3339 format, or a duration such as 5m",
		}
	}
	return since, nil
}

// addMetric adds the series of one metric that have a latest value or a sample in r.Times.
func (r *historyResponse) addMetric(history *metrics.History, d metrics.Definition, database string) error {
	latest := history.Latest().ByLabels(d.Name)
	all := slices.AppendSeq(history.Labels(d.Name), maps.Keys(latest))
	slices.SortFunc(all, func(a, b metrics.Labels) int { return slices.Compare(a[:], b[:]) })
	databaseLabel := slices.Index(d.Labels, "database")
	for _, labels := range slices.Compact(all) {
		if database != "" && databaseLabel >= 0 && !strings.EqualFold(labels[databaseLabel], database) {
			continue
		}
		result, hasSamples := newSeriesHistory(history, d, labels, r.Times)
		if series, ok := latest[labels]; ok {
			result.Value, result.Note = &series.Value, series.Note
		} else if !hasSamples {
			continue
		}
		r.Results = append(r.Results, result)
		if len(r.Results)*len(r.Times) > historyPointsMax {
			return fault.Errorf(fault.Invalid,
				"the history has more than %d samples: select fewer with name, database or since", historyPointsMax)
		}
	}
	return nil
}

func newSeriesHistory(
	history *metrics.History, d metrics.Definition, labels metrics.Labels, times []time.Time,
) (result seriesHistory, hasSamples bool) {
	result = seriesHistory{Name: d.Name, Type: d.Type, Help: d.Help, Labels: map[string]string{}}
	for i, name := range d.Labels {
		result.Labels[name] = labels[i]
	}
	column := func(value func(metrics.Point) float64) []*float64 {
		list := make([]*float64, len(times))
		for i, at := range times {
			if p, ok := history.PointAt(d.Name, labels, at); ok {
				list[i] = new(value(p))
				hasSamples = true
			}
		}
		return list
	}
	result.Values = column(func(p metrics.Point) float64 { return p.Value })
	if d.Type == metrics.Histogram {
		result.Sums = column(func(p metrics.Point) float64 { return p.Summary.Sum })
		result.P50 = column(func(p metrics.Point) float64 { return p.Summary.P50 })
		result.P99 = column(func(p metrics.Point) float64 { return p.Summary.P99 })
	}
	return result, hasSamples
}
