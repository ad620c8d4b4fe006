package retry

import (
	"math"
	"net/http"
	"strconv"
	"time"
)

// ParseAfterHeader returns the delay that the value of a Retry-After header requests, as seconds or
// as a date (RFC 9110, section 10.2.3). It returns 0 for any other value. The delay can be many
// years, so the caller should limit it.
func ParseAfterHeader(value string, now time.Time) time.Duration {
	if seconds, err := strconv.ParseUint(value, 10, 64); err == nil {
		return time.Duration(min(seconds, math.MaxInt32)) * time.Second
	}
	if at, err := http.ParseTime(value); err == nil {
		return max(at.Sub(now), 0)
	}
	return 0
}
