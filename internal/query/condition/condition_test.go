package condition_test

import (
	"errors"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// compileWhere compiles a where clause for documents with the alias o.
func build(t testing.TB, where, params string) (*condition.Condition, error) {
	t.Helper()
	q, err := rql.Parse("from Orders as o where " + where)
	if err != nil {
		t.Fatal(err)
	}
	scope := condition.Scope{Alias: q.From.Alias}
	if params != "" {
		scope.Params = parse(t, params)
	}
	return condition.New(q.Where, scope)
}

func parse(t testing.TB, text string) jsondoc.Doc {
	t.Helper()
	doc, err := jsondoc.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

// newChecker returns a function that checks a condition against doc, which has the ID orders/1-A.
func checkerFor(t *testing.T, doc string) func(want bool, where string, params ...string) {
	t.Helper()
	d := parse(t, doc)
	return func(want bool, where string, params ...string) {
		t.Helper()
		c, err := build(t, where, append(params, "")[0])
		if err != nil {
			t.Errorf("%s: %v", where, err)
			return
		}
		if got, err := c.Holds("orders/1-A", d); got != want || err != nil {
			t.Errorf("%s on %s: got %v, %v, want %v", where, doc, got, err, want)
		}
	}
}

const yes, no = true, false

func TestHolds_Numbers(t *testing.T) {
	f := checkerFor(t, `{"Total":12.5,"Count":7,"Whole":7.0,"Big":9007199254740993,"Huge":18446744073709551615,"Small":1e-7,"Text":"7","Zero":-0.0}`)
	f(yes, "Total > 12") // numbers compare by value, regardless of notation
	f(yes, "Total > 12.0 and Total < 13")
	f(no, "Total = 12")
	f(yes, "Count = 7.0 and Whole = 7 and Count = $p", `{"p":70e-1}`)
	f(yes, "Count = '7' and Whole = '7' and Text = '7'")
	f(no, "Text = 7") // a number in the query never matches a string
	f(no, "Text >= 0")
	f(yes, "Count < '8' and Count > '10'") // compared as strings
	f(yes, "Big = 9007199254740993")
	f(no, "Big = 9007199254740992")
	f(yes, "Big > 9007199254740992 and Big < 9007199254740994")
	f(yes, "Huge > 9223372036854775807")
	f(yes, "Huge = '18446744073709552000'")
	f(yes, "Small = '1e-7' and Small > 0")
	f(yes, "Zero = 0 and Zero = '0'")
	f(yes, "Count between 7 and 7")
	f(no, "Count between 8 and 6")
}

func TestHolds_Strings(t *testing.T) {
	f := checkerFor(t, `{"Name":"Ärger am See","Empty":"","On":true,"Address":{"City":"Ulm","Zip":89073},"None":null}`)
	f(yes, "Name = 'äRGER AM sEE'")
	f(no, "exact(Name = 'ärger am see')")
	f(yes, "exact(Name = 'Ärger am See') and Name = 'ärger am see'")
	f(yes, "Name > 'zebra'") // compared bytewise
	f(yes, "Empty = '' and Empty < 'a'")
	f(yes, "On = true and On = 'TRUE' and not On = false")
	f(yes, "Address = $p", `{"p":{"City":"ULM","Zip":89073}}`)
	f(no, "Address = $p", `{"p":{"Zip":89073,"City":"Ulm"}}`) // the order of fields matters
	f(no, "exact(Address = $p)", `{"p":{"City":"ULM","Zip":89073}}`)
	f(yes, "startsWith(Name, 'ÄR') and endsWith(Name, 'see')")
	f(no, "exact(startsWith(Name, 'är')) or exact(endsWith(Name, 'see'))")
	f(yes, "regex(Name, 'R.* A') and regex(Name, '^ä') and not regex(Name, '^am')")
	f(no, "exact(regex(Name, 'R.* A'))")
	f(no, "startsWith(None, '') or regex(None, '')")
	f(yes, "o.Name = 'ärger am see' and Address.City = 'ulm' and o.Address.City = 'ulm'")
	f(no, "Name = $p", `{"p":["Ärger am See"]}`) // no value of a field is an array
}

func TestHolds_Instants(t *testing.T) {
	f := checkerFor(t, `{"At":"2024-03-08T10:00:00+01:00","Day":"2024-03-08","Odd":"2024-02-30T10:00:00","Early":"0000-01-01T00:00:00+01:00"}`)
	f(yes, "At = '2024-03-08T09:00:00' and At = '2024-03-08T09:00:00.000Z' and At = '2024-03-08t11:00:00.00000001+02:00'")
	f(yes, "exact(At = '2024-03-08T09:00:00.0000000Z')")
	f(yes, "At between '2024' and '2025' and At < '2024-03-08T09:00:00.5'")
	f(yes, "startsWith(At, '2024-03-08T09') and endsWith(At, 'Z')")
	f(yes, "At.Year = 2024 and At.Hour = 9 and Day.Month < 4 and Day.DayOfWeek = 'friday' and exists(Day.Day) and not exists(Odd.Year)")
	f(yes, "Day = '2024-03-08' and not Day = '2024-03-08T00:00:00' and Day < At")
	f(yes, "Odd = '2024-02-30t10:00:00' and not Odd = '2024-02-30T10:00:00Z'")
	f(yes, "Early = '0000-01-01T00:00:00+01:00'")
}

func TestHolds_NullMissingAndArrays(t *testing.T) {
	f := checkerFor(t, `{"None":null,"Nothing":[],"Tags":["a",["B",3],null],"Lines":[{"Product":"p/1","N":1},{"Product":"p/2","N":9},{}]}`)
	f(yes, "exists(None) and None = null and exists(Nothing) and Nothing != 'x' and not exists(Nothing[].A) and not exists(Gone)")
	f(no, "None != null or Gone != 'x' or Gone = null or Nothing = null")
	f(yes, "None != 'x' and not Gone = 'x'")
	f(yes, "Tags = 'b' and Tags = 3 and Tags = null and exists(Tags)")
	f(no, "Tags != 'b'") // one of the values is equal
	f(yes, "Lines.Product = 'p/2' and Lines[].Product = 'P/1'")
	f(no, "Lines[].N between 2 and 8") // a single value must be within both bounds
	f(yes, "Lines[].N > 2 and Lines[].N < 8")
	f(yes, "Tags in ('x', 'B')")
	f(yes, "Tags in ($p, 'x')", `{"p":["q",["b"]]}`)
	f(no, "Tags in () or Tags in ($p)", `{"p":[]}`)
	f(yes, "Tags in (null) and Tags all in ('a', 3, null, 'a') and Gone all in ()")
	f(no, "Tags all in ('a', 4)")
}

func TestHolds_OpenRanges(t *testing.T) {
	f := checkerFor(t, `{"Total":5,"None":null}`)
	f(yes, "Total between null and 5 and Total between 5 and null and Total between '*' and 5 and Total between 5 and 'NULL'")
	f(no, "Total between null and 4 or Total between 6 and 'NULL'")
	f(yes, "Total between null and null and None >= null and None <= 'NULL' and None >= '*'")
	f(no, "Gone >= null or None between null and 5")
	f(yes, "Total < '*a' or Total > '*a'") // ordinary strings, not unbounded ends
	f(no, "Total <= '*'")
}

func TestHolds_QuotedNames(t *testing.T) {
	f := checkerFor(t, `{"v1.2":7,"v1":{"2":8},"Ship To":{"Zip Code":"E1"},"Lines":[{"a.b":1},{"a":{"b":2}}]}`)
	f(yes, "o.'v1.2' = 7 and 'v1.2' = 8") // a quoted name on its own is a path, since clients quote paths
	f(yes, "o.'Ship To'.'Zip Code' = 'e1' and 'Ship To'.'Zip Code' = 'e1' and 'Ship To.Zip Code' = 'e1'")
	f(yes, "Lines[].'a.b' = 1 and Lines[].a.b = 2")
	f(no, "Lines[].'a.b' = 2")
}

func TestHolds_IDs(t *testing.T) {
	f := checkerFor(t, `{"Self":"Orders/1-a","Other":"2024-03-08T10:00:00","id":"x"}`)
	f(yes, "id() = 'ORDERS/1-a' and id(o) in ('x', 'orders/1-A') and exact(id() = 'orders/1-a')")
	f(yes, "id() != 'orders/2-A' and startsWith(id(), 'Orders/') and id() > 'orders/1' and regex(id(), '1-A$')")
	f(no, "id() = 7 or id() = null or id() = true or id() < 7")
	f(yes, "Self = id() and id() = Self and id = 'x'")
}

func TestHolds_BooleanOperators(t *testing.T) {
	f := checkerFor(t, `{"A":1,"B":2,"C":"2"}`)
	f(yes, "A = 1 or A = 2 and B = 3")
	f(no, "(A = 1 or A = 2) and B = 3")
	f(yes, "true and not (A = 2 or B = 1)")
	f(yes, "boost(A = 1, 0) and intersect(A = 1, B = 2)")
	// the right operand determines the kind of comparison
	f(yes, "A < B and B > A and A != B and B = C and not C = B")
	f(no, "A >= B or A = Gone or Gone != A")
	f(no, "false")
}

func TestHolds_DeclaredFunctions(t *testing.T) {
	q, err := rql.Parse("declare function f(o) { return true; } from Orders as o where o.A = 1 and not f(o)")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := condition.New(q.Where, condition.Scope{Alias: "o"}); err == nil {
		t.Error("a declared function was accepted without Scope.Call")
	}
	refused := errors.New("refused")
	f := func(answer bool, fault error, want bool) {
		t.Helper()
		call := func(*rql.Test) (condition.CallFunc, error) {
			return func(string, jsondoc.Doc) (bool, error) { return answer, fault }, nil
		}
		c, err := condition.New(q.Where, condition.Scope{Alias: "o", Call: call})
		if err != nil {
			t.Fatal(err)
		}
		if got, err := c.Holds("orders/1-A", parse(t, `{"A":1}`)); got != want || !errors.Is(err, fault) {
			t.Errorf("got %v, %v, want %v, %v", got, err, want, fault)
		}
	}
	f(true, nil, no)
	f(false, nil, yes)
	f(false, refused, no)
}

func TestNew_RejectsInvalidConditions(t *testing.T) {
	f := func(where, params, want string) {
		t.Helper()
		_, err := build(t, where, params)
		if err == nil || err.Error() != want {
			t.Errorf("%s: got %v, want %s", where, err, want)
		}
	}
	f("A = $p", "", "line 1, column 28: parameter $p has no value")
	f("A between 1 and 'b'", "", "line 1, column 40: a range cannot begin with a number and end with a text; give both bounds in one kind")
	f("A < $p", `{"p":[1]}`, "line 1, column 28: an array is neither less nor greater than anything; compare with a number or a text")
	f("A = 1e999", "", "line 1, column 28: the number 1e999 is out of range; numbers reach up to 1.7e308")
	f("startsWith(A, 5)", "", "line 1, column 38: startsWith() looks for a text, not for 5; put it in quotes")
	f("regex(A, '(')", "", "line 1, column 33: invalid pattern: missing closing ): `(`; its syntax is that of RE2")
	f("count() > 5", "", "line 1, column 24: count() is neither a field nor id(); write the field first: Total > 5")
	f("o = 5", "", "line 1, column 24: o is the whole document; name one of its fields: o.Name")
	f("moreLikeThis($p)", "",
		"line 1, column 24: moreLikeThis() cannot be answered by looking at one document; an index answers it: use it in the where clause")
	f("A = cmpxchg('k')", "", "line 1, column 28: cmpxchg('k') cannot stand here; write a text, a number, true, false, null or a parameter")
}
