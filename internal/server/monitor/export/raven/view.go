package raven

import (
	"maps"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// View computes fields from one history. It indexes each metric when it first needs it, so it is not
// safe for concurrent use.
type View struct {
	history *metrics.History
	latest  *metrics.Snapshot

	databases  []object // on this node, whether they are open or not; sorted by name
	byLabels   map[metrics.Name]map[metrics.Labels]metrics.Series
	byDatabase map[metrics.Name]map[string][]object // indexes and collections
	alerts     map[alertGroup]float64               // numbers of raised alerts
}

type alertGroup struct{ database, severity string }

// The positions of the labels of metrics.AlertActive.
const (
	alertName = iota
	alertSeverity
	alertDatabase
	alertSubject
)

// object is the node, a database, an index or a collection in a View.
type object struct {
	objectID
	view *View
}

// NewView returns the view of h.
func NewView(h *metrics.History) *View {
	v := &View{
		history:    h,
		latest:     h.Latest(),
		byLabels:   map[metrics.Name]map[metrics.Labels]metrics.Series{},
		byDatabase: map[metrics.Name]map[string][]object{},
		alerts:     map[alertGroup]float64{},
	}
	names := map[string]bool{}
	for _, s := range v.latest.Series[metrics.RavenDatabase] {
		names[s.Labels[0]] = true
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		v.databases = append(v.databases, object{databaseID(name), v})
	}
	for _, s := range v.latest.Series[metrics.AlertActive] {
		v.alerts[alertGroup{s.Labels[alertDatabase], s.Labels[alertSeverity]}]++
	}
	return v
}

func (v *View) node() object { return object{nodeID, v} }

func (v *View) openDatabases() []object {
	return slices.DeleteFunc(slices.Clone(v.databases), func(o object) bool { return !o.isOpen() })
}

// isOpen reports whether a database is open.
func (o object) isOpen() bool { return stat(statDatabaseID)(o).valid }

// children returns the indexes or collections of a database, depending on the metric.
func (o object) children(metric metrics.Name) []object {
	lists := o.view.byDatabase[metric]
	if lists == nil {
		lists = map[string][]object{}
		var previous objectID
		for _, s := range o.view.latest.Series[metric] { // the series of an object are adjacent
			if id := (objectID{metric, s.Labels[0], s.Labels[1]}); id != previous {
				lists[id.database] = append(lists[id.database], object{id, o.view})
				previous = id
			}
		}
		o.view.byDatabase[metric] = lists
	}
	return lists[o.database]
}

// find returns the latest value of a series.
func (v *View) find(name metrics.Name, labels metrics.Labels) value {
	if v.byLabels[name] == nil {
		v.byLabels[name] = v.latest.ByLabels(name)
	}
	s, ok := v.byLabels[name][labels]
	return value{valid: ok, number: s.Value, text: s.Note}
}

// firstPoint returns the oldest sample of a series within a window, and reports whether there is one
// that precedes the latest snapshot.
func (v *View) firstPoint(name metrics.Name, labels metrics.Labels, window time.Duration) (metrics.Point, bool) {
	for p := range v.history.Points(name, labels, v.latest.At.Add(-window)) {
		return p, p.At.Before(v.latest.At)
	}
	return metrics.Point{}, false
}

// rate returns the increase of a counter per second. It needs an earlier sample.
func (v *View) rate(name metrics.Name, labels metrics.Labels, window time.Duration) value {
	latest := v.find(name, labels)
	first, ok := v.firstPoint(name, labels, window)
	if !latest.valid || !ok {
		return value{}
	}
	increase := v.history.Increase(name, metrics.Series{Labels: labels, Value: latest.number}, first.At)
	return number(increase / v.latest.At.Sub(first.At).Seconds())
}
