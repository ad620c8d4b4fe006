package query_test

import (
	"errors"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// planQuery parses and plans a query. params is a JSON object, or empty for none.
func planQuery(t rapid.TB, text, params string) (*query.Plan, error) {
	t.Helper()
	q, err := rql.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	var doc jsondoc.Doc
	if params != "" {
		if doc, err = jsondoc.Parse([]byte(params)); err != nil {
			t.Fatal(err)
		}
	}
	return query.NewPlan(q, doc)
}

func TestNewPlan_QueriesWithoutIndex(t *testing.T) {
	wantPlan := func(text, params, want string) {
		t.Helper()
		p, err := planQuery(t, text, params)
		if err != nil {
			t.Errorf("%s: %v", text, err)
			return
		}
		if got := p.String(); got != want {
			t.Errorf("%s\n got %s\nwant %s", text, got, want)
		}
	}
	wantPlan("from Orders", "", "collection/Orders: all documents")
	wantPlan("from 'orders' as o select o", "", "collection/orders: all documents")
	wantPlan("from @all_docs select *", "", "AllDocs: all documents")
	wantPlan("from Orders where true", "", "collection/Orders: all documents")
	wantPlan("from Orders where false", "", "collection/Orders: nothing")
	wantPlan("from Orders where id() = 'orders/1-A'", "", "collection/Orders: ids orders/1-A")
	wantPlan("from Orders as o where id(o) == $p0", `{"p0":"orders/1-A"}`, "collection/Orders: ids orders/1-A")
	// A value that is not a string equals no ID.
	wantPlan("from Orders where id() = 5", "", "collection/Orders: nothing")
	wantPlan("from Orders where id() = null", "", "collection/Orders: nothing")
	wantPlan("from Orders where id() = $p", `{"p":["orders/1-A"]}`, "collection/Orders: nothing")
	wantPlan("from Orders where id() in ('a', 5, 'b', 'A', null, $p, $q)", `{"p":["c",["d"],"B",7],"q":"e"}`, "collection/Orders: ids a b c d e")
	wantPlan("from Orders where id() in ($p0)", `{"p0":[]}`, "collection/Orders: nothing")
	wantPlan("from Orders where id() in $p0", `{"p0":["x"]}`, "collection/Orders: ids x")
	wantPlan("from Orders where id() in ()", "", "collection/Orders: nothing")
	wantPlan("from Orders where startsWith(id(), $p0)", `{"p0":"orders/"}`, "collection/Orders: ids that begin with orders/")
	wantPlan("from Orders where startsWith(id(), '')", "", "collection/Orders: ids that begin with ")
	wantPlan("from Orders order by id()", "", "collection/Orders: all documents, by id")
	wantPlan("from Orders as o order by id(o) as string desc", "", "collection/Orders: all documents, by id descending")
	// All forms of the limit clause.
	wantPlan("from Orders limit 5", "", "collection/Orders: all documents, from 0, at most 5")
	wantPlan("from Orders limit $p0, $p1", `{"p0":null,"p1":25}`, "collection/Orders: all documents, from 0, at most 25")
	wantPlan("from Orders limit 3, null", "", "collection/Orders: all documents, from 3")
	wantPlan("from Orders offset 3", "", "collection/Orders: all documents, from 3")
	wantPlan("from Orders limit 10 offset 1_000", "", "collection/Orders: all documents, from 1000, at most 10")
	// Include paths: with an alias, quoted as a whole, and with quoted names.
	wantPlan("from Orders as o include o.Company, Employee, 'o.Lines[].Product', o.'a.b'.c[], 'it''s', 'it''s'.x", "",
		"collection/Orders: all documents, including Company, including Employee, including Lines[].Product, including a.b.c[], including it's, including it's.x")
}

func TestNewPlan_ParameterErrors(t *testing.T) {
	wantError := func(text, params, wantName, want string) {
		t.Helper()
		_, err := planQuery(t, text, params)
		var e *query.ParameterError
		if !errors.As(err, &e) {
			t.Errorf("%s: got %v (%T), want a ParameterError", text, err, err)
			return
		}
		if e.Name != wantName || e.Error() != want || fault.Of(err) != fault.Invalid {
			t.Errorf("%s\n got %s\nwant %s", text, e, want)
		}
	}
	wantError("from Orders where id() = $p0", "", "p0", "line 1, column 26: parameter $p0 has no value")
	wantError("from Orders where id() in ('a', $P0)", `{"p0":1}`, "P0", "line 1, column 33: parameter $P0 has no value")
	wantError("from Orders where startsWith(id(), $x)", "{}", "x", "line 1, column 36: parameter $x has no value")
	wantError("from Orders limit $a", "{}", "a", "line 1, column 19: parameter $a has no value")
	const countProblem = " is not a non-negative integer, as limit and offset require"
	wantError("from Orders limit $a, $b", `{"a":-1,"b":5}`, "a", "line 1, column 19: parameter $a"+countProblem)
	wantError("from Orders limit $a, $b", `{"a":1,"b":"five"}`, "b", "line 1, column 23: parameter $b"+countProblem)
	wantError("from Orders offset $a", `{"a":1.5}`, "a", "line 1, column 20: parameter $a"+countProblem)
}
