package sampler

import (
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// merger combines the values of all readers. It rebuilds only the metrics in which a reader has
// changed a series. The other metrics share their slices with the previous snapshot.
type merger struct {
	series  map[metrics.Name][]metrics.Series // the previous result
	changed map[metrics.Name]bool             // metrics to rebuild
	// readers lists the readers that have ever had a series of each metric, in the order of the
	// series. It is nil if it must be rebuilt.
	readers map[metrics.Name][]*reader
}

func newMerger() merger {
	return merger{series: map[metrics.Name][]metrics.Series{}, changed: map[metrics.Name]bool{}}
}

// collect takes over the result of the last read of r, if that has not happened yet. It reports
// false if the read is still running.
func (m *merger) collect(r *reader) bool {
	if !r.uncollected {
		return true
	}
	if r.pending() != nil {
		return false
	}
	r.uncollected, r.unchanged = false, true
	for name, list := range r.buffer.Series { // Reset keeps the names, so this includes series that are gone
		previous, known := r.values[name]
		if slices.Equal(list, previous) {
			continue
		}
		if !known {
			m.readers = nil
		}
		if r.values == nil {
			r.values = map[metrics.Name][]metrics.Series{}
		}
		r.values[name] = append(previous[:0], list...)
		r.unchanged = false
		m.changed[name] = true
	}
	return true
}

// resetReaders must be called when readers were added or removed.
func (m *merger) resetReaders() {
	m.readers = nil
	for name := range m.series {
		m.changed[name] = true
	}
}

// merge returns the collected series of all readers. The caller owns the map, but not its slices.
func (m *merger) merge(all []*reader) map[metrics.Name][]metrics.Series {
	if m.readers == nil {
		m.readers = map[metrics.Name][]*reader{}
		for _, r := range all {
			for name := range r.values {
				m.readers[name] = append(m.readers[name], r)
			}
		}
	}
	for name := range m.changed {
		list := make([]metrics.Series, 0, len(m.series[name]))
		for _, r := range m.readers[name] {
			list = append(list, r.values[name]...)
		}
		if len(list) == 0 {
			delete(m.series, name)
		} else if !slices.Equal(list, m.series[name]) {
			m.series[name] = slices.Clip(list)
		}
	}
	clear(m.changed)
	return maps.Clone(m.series)
}
