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
	wantName := func(want, collection string, fields ...RequiredField) {
		t.Helper()
		if got := newAutoDefinition(Requirements{Collection: collection, Fields: fields}).Name; got != want {
			t.Errorf("index name = %s, want %s", got, want)
		}
	}
	wantName("Auto/users/Byage", "users", RequiredField{Path: "age"})
	wantName("Auto/Orders/ByCompanyAndEmployee", "Orders", RequiredField{Path: "Employee"}, RequiredField{Path: "Company"}, RequiredField{Path: "Employee"})
	wantName("Auto/employees/ByLastNameAndReportsToAndSearch(FirstName)AndTitle", "employees",
		RequiredField{Path: "Title"}, RequiredField{Kind: Search, Path: "FirstName"}, RequiredField{Path: "LastName"}, RequiredField{Path: "ReportsTo"})
	wantName("Auto/Employees/BySearch(Notes)", "Employees", RequiredField{Path: "Notes"}, RequiredField{Kind: Search, Path: "Notes"})
	wantName("Auto/Employees/ByExact(Name)", "Employees", RequiredField{Kind: Exact, Path: "Name"})
	wantName("Auto/AllDocs/ByName", "", RequiredField{Path: "Name"})
	wantName("Auto/Items/BySpatial.point(latitude|longitude)AndSpatial.point(latitude2|longitude2)AndSpatial.wkt(shapeWkt)", "Items",
		RequiredField{Kind: WKT, Path: "shapeWkt"}, RequiredField{Kind: Point, Path: "latitude2", Longitude: "longitude2"},
		RequiredField{Kind: Point, Path: "latitude", Longitude: "longitude"})
}

func TestAutoDefinition_MapReduceNames(t *testing.T) {
	wantName := func(want string, req Requirements) {
		t.Helper()
		req.Collection = "Orders"
		if got := newAutoDefinition(req).Name; got != want {
			t.Errorf("index name = %s, want %s", got, want)
		}
	}
	wantName("Auto/Orders/ByCountReducedByShipTo.Country", Requirements{
		GroupBy: []GroupKey{{Path: "ShipTo.Country"}}, Fields: []RequiredField{{Path: "ShipTo.Country"}},
	})
	wantName("Auto/Orders/ByCountAndTotalReducedByCompanyAndEmployee",
		Requirements{GroupBy: []GroupKey{{Path: "Employee"}, {Path: "Company"}}, Fields: []RequiredField{{Kind: Sum, Path: "Total"}, {Kind: Count}}})
	wantName("Auto/Orders/ByCountReducedByArray(Lines[].Product)", Requirements{GroupBy: []GroupKey{{Path: "Lines[].Product", Array: true}}})
}

func TestAutoDefinition_Mismatch(t *testing.T) {
	existing := newAutoDefinition(Requirements{Collection: "Orders", Fields: []RequiredField{{Path: "Company"}, {Kind: Search, Path: "Notes"}}})
	wantMismatch := func(want string, req Requirements) {
		t.Helper()
		if got := existing.MismatchReason(req); got != want {
			t.Errorf("Mismatch() = %q, want %q", got, want)
		}
	}
	wantMismatch("", Requirements{Collection: "orders", Fields: []RequiredField{{Path: "Company"}}})
	wantMismatch("", Requirements{Collection: "Orders", Fields: []RequiredField{{Path: "Notes"}, {Kind: Search, Path: "Notes"}}})
	wantMismatch("it does not index company", Requirements{Collection: "Orders", Fields: []RequiredField{{Path: "company"}}})
	wantMismatch("it does not index exact(Notes)", Requirements{Collection: "Orders", Fields: []RequiredField{{Kind: Exact, Path: "Notes"}}})
	wantMismatch("it does not index search(Notes)", Requirements{Collection: "Orders", Fields: []RequiredField{{Kind: Search, Path: "Notes", Positions: true}}})
	wantMismatch("it indexes another collection", Requirements{Collection: "Companies", Fields: []RequiredField{{Path: "Company"}}})
	wantMismatch("it groups by other fields", Requirements{Collection: "Orders", GroupBy: []GroupKey{{Path: "Company"}}})
}

