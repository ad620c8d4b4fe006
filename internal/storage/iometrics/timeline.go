package iometrics

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"time"
	"unicode"
)

// Timeline renders a recording as text. Its fields select the part of the recording and the width
// of the output.
type Timeline struct {
	Width int           // number of time columns, from 10 to 1000; 0 means 100
	Last  time.Duration // if not 0, draw only the final stretch of this length, which ends with the last event
}

// shades holds the characters that show the fraction of a column's time during which an operation
// was running: none, then in eighths.
var shades = []rune(" ▁▂▃▄▅▆▇█")

// Draw writes export to w as text. For each environment it writes one row per track, in which each
// column covers an equal time slice and shows how busy the disk was. The rows are followed by
// statistics per kind of operation, and by the longest and the failed operations.
func (t Timeline) Draw(w io.Writer, export Export) error {
	if t.Width == 0 {
		t.Width = 100
	}
	t.Width = min(max(t.Width, 10), timelineWidthMax)
	var b strings.Builder
	fmt.Fprintf(&b, "database %s on node %s, recorded %s\n", sanitize(export.Database), sanitize(export.Node), formatTime(export.Taken))
	for _, env := range export.Environments {
		fmt.Fprintf(&b, "\n%s (%s) in %s\n", sanitize(env.Name), sanitize(env.Type), sanitize(env.Path))
		t.drawEnvironment(&b, env)
	}
	_, err := io.WriteString(w, b.String())
	return err
}

func (t Timeline) drawEnvironment(b *strings.Builder, env Environment) {
	events := t.visibleEvents(env.Events)
	if len(events) == 0 {
		b.WriteString("  no events\n")
		return
	}
	from, to := timeRange(events)
	if env.Lost > 0 && len(events) == len(env.Events) {
		fmt.Fprintf(b, "  %d events before these were not kept\n", env.Lost)
	}
	t.drawTracks(b, events, from, to)
	writeStats(b, events)
	writeLongestAndFailed(b, events)
}

// visibleEvents returns the events that end within the time range being drawn.
func (t Timeline) visibleEvents(events []Event) []Event {
	if t.Last == 0 || len(events) == 0 {
		return events
	}
	_, to := timeRange(events)
	return slices.DeleteFunc(slices.Clone(events), func(e Event) bool { return e.End().Before(to.Add(-t.Last)) })
}

// timeRange returns the earliest start and the latest end of events, which must not be empty.
func timeRange(events []Event) (from, to time.Time) {
	from, to = events[0].Start, events[0].End()
	for _, e := range events {
		if e.Start.Before(from) {
			from = e.Start
		}
		if e.End().After(to) {
			to = e.End()
		}
	}
	return from, to
}

// drawTracks draws the time axis and, below it, one row per track that has events. The axis is 10
// characters wider than t.Width, because each row also has a label of 8 characters and a "|" on
// either side.
func (t Timeline) drawTracks(b *strings.Builder, events []Event, from, to time.Time) {
	width := time.Duration(t.Width)
	columnDuration := max(to.Sub(from)/width, 1)
	if columnDuration*width < to.Sub(from) {
		columnDuration++ // round up, so that the last event falls into the last column
	}
	left, right := formatTime(from), "+"+formatDuration(to.Sub(from))
	fmt.Fprintf(b, "  %s%s%s, %s a column\n", left, strings.Repeat(" ", max(1, t.Width+10-len(left)-len(right))), right,
		formatDuration(columnDuration))
	for track := range trackEnd {
		line, hasEvents := drawTrack(events, track, from, columnDuration, t.Width)
		if hasEvents {
			fmt.Fprintf(b, "  %-8s|%s|\n", track, line)
		}
	}
}

