package samples

import (
	"testing"
	"time"
)

// A full window has 61 samples: five minutes at an Interval of five seconds, including both ends.
func TestWindow_BoundsRunsAndSamples(t *testing.T) {
	begin := time.Unix(1e9, 0)
	check := func(step time.Duration, value func(i int) int, wantRuns, wantSamples int) {
		t.Helper()
		var window Window[int]
		for i := range 1000 {
			window.Add(begin.Add(time.Duration(i)*step), value(i))
		}
		list := window.Samples()
		if len(window.runs) != wantRuns || len(list) != wantSamples {
			t.Fatalf("sampling every %v: got %d runs and %d samples, want %d and %d", step, len(window.runs), len(list), wantRuns, wantSamples)
		}
		for age := range len(list) {
			i := 999 - age
			if got := list[len(list)-1-age]; got.Value != value(i) || !got.At.Equal(begin.Add(time.Duration(i)*step)) {
				t.Fatalf("sampling every %v: sample %d = %v, want the time and value that were added", step, i, got)
			}
		}
	}
	idle, busy := func(int) int { return 7 }, func(i int) int { return i }
	check(Interval, idle, 1, 61)
	check(Interval, busy, 61, 61)
	check(Interval, func(i int) int { return i / 50 }, 2, 61)
	check(time.Minute, idle, 6, 6) // missed samples are not interpolated
	check(0, busy, 61, 61)         // a stopped clock
}
