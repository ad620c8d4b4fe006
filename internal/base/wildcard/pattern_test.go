package wildcard_test

import (
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/wildcard"
)

func TestPattern_Matches(t *testing.T) {
	check := func(pattern, s string, want bool) {
		t.Helper()
		if got := wildcard.Parse(pattern).Matches([]byte(s)); got != want {
			t.Errorf("Parse(%q).Matches(%q) = %v, want %v", pattern, s, got, want)
		}
	}
	// "*" matches any sequence of characters, including the empty one.
	check("1*", "1", true)
	check("1*", "123", true)
	check("1*", "21", false)
	check("*", "", true)
	check("*a*b", "xaxaxb", true)
	check("*a*b", "xaxaxbx", false)
	// "?" matches one character, not one byte.
	check("2?", "23", true)
	check("2?", "2", false)
	check("2?", "2é", true)
	check("2??", "2é", false)
	// "|" separates alternatives. Empty alternatives are ignored.
	check("1*|2?", "29", true)
	check("1*|2?", "299", false)
	check("1||2", "", false)
	check("|", "", false)
	// Matching is case-sensitive.
	check("ANN*", "annabel", false)
	// The pattern must match the whole string.
	check("12", "123", false)
	check("12", "12", true)
}

// A pattern matches the same strings as the equivalent regular expression.
func TestPattern_AgreesWithRegexp(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		letters := []rune("ab*?|éA")
		pattern := string(rapid.SliceOfN(rapid.SampledFrom(letters), 0, 8).Draw(t, "pattern"))
		s := string(rapid.SliceOfN(rapid.SampledFrom([]rune("abéAB")), 0, 8).Draw(t, "s"))
		if got, want := wildcard.Parse(pattern).Matches([]byte(s)), matchByRegexp(pattern, s); got != want {
			t.Fatalf("Parse(%q).Matches(%q) = %v, want %v", pattern, s, got, want)
		}
	})
}

func matchByRegexp(pattern, s string) bool {
	for alternative := range strings.SplitSeq(pattern, "|") {
		if alternative == "" {
			continue
		}
		expr := strings.ReplaceAll(strings.ReplaceAll(regexp.QuoteMeta(alternative), `\*`, ".*"), `\?`, ".")
		if regexp.MustCompile("(?s)^(?:" + expr + ")$").MatchString(s) {
			return true
		}
	}
	return false
}