// drawRequirements draws requirements from a small set of fields, so that they often overlap.
func drawRequirements(t *rapid.T) Requirements {
	req := Requirements{Collection: rapid.SampledFrom([]string{"Orders", "orders"}).Draw(t, "collection")}
	if rapid.Bool().Draw(t, "grouped") {
		req.GroupBy = []GroupKey{{Path: "K", Array: rapid.Bool().Draw(t, "array")}}
	}
	for range rapid.IntRange(1, 4).Draw(t, "fields") {
		f := RequiredField{Path: rapid.SampledFrom([]string{"A", "b", "C.d"}).Draw(t, "path"), Suggestions: rapid.Bool().Draw(t, "suggestions")}
		f.Kind = rapid.SampledFrom([]FieldKind{Plain, Exact, Search, Point, WKT}).Draw(t, "kind")
		switch {
		case req.GroupBy != nil:
			f.Kind, f.Suggestions = rapid.SampledFrom([]FieldKind{Sum, Avg, Min, Max}).Draw(t, "aggregate"), false
		case f.Kind == Point:
			f.Longitude, f.Suggestions = "L", false
		case f.Kind != Plain:
			f.Suggestions = false
		}
		f.Positions = f.Kind == Search && rapid.Bool().Draw(t, "positions")
		req.add(f)
	}
	return req
}

func TestAutoDefinition_MergeServesEarlierQueries(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var existing []*AutoDefinition
		var served []Requirements
		for range 5 {
			req := drawRequirements(t)
			a := mergeAutoDefinitions(req, existing)
			existing, served = append(existing, a), append(served, req)
			for _, old := range served {
				if reason := a.MismatchReason(old); reason != "" && old.canonical().sameGranularity(a.Requirements) {
					t.Fatalf("%s does not serve %+v: %s", a.Name, old, reason)
				}
			}
		}
		// A superseded index is deleted, so two indexes must never supersede each other.
		for i, a := range existing {
			for _, b := range existing[:i] {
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
	var existing []*AutoDefinition
	for i := range 3 * autoIndexFieldsMax {
		req := Requirements{Collection: "Orders", Fields: []RequiredField{{Path: fmt.Sprintf("Attributes.k%03d", i)}}}
		a := mergeAutoDefinitions(req, existing)
		if len(a.Requirements.Fields) > autoIndexFieldsMax || a.MismatchReason(req) != "" {
			t.Fatalf("merged index has %d fields, want at most autoIndexFieldsMax and no mismatch; mismatch: %s", len(a.Requirements.Fields), a.MismatchReason(req))
		}
		existing = append(slices.DeleteFunc(existing, func(old *AutoDefinition) bool { return old.supersededBy(a) }), a)
	}
	if len(existing) != 3 {
		t.Errorf("got %d indexes, want 3", len(existing))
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

// An older build stores only totals for a definition with a maximum, under the tag 'a'.
func TestParseSpec_RejectsAggregatesThatAnOlderBuildIgnored(t *testing.T) {
	sp := spec{automatic: newAutoDefinition(Requirements{GroupBy: []GroupKey{{Path: "K"}}, Fields: []RequiredField{{Kind: Max, Path: "N"}}})}
	stored := sp.json()
	if got, err := parseSpec(stored); err != nil || got.fingerprint() != sp.fingerprint() {
		t.Errorf("got %+v, %v; want %+v", got.automatic, err, sp.automatic)
	}
	stored[0] = 'a'
	if _, err := parseSpec(stored); err == nil {
		t.Error("parseSpec accepted the tag 'a'")
	}
}

// The count and the sum of a field named Count have the same name in the stored definition. Sorting
// more than a dozen fields is not stable, so their order must not depend on the input.
func TestAutoDefinition_KeepsSumOfFieldNamedCount(t *testing.T) {
	t.Parallel()
	req := Requirements{Collection: "Orders", GroupBy: []GroupKey{{Path: "K"}}, Fields: []RequiredField{{Kind: Sum, Path: "Count"}}}
	for path := 'Z'; path >= 'A'; path-- {
		req.Fields = append(req.Fields, RequiredField{Kind: Avg, Path: string(path)}, RequiredField{Kind: Sum, Path: string(path)})
		parsed, err := ParseAutoDefinition(newAutoDefinition(req).JSON())
		if err != nil {
			t.Fatal(err)
		}
		if reason := parsed.MismatchReason(req); reason != "" {
			t.Fatalf("the stored index with %d fields does not cover its query: %s", len(req.Fields), reason)
		}
	}
}
