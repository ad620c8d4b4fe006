package cli

import (
	"encoding/json"
	"strconv"
	"strings"
	"time"
)

// TimeFlag is a flag value that takes a time, or a duration that counts back from now.
type TimeFlag struct{ time.Time }

// TimeFlagHelp describes the syntax of a [TimeFlag] in help texts.
const TimeFlagHelp = `such as "2030-05-01 14:30", or 2h for two hours ago`

// Type returns the name of the value in help texts.
func (f *TimeFlag) Type() string { return "time" }

// Set parses text with ParseTime.
func (f *TimeFlag) Set(text string) (err error) {
	if f.Time, err = ParseTime(text, time.Now()); err != nil {
		return Usagef("expected a time %s", TimeFlagHelp)
	}
	return nil
}

// String returns the time in the format of the API, or "" if the flag is not set.
func (f *TimeFlag) String() string {
	if f.IsZero() {
		return ""
	}
	return f.UTC().Format("2006-01-02T15:04:05.0000000Z")
}

// MarshalJSON encodes the time in the format of the API, or as null if the flag is not set.
func (f *TimeFlag) MarshalJSON() ([]byte, error) {
	if f.IsZero() {
		return []byte("null"), nil
	}
	return json.Marshal(f.String())
}

// DurationFlag is a flag value for a duration that also accepts days, such as 30d.
type DurationFlag time.Duration

// Type returns the name of the value in help texts.
func (d *DurationFlag) Type() string { return "duration" }

func (d *DurationFlag) String() string {
	if *d == 0 {
		return "0"
	}
	return time.Duration(*d).String()
}

// Set parses a Go duration, or a number of days such as "30d".
func (d *DurationFlag) Set(text string) error {
	value, err := time.ParseDuration(text)
	if count, inDays := strings.CutSuffix(text, "d"); inDays {
		var n uint64
		n, err = strconv.ParseUint(count, 10, 16)
		value = time.Duration(n) * 24 * time.Hour
	}
	if err != nil || value < 0 {
		return Usagef("expected a duration such as 30d or 12h")
	}
	*d = DurationFlag(value)
	return nil
}

// MarshalJSON encodes d in the API's format for durations (see [FormatTimeSpan]), or as null if d
// is 0.
func (d DurationFlag) MarshalJSON() ([]byte, error) {
	if d == 0 {
		return []byte("null"), nil
	}
	return json.Marshal(FormatTimeSpan(time.Duration(d)))
}

// ParseTime parses an absolute time, or a duration that counts back from now. A time without a zone
// is in the location of now. The error message assumes that text is the value of the flag --time.
func ParseTime(text string, now time.Time) (time.Time, error) {
	var ago DurationFlag
	if ago.Set(text) == nil {
		return now.Add(-time.Duration(ago)), nil
	}
	normalized := strings.ToUpper(strings.Replace(strings.TrimSpace(text), " ", "T", 1))
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05", "2006-01-02T15:04Z07:00", "2006-01-02T15:04", time.DateOnly} {
		if t, err := time.ParseInLocation(layout, normalized, now.Location()); err == nil {
			return t, nil
		}
	}
	return time.Time{}, Usagef(`--time %q is not a time: expected one such as "2030-05-01 14:29:30", 2030-05-01T12:29:30Z, or 90m`, text)
}
