package condition_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// setLiterals are valid in RQL and in JSON. Many are equal to another in a different notation.
var setLiterals = []string{
	`0`, `1`, `1.0`, `1.5`, `-2`, `600000000`, `1e30`, `"1"`, `"a"`, `"A"`, `"b"`, `""`, `"*"`, `"NULL"`, `"true"`, `true`, `false`, `null`,
	`"00:01:00"`, `"00:01:00.0000000"`, `"00:02:00"`, `"2030-01-02T00:00:00"`, `"2030-01-02T00:00:00.0000000"`, `"docs/1"`,
}

func pick(r *rand.Rand, choices ...string) string { return choices[r.IntN(len(choices))] }

func randomCondition(r *rand.Rand, depth int) string {
	field, a, b := pick(r, "A", "o.A", "B", "C.D", "id()"), pick(r, setLiterals...), pick(r, setLiterals...)
	if depth == 0 || r.IntN(3) == 0 {
		return pick(r,
			field+" = "+a, field+pick(r, " != ", " < ", " <= ", " > ", " >= ")+a, field+" between "+a+" and "+b,
			field+pick(r, " in (", " all in (")+a+", "+b+")", pick(r, "A = B", "exists(B)", "startsWith(A, 'a')"))
	}
	left, right := randomCondition(r, depth-1), randomCondition(r, depth-1)
	return pick(r, "("+left+" and "+right+")", "("+left+" or "+right+")", "("+left+" and not "+right+")", "exact("+left+")")
}

func TestSet_AgreesWithHolds(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(1, 0))
	var texts []string
	var conditions []*condition.Condition
	var members []*condition.Member
	for len(members) < 1000 {
		text := randomCondition(r, 2)
		q, err := rql.Parse("from Orders as o where " + text)
		if err != nil {
			t.Fatal(err)
		}
		scope := condition.Scope{Alias: "o"}
		c, err := condition.New(q.Where, scope)
		if err != nil { // for example, bounds of different types
			continue
		}
		m, err := condition.NewMember(q.Where, scope)
		if err != nil {
			t.Fatal(err)
		}
		texts, conditions, members = append(texts, text), append(conditions, c), append(members, m)
	}
	set := condition.NewSet(members)
	value := func() string {
		a, b := pick(r, setLiterals...), pick(r, setLiterals...)
		return pick(r, a, a, a, "["+a+",["+b+"]]", "[]", `{"D":`+a+"}")
	}
	for range 300 {
		id := pick(r, "docs/1", "Docs/1", "a", "1", "00:01:00")
		text := fmt.Sprintf(`{%q:%s,"B":%s,"C":{"D":%s}}`, pick(r, "A", "A", "Z"), value(), value(), value())
		doc := parse(t, text)
		matches := set.Match(&docstore.Document{ID: id, Data: doc})
		if slices.Sort(matches); len(slices.Compact(slices.Clone(matches))) != len(matches) {
			t.Fatalf("Match(%s, %s) returned a member twice: %v", id, text, matches)
		}
		for i, c := range conditions {
			want, _ := c.Holds(id, doc) // only declared functions can fail
			if _, got := slices.BinarySearch(matches, i); got != want {
				t.Fatalf("%s on %s %s: got %t, want %t", texts[i], id, text, got, want)
			}
		}
	}
}
