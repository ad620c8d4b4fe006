package timeseries

import (
	"encoding/json"
	"time"

	"github.com/rookerydb/rookery/internal/base/timespan"
)

// Interval is how often something is done, to 100 ns. JSON has it as clients write it, "1.02:03:04.5000000" with days and
// fractions where there are any; 0 is null, the
// default. It is not negative.
type Interval time.Duration

func (i Interval) String() string { return timespan.Format(time.Duration(i)) }

// MarshalJSON writes i, 0 as null.
func (i Interval) MarshalJSON() ([]byte, error) {
	if i == 0 {
		return []byte("null"), nil
	}
	return json.Marshal(i.String())
}

// UnmarshalJSON reads what MarshalJSON writes. The error is an *InvalidError.
func (i *Interval) UnmarshalJSON(data []byte) error {
	if string(data) == "null" {
		*i = 0
		return nil
	}
	var text string
	if err := json.Unmarshal(data, &text); err != nil {
		return invalidf("an interval is a text like \"00:30:00\", not %s", data)
	}
	parsed, ok := timespan.ParseClock(text)
	if !ok {
		return invalidf("interval %q: it is written as hours:minutes:seconds, days before it with a point", text)
	}
	*i = Interval(parsed)
	return nil
}
