package iometrics

import (
	"math/bits"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/measure"
)

// Totals holds the statistics of one kind of operation since the environment was opened. Count is
// the number of completed operations, including the Failed ones. Time is the sum of their
// durations, and Longest is the maximum.
type Totals struct {
	Kind          Kind
	Count, Failed uint64
	Slow          uint64 // number of slow operations, including running ones that a Watch.Poll has found to be slow
	Bytes         int64
	Time, Longest time.Duration
	Histogram     measure.Distribution
}

// RoundUp returns the smallest power of two microseconds that exceeds d, or 0 if d is 0. Reports of
// I/O show the bounds of buckets and quantiles at this resolution.
func RoundUp(d time.Duration) time.Duration {
	if d == 0 {
		return 0
	}
	return time.Microsecond << bits.Len64(uint64(d/time.Microsecond))
}

// Minute holds the statistics of the operations of one kind that ended during one minute. The
// fields have the same meaning as in Totals.
type Minute struct {
	Kind          Kind
	Start         time.Time // start of the minute, UTC
	Count         uint64
	Bytes         int64
	Time, Longest time.Duration
}

// kindStats holds the statistics of one kind of operation. It is guarded by Recorder.mu.
type kindStats struct {
	totals Totals
	// minutes has the last MinutesMax minutes with events, in the order of their first events. It
	// grows on demand, because most kinds are rare and most environments are idle.
	minutes []minuteStats
}

// minuteStats is a compact form of Minute. unixMinute is the start of the minute, in minutes since 1970.
// The fields time and longest are in nanoseconds.
type minuteStats struct {
	unixMinute    int64
	count         uint64
	bytes         int64
	time, longest int64
}

func (k *kindStats) add(e *compactEvent) {
	t := &k.totals
	t.Count++
	t.Bytes += e.bytes
	t.Time += time.Duration(e.duration)
	t.Longest = max(t.Longest, time.Duration(e.duration))
	t.Histogram.Observe(time.Duration(e.duration))
	if e.failed {
		t.Failed++
	}
	m := k.minute((e.start + e.duration) / int64(time.Minute))
	m.count++
	m.bytes += e.bytes
	m.time += e.duration
	m.longest = max(m.longest, e.duration)
}

// minute returns the statistics of a minute, which it adds if necessary.
func (k *kindStats) minute(unixMinute int64) *minuteStats {
	if m := k.findMinute(unixMinute); m != nil {
		return m
	}
	if len(k.minutes) == MinutesMax {
		k.minutes = slices.Delete(k.minutes, 0, 1)
	}
	k.minutes = append(k.minutes, minuteStats{unixMinute: unixMinute})
	return &k.minutes[len(k.minutes)-1]
}

// findMinute returns the statistics of a minute, or nil. It tries the newest first.
func (k *kindStats) findMinute(unixMinute int64) *minuteStats {
	for i := len(k.minutes) - 1; i >= 0; i-- {
		if k.minutes[i].unixMinute == unixMinute {
			return &k.minutes[i]
		}
	}
	return nil
}

// Totals returns the statistics of every kind that has a completed or a hanging operation, in the
// order of Kinds. Each element is consistent in itself, but different elements may be read at
// different times.
func (r *Recorder) Totals() []Totals {
	list := make([]Totals, 0, kindEnd)
	for _, kind := range Kinds() {
		r.mu.Lock()
		t := r.stats[kind].totals
		r.mu.Unlock()
		if t.Count+t.Slow > 0 {
			t.Kind = kind
			list = append(list, t)
		}
	}
	return list
}

// Minutes returns the statistics of the last MinutesMax minutes, ordered by kind and then by time.
// Minutes without events are omitted.
func (r *Recorder) Minutes() []Minute {
	last := r.now().UnixNano() / int64(time.Minute)
	var list []Minute
	for _, kind := range Kinds() {
		for unixMinute := last - MinutesMax + 1; unixMinute <= last; unixMinute++ {
			if m, ok := r.loadMinute(kind, unixMinute); ok {
				list = append(list, Minute{
					Kind: kind, Start: time.Unix(60*unixMinute, 0).UTC(), Count: m.count, Bytes: m.bytes,
					Time: time.Duration(m.time), Longest: time.Duration(m.longest),
				})
			}
		}
	}
	return list
}

// loadMinute returns a copy of one minute's statistics, or false if that minute had no events.
func (r *Recorder) loadMinute(kind Kind, unixMinute int64) (minuteStats, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if m := r.stats[kind].findMinute(unixMinute); m != nil {
		return *m, true
	}
	return minuteStats{}, false
}
