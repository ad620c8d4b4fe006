// Package wiretime converts durations to and from the time spans of the wire protocol, such as
// "1.02:03:04.5" for one day, two hours, three minutes and 4.5 seconds.
package wiretime

import (
	"encoding/json"
	"fmt"
	"regexp"
	"time"
)

// Span is a duration that is encoded in JSON as a time span.
type Span time.Duration

// Max is the longest duration that the server supports. A longer time span is decoded as Max.
const Max = 36_500 * 24 * time.Hour

// spanPattern matches a time span. Its groups are the days (optional), hours, minutes and seconds.
var spanPattern = regexp.MustCompile(`^(?:(\d+)\.)?(\d+):(\d+):(\d+(?:\.\d+)?)$`)

func (d Span) MarshalJSON() ([]byte, error) {
	if d < 0 { // keep the sign, so that the server rejects the duration
		return json.Marshal("-" + Format(-time.Duration(d)))
	}
	return json.Marshal(Format(time.Duration(d)))
}

// UnmarshalJSON decodes a time span, and leaves d unchanged for null or an empty string.
// time.ParseDuration has no unit for days, so they are parsed as hours and then multiplied by 24.
func (d *Span) UnmarshalJSON(text []byte) error {
	var s string
	if err := json.Unmarshal(text, &s); err != nil || s == "" {
		return err
	}
	m := spanPattern.FindStringSubmatch(s)
	if m == nil {
		return fmt.Errorf("%q is not a time span", s)
	}
	daysAsHours, err := time.ParseDuration("0" + m[1] + "h")
	if err != nil {
		return err
	}
	rest, err := time.ParseDuration(m[2] + "h" + m[3] + "m" + m[4] + "s")
	*d = Span(min(24*min(daysAsHours, Max/24)+min(rest, Max), Max))
	return err
}

// Format formats d as a time span of the wire protocol: days.hh:mm:ss.fffffff.
func Format(d time.Duration) string {
	return fmt.Sprintf("%d.%02d:%02d:%02d.%07d", d/(24*time.Hour), d/time.Hour%24, d/time.Minute%60, d/time.Second%60, d%time.Second/100)
}
