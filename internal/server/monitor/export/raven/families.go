package raven

import (
	"slices"

	"github.com/rookerydb/rookery/internal/server/monitor/export"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// Prefix precedes the Prometheus name of every field.
const Prefix = "ravendb_"

// Skip selects the groups of metrics to omit.
type Skip struct{ Server, Databases, Indexes, Collections bool }

// Families returns the fields as Prometheus gauges. It omits the indexes and collections that would
// exceed seriesMax, and returns the number of their series.
func (v *View) Families(skip Skip, seriesMax int) (families []export.Family, dropped int) {
	b := familyBuilder{remaining: seriesMax}
	databases := v.openDatabases()
	children := func(metric metrics.Name) (list []object) {
		for _, o := range databases {
			list = append(list, o.children(metric)...)
		}
		return list
	}
	if !skip.Server {
		b.addServerInfo(v.node())
		b.add(serverFields(), []object{v.node()})
	}
	if !skip.Databases {
		b.add(databaseFields(), databases, "database_name")
	}
	if !skip.Indexes {
		b.add(indexFields(), children(metrics.RavenIndex), "database_name", "index_name")
	}
	if !skip.Collections {
		b.add(collectionFields(), children(metrics.RavenCollection), "database_name", "collection_name")
	}
	return b.families, b.dropped
}

type familyBuilder struct {
	families           []export.Family
	remaining, dropped int // numbers of series
}

func (b *familyBuilder) addServerInfo(node object) {
	series := metrics.Series{Value: 1}
	for i, s := range []statistic{statVersion, statFullVersion, statNodeTag, statClusterID} {
		series.Labels[i] = export.ValidLabel(stat(s)(node).text)
	}
	d := metrics.Definition{
		Name: "server_info", Type: metrics.Gauge, Help: "Always 1. The labels identify the node.",
		Labels: []string{"server_version", "server_full_version", "node_tag", "cluster_id"},
	}
	b.families = append(b.families, export.Family{Definition: d, Series: []metrics.Series{series}})
	b.remaining--
}

func (b *familyBuilder) add(fields []field, objects []object, labelNames ...string) {
	fields = slices.DeleteFunc(fields, func(f field) bool { return f.prometheus == "" })
	families := make([]export.Family, len(fields))
	for i, f := range fields {
		families[i].Definition = metrics.Definition{
			Name: metrics.Name(f.prometheus), Type: metrics.Gauge, Labels: labelNames, Help: f.help + f.format.legend(),
		}
	}
	for _, o := range objects {
		drop := o.name != "" && b.remaining < len(fields)
		labels := metrics.Labels{export.ValidLabel(o.database), export.ValidLabel(o.name)}
		for i, f := range fields {
			switch v := f.read(o); {
			case !v.valid:
			case drop:
				b.dropped++
			default:
				series := metrics.Series{Labels: labels, Value: f.format.toPrometheus(v)}
				families[i].Series = append(families[i].Series, series)
				b.remaining--
			}
		}
	}
	b.families = append(b.families, families...)
}
