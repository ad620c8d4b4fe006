package export

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// Family is a metric with its series. Series may share memory with a snapshot, and must not be
// modified.
type Family struct {
	metrics.Definition
	Series []metrics.Series
}

// Select returns the metrics of s that are exported under their own names, followed by
// metrics.SeriesDropped. All labels in the result are valid UTF-8. A family may have no series.
//
// If there are more than seriesMax series, Select omits indexes and then tasks, starting with the
// last by name. It never omits other series, so the result can still exceed seriesMax.
func Select(s *metrics.Snapshot, seriesMax int) []Family {
	var families []Family
	total := 1 // for SeriesDropped
	for _, d := range metrics.Definitions() {
		if d.Internal || d.Name == metrics.SeriesDropped {
			continue
		}
		series := withValidLabels(s.Series[d.Name])
		families = append(families, Family{Definition: d, Series: series})
		if d.Type == metrics.Histogram {
			total += histogramSeries * len(series)
		} else {
			total += len(series)
		}
	}
	dropped := dropObjects(families, "index", total-seriesMax)
	dropped += dropObjects(families, "task", total-dropped-seriesMax)
	return append(families, Dropped(dropped))
}

// Dropped returns the family that reports n omitted series.
func Dropped(n int) Family {
	d, _ := metrics.Lookup(metrics.SeriesDropped)
	return Family{Definition: d, Series: []metrics.Series{{Value: float64(n)}}}
}

// dropObjects removes series that have the given label until it has removed at least excess, and
// returns their number. The labels up to that one identify an object, such as an index. An object
// keeps all of its series or none, so that queries can join them.
func dropObjects(families []Family, label string, excess int) (dropped int) {
	if excess <= 0 {
		return 0
	}
	objectOf := func(s metrics.Series, position int) metrics.Labels {
		clear(s.Labels[position+1:])
		return s.Labels
	}
	kept := map[metrics.Labels]int{} // number of series, by object
	for _, f := range families {
		if position := slices.Index(f.Labels, label); position >= 0 {
			for _, s := range f.Series {
				kept[objectOf(s, position)]++
			}
		}
	}
	descending := func(a, b metrics.Labels) int { return slices.Compare(b[:], a[:]) }
	for _, object := range slices.SortedFunc(maps.Keys(kept), descending) {
		if dropped >= excess {
			break
		}
		dropped += kept[object]
		delete(kept, object)
	}
	for i, f := range families {
		if position := slices.Index(f.Labels, label); position >= 0 {
			isDropped := func(s metrics.Series) bool { return kept[objectOf(s, position)] == 0 }
			families[i].Series = slices.DeleteFunc(slices.Clone(f.Series), isDropped)
		}
	}
	return dropped
}

// withValidLabels applies ValidLabel to all labels. It copies list only if a label changes.
func withValidLabels(list []metrics.Series) []metrics.Series {
	copied := false
	for i := range list {
		for j, label := range list[i].Labels {
			valid := ValidLabel(label)
			if valid == label {
				continue
			}
			if !copied {
				list, copied = slices.Clone(list), true
			}
			list[i].Labels[j] = valid
		}
	}
	return list
}

// ValidLabel returns text as valid UTF-8, because one invalid label makes Prometheus reject a whole
// scrape. An invalid byte becomes U+FFFD followed by its two hexadecimal digits. U+FFFD itself is
// doubled, so different texts never yield the same label.
func ValidLabel(text string) string {
	if !strings.ContainsRune(text, utf8.RuneError) { // this also finds invalid bytes
		return text
	}
	var b strings.Builder
	for text != "" {
		r, size := utf8.DecodeRuneInString(text)
		b.WriteRune(r)
		if r == utf8.RuneError && size == 1 {
			fmt.Fprintf(&b, "%02x", text[0])
		} else if r == utf8.RuneError {
			b.WriteRune(r)
		}
		text = text[size:]
	}
	return b.String()
}