// drawTrack returns the row for one track, and reports whether the track has any events.
func drawTrack(events []Event, track Track, from time.Time, columnDuration time.Duration, width int) (line string, hasEvents bool) {
	busyTime := make([]time.Duration, width)
	// offset up to which earlier events cover the track, so that overlapping time counts once
	var covered time.Duration
	sorted := slices.DeleteFunc(slices.Clone(events), func(e Event) bool { return e.Kind.Track() != track })
	slices.SortStableFunc(sorted, func(a, b Event) int { return a.Start.Compare(b.Start) })
	columnHasEvent := make([]bool, width)
	for _, e := range sorted {
		start, end := e.Start.Sub(from), e.End().Sub(from)
		columnHasEvent[min(start/columnDuration, time.Duration(width-1))] = true
		for start = max(start, covered); start < end; {
			i := min(start/columnDuration, time.Duration(width-1))
			next := min(end, (i+1)*columnDuration)
			busyTime[i] += next - start
			columnHasEvent[i] = true
			start = next
		}
		covered = max(covered, end)
	}
	runes := make([]rune, width)
	for i := range runes {
		shade := int(math.Ceil(8 * float64(busyTime[i]) / float64(columnDuration)))
		if columnHasEvent[i] {
			shade = max(shade, 1) // even the shortest event is visible
		}
		runes[i] = shades[min(shade, len(shades)-1)]
	}
	return string(runes), len(sorted) > 0
}

// writeStats writes a table with one row per kind of operation.
func writeStats(b *strings.Builder, events []Event) {
	fmt.Fprintf(b, "  %-13s %8s %10s %10s %10s %10s %10s\n", "", "count", "bytes", "time", "half below", "99% below", "longest")
	for _, kind := range Kinds() {
		var stats kindStats
		for _, e := range events {
			if e.Kind == kind {
				stats.add(&compactEvent{start: e.Start.UnixNano(), duration: int64(e.Duration), bytes: e.Bytes, failed: e.Failed})
			}
		}
		totals := &stats.totals
		if totals.Count == 0 {
			continue
		}
		fmt.Fprintf(b, "  %-13s %8d %10s %10s %10s %10s %10s\n", kind, totals.Count, formatBytes(totals.Bytes), formatDuration(totals.Time),
			formatDuration(RoundUp(totals.Histogram.Quantile(0.5))), formatDuration(RoundUp(totals.Histogram.Quantile(0.99))),
			formatDuration(totals.Longest))
	}
}

// longestShown is the number of operations that writeLongestAndFailed lists as the longest.
const longestShown = 5

// writeLongestAndFailed lists the longest single-call operations, and then all failed operations.
func writeLongestAndFailed(b *strings.Builder, events []Event) {
	single := slices.DeleteFunc(slices.Clone(events), func(e Event) bool { return !e.Kind.IsSingleCall() })
	slices.SortStableFunc(single, func(a, b Event) int { return cmp.Compare(b.Duration, a.Duration) })
	b.WriteString("  longest:\n")
	for _, e := range single[:min(longestShown, len(single))] {
		writeEvent(b, e)
	}
	wroteHeading := false
	for _, e := range events {
		if e.Failed && !wroteHeading {
			b.WriteString("  failed:\n")
			wroteHeading = true
		}
		if e.Failed {
			writeEvent(b, e)
		}
	}
}

func writeEvent(b *strings.Builder, e Event) {
	fmt.Fprintf(b, "    %s %10s %10s  %-13s %s\n", formatTime(e.Start), formatDuration(e.Duration), formatBytes(e.Bytes),
		e.Kind, sanitize(e.File))
}

// formatTime formats t in UTC with millisecond precision.
func formatTime(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05.000Z") }

// formatDuration formats d with three significant digits.
func formatDuration(d time.Duration) string {
	for _, unit := range []time.Duration{time.Second, time.Millisecond, time.Microsecond} {
		if d >= unit {
			return formatThreeDigits(float64(d)/float64(unit)) +
				map[time.Duration]string{time.Second: " s", time.Millisecond: " ms", time.Microsecond: " µs"}[unit]
		}
	}
	return fmt.Sprintf("%d ns", int64(d))
}

// formatBytes formats a size in bytes with three significant digits.
func formatBytes(n int64) string {
	units := []string{" GiB", " MiB", " KiB"}
	for i, unit := range []int64{1 << 30, 1 << 20, 1 << 10} {
		if n >= unit {
			return formatThreeDigits(float64(n)/float64(unit)) + units[i]
		}
	}
	return fmt.Sprintf("%d B", n)
}

func formatThreeDigits(value float64) string {
	switch {
	case value >= 100:
		return fmt.Sprintf("%.0f", value)
	case value >= 10:
		return fmt.Sprintf("%.1f", value)
	default:
		return fmt.Sprintf("%.2f", value)
	}
}

// sanitize replaces unprintable characters, so that strings from an untrusted file cannot send
// escape sequences to the terminal.
func sanitize(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return '?'
	}, s)
}
