package timeseries

import (
	"encoding/json"
	"time"

	"github.com/rookerydb/rookery/internal/base/timespan"
)

// Interval is a non-negative duration, with a precision of 100 ns. It is the type of
// Configuration.PolicyCheckFrequency. In JSON it has the clients' time span format, such as
// "1.02:03:04.5000000", where days and fractions appear only if they are not zero. 0 means that the
// interval is not set, and is encoded as null.
type Interval time.Duration

func (i Interval) String() string { return timespan.Format(time.Duration(i)) }

// MarshalJSON encodes i as a time span, or as null if it is 0.
func (i Interval) MarshalJSON() ([]byte, error) {
	if i == 0 {
		return []byte("null"), nil
	}
	return json.Marshal(i.String())
}

// UnmarshalJSON decodes the output of MarshalJSON. It reduces a time span above timespan.Max to
// that limit. The error is an *InvalidError.
func (i *Interval) UnmarshalJSON(data []byte) error {
	if string(data) == "null" {
		*i = 0
		return nil
	}
	var text string
	if err := json.Unmarshal(data, &text); err != nil {
		return invalidf("an interval must be a string such as \"00:30:00\", not %.100s", data)
	}
	parsed, ok := timespan.ParseClock(text)
	if !ok {
		return invalidf("interval %.100q: expected [days.]hours:minutes:seconds", text)
	}
	*i = Interval(parsed)
	return nil
}
