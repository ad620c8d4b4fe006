package timestamp_test

import (
	"regexp"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/timestamp"
)

const layout = "2006-01-02T15:04:05.0000000Z"

func TestAppend_MatchesTimeFormat(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const year1, year9999 = -62135596800, 253402300799
		at := time.Unix(rapid.Int64Range(year1, year9999).Draw(t, "seconds"), rapid.Int64Range(0, 999999999).Draw(t, "ns"))
		if got, want := string(timestamp.Append(nil, at)), at.UTC().Format(layout); got != want || len(got) != timestamp.TextBytes {
			t.Fatalf("got %s, want %s", got, want)
		}
	})
}

// The arguments of check are a text and the expected results of Parse and of ParseDate, in
// canonical form. "" means that the function must fail.
func TestParse(t *testing.T) {
	check := func(text, want, wantDate string) {
		t.Helper()
		format := func(at time.Time, err error) string {
			if err != nil {
				if !at.IsZero() {
					t.Errorf("%q: got %v together with an error, want the zero time", text, at)
				}
				return ""
			}
			return string(timestamp.Append(nil, at))
		}
		if got := format(timestamp.Parse(text)); got != want {
			t.Errorf("Parse(%q) = %q, want %q", text, got, want)
		}
		if got := format(timestamp.ParseDate(text)); got != wantDate {
			t.Errorf("ParseDate(%q) = %q, want %q", text, got, wantDate)
		}
	}
	check("2024-03-08T10:20:30.1234567Z", "2024-03-08T10:20:30.1234567Z", "2024-03-08T10:20:30.1234567Z")
	check("2024-03-08T10:20:30Z", "2024-03-08T10:20:30.0000000Z", "2024-03-08T10:20:30.0000000Z")
	check("2024-03-08T10:20:30.5", "2024-03-08T10:20:30.5000000Z", "2024-03-08T10:20:30.5000000Z")
	check("2024-03-08T10:20:30", "2024-03-08T10:20:30.0000000Z", "2024-03-08T10:20:30.0000000Z")
	check("2024-03-08T00:20:30.123456789+02:00", "2024-03-07T22:20:30.1234567Z", "2024-03-07T22:20:30.1234567Z")
	check("2024-03-08", "", "2024-03-08T00:00:00.0000000Z")
	for _, invalid := range []string{"", "2024-02-30", "2024-03-08T10:20", "2024-03-08 10:20:30", "2024-03-08T25:20:30Z", "soon"} {
		check(invalid, "", "")
	}
}

func TestAppendCanonical_MatchesReference(t *testing.T) {
	check := func(t rapid.TB, text string) {
		t.Helper()
		want, wantOK := referenceCanonical(text)
		got, ok := timestamp.AppendCanonical([]byte("before "), []byte(text))
		if string(got) != "before "+want || ok != wantOK {
			t.Fatalf("%q: got %q, %v, want %q, %v", text, got, ok, want, wantOK)
		}
	}
	for _, text := range []string{
		"2024-03-08T10:20:30", "2024-03-08t10:20:30z", "2024-02-29T23:59:59.12345678-01:00", "2023-02-29T00:00:00Z", "0000-01-01T00:00:00+01:00",
		"9999-12-31T23:59:59-00:01", "1900-02-29T00:00:00", "2000-02-29T00:00:00", "2024-03-08T10:20:30.", "2024-03-08T10:20:30Z\n", "2024-03-08T10:20:60",
	} {
		check(t, text)
	}
	pieces := []*rapid.Generator[string]{
		rapid.StringMatching(`[0-9]{4}-(0[0-9]|1[0-3])-[0-3][0-9]`), rapid.SampledFrom([]string{"T", "t", " ", ""}),
		rapid.StringMatching(`[0-2][0-9]:[0-6][0-9]:[0-6][0-9]`), rapid.StringMatching(`(\.[0-9]{0,9})?`),
		rapid.StringMatching(`(Z|z|x|[+-][0-2][0-9]:[0-6][0-9])?`),
	}
	rapid.Check(t, func(t *rapid.T) {
		text := ""
		for _, p := range pieces {
			text += p.Draw(t, "piece")
		}
		check(t, text)
	})
}

// timestampPattern matches a date and a time. Its groups are the date, the time, the fraction and
// the offset.
var timestampPattern = regexp.MustCompile(`^(\d{4}-\d\d-\d\d)[Tt](\d\d:\d\d:\d\d)(?:\.(\d+))?([Zz]|[+-](?:[01]\d|2[0-3]):[0-5]\d)?$`)

// referenceCanonical is a simple reference implementation of AppendCanonical.
func referenceCanonical(text string) (string, bool) {
	parts := timestampPattern.FindStringSubmatch(text)
	if parts == nil {
		return "", false
	}
	date, clock, fraction, offset := parts[1], parts[2], parts[3], parts[4]
	if offset == "" || offset == "z" {
		offset = "Z"
	}
	at, err := time.Parse(time.RFC3339, date+"T"+clock+offset)
	if err != nil || at.UTC().Year() < 0 || at.UTC().Year() > 9999 { // for example, February 30
		return "", false
	}
	return at.UTC().Format("2006-01-02T15:04:05.") + (fraction + "0000000")[:7] + "Z", true
}
