package samples

import (
	"testing"
	"time"
)

func TestWindow_StaysSmall(t *testing.T) {
	begin := time.Unix(1e9, 0)
	f := func(step time.Duration, value func(i int) int, wantRuns, wantSamples int) {
		t.Helper()
		var r Window[int]
		for i := range 1000 {
			r.Add(begin.Add(time.Duration(i)*step), value(i))
		}
		list := r.Samples()
		if len(r.runs) != wantRuns || len(list) != wantSamples {
			t.Fatalf("sampling every %v: got %d runs and %d samples, want %d and %d", step, len(r.runs), len(list), wantRuns, wantSamples)
		}
		for back := range len(list) {
			i := 999 - back
			if got := list[len(list)-1-back]; got.Value != value(i) || !got.At.Equal(begin.Add(time.Duration(i)*step)) {
				t.Fatalf("sampling every %v: sample %d = %v, want the time and value that were added", step, i, got)
			}
		}
	}
	idle, busy := func(int) int { return 7 }, func(i int) int { return i }
	f(Interval, idle, 1, 61)
	f(Interval, busy, 61, 61)
	f(Interval, func(i int) int { return i / 50 }, 2, 61)
	f(time.Minute, idle, 6, 6) // missed samples are not interpolated
	f(0, busy, 61, 61)         // a stopped clock
}
