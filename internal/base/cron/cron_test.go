package cron

import (
	"errors"
	"strings"
	"testing"
	"time"
	"unicode/utf8"
)

func mustParse(t *testing.T, text, zoneName string) (Schedule, *time.Location) {
	t.Helper()
	s, err := Parse(text)
	zone, zoneErr := LoadZone(zoneName)
	if err := errors.Join(err, zoneErr); err != nil {
		t.Fatal(err)
	}
	return s, zone
}

// The arguments of wantRuns are an expression, a time zone ("" for UTC), a start time, and the runs
// that must follow it.
func TestNext_MatchesFieldsAndHandlesZoneChanges(t *testing.T) {
	const layout = "2006-01-02T15:04Z07"
	wantRuns := func(text, zoneName, from, want string) {
		t.Helper()
		s, zone := mustParse(t, text, zoneName)
		runTime, err := time.Parse(layout, from)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for range strings.FieldsSeq(want) {
			runTime = s.Next(runTime, zone)
			got = append(got, runTime.In(zone).Format(layout))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q in %s after %s:\n got %s\nwant %s", text, zoneName, from, strings.Join(got, " "), want)
		}
	}
	wantRuns("0 2 * * *", "", "2030-01-01T02:00Z", "2030-01-02T02:00Z 2030-01-03T02:00Z")
	wantRuns(" 5/20,7\t1-3/2 * * ? ", "", "2030-01-01T01:06Z", "2030-01-01T01:07Z 2030-01-01T01:25Z 2030-01-01T01:45Z 2030-01-01T03:05Z")
	wantRuns("@Weekly", "", "2030-01-01T00:00Z", "2030-01-06T00:00Z")
	wantRuns("0 0 * jan SAT-sun", "", "2030-01-26T00:00Z", "2030-01-27T00:00Z 2031-01-04T00:00Z")
	// "0 0 13 * 5" matches the 13th and also every Friday. "0 0 */2 * 5" matches only the Fridays
	// with an odd date, because its day of month begins with "*" (see Schedule.eitherDay).
	wantRuns("0 0 13 * 5", "", "2030-01-10T00:00Z", "2030-01-11T00:00Z 2030-01-13T00:00Z 2030-01-18T00:00Z")
	wantRuns("0 0 */2 * 5", "", "2030-01-01T00:00Z", "2030-01-11T00:00Z 2030-01-25T00:00Z")
	wantRuns("0 0 29 2 *", "Europe/Berlin", "2096-03-01T00:00Z", "2104-02-29T00:00+01")

	// In Berlin, the clocks go from 02:00 to 03:00 on 2030-03-31, and from 03:00 back to 02:00 on
	// 2030-10-27.
	wantRuns("30 2 * * *", "Europe/Berlin", "2030-03-30T02:30+01", "2030-03-31T03:00+02 2030-04-01T02:30+02")
	wantRuns("*/20 2,3 * * *", "Europe/Berlin", "2030-03-31T01:59+01", "2030-03-31T03:00+02 2030-03-31T03:20+02")
	wantRuns("30 * * * *", "Europe/Berlin", "2030-03-31T01:00+01", "2030-03-31T01:30+01 2030-03-31T03:30+02")
	wantRuns("30 2 * * *", "Europe/Berlin", "2030-10-26T02:30+02", "2030-10-27T02:30+02 2030-10-28T02:30+01")
	wantRuns("30 2 * * *", "Europe/Berlin", "2030-10-27T02:10+01", "2030-10-28T02:30+01")
	wantRuns("30 * * * *", "Europe/Berlin", "2030-10-27T02:00+02", "2030-10-27T02:30+02 2030-10-27T02:30+01 2030-10-27T03:30+01")
	// This zone skipped the whole of 2011-12-30, so the run of that day takes place at the moment
	// of the change.
	wantRuns("0 12 * * *", "Pacific/Apia", "2011-12-29T12:00-10", "2011-12-31T00:00+14 2011-12-31T12:00+14")
}

// Each day has exactly one run, even across daylight saving changes.
func TestNext_RunsOnceADay(t *testing.T) {
	for _, name := range []string{"America/New_York", "America/Santiago", "Australia/Lord_Howe", "Africa/Casablanca", "Asia/Kathmandu"} {
		for _, text := range []string{"0 0 * * *", "45 1 * * *", "15 2 * * *", "59 23 * * *"} {
			s, zone := mustParse(t, text, name)
			runTime := time.Date(2039, 12, 31, 23, 59, 30, 0, zone)
			for day := range 2 * 366 {
				runTime = s.Next(runTime, zone)
				if want := time.Date(2040, 1, 1+day, 0, 0, 0, 0, time.UTC).Format(time.DateOnly); runTime.In(zone).Format(time.DateOnly) != want {
					t.Fatalf("%q in %s: want a run on %s, got %v", text, name, want, runTime.In(zone))
				}
			}
		}
	}
}

// The table maps each invalid expression to a part of its error message. The test also checks that
// LoadZone rejects the local zone and invalid names.
func TestParse_ReportsPositionAndHint(t *testing.T) {
	for text, want := range map[string]string{
		"":              `position 1: the minute is missing; use minute, hour`,
		"0 2 * *":       `position 8: the day of week is missing`,
		"0 0 2 * * *":   `position 11: it has 6 fields, but seconds and years are not supported`,
		"0 1,24 * * *":  `position 5: "24" is not a valid hour; use 0 to 23`,
		"0 1, * * *":    `position 5: "" is not a valid hour`,
		"*/90 * * * *":  `position 3: "90" is not a step for the minute; use 1 to 60`,
		"0 22-2 * * *":  `position 3: the range runs backward; write 22-23,0-2`,
		"0 0 * * Møn":   `position 9: "Møn" is not a valid day of week; use 0 to 7, or SUN to SAT`,
		"0 0 30,31 2 *": `position 5: none of these months has such a day`,
		"@reboot":       `position 1: unknown shortcut; use @hourly`,
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Parse(%q) = %v, want %s", text, err, want)
		}
	}
	for _, name := range []string{"Local", "Mars/Olympus", "../etc"} {
		if _, err := LoadZone(name); err == nil {
			t.Errorf("LoadZone(%s) succeeded, want an error", name)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range []string{"@daily", "*/5 1-3,7 ? jan-MAR/2 mon-sun", "0 0 29 2 */7", "0 0 31 2 *", "1- / , * *"} {
		f.Add(text, uint32(1_900_000_000))
	}
	zone, err := LoadZone("Australia/Lord_Howe")
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, text string, seconds uint32) {
		s, err := Parse(text)
		if err != nil {
			if e, ok := errors.AsType[*SyntaxError](err); !ok || e.Position < 1 || e.Position > utf8.RuneCountInString(text)+1 || e.Hint == "" {
				t.Fatalf("Parse() error = %#v, want a SyntaxError with a valid position and a hint", err)
			}
			return
		}
		after := time.Unix(int64(seconds), 0)
		next := s.Next(after, zone)
		if !next.After(after) || !s.Next(next.Add(-time.Second), zone).Equal(next) {
			t.Fatalf("Next(%v) = %v, want a later time, which Next also returns when called one second before it", after, next)
		}
	})
}
