package timespan_test

import (
	"math"
	"math/big"
	"regexp"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/timespan"
)

const (
	day = 24 * time.Hour
	// invalid is the expected result for a text that a parser must reject; see orInvalid.
	invalid = time.Duration(-1)
)

// parseCases lists texts with the expected results of Parse, ParseClock and ParseStored.
//
// 213503.23:34:35 is just over 2^64 nanoseconds, so it would wrap around to about a second, and
// -213503 days would wrap around to a positive duration. 10675199.02:48:05.4775807 is the largest
// time span of .NET. In 36500.876000:52560000:3153600000, each of the four parts equals Max.
var parseCases = []struct {
	text                 string
	parse, clock, stored time.Duration
}{
	{"00:00:00", 0, 0, 0},
	{"1:02:03", 3723 * time.Second, 3723 * time.Second, 3723 * time.Second},
	{"14.00:00:00", 14 * day, 14 * day, 14 * day},
	{"00:00:00.0000001", 100, 100, 100},
	{"00:00:00.1234567899", 123456789, 123456789, 123456789},
	{"48:00:00", 2 * day, invalid, 2 * day},
	{"0:0:90", 90 * time.Second, invalid, 90 * time.Second},
	{"213503.23:34:35", timespan.Max, timespan.Max, timespan.Max},
	{"365000.00:00:00", timespan.Max, timespan.Max, timespan.Max},
	{"10675199.02:48:05.4775807", timespan.Max, timespan.Max, timespan.Max},
	{"99999999999999999999999.00:00:00", timespan.Max, timespan.Max, timespan.Max},
	{"36500.876000:52560000:3153600000", timespan.Max, invalid, timespan.Max},
	{"1.-5:00:00", invalid, invalid, 19 * time.Hour},
	{"+1:00:00", invalid, invalid, time.Hour},
	{"00:00:1e3", invalid, invalid, 1000 * time.Second},
	{"00:00:.5", invalid, invalid, 500 * time.Millisecond},
	{"00:00:Inf", invalid, invalid, timespan.Max},
	{"-213503.00:00:00", invalid, invalid, timespan.Max},
	{"00:00:NaN", invalid, invalid, invalid},
	{"-01:00:00", invalid, invalid, invalid},
	{".1:00:00", invalid, invalid, invalid},
	{"1:00", invalid, invalid, invalid},
	{"1:00:00:00", invalid, invalid, invalid},
	{"", invalid, invalid, invalid},
}

func orInvalid(d time.Duration, ok bool) time.Duration {
	if !ok {
		return invalid
	}
	return d
}

func TestParse(t *testing.T) {
	for _, c := range parseCases {
		if got := orInvalid(timespan.Parse(c.text)); got != c.parse {
			t.Errorf("Parse(%q) = %v, want %v", c.text, got, c.parse)
		}
		if got := orInvalid(timespan.ParseClock(c.text)); got != c.clock {
			t.Errorf("ParseClock(%q) = %v, want %v", c.text, got, c.clock)
		}
		if got := orInvalid(timespan.ParseStored(c.text)); got != c.stored {
			t.Errorf("ParseStored(%q) = %v, want %v", c.text, got, c.stored)
		}
	}
}

func TestFromUnits_Saturates(t *testing.T) {
	for n, want := range map[int64]time.Duration{
		-3: -3 * day, 36_500: timespan.Max, 213_504: timespan.Max,
		math.MaxInt64: timespan.Max, math.MinInt64: -timespan.Max,
	} {
		if got := timespan.FromUnits(n, day); got != want {
			t.Errorf("FromUnits(%d, day) = %v, want %v", n, got, want)
		}
	}
}

// FuzzParse compares the parser with a model that has unbounded numbers.
func FuzzParse(f *testing.F) {
	for _, c := range parseCases {
		f.Add(c.text)
	}
	pattern := regexp.MustCompile(`^(?:(\d+)\.)?(\d+):(\d+):(\d+)(?:\.(\d{1,9})\d*)?$`)
	f.Fuzz(func(t *testing.T, text string) {
		want := invalid
		if m := pattern.FindStringSubmatch(text); m != nil {
			m[5] = (m[5] + "000000000")[:9]
			sum := new(big.Int)
			for i, unit := range []time.Duration{day, time.Hour, time.Minute, time.Second, 1} {
				n, _ := new(big.Int).SetString("0"+m[i+1], 10)
				sum.Add(sum, n.Mul(n, big.NewInt(int64(unit))))
			}
			want = timespan.Max
			if sum.IsInt64() {
				want = min(want, time.Duration(sum.Int64()))
			}
		}
		if got := orInvalid(timespan.Parse(text)); got != want {
			t.Fatalf("Parse(%q) = %v, want %v", text, got, want)
		}
		if got, ok := timespan.ParseClock(text); ok && got != want {
			t.Errorf("ParseClock(%q) = %v, want %v", text, got, want)
		}
		if got, _ := timespan.ParseStored(text); got < 0 || got > timespan.Max || want != invalid && got != want {
			t.Errorf("ParseStored(%q) = %v, want a value from 0 to Max that equals the result of Parse, %v, if that is valid", text, got, want)
		}
		if got, _ := timespan.ParseClock(timespan.Format(want)); got != max(want, 0).Truncate(100) {
			t.Errorf("Format(%v) = %q, which parses as %v; want the original value, truncated to ticks", want, timespan.Format(want), got)
		}
	})
}
