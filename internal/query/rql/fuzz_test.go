package rql_test

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// diffTrees compares two trees, ignoring positions.
func diffTrees(a, b *rql.Query) string { return cmp.Diff(a, b, cmpopts.IgnoreTypes(rql.Pos{})) }

// FuzzParse checks that any text either fails with a typed error whose position is inside the text,
// or parses to a tree that prints as equivalent RQL.
func FuzzParse(f *testing.F) {
	for _, c := range readCorpus(f) {
		f.Add(c.input)
	}
	f.Fuzz(func(t *testing.T, text string) {
		q, err := rql.Parse(text)
		if err != nil {
			wantWellFormedError(t, text, err)
			return
		}
		wantRoundTrip(t, q)
	})
}

// wantRoundTrip checks that printing q and parsing the text gives an equal tree, which prints as
// the same text.
func wantRoundTrip(t testing.TB, q *rql.Query) {
	t.Helper()
	printed := q.String()
	reparsed, err := rql.Parse(printed)
	if err != nil {
		t.Fatalf("the printed query does not parse: %v\nprinted: %s", err, printed)
	}
	if diff := diffTrees(q, reparsed); diff != "" {
		t.Fatalf("parsing the printed query gives another tree (-original +reparsed):\n%s\nprinted: %s", diff, printed)
	}
	if second := reparsed.String(); second != printed {
		t.Fatalf("printing is not stable:\n%s\n%s", printed, second)
	}
}

// wantWellFormedError checks that err is a *rql.SyntaxError or a *rql.LimitError whose position is
// inside text. A SyntaxError must also have a message, the query text, the kind fault.Invalid, and
// a line and column that agree with its offset.
func wantWellFormedError(t testing.TB, text string, err error) {
	t.Helper()
	var pos rql.Pos
	var syntax *rql.SyntaxError
	var limit *rql.LimitError
	switch {
	case errors.As(err, &syntax):
		pos = syntax.Pos
		if syntax.Msg == "" || syntax.Query != text {
			t.Fatalf("error without message or text: %+v", syntax)
		}
		wantConsistentPosition(t, text, pos)
		if fault.Of(err) != fault.Invalid {
			t.Fatalf("kind %v, want invalid: %v", fault.Of(err), err)
		}
	case errors.As(err, &limit):
		pos = limit.Pos
	default:
		t.Fatalf("got an error of type %T, want *SyntaxError or *LimitError: %v", err, err)
	}
	if pos.Off < 0 || pos.Off > len(text) || pos.Line < 1 || pos.Col < 1 {
		t.Fatalf("position %+v is outside the text of %d bytes", pos, len(text))
	}
	if err.Error() == "" {
		t.Fatal("empty error text")
	}
}
