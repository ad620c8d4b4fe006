package timespan_test

import (
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/timespan"
)

func TestSpan_DropsFractionInJSONRoundTrip(t *testing.T) {
	var span timespan.Span
	if err := json.Unmarshal([]byte(`"2.03:04:05.678"`), &span); err != nil {
		t.Fatal(err)
	}
	const want = `"2.03:04:05"`
	if got, err := json.Marshal(span); err != nil || string(got) != want {
		t.Errorf("got %s, %v, want %s", got, err, want)
	}
}

func TestSpan_RejectsInvalidJSON(t *testing.T) {
	for _, text := range []string{`"30d"`, `"24:00:00"`, `30`, `{}`} {
		err := json.Unmarshal([]byte(text), new(timespan.Span))
		if _, ok := errors.AsType[*timespan.SyntaxError](err); !ok {
			t.Errorf("%s: got %v, want a *SyntaxError", text, err)
		}
	}
}

func TestFormatFull_WritesAllParts(t *testing.T) {
	for d, want := range map[time.Duration]string{
		time.Second:                     "0.00:00:01.0000000",
		49*time.Hour + time.Millisecond: "2.01:00:00.0010000",
	} {
		if got := timespan.FormatFull(d); got != want {
			t.Errorf("FormatFull(%v) = %q, want %q", d, got, want)
		}
	}
}
