package cli

import (
	"testing"
	"time"
)

// The map goes from the input to the expected time in UTC, or to "" if the input must be rejected.
func TestParseTime_AcceptsAbsoluteAndRelativeTimes(t *testing.T) {
	now := time.Date(2030, 5, 1, 15, 0, 0, 0, time.FixedZone("", 2*3600))
	for text, want := range map[string]string{
		"2030-05-01 14:29:30": "2030-05-01T12:29:30Z", "2030-05-01t14:29:30.25z": "2030-05-01T14:29:30.25Z", "2030-05-01 14:29": "2030-05-01T12:29:00Z",
		"2030-05-01": "2030-04-30T22:00:00Z", "90m": "2030-05-01T11:30:00Z", "2d": "2030-04-29T13:00:00Z", "05/01/2030": "", "-1h": "",
	} {
		got, err := ParseTime(text, now)
		if (err != nil) != (want == "") || err == nil && got.UTC().Format(time.RFC3339Nano) != want {
			t.Errorf("ParseTime(%q) = %v, %v, want %q", text, got, err, want)
		}
	}
}
