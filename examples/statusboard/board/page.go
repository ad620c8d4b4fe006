package board

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/examples/statusboard/report"
)

// A selection chooses the charts of a page.
type selection struct {
	Group  string
	Filter string // case-insensitive part of a metric's name
	Page   int    // starts at 1
}

// A page holds the data for the template.
type page struct {
	selection
	Jobs    []*job
	Failing int // number of jobs whose latest build failed
	Groups  []string
	Charts  []chart
	Pages   []int // numbers of all pages of the selection
}

// Latest returns the newest build.
func (j *job) Latest() report.Build { return j.Builds[len(j.Builds)-1] }

func (b *Board) loadPage(ctx context.Context, sel selection) (*page, error) {
	if err := b.acquire(ctx); err != nil {
		return nil, err
	}
	defer b.release()

	s := b.store.Session()
	jobs, err := client.All(client.StreamStartingWith[job](ctx, s, client.PrefixQuery{Prefix: jobPrefix}))
	if err != nil {
		return nil, err
	}
	metrics, err := client.All(client.StreamStartingWith[metric](ctx, s, client.PrefixQuery{Prefix: metricPrefix}))
	if err != nil {
		return nil, err
	}
	slices.SortFunc(jobs, func(a, b *job) int { return cmp.Compare(a.Name, b.Name) })

	p := &page{selection: sel, Jobs: jobs, Groups: groupNames(metrics)}
	for _, j := range jobs {
		if !j.Latest().Passed {
			p.Failing++
		}
	}
	var visible []*metric
	for chunk := range slices.Chunk(sel.apply(metrics), chartsPerPage) {
		p.Pages = append(p.Pages, len(p.Pages)+1)
		if len(p.Pages) == sel.Page {
			visible = chunk
		}
	}
	p.Charts, err = b.loadCharts(ctx, visible)
	return p, err
}

// groupNames returns the overview, followed by the other groups in alphabetical order.
func groupNames(metrics []*metric) []string {
	names := []string{report.Overview}
	for _, m := range metrics {
		if m.Group != report.Overview {
			names = append(names, m.Group)
		}
	}
	slices.Sort(names[1:])
	return slices.Compact(names)
}

// apply returns the selected metrics of all pages, ordered by name. It modifies metrics.
func (sel selection) apply(metrics []*metric) []*metric {
	filter := strings.ToLower(sel.Filter)
	metrics = slices.DeleteFunc(metrics, func(m *metric) bool {
		return m.Group != sel.Group || !strings.Contains(strings.ToLower(m.Name), filter)
	})
	slices.SortFunc(metrics, func(a, b *metric) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Unit, b.Unit))
	})
	return metrics
}

func (b *Board) loadCharts(ctx context.Context, metrics []*metric) ([]chart, error) {
	var charts []chart
	for _, m := range metrics {
		var series [][]client.Entry
		for i := range m.Subjects {
			entries, err := b.loadSeries(ctx, seriesKey{metricID(m.Metric), seriesName(i)})
			if err != nil {
				return nil, err
			}
			series = append(series, entries)
		}
		charts = append(charts, newChart(m, series))
	}
	return charts, nil
}
