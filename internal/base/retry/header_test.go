package retry_test

import (
	"math"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
)

func TestParseAfterHeader_AcceptsSecondsAndDates(t *testing.T) {
	now := time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC)
	for value, want := range map[string]time.Duration{
		"7": 7 * time.Second, "18446744073709551615": math.MaxInt32 * time.Second, "-1": 0, "soon": 0, "": 0,
		"Wed, 02 Jan 2030 12:01:00 GMT": time.Minute, "Wed, 02 Jan 2030 11:00:00 GMT": 0,
	} {
		if got := retry.ParseAfterHeader(value, now); got != want {
			t.Errorf("ParseAfterHeader(%q) = %v, want %v", value, got, want)
		}
	}
}
