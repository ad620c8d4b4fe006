package condition_test

import (
	"errors"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// compileWhere compiles a where clause for documents with the alias o.
func compileWhere(t testing.TB, where, params string) (*condition.Condition, error) {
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
// Its optional last argument is a JSON object with the query parameters.
func newChecker(t *testing.T, doc string) func(want bool, where string, params ...string) {
	t.Helper()
	d := parse(t, doc)
	return func(want bool, where string, params ...string) {
		t.Helper()
		c, err := compileWhere(t, where, append(params, "")[0])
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

// Big is 2^53+1, which an int64 holds exactly and a float64 does not. Huge is 2^64-1, which is too
// large for an int64 and is therefore rounded to a float64, whose text is 18446744073709552000.
func TestHolds_Numbers(t *testing.T) {
	check := newChecker(t, `{"Total":12.5,"Count":7,"Whole":7.0,"Big":9007199254740993,"Huge":18446744073709551615,"Small":1e-7,"Text":"7","Zero":-0.0}`)
	check(yes, "Total > 12") // numbers compare by value, regardless of notation
	check(yes, "Total > 12.0 and Total < 13")
	check(no, "Total = 12")
	check(yes, "Count = 7.0 and Whole = 7 and Count = $p", `{"p":70e-1}`)
	check(yes, "Count = '7' and Whole = '7' and Text = '7'")
	check(no, "Text = 7") // a number in the query never matches a string
	check(no, "Text >= 0")
	check(yes, "Count < '8' and Count > '10'") // compared as strings
	check(yes, "Big = 9007199254740993")
	check(no, "Big = 9007199254740992")
	check(yes, "Big > 9007199254740992 and Big < 9007199254740994")
	check(yes, "Huge > 9223372036854775807")
	check(yes, "Huge = '18446744073709552000'")
	check(yes, "Small = '1e-7' and Small > 0")
	check(yes, "Zero = 0 and Zero = '0'")
	check(yes, "Count between 7 and 7")
	check(no, "Count between 8 and 6")
}

func TestHolds_Strings(t *testing.T) {
	check := newChecker(t, `{"Name":"Ärger am See","Empty":"","On":true,"Address":{"City":"Ulm","Zip":89073},"None":null}`)
	check(yes, "Name = 'äRGER AM sEE'")
	check(no, "exact(Name = 'ärger am see')")
	check(yes, "exact(Name = 'Ärger am See') and Name = 'ärger am see'")
	check(yes, "Name > 'zebra'") // compared bytewise
	check(yes, "Empty = '' and Empty < 'a'")
	check(yes, "On = true and On = 'TRUE' and not On = false")
	check(yes, "Address = $p", `{"p":{"City":"ULM","Zip":89073}}`)
	check(no, "Address = $p", `{"p":{"Zip":89073,"City":"Ulm"}}`) // the order of fields matters
	check(no, "exact(Address = $p)", `{"p":{"City":"ULM","Zip":89073}}`)
	check(yes, "startsWith(Name, 'ÄR') and endsWith(Name, 'see')")
	check(no, "exact(startsWith(Name, 'är')) or exact(endsWith(Name, 'see'))")
	check(yes, "regex(Name, 'R.* A') and regex(Name, '^ä') and not regex(Name, '^am')")
	check(no, "exact(regex(Name, 'R.* A'))")
	check(no, "startsWith(None, '') or regex(None, '')")
	check(yes, "o.Name = 'ärger am see' and Address.City = 'ulm' and o.Address.City = 'ulm'")
	// arrays in documents are compared item by item, so an array never matches
	check(no, "Name = $p", `{"p":["Ärger am See"]}`)
}

// A date with a time is compared in its canonical form, in UTC. Three fields have no canonical form
// and are compared as plain strings: Day has no time, Odd is February 30, and Early would be before
// the year 0 in UTC.
func TestHolds_Dates(t *testing.T) {
	check := newChecker(t, `{"At":"2024-03-08T10:00:00+01:00","Day":"2024-03-08","Odd":"2024-02-30T10:00:00","Early":"0000-01-01T00:00:00+01:00"}`)
	check(yes, "At = '2024-03-08T09:00:00' and At = '2024-03-08T09:00:00.000Z' and At = '2024-03-08t11:00:00.00000001+02:00'")
	check(yes, "exact(At = '2024-03-08T09:00:00.0000000Z')")
	check(yes, "At between '2024' and '2025' and At < '2024-03-08T09:00:00.5'")
	check(yes, "startsWith(At, '2024-03-08T09') and endsWith(At, 'Z')")
	check(yes, "At.Year = 2024 and At.Hour = 9 and Day.Month < 4 and Day.DayOfWeek = 'friday' and exists(Day.Day) and not exists(Odd.Year)")
	check(yes, "Day = '2024-03-08' and Day = '2024-03-08T00:00:00' and not Day < '2024-03-08T01:00:00+01:00' and Day < At")
	check(yes, "Odd = '2024-02-30t10:00:00' and not Odd = '2024-02-30T10:00:00Z'")
	check(yes, "Early = '0000-01-01T00:00:00+01:00'")
}

// In the document, None is null, Nothing is an empty array, and Gone is missing.
func TestHolds_NullMissingAndArrays(t *testing.T) {
	check := newChecker(t, `{"None":null,"Nothing":[],"Tags":["a",["B",3],null],"Lines":[{"Product":"p/1","N":1},{"Product":"p/2","N":9},{}]}`)
	check(yes, "exists(None) and None = null and exists(Nothing) and Nothing != 'x' and not exists(Nothing[].A) and not exists(Gone)")
	check(no, "None != null or Gone != 'x' or Gone = null or Nothing = null")
	check(yes, "None != 'x' and not Gone = 'x'")
	check(yes, "Tags = 'b' and Tags = 3 and Tags = null and exists(Tags)")
	check(no, "Tags != 'b'") // one of the values is equal
	check(yes, "Lines.Product = 'p/2' and Lines[].Product = 'P/1'")
	check(no, "Lines[].N between 2 and 8") // a single value must be within both bounds
	check(yes, "Lines[].N > 2 and Lines[].N < 8")
	check(yes, "Tags in ('x', 'B')")
	check(yes, "Tags in ($p, 'x')", `{"p":["q",["b"]]}`)
	check(no, "Tags in () or Tags in ($p)", `{"p":[]}`)
	check(yes, "Tags in (null) and Tags all in ('a', 3, null, 'a') and Gone all in ()")
	check(no, "Tags all in ('a', 4)")
}

// A bound of null leaves its end of a range open. So do the strings '*' as a lower bound and 'NULL'
// as an upper bound; at the opposite end they are ordinary strings. With both ends open, a range
// matches any field that exists. The field Gone is missing from the document.
func TestHolds_OpenRanges(t *testing.T) {
	check := newChecker(t, `{"Total":5,"None":null}`)
	check(yes, "Total between null and 5 and Total between 5 and null and Total between '*' and 5 and Total between 5 and 'NULL'")
	check(no, "Total between null and 4 or Total between 6 and 'NULL'")
	check(yes, "Total between null and null and None >= null and None <= 'NULL' and None >= '*'")
	check(no, "Gone >= null or None between null and 5")
	check(yes, "Total < '*a' or Total > '*a'") // ordinary strings, not unbounded ends
	check(no, "Total <= '*'")
}

func TestHolds_QuotedNames(t *testing.T) {
	check := newChecker(t, `{"v1.2":7,"v1":{"2":8},"Ship To":{"Zip Code":"E1"},"Lines":[{"a.b":1},{"a":{"b":2}}]}`)
	check(yes, "o.'v1.2' = 7 and 'v1.2' = 8") // a quoted name on its own is a path, since clients quote paths
	check(yes, "o.'Ship To'.'Zip Code' = 'e1' and 'Ship To'.'Zip Code' = 'e1' and 'Ship To.Zip Code' = 'e1'")
	check(yes, "Lines[].'a.b' = 1 and Lines[].a.b = 2")
	check(no, "Lines[].'a.b' = 2")
}

func TestHolds_IDs(t *testing.T) {
	check := newChecker(t, `{"Self":"Orders/1-a","Other":"2024-03-08T10:00:00","id":"x"}`)
	check(yes, "id() = 'ORDERS/1-a' and id(o) in ('x', 'orders/1-A') and exact(id() = 'orders/1-a')")
	check(yes, "id() != 'orders/2-A' and startsWith(id(), 'Orders/') and id() > 'orders/1' and regex(id(), '1-A$')")
	check(no, "id() = 7 or id() = null or id() = true or id() < 7")
	check(yes, "Self = id() and id() = Self and id = 'x'")
}

func TestHolds_BooleanOperators(t *testing.T) {
	check := newChecker(t, `{"A":1,"B":2,"C":"2"}`)
	check(yes, "A = 1 or A = 2 and B = 3")
	check(no, "(A = 1 or A = 2) and B = 3")
	check(yes, "true and not (A = 2 or B = 1)")
	check(yes, "boost(A = 1, 0) and intersect(A = 1, B = 2)")
	// The right operand determines the kind of comparison: B = C compares texts, whereas C = B
	// requires C to be a number.
	check(yes, "A < B and B > A and A != B and B = C and not C = B")
	check(no, "A >= B or A = Gone or Gone != A")
	check(no, "false")
}

// The test replaces the declared function f with a stub. The arguments of check are the result and
// the error that the stub returns, and whether the condition must then hold. The condition negates
// f.
func TestHolds_DeclaredFunctions(t *testing.T) {
	q, err := rql.Parse("declare function f(o) { return true; } from Orders as o where o.A = 1 and not f(o)")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := condition.New(q.Where, condition.Scope{Alias: "o"}); err == nil {
		t.Error("a declared function was accepted without Scope.Call")
	}
	errCall := errors.New("refused")
	check := func(result bool, callErr error, want bool) {
		t.Helper()
		c, err := condition.New(q.Where, condition.Scope{Alias: "o", AllowsCalls: true})
		if err != nil {
			t.Fatal(err)
		}
		row := &binding.Row{Source: &docstore.Document{ID: "orders/1-A", Data: parse(t, `{"A":1}`)}}
		if got, err := c.Matches(row, fixedCaller{result, callErr}); got != want || !errors.Is(err, callErr) {
			t.Errorf("got %v, %v, want %v, %v", got, err, want, callErr)
		}
	}
	check(true, nil, no)
	check(false, nil, yes)
	check(false, errCall, no)
}

func TestNew_RejectsInvalidConditions(t *testing.T) {
	check := func(where, params, want string) {
		t.Helper()
		_, err := compileWhere(t, where, params)
		if err == nil || err.Error() != want {
			t.Errorf("%s: got %v, want %s", where, err, want)
		}
	}
	check("A = $p", "", "line 1, column 28: parameter $p has no value")
	check("A between 1 and 'b'", "", "line 1, column 40: a range cannot begin with a number and end with a string; use the same type for both bounds")
	check("A < $p", `{"p":[1]}`, "line 1, column 28: an array cannot be used in a range comparison; compare with a number or a string")
	check("A = 1e999", "", "line 1, column 28: the number 1e999 is out of range; the largest number is 1.7e308")
	check("startsWith(A, 5)", "", "line 1, column 38: startsWith() expects a string, not 5; put it in quotes")
	check("regex(A, '(')", "", "line 1, column 33: invalid pattern: missing closing ): `(`; use RE2 syntax")
	check("count() > 5", "", "line 1, column 24: count() is neither a field nor id(); write the field first: Total > 5")
	check("o = 5", "", "line 1, column 24: o is the whole document; name one of its fields: o.Name")
	check("moreLikeThis($p)", "",
		"line 1, column 24: moreLikeThis() cannot be evaluated on a single document; it requires an index: use it in the where clause")
	check("A = cmpxchg('k')", "", "line 1, column 28: cmpxchg('k') is not allowed here; write a string, a number, true, false, null or a parameter")
}

// fixedCaller gives every declared function the same outcome.
type fixedCaller struct {
	result bool
	err    error
}

func (c fixedCaller) Call(*rql.CallCondition) (bool, error) { return c.result, c.err }
