package inverted_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query/geo"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// putLocation buffers a document with one spatial field.
func (idx *testIndex) putLocation(t rapid.TB, id string, location any, options *entry.Options) error {
	t.Helper()
	return idx.writer.Put(id, []entry.Entry{{Fields: []entry.Field{{Name: "place", Value: toDoc(t, location).Root(), Spatial: true, Options: options}}}})
}

// With BoxesOnly, a field compares shapes by their bounding boxes. In either mode, an edge crosses
// the antimeridian if that is the shorter path.
func TestSearch_BoundingBoxesAndAntimeridian(t *testing.T) {
	wantMatches := func(boxesOnly bool, indexedShape, queryShape string, want int) {
		t.Helper()
		idx := newIndex(t)
		defer idx.close(t)
		if err := idx.putLocation(t, "a", indexedShape, &entry.Options{Spatial: &entry.Spatial{BoxesOnly: boxesOnly}}); err != nil {
			t.Fatal(err)
		}
		idx.flush(t)
		idx.MustView(t, func(tx storage.Tx) {
			r, err := inverted.NewReader(tx)
			if err != nil {
				t.Fatal(err)
			}
			found, err := r.Search(t.Context(), inverted.Request{Query: inverted.Spatial{Field: "place", Relation: inverted.Intersects, WKT: queryShape}})
			if err != nil {
				t.Fatal(err)
			}
			if found.Total != want {
				t.Errorf("indexed shape %s, query shape %s, BoxesOnly %t: %d matches, want %d", indexedShape, queryShape, boxesOnly, found.Total, want)
			}
		})
	}
	const lShape, insideBend = "POLYGON ((0 0, 0 5, 1 5, 1 1, 5 1, 5 0, 0 0))", "ENVELOPE (2, 4, 4, 2)"
	wantMatches(false, lShape, insideBend, 0)
	wantMatches(true, lShape, insideBend, 1)
	wantMatches(true, "POINT (3 3)", lShape, 1)
	wantMatches(true, lShape, "POINT (6 3)", 0)
	const fiji = "POLYGON ((175 -20, -175 -20, -175 -10, 175 -10, 175 -20))"
	for _, boxesOnly := range []bool{false, true} {
		wantMatches(boxesOnly, fiji, "POINT (-178 -15)", 1)
		wantMatches(boxesOnly, "POINT (178 -15)", fiji, 1)
		wantMatches(boxesOnly, "POINT (0 -15)", fiji, 0)
		wantMatches(boxesOnly, fiji, "CIRCLE (0 -15 d=1000)", 0)
	}
}

// For any set of shapes, a search finds exactly the shapes with the requested relation, nearest
// first. There are 25 document IDs for up to 30 puts, so the last puts replace earlier shapes.
func TestSearch_SpatialMatchesFullScan(t *testing.T) {
	coordinate := func(t *rapid.T, name string, limit float64) float64 {
		return rapid.OneOf(rapid.Float64Range(-limit, limit), rapid.Map(rapid.IntRange(-5, 5), func(i int) float64 { return float64(i) })).Draw(t, name)
	}
	shape := rapid.Custom(func(t *rapid.T) string {
		x, y, size := coordinate(t, "x", 179), coordinate(t, "y", 89), rapid.SampledFrom([]float64{0.001, 1, 4, 30}).Draw(t, "size")
		right, top := min(180, x+size), min(90, y+size)
		switch rapid.IntRange(0, 3).Draw(t, "kind") {
		case 0:
			return fmt.Sprintf("POINT (%g %g)", x, y)
		case 1:
			return fmt.Sprintf("CIRCLE (%g %g d=%g)", x, y, size*100)
		case 2:
			return fmt.Sprintf("LINESTRING (%g %g, %g %g)", x, y, right, top)
		}
		return fmt.Sprintf("POLYGON ((%g %g, %g %g, %g %g, %g %g))", x, y, right, y, right, top, x, y)
	})
	rapid.Check(t, func(t *rapid.T) {
		x := newIndex(t)
		defer func() { x.close(t) }()
		shapes := map[string]*geo.Shape{}
		for i := range rapid.IntRange(1, 30).Draw(t, "documents") {
			text := shape.Draw(t, "place")
			s, err := geo.Parse(text)
			if err == nil {
				err = x.putLocation(t, fmt.Sprint(i%25), text, nil)
			}
			if err != nil {
				t.Fatal(err)
			}
			shapes[fmt.Sprint(i%25)] = s
			if rapid.IntRange(0, 4).Draw(t, "flush") == 0 {
				x.flush(t)
			}
		}
		x.flush(t)
		text, relation := shape.Draw(t, "query shape"), rapid.SampledFrom([]inverted.Relation{
			inverted.Within, inverted.Contains, inverted.Intersects, inverted.Disjoint,
		}).Draw(t, "relation")
		queryShape, err := geo.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		var want []string
		for id, place := range shapes {
			earth := geo.Space{}
			if relation == inverted.Within && earth.Within(place, queryShape) || relation == inverted.Contains && earth.Within(queryShape, place) ||
				relation == inverted.Intersects && earth.Intersects(place, queryShape) ||
				relation == inverted.Disjoint && !earth.Intersects(place, queryShape) {
				want = append(want, id)
			}
		}
		slices.Sort(want)
		x.MustView(t, func(tx storage.Tx) {
			r, err := inverted.NewReader(tx)
			if err != nil {
				t.Fatal(err)
			}
			byDistance := inverted.Order{By: inverted.ByDistance, Field: "place", Latitude: 3, Longitude: 4}
			result, err := r.Search(t.Context(), inverted.Request{
				Query: inverted.Spatial{Field: "place", Relation: relation, WKT: text}, Order: []inverted.Order{byDistance},
			})
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			previous := 0.0
			for hit, err := range result.Hits() {
				distance := geo.Space{}.Distance(shapes[hit.ID].Center(), geo.Point{X: 4, Y: 3})
				if err != nil || hit.Distance != distance || distance < previous {
					t.Fatalf("%v: %s is %f km away, want %f; the previous hit was at %f", err, hit.ID, hit.Distance, distance, previous)
				}
				got, previous = append(got, hit.ID), distance
			}
			slices.Sort(got)
			if diff := cmp.Diff(got, want); diff != "" {
				t.Fatalf("%s, relation %d (-got +want):\n%s", text, relation, diff)
			}
		})
	})
}

