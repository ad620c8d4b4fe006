package spelling_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/base/spelling"
)

func TestDistance(t *testing.T) {
	check := func(a, b string, want int) {
		t.Helper()
		if got, back := spelling.Distance(a, b), spelling.Distance(b, a); got != want || back != want {
			t.Errorf("Distance(%q, %q) = %d, and %d with the arguments swapped; want %d", a, b, got, back, want)
		}
	}
	check("", "", 0)
	check("", "from", 4)
	check("where", "WHERE", 0)
	check("wher", "where", 1)
	check("whxre", "where", 1)
	check("fro", "form", 2)
	check("form", "from", 1) // a transposition is one edit
	check("kitten", "sitting", 3)
	check("ca", "abc", 3) // would be 2 if a byte could be inserted between two transposed bytes
}

// The arguments of check are a word, the number of edits allowed, the expected result, and then the
// candidates.
func TestNearest(t *testing.T) {
	check := func(word string, editsMax int, want string, candidates ...string) {
		t.Helper()
		if got := spelling.Nearest(word, editsMax, candidates...); got != want {
			t.Errorf("Nearest(%q) = %q, want %q", word, got, want)
		}
	}
	check("datadri", 1, "DataDir", "ServerUrl", "DataDir")
	check("selct", 2, "select", "sel", "select")
	check("mix", 1, "min", "min", "max") // both are one edit away, so the earlier one wins
	check("mix", 1, "max", "max", "min")
	check("order", 1, "", "or", "from") // too far
	check("from", 0, "from", "form", "from")
	check("from", 3, "")
}
