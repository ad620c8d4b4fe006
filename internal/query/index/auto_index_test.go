package index

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/tiertest"
)

func TestAutoDefinition_Names(t *testing.T) {
	f := func(want, collection string, fields ...RequiredField) {
		t.Helper()
		if got := newAutoDefinition(Requirements{Collection: collection, Fields: fields}).Name; got != want {
			t.Errorf("index name = %s, want %s", got, want)
		}
	}
	f("Auto/users/Byage", "users", RequiredField{Path: "age"})
	f("Auto/Orders/ByCompanyAndEmployee", "Orders", RequiredField{Path: "Employee"}, RequiredField{Path: "Company"}, RequiredField{Path: "Employee"})
	f("Auto/employees/ByLastNameAndReportsToAndSearch(FirstName)AndTitle", "employees",
		RequiredField{Path: "Title"}, RequiredField{Kind: Search, Path: "FirstName"}, RequiredField{Path: "LastName"}, RequiredField{Path: "ReportsTo"})
	f("Auto/Employees/BySearch(Notes)", "Employees", RequiredField{Path: "Notes"}, RequiredField{Kind: Search, Path: "Notes"})
	f("Auto/Employees/ByExact(Name)", "Employees", RequiredField{Kind: Exact, Path: "Name"})
	f("Auto/AllDocs/ByName", "", RequiredField{Path: "Name"})
	f("Auto/Items/BySpatial.point(latitude|longitude)AndSpatial.point(latitude2|longitude2)AndSpatial.wkt(shapeWkt)", "Items",
		RequiredField{Kind: WKT, Path: "shapeWkt"}, RequiredField{Kind: Point, Path: "latitude2", Longitude: "longitude2"},
		RequiredField{Kind: Point, Path: "latitude", Longitude: "longitude"})
}

func TestAutoDefinition_MapReduceNames(t *testing.T) {
	f := func(want string, n Requirements) {
		t.Helper()
		n.Collection = "Orders"
		if got := newAutoDefinition(n).Name; got != want {
			t.Errorf("index name = %s, want %s", got, want)
		}
	}
	f("Auto/Orders/ByCountReducedByShipTo.Country", Requirements{
		GroupBy: []GroupKey{{Path: "ShipTo.Country"}}, Fields: []RequiredField{{Path: "ShipTo.Country"}},
	})
	f("Auto/Orders/ByCountAndTotalReducedByCompanyAndEmployee",
		Requirements{GroupBy: []GroupKey{{Path: "Employee"}, {Path: "Company"}}, Fields: []RequiredField{{Kind: Sum, Path: "Total"}, {Kind: Count}}})
	f("Auto/Orders/ByCountReducedByArray(Lines[].Product)", Requirements{GroupBy: []GroupKey{{Path: "Lines[].Product", Array: true}}})
}

func TestAutoDefinition_Mismatch(t *testing.T) {
	have := newAutoDefinition(Requirements{Collection: "Orders", Fields: []RequiredField{{Path: "Company"}, {Kind: Search, Path: "Notes"}}})
	f := func(want string, n Requirements) {
		t.Helper()
		if got := have.Mismatch(n); got != want {
			t.Errorf("Mismatch() = %q, want %q", got, want)
		}
	}
	f("", Requirements{Collection: "orders", Fields: []RequiredField{{Path: "Company"}}})
	f("", Requirements{Collection: "Orders", Fields: []RequiredField{{Path: "Notes"}, {Kind: Search, Path: "Notes"}}})
	f("it does not index company", Requirements{Collection: "Orders", Fields: []RequiredField{{Path: "company"}}})
	f("it does not index exact(Notes)", Requirements{Collection: "Orders", Fields: []RequiredField{{Kind: Exact, Path: "Notes"}}})
	f("it does not index search(Notes)", Requirements{Collection: "Orders", Fields: []RequiredField{{Kind: Search, Path: "Notes", Positions: true}}})
	f("it indexes another collection", Requirements{Collection: "Companies", Fields: []RequiredField{{Path: "Company"}}})
	f("it groups by other fields", Requirements{Collection: "Orders", GroupBy: []GroupKey{{Path: "Company"}}})
}

// drawRequirements draws requirements from a small set of fields, so that they often overlap.
func drawRequirements(t *rapid.T) Requirements {
	n := Requirements{Collection: rapid.SampledFrom([]string{"Orders", "orders"}).Draw(t, "collection")}
	if rapid.Bool().Draw(t, "grouped") {
		n.GroupBy = []GroupKey{{Path: "K", Array: rapid.Bool().Draw(t, "array")}}
	}
	for range rapid.IntRange(1, 4).Draw(t, "fields") {
		f := RequiredField{Path: rapid.SampledFrom([]string{"A", "b", "C.d"}).Draw(t, "path"), Suggestions: rapid.Bool().Draw(t, "suggestions")}
		f.Kind = rapid.SampledFrom([]FieldKind{Plain, Exact, Search, Point, WKT}).Draw(t, "kind")
		switch {
		case n.GroupBy != nil:
			f.Kind, f.Suggestions = Sum, false
		case f.Kind == Point:
			f.Longitude, f.Suggestions = "L", false
		case f.Kind != Plain:
			f.Suggestions = false
		}
		f.Positions = f.Kind == Search && rapid.Bool().Draw(t, "positions")
		n.add(f)
	}
	return n
}

func TestAutoDefinition_MergeServesEarlierQueries(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var have []*AutoDefinition
		var served []Requirements
		for range 5 {
			n := drawRequirements(t)
			a := mergeAutoDefinitions(n, have)
			have, served = append(have, a), append(served, n)
			for _, old := range served {
				if reason := a.Mismatch(old); reason != "" && old.canonical().sameGranularity(a.Requirements) {
					t.Fatalf("%s does not serve %+v: %s", a.Name, old, reason)
				}
			}
		}
		for i, a := range have { // of any two indexes, at least one must survive
			for _, b := range have[:i] {
				if a.supersededBy(b) && b.supersededBy(a) {
					t.Fatalf("%s and %s supersede each other", a.Name, b.Name)
				}
			}
		}
	})
}

// However many fields are queried, no index absorbs all of them, and the number of indexes stays
// small.
func TestAutoDefinition_MergeIsBounded(t *testing.T) {
	tiertest.MediumUnderRace(t)
	var have []*AutoDefinition
	for i := range 3 * autoIndexFieldsMax {
		n := Requirements{Collection: "Orders", Fields: []RequiredField{{Path: fmt.Sprintf("Attributes.k%03d", i)}}}
		a := mergeAutoDefinitions(n, have)
		if len(a.Requirements.Fields) > autoIndexFieldsMax || a.Mismatch(n) != "" {
			t.Fatalf("merged index has %d fields, want at most autoIndexFieldsMax and no mismatch; mismatch: %s", len(a.Requirements.Fields), a.Mismatch(n))
		}
		have = append(slices.DeleteFunc(have, func(old *AutoDefinition) bool { return old.supersededBy(a) }), a)
	}
	if len(have) != 3 {
		t.Errorf("got %d indexes, want 3", len(have))
	}
}

func TestAutoDefinition_JSONRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := newAutoDefinition(drawRequirements(t))
		got, err := ParseAutoDefinition(want.JSON())
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Fatalf("%s\n%s", want.JSON(), diff)
		}
	})
}
