package definition

import (
	"encoding/json"
	"time"

	"github.com/rookerydb/rookery/internal/base/timespan"
)

// Span is a duration as clients write it: [days.]hh:mm:ss. Fractions of a second are dropped.
type Span time.Duration

const day = 24 * time.Hour

// ParseSpan reads a span. A longer one than a hundred years, such as the largest of .NET, is that long. The error is an *InvalidError.
func ParseSpan(text string) (Span, error) {
	d, ok := timespan.ParseClock(text)
	if !ok {
		return 0, invalid(`%.40q is not a time span: write [days.]hh:mm:ss, such as "30.00:00:00" for 30 days`, text)
	}
	return Span(d.Truncate(time.Second)), nil
}

// Duration is 0 for nil.
func (s *Span) Duration() time.Duration {
	if s == nil {
		return 0
	}
	return time.Duration(*s)
}

func (s Span) String() string { return timespan.Format(time.Duration(s).Truncate(time.Second)) }

func (s Span) MarshalJSON() ([]byte, error) { return json.Marshal(s.String()) }

func (s *Span) UnmarshalJSON(data []byte) (err error) {
	var text string
	if json.Unmarshal(data, &text) != nil {
		text = string(data)
	}
	*s, err = ParseSpan(text)
	return err
}
