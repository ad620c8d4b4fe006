package rql_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// wantConsistentPosition checks the line and column of p by recomputing them naively from its
// offset.
func wantConsistentPosition(t testing.TB, text string, p rql.Pos) {
	t.Helper()
	before := text[:p.Off]
	line := 1 + strings.Count(before, "\n")
	col := 1 + len([]rune(before[strings.LastIndexByte(before, '\n')+1:]))
	if p.Line != line || p.Col != col {
		t.Errorf("offset %d is line %d, column %d; got %s", p.Off, line, col, p.LineColumn())
	}
}

// In "from A where …" the condition begins at column 14, and is itself the first level of nesting.
// The expected column is where level DepthMax+1 begins.
func TestParse_EnforcesLengthAndDepthLimits(t *testing.T) {
	wantLimitError := func(query string, wantCol int, want string) {
		t.Helper()
		_, err := rql.Parse(query)
		var e *rql.LimitError
		if !errors.As(err, &e) {
			t.Fatalf("got %.200v (%T), want a LimitError", err, err)
		}
		if e.Error() != want || e.Col != wantCol || fault.Of(err) != fault.TooLarge {
			t.Errorf("got %q at column %d of kind %v, want %q at column %d of kind fault.TooLarge", e.Error(), e.Col, fault.Of(err), want, wantCol)
		}
	}
	nestedQuery := func(open, inner, end string, n int) string {
		return "from A where " + strings.Repeat(open, n) + inner + strings.Repeat(end, n)
	}
	if _, err := rql.Parse(nestedQuery("(", "a = 1", ")", rql.DepthMax-1)); err != nil {
		t.Fatalf("%d parentheses: %v", rql.DepthMax-1, err)
	}
	wantLimitError(nestedQuery("(", "a = 1", ")", rql.DepthMax), 14+rql.DepthMax, "line 1, column 142: nesting exceeds the limit of 128")
	// Each "exact(" has 6 characters and nests two levels: its parentheses and the condition inside
	// them. A call of the declared function f, in the next case, nests one level, so that error is
	// at the 128th parenthesis.
	wantLimitError(nestedQuery("exact(", "a = 1", ")", 100_000), 14+6*64, "line 1, column 398: nesting exceeds the limit of 128")
	wantLimitError("declare function f() {} "+nestedQuery("f(", "", ")", 100_000), 293, "line 1, column 293: nesting exceeds the limit of 128")
	wantLimitError("from A where a = '"+strings.Repeat("x", rql.TextBytesMax)+"'", 1, "line 1, column 1: query text in bytes exceeds the limit of 4194304")
}

func TestParse_RejectsInvalidUTF8(t *testing.T) {
	_, err := rql.Parse("from A\nwhere ü = '\xff'")
	var e *rql.SyntaxError
	if !errors.As(err, &e) {
		t.Fatalf("got %v, want a SyntaxError", err)
	}
	if e.Line != 2 || e.Col != 12 || e.Off != 19 {
		t.Errorf("got %+v, want offset 19, line 2, column 12", e.Pos)
	}
}
