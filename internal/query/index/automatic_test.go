package index

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/tiertest"
)

func TestAutomatic_Names(t *testing.T) {
	f := func(want, collection string, fields ...NeedField) {
		t.Helper()
		if got := newAutomatic(Need{Collection: collection, Fields: fields}).Name; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	f("Auto/users/Byage", "users", NeedField{Path: "age"})
	f("Auto/Orders/ByCompanyAndEmployee", "Orders", NeedField{Path: "Employee"}, NeedField{Path: "Company"}, NeedField{Path: "Employee"})
	f("Auto/employees/ByLastNameAndReportsToAndSearch(FirstName)AndTitle", "employees",
		NeedField{Path: "Title"}, NeedField{Kind: Search, Path: "FirstName"}, NeedField{Path: "LastName"}, NeedField{Path: "ReportsTo"})
	f("Auto/Employees/BySearch(Notes)", "Employees", NeedField{Path: "Notes"}, NeedField{Kind: Search, Path: "Notes"})
	f("Auto/Employees/ByExact(Name)", "Employees", NeedField{Kind: Exact, Path: "Name"})
	f("Auto/AllDocs/ByName", "", NeedField{Path: "Name"})
	f("Auto/Items/BySpatial.point(latitude|longitude)AndSpatial.point(latitude2|longitude2)AndSpatial.wkt(shapeWkt)", "Items",
		NeedField{Kind: WKT, Path: "shapeWkt"}, NeedField{Kind: Point, Path: "latitude2", Longitude: "longitude2"},
		NeedField{Kind: Point, Path: "latitude", Longitude: "longitude"})
}

func TestAutomatic_NamesOfGroups(t *testing.T) {
	f := func(want string, n Need) {
		t.Helper()
		n.Collection = "Orders"
		if got := newAutomatic(n).Name; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	f("Auto/Orders/ByCountReducedByShipTo.Country", Need{GroupBy: []NeedKey{{Path: "ShipTo.Country"}}, Fields: []NeedField{{Path: "ShipTo.Country"}}})
	f("Auto/Orders/ByCountAndTotalReducedByCompanyAndEmployee",
		Need{GroupBy: []NeedKey{{Path: "Employee"}, {Path: "Company"}}, Fields: []NeedField{{Kind: Sum, Path: "Total"}, {Kind: Count}}})
	f("Auto/Orders/ByCountReducedByArray(Lines[].Product)", Need{GroupBy: []NeedKey{{Path: "Lines[].Product", Array: true}}})
}

func TestAutomatic_Covers(t *testing.T) {
	have := newAutomatic(Need{Collection: "Orders", Fields: []NeedField{{Path: "Company"}, {Kind: Search, Path: "Notes"}}})
	f := func(want string, n Need) {
		t.Helper()
		if got := have.Covers(n); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	f("", Need{Collection: "orders", Fields: []NeedField{{Path: "Company"}}})
	f("", Need{Collection: "Orders", Fields: []NeedField{{Path: "Notes"}, {Kind: Search, Path: "Notes"}}})
	f("it does not index company", Need{Collection: "Orders", Fields: []NeedField{{Path: "company"}}})
	f("it does not index exact(Notes)", Need{Collection: "Orders", Fields: []NeedField{{Kind: Exact, Path: "Notes"}}})
	f("it does not index search(Notes)", Need{Collection: "Orders", Fields: []NeedField{{Kind: Search, Path: "Notes", Positions: true}}})
	f("it indexes another collection", Need{Collection: "Companies", Fields: []NeedField{{Path: "Company"}}})
	f("it groups by other fields", Need{Collection: "Orders", GroupBy: []NeedKey{{Path: "Company"}}})
}

// drawRequirements draws requirements from a small set of fields, so that they often overlap.
func drawNeed(t *rapid.T) Need {
	n := Need{Collection: rapid.SampledFrom([]string{"Orders", "orders"}).Draw(t, "collection")}
	if rapid.Bool().Draw(t, "grouped") {
		n.GroupBy = []NeedKey{{Path: "K", Array: rapid.Bool().Draw(t, "array")}}
	}
	for range rapid.IntRange(1, 4).Draw(t, "fields") {
		f := NeedField{Path: rapid.SampledFrom([]string{"A", "b", "C.d"}).Draw(t, "path"), Suggestions: rapid.Bool().Draw(t, "suggestions")}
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

func TestAutomatic_WideningServesAllBefore(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var have []*Automatic
		var served []Need
		for range 5 {
			n := drawNeed(t)
			a := widened(n, have)
			have, served = append(have, a), append(served, n)
			for _, old := range served {
				if why := a.Covers(old); why != "" && old.canonical().sameRows(a.Need) {
					t.Fatalf("%s does not serve %+v: %s", a.Name, old, why)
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
func TestAutomatic_WideningEnds(t *testing.T) {
	tiertest.MediumUnderRace(t)
	var have []*Automatic
	for i := range 3 * widthMax {
		n := Need{Collection: "Orders", Fields: []NeedField{{Path: fmt.Sprintf("Attributes.k%03d", i)}}}
		a := widened(n, have)
		if len(a.Need.Fields) > widthMax || a.Covers(n) != "" {
			t.Fatalf("an index of %d fields: %s", len(a.Need.Fields), a.Covers(n))
		}
		have = append(slices.DeleteFunc(have, func(old *Automatic) bool { return old.supersededBy(a) }), a)
	}
	if len(have) != 3 {
		t.Errorf("got %d indexes, want 3", len(have))
	}
}

func TestAutomatic_JSONRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := newAutomatic(drawNeed(t))
		got, err := ParseAutomatic(want.JSON())
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Fatalf("%s\n%s", want.JSON(), diff)
		}
	})
}
