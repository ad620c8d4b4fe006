package definition

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"time"
)

// Span is a duration as clients write it: [days.]hh:mm:ss. Fractions of a second are dropped.
type Span time.Duration

const (
	day = 24 * time.Hour
	// spanDaysMax is a hundred years, so that sums of spans still fit a time.Duration.
	spanDaysMax = 36_500
)

var spanForm = regexp.MustCompile(`^(?:(\d{1,8})\.)?([01]?\d|2[0-3]):([0-5]\d):([0-5]\d)(?:\.\d{1,9})?$`)

// ParseSpan reads a span. A longer one than a hundred years, such as the largest of .NET, is that long. The error is an *InvalidError.
func ParseSpan(text string) (Span, error) {
	parts := spanForm.FindStringSubmatch(text)
	if parts == nil {
		return 0, invalid(`%.40q is not a time span: write [days.]hh:mm:ss, such as "30.00:00:00" for 30 days`, text)
	}
	var sum time.Duration
	for i, unit := range []time.Duration{day, time.Hour, time.Minute, time.Second} {
		n, _ := strconv.Atoi(parts[1+i]) // digits, or no days
		sum += time.Duration(min(n, spanDaysMax)) * unit
	}
	return Span(sum), nil
}

// Duration is 0 for nil.
func (s *Span) Duration() time.Duration {
	if s == nil {
		return 0
	}
	return time.Duration(*s)
}

func (s Span) String() string {
	d := max(0, time.Duration(s))
	clock := fmt.Sprintf("%02d:%02d:%02d", d%day/time.Hour, d%time.Hour/time.Minute, d%time.Minute/time.Second)
	if d < day {
		return clock
	}
	return fmt.Sprintf("%d.%s", d/day, clock)
}

func (s Span) MarshalJSON() ([]byte, error) { return json.Marshal(s.String()) }

func (s *Span) UnmarshalJSON(data []byte) (err error) {
	var text string
	if json.Unmarshal(data, &text) != nil {
		text = string(data)
	}
	*s, err = ParseSpan(text)
	return err
}
