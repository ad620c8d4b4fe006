package query_test

import (
	"errors"
	"strconv"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query"
)

// newPlanChecker returns a function that plans a query and checks the result of Plan.String.
//
// For an auto-index, that result has the form "an index for COLLECTION by FIELDS: CONDITION, by
// ORDER". Most tests wrap the function in a helper named check, which takes a clause of the query,
// the parameters if it needs any, the expected FIELDS part, and the expected condition or order.
//
// The notation is defined in print.go. A range is written as an interval, with … for an unbounded
// end. "all" and "none" match every row and no row, "fits" is a regular expression match, "beside"
// is intersect(), "times" is a boost, and "chance" is a random order.
func newPlanChecker(t *testing.T) func(text, params, want string) {
	t.Helper()
	return func(text, params, want string) {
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
}

func TestNewPlan_Conditions(t *testing.T) {
	wantPlan := newPlanChecker(t)
	check := func(where, params, wantFields, want string) {
		t.Helper()
		wantPlan("from Orders as o where "+where, params, "an index for Orders"+wantFields+": "+want)
	}
	check("Total > 5", "", " by Total", "Total in (5, …]")
	check("o.Total <= 007 and Total >= 1_000.5", "", " by Total", "(Total in […, 7] and Total in [1000.5, …])")
	check("Lines[].Product = 'a''b' or not Company = $c", `{"c":"c/1"}`, " by Lines[].Product and Company", `(Lines[].Product = "a'b" or not Company = "c/1")`)
	check("A != null", "", " by A", "(A exists and not A = null)")
	check("A in ('x', $p, null)", `{"p":[1,[true]]}`, " by A", `(A = "x" or A = 1 or A = true or A = null)`)
	check("A in ($p)", `{"p":[]}`, " by A", "none")
	check("A all in ($p)", `{"p":[1,2]}`, " by A", "(A = 1 and A = 2)")
	check("A all in ()", "", " by A", "all")
	check("A = $p", `{"p":{"x":1}}`, " by A", `A = {"x":1}`)
	check("A != $p", `{"p":[1]}`, " by A", "(A exists and not none)") // no indexed value is an array
	check("exists(A) and (true or false)", "", " by A", "(A exists and (all or none))")
	check("startsWith(A, 'x') and endsWith(A, 'y')", "", " by A", `(A begins with "x" and A ends with "y")`)
	check("regex(A, '^x') or exact(regex(A, '^x'))", "", " by A and exact(A)", `(A fits "(?i)^x" or exact(A) fits "^x")`)
	// Unbounded ends, as clients write them.
	check("A between null and 5", "", " by A", "A in […, 5]")
	check("A between $a and $b", `{"a":"*","b":"NULL"}`, " by A", "A exists")
	check("A < 'NULL' and A > '*' and A > 'NULL'", "", " by A", `(A exists and A exists and A in ("NULL", …])`)
	check("A < true", "", " by A", `A in […, "true")`)
	// The case-sensitive and the case-insensitive form of a path are separate fields.
	check("exact(A = 'x' and (B = 'y' or exact(C = 1))) and A = 'x'", "", " by exact(A) and exact(B) and exact(C) and A",
		`((exact(A) = "x" and (exact(B) = "y" or exact(C) = 1)) and A = "x")`)
	// Different spellings of a name refer to the same field.
	check("o.'Zip Code' = 1 and 'Zip Code' = 2", "", " by Zip Code", "(Zip Code = 1 and Zip Code = 2)")
	check("o.A.'Zip Code' = 1 and 'A.Zip Code' = 2", "", " by A.Zip Code", "(A.Zip Code = 1 and A.Zip Code = 2)")
	check("o.'v1.2' = 1 and v1.x = 2", "", " by 'v1.2' and v1.x", "('v1.2' = 1 and v1.x = 2)")
	// id() does not require a field in the index.
	check("id() = 'a' and id(o) != 'b'", "", "", "(ids a and not ids b)")
	check("id() in ('a', 'A', 5) and startsWith(id(), 'x') and A = 1", "", " by A", `(ids a and id() begins with "x" and A = 1)`)
	check("id() > 'a' and id() > null", "", "", `(id() in ("a", …] and all)`)
	check("exact(id() = 'a') or id() = 5", "", "", "(ids a or none)")
}

func TestNewPlan_Searches(t *testing.T) {
	wantPlan := newPlanChecker(t)
	check := func(where, params, wantFields, want string) {
		t.Helper()
		wantPlan("from Posts where "+where, params, "an index for Posts"+wantFields+": "+want)
	}
	check("search(Title, 'a b')", "", " by search(Title)", `search(Title) has a word of "a b"`)
	check("search(Title, $w, and) and Title = 'x'", `{"w":["a","b c"]}`, " by search(Title) and Title", `(search(Title) has all words of "a b c" and Title = "x")`)
	check("search(Title, $w)", `{"w":null}`, " by search(Title)", "none")
	check("proximity(search(Title, 'a b'), 3) or search(Title, 'x')", "", " by search(Title) with positions",
		`(search(Title) has a word of "a b" within 3 words or search(Title) has a word of "x")`)
	check("fuzzy(Title = 'tree', 0.7)", "", " by Title", `Title is 0.7 like "tree"`)
	check("boost(Title = 'x' or Body = 'y', $f)", `{"f":2.5}`, " by Title and Body", `2.5 times (Title = "x" or Body = "y")`)
	check("intersect(A = 1, B = 2)", "", " by A and B", "(A = 1 beside B = 2)")
}

func TestNewPlan_Lucene(t *testing.T) {
	wantPlan := newPlanChecker(t)
	check := func(text, want string) {
		t.Helper()
		wantPlan("from Posts where lucene(T, $t)", `{"t":`+strconv.Quote(text)+`}`, "an index for Posts by T: "+want)
	}
	check("Tree", `T = "Tree"`)
	check("a b OR c", `((T = "a" or T = "b" or T = "c"))`)
	check("a AND b AND NOT c", `(T = "a" and T = "b" and not T = "c")`)
	check("+a b -c", `(T = "a" and not T = "c")`)
	check("a b !c", `(not T = "c" and (T = "a" or T = "b"))`)
	check(`(a OR "b c"~3)^2 AND [1 TO *]`, `(2 times ((T = "a" or T has the phrase "b c")) and T in ["1", …])`)
	check("{a TO b}", `T in ("a", "b")`)
	check("tr* *ee *re* t?ee", `((T begins with "tr" or T ends with "ee" or T contains "re" or T fits "(?i)^t.ee$"))`)
	check(`tre~ tree~0.8 a\*b *`, `((T is 0.5 like "tre" or T is 0.8 like "tree" or T = "a*b" or T exists))`)
}

func TestNewPlan_Spatial(t *testing.T) {
	wantPlan := newPlanChecker(t)
	check := func(where, wantField, want string) {
		t.Helper()
		wantPlan("from Shops where "+where, "", "an index for Shops by "+wantField+": "+want)
	}
	check("spatial.within(spatial.point(Lat, Lng), spatial.circle(20, 47.6, -122.3, 'Miles'))", "spatial.point(Lat|Lng)",
		"spatial.point(Lat|Lng) within 20 around 47.6 -122.3 (miles)")
	check("spatial.disjoint(spatial.wkt(Area), spatial.wkt('2 2 4 5'), 0.1)", "spatial.wkt(Area)", "spatial.wkt(Area) disjoint from ENVELOPE(2,4,5,2)")
	wantPlan("from index Shops where spatial.contains(Area, spatial.point(1, 2))", "", "index Shops: Area contains 0 around 1 2")
}

func TestNewPlan_OrderBy(t *testing.T) {
	wantPlan := newPlanChecker(t)
	check := func(order, params, wantFields, want string) {
		t.Helper()
		wantPlan("from Orders order by "+order, params, "an index for Orders"+wantFields+": all, by "+want)
	}
	check("Total", "", " by Total", "Total")
	check("Total as long desc, Name, Name as alphaNumeric, Total as double", "", " by Total and Name",
		"Total as long desc, then Name, then Name as alphaNumeric, then Total as double")
	check("score() desc, id()", "", "", "score desc, then id")
	check("random($s)", `{"s":"x"}`, "", `chance "x"`)
	check("random()", "", "", `chance ""`)
	check("spatial.distance(spatial.point(Lat, Lng), spatial.point(10.5, $x), 5) desc", `{"x":-20}`, " by spatial.point(Lat|Lng)",
		"distance of spatial.point(Lat|Lng) from 10.5 -20 in steps of 5 desc")
	check("spatial.distance('spatial.wkt(Shape)', spatial.point(1, 2))", "", " by spatial.wkt(Shape)", "distance of spatial.wkt(Shape) from 1 2")
	wantPlan("from Orders where id() = 'a' order by Total limit 5", "", "an index for Orders by Total: ids a, by Total, from 0, at most 5")
	wantPlan("from @all_docs order by A", "", "an index for all documents by A: all, by A")
}

func TestNewPlan_BindsNowAndToday(t *testing.T) {
	check := newPlanChecker(t) // NewPlan leaves PlanEnv.Now at the zero time
	check("from Orders where A = today() and B = now().Year", "", `an index for Orders by A and B: (A = "0001-01-01T00:00:00.0000000Z" and B = 1)`)
}

func TestNewPlan_GroupBy(t *testing.T) {
	check := newPlanChecker(t)
	check("from Orders group by Company", "", "an index for Orders in groups of Company: all")
	check("from Orders group by Company where count() > 5 order by count() desc, sum(Total) as long select key() as C, count() as N, sum(Lines[].Q)", "",
		"an index for Orders by Count and sum(Lines[].Q) and sum(Total) in groups of Company: Count in (5, …], by Count as double desc, then sum(Total) as long")
	check("from Orders as o group by o.Company, array(Lines[].Product) where Company = 'x' and N = 2 order by Total select sum(o.Total), count() as N", "",
		`an index for Orders by sum(Total) and Count in groups of Company and array(Lines[].Product): (Company = "x" and Count = 2), by sum(Total) as double`)
	check("from Orders group by array(Tags) where key() = $k order by Count", `{"k":["a"]}`,
		`an index for Orders by Count in groups of array(Tags): array(Tags) = ["a"], by Count as double`)
}

// A query that names its index uses the field names of that index, and needs no auto-index.
func TestNewPlan_NamedIndexes(t *testing.T) {
	check := newPlanChecker(t)
	check("from index 'Orders/ByTotal'", "", "index Orders/ByTotal: all")
	check("from index 'Orders/ByTotal' as o where o.Total > 5 and search(Name, 'x') and exact(A = 'B') order by Total", "",
		`index Orders/ByTotal: (Total in (5, …] and Name has a word of "x" and A = "B"), by Total`)
	check("from index X where id() = 'a' order by spatial.distance(Place, spatial.point(1, 2))", "", "index X: ids a, by distance of Place from 1 2")
}

func TestNewPlan_RejectsInvalidQueries(t *testing.T) {
	check := func(text, params, want string) {
		t.Helper()
		_, err := planQuery(t, text, params)
		if _, ok := errors.AsType[*query.InvalidError](err); !ok || err.Error() != want || fault.Of(err) != fault.Invalid {
			t.Errorf("%s\n got %v (%T)\nwant %s", text, err, err, want)
		}
	}
	check("from Orders where A = B", "",
		"line 1, column 23: B is read as a field, but no document has it; if it is a string, put it in quotes")
	check("from Orders update { this.x = 1 }", "",
		"line 1, column 20: a query cannot change documents; to run the update clause, send the query with PATCH instead of POST")
	check("from Orders where 5 < A", "", "line 1, column 19: a condition must start with a field, not with 5; swap the two sides")
	check("from Orders as o where o = 5", "", "line 1, column 24: o is the whole document; name one of its fields: o.Name")
	check("from Orders as o where id(x) = 'a'", "", "line 1, column 27: x is not the alias of the from clause; id() is the id of the document itself")
	check("from Orders where A between 1 and 'b'", "", "line 1, column 35: a range cannot begin with a number and end with a string; use the same type for both bounds")
	check("from Orders where A < $p", `{"p":{}}`, "line 1, column 23: an object cannot be used in a range comparison; compare with a number or a string")
	check("from Orders where A = 1e999", "", "line 1, column 23: the number 1e999 is out of range; the largest number is 1.7e308")
	check("from Orders where startsWith(id(), 5)", "", "line 1, column 36: startsWith() expects a string, not 5; put it in quotes")
	const lucene = "; use Lucene syntax, or search(), startsWith() and fuzzy() instead"
	check("from Orders where lucene(A, '(a OR b')", "", "line 1, column 29: invalid lucene() query: a ) is missing"+lucene)
	check("from Orders where lucene(A, 'a)')", "", "line 1, column 29: invalid lucene() query: unmatched )"+lucene)
	check("from Orders where lucene(A, '\"a')", "", "line 1, column 29: invalid lucene() query: a quote is not closed"+lucene)
	check("from Orders where lucene(A, '[a b]')", "", "line 1, column 29: invalid lucene() query: a range is written [a TO b]"+lucene)
	check("from Orders where regex(A, '(')", "",
		"line 1, column 28: invalid pattern: missing closing ): `(`; use RE2 syntax, which has no lookaround or backreferences")
	check("from Orders where boost(A = 1, 'x')", "", "line 1, column 32: found 'x', expected a non-negative factor")
	check("from Orders where fuzzy(A = 'x', 2)", "", "line 1, column 34: found 2, expected a similarity from 0 to 1")
	check("from Orders where count() > 5", "", "line 1, column 19: count() requires a group by clause; add group by, or use the field names of a map-reduce index")
	check("from Orders group by A having B = 1", "",
		"line 1, column 31: B is neither a group by key nor an aggregate; add it to group by, or use it in an aggregate such as sum() or max()")
	check("from Orders group by A, B order by key()", "",
		"line 1, column 36: key() cannot be sorted or compared when there are several group by keys; name one of the keys")
	check("from Orders group by A having id() = 'x'", "", "line 1, column 31: group by results have no ID; each result combines several documents")
	check("from Orders where A = now().Century", "", "line 1, column 23: \"Century\" is not a date component; write now().Year, Month, Day or Date")
	check("from Orders order by id() as long", "", "line 1, column 22: IDs are always sorted as strings; remove the type")
	check("from Orders order by spatial.distance(Place, spatial.point(1, 2))", "",
		"line 1, column 39: Place is not a spatial field; write spatial.point(latitude, longitude) or spatial.wkt(field), or query an index with a spatial field")
	check("from Orders order by spatial.distance(spatial.wkt(P), spatial.point(91, 2))", "", "line 1, column 69: found 91, expected a latitude from -90 to 90")
	check("from Orders where spatial.within(spatial.wkt(P), spatial.wkt('POINT'))", "",
		"line 1, column 62: invalid shape: shape, character 6: expected (; write it like POINT(lng lat) or POLYGON((…))")
	check("from Orders where spatial.within(spatial.wkt(P), spatial.circle(1, 2, 3, 'feet'))", "",
		"line 1, column 74: unknown unit \"feet\"; the units are 'Kilometers' and 'Miles'")
}
