package ticks_test

import (
	"math"
	"testing"

	"github.com/rookerydb/rookery/internal/base/ticks"
)

func TestParse(t *testing.T) {
	for text, want := range map[string]int64{
		"00:00:00.5":                 5_000_000,
		"1.02:03:04":                 93_784 * ticks.PerSecond,
		"10675199.02:48:05.4775807":  math.MaxInt64,
		"-10675199.02:48:05.4775808": math.MinInt64,
	} {
		if got, ok := ticks.Parse(text); !ok || got != want {
			t.Errorf("Parse(%q) = %d, %t, want %d", text, got, ok, want)
		}
	}
	for _, text := range []string{"", "24:00:00", "00:00:00.", "00:11:22:33", "10675199.02:48:05.4775808", "99999999.00:00:00"} {
		if got, ok := ticks.Parse(text); ok {
			t.Errorf("Parse(%q) = %d, want a failure", text, got)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("-1.02:03:04.5", int64(math.MinInt64))
	f.Fuzz(func(t *testing.T, text string, n int64) {
		ticks.Parse(text)
		if got, ok := ticks.Parse(ticks.Append(nil, n)); !ok || got != n {
			t.Errorf("Parse(Append(%d)) = %d, %t", n, got, ok)
		}
	})
}
