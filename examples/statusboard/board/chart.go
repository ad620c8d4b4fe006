package board

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/client"
)

const (
	// The size of the plot area, in the SVG coordinates of assets/page.html.
	plotWidth  = 270
	plotHeight = 100

	// markersMax is the number of runs up to which every point gets a marker. Beyond it, markers
	// would overlap, and only the last point of each line gets one.
	markersMax = 40
)

// A chart is the geometry of a line chart. Runs are evenly spaced along the x axis, because builds
// come in bursts. The y axis starts at zero, so that noise does not look like a trend.
type chart struct {
	Name, Unit  string
	Top, Middle string // labels of the y axis
	From, To    string // labels of the x axis
	Lines       []line
	Bars        bool // A single run has no trend, so its subjects are drawn as bars, side by side.
}

type line struct {
	Subject string
	Points  string // coordinates for an SVG polyline
	Markers []marker
	Latest  string // last value
	Change  string // change from the previous value; empty if there is none
}

type marker struct {
	X, Y    string
	Tooltip string
}

// newChart lays out m. series holds the entries of each subject, oldest first; none may be empty.
func newChart(m *metric, series [][]client.Entry) chart {
	all := slices.Concat(series...)
	runs := distinctTimes(all)
	highest := 0.0
	for _, e := range all {
		highest = max(highest, e.Values[0])
	}
	top := axisTop(highest)
	unit, divisor := displayUnit(m.Unit, highest)
	format := func(v float64) string { return formatNumber(v / divisor) }

	c := chart{Name: m.Name, Unit: unit, Top: format(top), Middle: format(top / 2)}
	c.From, c.To = formatRange(runs[0], runs[len(runs)-1])
	c.Bars = len(runs) == 1
	for subject, entries := range series {
		last := len(entries) - 1
		l := line{Subject: m.Subjects[subject], Latest: format(entries[last].Values[0]), Change: formatChange(entries)}
		var points []string
		for i, e := range entries {
			run, _ := slices.BinarySearchFunc(runs, e.At, time.Time.Compare)
			x := columnCenter(run, len(runs))
			if c.Bars {
				x = columnCenter(subject, len(series))
			}
			y := fmt.Sprintf("%.1f", plotHeight*(1-e.Values[0]/top))
			points = append(points, x+","+y)
			if len(runs) <= markersMax || i == last {
				tooltip := fmt.Sprintf("%s %s, %s %.12s", format(e.Values[0]), unit, formatTime(e.At), e.Tag)
				l.Markers = append(l.Markers, marker{X: x, Y: y, Tooltip: tooltip})
			}
		}
		l.Points = strings.Join(points, " ")
		c.Lines = append(c.Lines, l)
	}
	return c
}

// columnCenter returns the x coordinate of column i, if the plot area has n equal columns.
func columnCenter(i, n int) string {
	return fmt.Sprintf("%.1f", plotWidth*(float64(i)+0.5)/float64(n))
}

// axisTop rounds v up to one significant digit. The result is positive.
func axisTop(v float64) float64 {
	if v < 1e-12 {
		return 1
	}
	magnitude := math.Pow(10, math.Floor(math.Log10(v)))
	return math.Ceil(v/magnitude) * magnitude
}

// displayUnit returns a readable unit for values up to highest, and the divisor for that unit.
func displayUnit(unit string, highest float64) (string, float64) {
	switch {
	case unit == "s" && highest < 1:
		return "ms", 1e-3
	case unit == "ns/op" && highest >= 1e6:
		return "ms/op", 1e6
	case unit == "ns/op" && highest >= 1e3:
		return "µs/op", 1e3
	}
	return unit, 1
}

// formatNumber formats v with three significant digits and an SI prefix, such as "12.3k".
func formatNumber(v float64) string {
	prefixes := []string{"", "k", "M", "G", "T", "P", "E"}
	for v >= 999.5 && len(prefixes) > 1 {
		v /= 1000
		prefixes = prefixes[1:]
	}
	return strconv.FormatFloat(v, 'g', 3, 64) + prefixes[0]
}

func formatChange(entries []client.Entry) string {
	n := len(entries)
	if n < 2 || entries[n-2].Values[0] == 0 {
		return ""
	}
	return fmt.Sprintf("%+.0f%%", 100*(entries[n-1].Values[0]/entries[n-2].Values[0]-1))
}

func formatSeconds(seconds float64) string {
	if seconds < 60 {
		return fmt.Sprintf("%.1f s", seconds)
	}
	return fmt.Sprintf("%d min %d s", int64(seconds)/60, int64(seconds)%60)
}

func formatTime(t time.Time) string { return t.UTC().Format("Jan 2, 15:04 MST") }

// formatRange formats two times as dates, with the time of day only if the dates are close.
func formatRange(from, to time.Time) (string, string) {
	layout := "Jan 2"
	if span := to.Sub(from); span > time.Second && span < 24*time.Hour {
		layout = "Jan 2, 15:04"
	}
	return from.UTC().Format(layout), to.UTC().Format(layout)
}
