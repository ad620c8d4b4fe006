package timespan

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Span is a duration that is encoded in JSON as a string of the form [days.]hh:mm:ss. Fractions of
// a second are dropped.
type Span time.Duration

// SyntaxError reports text that is not a valid Span.
type SyntaxError struct{ Text string }

func (e *SyntaxError) Kind() fault.Kind { return fault.Invalid }

func (e *SyntaxError) Error() string {
	return fmt.Sprintf(`%.40q is not a time span: write [days.]hh:mm:ss, such as "30.00:00:00" for 30 days`, e.Text)
}

// ParseSpan reads text as ParseClock does, and truncates the result to seconds. The error is a
// *SyntaxError.
func ParseSpan(text string) (Span, error) {
	d, ok := ParseClock(text)
	if !ok {
		return 0, &SyntaxError{Text: text}
	}
	return Span(d.Truncate(time.Second)), nil
}

// Duration returns the span as a time.Duration, or zero if s is nil.
func (s *Span) Duration() time.Duration {
	if s == nil {
		return 0
	}
	return time.Duration(*s)
}

func (s Span) String() string { return Format(time.Duration(s).Truncate(time.Second)) }

func (s Span) MarshalJSON() ([]byte, error) { return json.Marshal(s.String()) }

func (s *Span) UnmarshalJSON(data []byte) (err error) {
	var text string
	if json.Unmarshal(data, &text) != nil {
		text = string(data) // Let the error quote a value that is not a string.
	}
	*s, err = ParseSpan(text)
	return err
}
