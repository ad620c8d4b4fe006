package scalar_test

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/scalar"
)

func TestAppendCanonical(t *testing.T) {
	check := func(want string, spellings ...string) {
		t.Helper()
		for _, text := range spellings {
			got, ok := scalar.AppendCanonical(nil, []byte(text))
			if string(got) != want || ok != (want != "") {
				t.Errorf("AppendCanonical(%q) = %q, %v, want %q", text, got, ok, want)
			}
		}
	}
	check("2024-05-01T00:00:00.0000000Z", "2024-05-01", "2024-05-01T00:00:00", "2024-05-01t02:00:00.000+02:00")
	check("2024-05-01T10:00:00.5000000Z", "2024-05-01T10:00:00.5Z", "2024-04-30T23:00:00.50000009-11:00")
	check("01:00:00", "01:00:00", "0.01:00:00", "01:00:00.000")
	check("", "", "2024-02-30", "2024-5-1", "2024-05-01 10:00:00", "25:00:00", "abcd-ef-gh")
}

func TestMidnight(t *testing.T) {
	check := func(text, want string) {
		t.Helper()
		if got := fmt.Sprintln(scalar.Midnight([]byte(text))); got != want+"\n" {
			t.Errorf("Midnight(%q) = %q, want %q", text, got, want)
		}
	}
	check("2024-05-01", "2024-05-01 2024-05-01T00:00:00.0000000Z true")
	check("2024-04-30T22:00:00-02:00", "2024-05-01 2024-05-01T00:00:00.0000000Z true")
	check("2024-05-01T00:00:00+02:00", "  false")
	check("00:00:00", "  false")
}

func TestAppendNotation_DistinguishesEqualStrings(t *testing.T) {
	temporal := rapid.OneOf(
		rapid.StringMatching(`2024-05-0[12]([Tt]0[01]:00:00(\.0{1,8}[01]?)?(Z|z|[-+]0[01]:00)?)?`),
		rapid.StringMatching(`-?(0{1,2}\.)?0[01]:00:00(\.0{1,8}[01]?)?`))
	rapid.Check(t, func(t *rapid.T) {
		seen := map[string]string{}
		for _, text := range rapid.SliceOfN(temporal, 30, 30).Draw(t, "texts") {
			key, _ := scalar.AppendCanonical(nil, []byte(text))
			key, ok := scalar.AppendNotation(append(key, ' '), []byte(text))
			if other, isSeen := seen[string(key)]; !ok || isSeen && other != text {
				t.Fatalf("%q and %q are equal and have the same notation: %s", text, other, key)
			}
			seen[string(key)] = text
		}
	})
}

func TestRespell(t *testing.T) {
	for text, want := range map[string]string{
		"2024-03-08T10:00Z":           "2024-03-08T10:00:00Z",
		"2024-03-08 10:00":            "2024-03-08T10:00:00",
		"2024-03-08 12:00:00.5+02":    "2024-03-08T12:00:00.5+02:00",
		"2024-03-08T12:00:00 -0230":   "2024-03-08T12:00:00-02:30",
		"2024-03-08T10:00:00Z":        "",
		"2024-02-30 10:00":            "",
		"2024-03-08 10:00 in Hamburg": "",
	} {
		if got, ok := scalar.Respell([]byte(text)); ok != (want != "") || ok && string(got) != want {
			t.Errorf("Respell(%q) = %q, %t; want %q", text, got, ok, want)
		}
	}
}
