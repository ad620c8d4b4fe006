package rql_test

import (
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/query/rql"
)

func shapeOf(t *testing.T, text string) string {
	t.Helper()
	q, err := rql.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return string(q.AppendShape(nil))
}

func TestAppendShape_FoldsValues(t *testing.T) {
	f := func(text, want string) {
		t.Helper()
		if got := shapeOf(t, text); got != want {
			t.Errorf("shape of %s = %s, want %s", text, got, want)
		}
	}
	f("FROM A /* x */ WHERE B == 'x' and C != null limit 5, $n", "from A where B = ? and C != ? limit ?, ?")
	f("from A where B in (1, $x, 'y') include counters('a', 'b')", "from A where B in (?) include counters(?)")
	f("from A where B = 1 or B = 2 or B = 3 or C = 1 or C = 2 or D = 1", "from A where B = ? or ... or C = ? or ... or D = ?")
	f("from A as a filter B = x and 'y' = a.B", "from A as a filter B = <field> and <field> = a.B")
	f("from A as a load 'u/1' as b select b include 'u/2', cmpxchg('k'), C",
		"from A as a load <field> as b select b include <field>, cmpxchg(<field>), C")
	f("from A select facet(B < 5), facet(id('x'))", "from A select facet(B < ?), facet(id(?))")
	f("from A select timeseries(from B last 1 day)", "from A select timeseries(from B last ? days)")
}

func TestAppendShape_HashesCodeWithoutLiterals(t *testing.T) {
	first := shapeOf(t, "from A update { this.B = f(1, 'a', `b${this.C}`, /c/, true) }")
	if got := shapeOf(t, "from A update {this.B=f(2,\"x\",`y${this.C}`,/z/,null) /* note */}"); got != first {
		t.Errorf("shape with other literals = %s, want %s", got, first)
	}
	if got := shapeOf(t, "from A update { this.D = f(1, 'a', `b${this.C}`, /c/, true) }"); got == first {
		t.Errorf("another script has the same shape %s", got)
	}
}

// A shape that stays the same when all values change carries no information about them.
func TestAppendShape_IsIndependentOfValues(t *testing.T) {
	shapes := func(q *rql.Query) (first, second string, ok bool) {
		replaceValues(reflect.ValueOf(q), "secretA", 1)
		first = string(q.AppendShape(nil))
		replaceValues(reflect.ValueOf(q), "secretB", 2)
		second = string(q.AppendShape(nil))
		return first, second, first == second && !strings.Contains(first, "secretCode")
	}
	for _, c := range readCorpus(t) {
		if q, err := rql.Parse(c.input); err == nil {
			if first, second, ok := shapes(q); !ok {
				t.Errorf("the shape reveals values:\n%s\n%s", first, second)
			}
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		if first, second, ok := shapes(drawQuery(t)); !ok {
			t.Fatalf("the shape reveals values:\n%s\n%s", first, second)
		}
	})
}

// replaceValues overwrites all values in a syntax tree. Reflection also finds them in future clauses.
func replaceValues(v reflect.Value, text string, number int) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		replaceValues(v.Elem(), text, number)
	case reflect.Slice:
		for i := range v.Len() {
			replaceValues(v.Index(i), text, number)
		}
	case reflect.Struct:
		switch node := v.Addr().Interface().(type) {
		case *rql.StringLit:
			node.Text = text
		case *rql.NumberLit:
			node.Text = strings.Repeat("7", number)
		case *rql.BoolLit:
			node.Value = number == 1
		case *rql.Param:
			node.Name = text
		case *rql.Span:
			node.Count = number
		case *rql.Script:
			node.Text = "{ secretCode('" + text + "') }"
		case *rql.Declaration:
			node.Params = []string{"p = '" + text + "'"}
		}
		for _, field := range v.Fields() {
			replaceValues(field, text, number)
		}
	}
}