// A radius is in the unit of the query or, by default, of the field. With a RoundTo of 100, the
// distances of "here" and "near" both round down to 0, so the next order breaks the tie. Documents
// without a location come last.
func TestSearch_SpatialUnits(t *testing.T) {
	idx := newIndex(t)
	defer idx.close(t)
	miles := &entry.Options{Spatial: &entry.Spatial{Miles: true}}
	for id, place := range map[string]any{"here": []float64{50, 8}, "near": []float64{50, 9}, "far": "POINT (12 50)", "none": []any{nil, 8}, "null": nil} {
		if err := idx.putLocation(t, id, place, miles); err != nil {
			t.Fatal(err)
		}
	}
	idx.flush(t)
	wantWithinRadius := func(radius float64, unit inverted.Unit, want string) {
		t.Helper()
		q := inverted.Spatial{Field: "place", Latitude: 50, Longitude: 8, Radius: radius, Unit: unit}
		if got := idx.rankedIDs(t, q, inverted.Order{By: inverted.ByDistance, Field: "place", Latitude: 50, Longitude: 8}); strings.ReplaceAll(got, "+", "") != want {
			t.Errorf("radius %v in unit %d: got the documents %s, want %s", radius, unit, got, want)
		}
	}
	// at this latitude, a degree of longitude is 71.5 km or 44.4 miles
	wantWithinRadius(72, inverted.Kilometers, "here near")
	wantWithinRadius(71, inverted.Kilometers, "here")
	wantWithinRadius(45, inverted.UnitDefault, "here near")
	wantWithinRadius(44, inverted.Miles, "here")
	rounded := []inverted.Order{{By: inverted.ByDistance, Field: "place", Latitude: 50, Longitude: 8, RoundTo: 100}, {By: inverted.ByID, Descending: true}}
	if got, want := strings.ReplaceAll(idx.rankedIDs(t, inverted.All{}, rounded...), "+", ""), "near here far null none"; got != want {
		t.Errorf("rounded: got %s, want %s", got, want)
	}
}

func TestWriter_RejectsInvalidLocations(t *testing.T) {
	idx := newIndex(t)
	defer idx.close(t)
	wantError := func(place any, want string) {
		t.Helper()
		if err := idx.putLocation(t, "a", place, nil); err == nil || err.Error() != want || fault.Of(err) != fault.Invalid {
			t.Errorf("%v: got %v, want %s", place, err, want)
		}
	}
	const prefix = `field "place" of document "a" cannot be indexed: `
	wantError("here", prefix+"shape, character 1: expected a shape type, such as POINT or POLYGON")
	wantError(7, prefix+"a location must be a WKT string or an array of latitude and longitude, not a number")
	wantError([]float64{math.Pi * 100, 1}, prefix+"latitude 314.1592653589793 or longitude 1 is out of range")
	if idx.writer.DocumentCount() != 0 {
		t.Error("part of a rejected document was buffered")
	}
}
