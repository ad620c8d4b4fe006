package spelling_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/base/spelling"
)

func TestDistance(t *testing.T) {
	f := func(a, b string, want int) {
		t.Helper()
		if got, back := spelling.Distance(a, b), spelling.Distance(b, a); got != want || back != want {
			t.Errorf("Distance(%q, %q) = %d, and %d with the arguments swapped; want %d", a, b, got, back, want)
		}
	}
	f("", "", 0)
	f("", "from", 4)
	f("where", "WHERE", 0)
	f("wher", "where", 1)
	f("whxre", "where", 1)
	f("fro", "form", 2)
	f("form", "from", 1) // a transposition is one edit
	f("kitten", "sitting", 3)
	f("ca", "abc", 3) // would be 2 if a byte could be inserted between two transposed bytes
}

func TestNearest(t *testing.T) {
	f := func(word string, editsMax int, want string, candidates ...string) {
		t.Helper()
		if got := spelling.Nearest(word, editsMax, candidates...); got != want {
			t.Errorf("Nearest(%q) = %q, want %q", word, got, want)
		}
	}
	f("datadri", 1, "DataDir", "ServerUrl", "DataDir")
	f("selct", 2, "select", "sel", "select")
	f("mix", 1, "min", "min", "max") // both are one edit away
	f("mix", 1, "max", "max", "min")
	f("order", 1, "", "or", "from") // too far
	f("from", 0, "from", "form", "from")
	f("from", 3, "")
}
