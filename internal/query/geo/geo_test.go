package geo_test

import (
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/query/geo"
)

func parse(t testing.TB, text string) *geo.Shape {
	t.Helper()
	s, err := geo.Parse(text)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return s
}

func TestParse_RejectsInvalidWKT(t *testing.T) {
	wantError := func(text, want string) {
		t.Helper()
		if _, err := geo.Parse(text); err == nil || err.Error() != want {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
	wantError("", "shape, character 1: expected a shape type, such as POINT or POLYGON")
	wantError("HOUSE (1 2)", "shape, character 1: expected a shape type, such as POINT or POLYGON")
	wantError("POINT (1)", "shape, character 9: expected a number")
	wantError("POINT 1 2", "shape, character 7: expected (")
	wantError("POINT (1 2) x", "shape, character 13: unexpected text after the shape")
	wantError("POINT EMPTY", "shape, character 12: the shape is empty")
	wantError("LINESTRING (1 2)", "shape, character 17: a line must have at least two points")
	wantError("POLYGON ((0 0, 1 0, 1 1))", "shape, character 25: a polygon must end at its first point and have at least three other points")
	wantError("CIRCLE (1 2 d=-3)", "shape, character 17: a radius must not be negative")
	wantError("POLYGON ((0 0, 1 0, 1 1, 0 0)", "shape, character 30: expected )")
}

// The last two arguments of wantRelations are whether a is within b, and whether they intersect.
// house is a square from 0 to 10 with a square hole from 4 to 6.
func TestSpace_Relations(t *testing.T) {
	earth := geo.Space{}
	const house = "POLYGON ((0 0, 10 0, 10 10, 0 10, 0 0), (4 4, 6 4, 6 6, 4 6, 4 4))"
	wantRelations := func(a, b string, wantWithin, wantIntersects bool) {
		t.Helper()
		x, y := parse(t, a), parse(t, b)
		if got := earth.Within(x, y); got != wantWithin {
			t.Errorf("Within(%s, %s) = %t, want the opposite", a, b, got)
		}
		for _, got := range []bool{earth.Intersects(x, y), earth.Intersects(y, x)} {
			if got != wantIntersects {
				t.Errorf("Intersects(%s, %s) = %t, want the opposite", a, b, got)
			}
		}
	}
	wantRelations("POINT (1 1)", house, true, true)
	wantRelations("POINT (0 5)", house, true, true)   // on the boundary
	wantRelations("POINT (4 5)", house, true, true)   // on the boundary of the hole
	wantRelations("POINT (5 5)", house, false, false) // in the hole
	wantRelations("point(11 1)", house, false, false)
	wantRelations("MULTIPOINT (1 1, (2 2))", house, true, true)
	wantRelations("MULTIPOINT (1 1, 20 2)", house, false, true)
	wantRelations("LINESTRING (1 1, 9 1)", house, true, true)
	wantRelations("LINESTRING (1 5, 9 5)", house, false, true) // across the hole
	wantRelations("LINESTRING (-1 -1, 11 -1)", house, false, false)
	wantRelations("POLYGON ((1 1, 3 1, 3 3, 1 3, 1 1))", house, true, true)
	wantRelations("POLYGON ((4.5 4.5, 5 4.5, 5 5, 4.5 4.5))", house, false, false)
	wantRelations("POLYGON ((3 3, 7 3, 7 7, 3 7, 3 3))", house, false, true) // around the hole
	wantRelations("ENVELOPE (-5, 15, 15, -5)", house, false, true)
	wantRelations(house, "ENVELOPE (-5, 15, 15, -5)", true, true)
	wantRelations("GEOMETRYCOLLECTION (POINT Z (1 1 7), LINESTRING (1 1, 2 2))", house, true, true)
	// One degree is 111.2 km.
	wantRelations("POINT (1 0)", "CIRCLE (0 0 d=112)", true, true)
	wantRelations("POINT (1 0)", "CIRCLE (0 0 d=111)", false, false)
	wantRelations("CIRCLE (0 0 d=50)", "CIRCLE (0.5 0 d=106)", true, true)
	wantRelations("CIRCLE (0 0 d=60)", "CIRCLE (1 0 d=50)", false, false)
	wantRelations("CIRCLE (2 2 d=100)", house, true, true)
	wantRelations("CIRCLE (2 2 d=230)", house, false, true)
	wantRelations("CIRCLE (-1 5 d=100)", house, false, false)
	wantRelations("CIRCLE (-1 5 d=112)", house, false, true)
	wantRelations("ENVELOPE (1, 2, 2, 1)", "CIRCLE (1.5 1.5 d=100)", true, true)
}

// A segment that spans more than 180 degrees crosses the antimeridian. fiji is a box from 175 east
// to 175 west, with a hole that also crosses the antimeridian. The last two arguments of
// wantRelations are whether a is within b, and whether they intersect.
func TestShape_OnGlobe(t *testing.T) {
	wantRelations := func(a, b string, wantWithin, wantIntersects bool) {
		t.Helper()
		x, y := parse(t, a).SplitAtAntimeridian(), parse(t, b).SplitAtAntimeridian()
		if got := (geo.Space{}).Within(x, y); got != wantWithin {
			t.Errorf("Within(%s, %s) = %t, want the opposite", a, b, got)
		}
		if got := (geo.Space{}).Intersects(x, y); got != wantIntersects {
			t.Errorf("Intersects(%s, %s) = %t, want the opposite", a, b, got)
		}
	}
	const fiji = "POLYGON ((175 -20, -175 -20, -175 -10, 175 -10, 175 -20), (179 -16, -179 -16, -179 -14, 179 -14, 179 -16))"
	wantRelations("POINT (178 -18)", fiji, true, true)
	wantRelations("POINT (-178 -18)", fiji, true, true)
	wantRelations("POINT (180 -18)", fiji, true, true)
	wantRelations("POINT (-180 -18)", fiji, true, true)
	wantRelations("POINT (0 -18)", fiji, false, false)
	wantRelations("POINT (179.5 -15)", fiji, false, false) // in the hole
	wantRelations("POINT (-179.5 -15)", fiji, false, false)
	wantRelations("LINESTRING (177 -19, -177 -18)", fiji, true, true)
	wantRelations("LINESTRING (177 -19, -170 -18)", fiji, false, true)
	wantRelations("LINESTRING (-170 -18, 170 -18)", fiji, false, true)
	wantRelations("POLYGON ((178 -19, -178 -19, -178 -17, 178 -17, 178 -19))", fiji, true, true)
	wantRelations("ENVELOPE (176, -176, -17, -19)", fiji, true, true)
	// an envelope with minX < maxX is not wrapped, however wide
	wantRelations("POINT (0 0)", "ENVELOPE (-170, 170, 10, -10)", true, true)
	wantRelations("POINT (175 0)", "ENVELOPE (-170, 170, 10, -10)", false, false)
	wantRelations("POINT (0 0)", "POLYGON ((-180 -90, 180 -90, 180 90, -180 90, -180 -90))", true, true)
	for _, pacific := range []string{
		"POLYGON ((170 -10, 190 -10, 190 10, 170 10, 170 -10))",
		"POLYGON ((-190 -10, -170 -10, -170 10, -190 10, -190 -10))",
		"POLYGON ((530 -10, 550 -10, 550 10, 530 10, 530 -10))",
		"POLYGON ((100 -10, 300 -10, 300 10, 100 10, 100 -10))",
		"POLYGON ((170 -10, 180 -10, -180 -10, -170 -10, -170 10, -180 10, 180 10, 170 10, 170 -10))",
		"MULTIPOLYGON (((170 -10, 180 -10, 180 10, 170 10, 170 -10)), ((-180 -10, -170 -10, -170 10, -180 10, -180 -10)))",
		"ENVELOPE (170, 190, 10, -10)", "ENVELOPE (60, -60, 10, -10)", "ENVELOPE (90, -90, 10, -10)", "CIRCLE (541 0 d=1000)",
	} {
		for _, inside := range []string{"POINT (175 0)", "POINT (-175 0)", "POINT (185 0)", "LINESTRING (178 0, 182 1)", "CIRCLE (179 0 d=300)"} {
			wantRelations(inside, pacific, true, true)
		}
		wantRelations("POINT (0 0)", pacific, false, false)
		wantRelations("CIRCLE (179 9 d=300)", pacific, false, true)
	}
	wantRelations("POINT (-180 0)", "ENVELOPE (170, 180, 10, -10)", true, true)
	wantRelations("CIRCLE (179 0 d=300)", "ENVELOPE (170, 180, 10, -10)", false, true)
	wantRelations("CIRCLE (179 0 d=300)", "LINESTRING (-179 0, -100 0)", false, true)
	wantRelations("POINT (0 0)", "LINESTRING (-200 0, 200 0)", true, true)
	const arctic = "POLYGON ((0 70, 120 70, -120 70, 0 70))"
	wantRelations("POINT (170 80)", arctic, true, true)
	wantRelations("LINESTRING (-10 80, 10 80)", arctic, true, true)
	wantRelations("CIRCLE (0 89 d=500)", arctic, true, true)
	wantRelations("POINT (170 60)", arctic, false, false)
	if got := parse(t, fiji).SplitAtAntimeridian().Center(); got != (geo.Point{X: 180, Y: -15}) {
		t.Errorf("Center() = %v, want {180 -15}", got)
	}
}

func TestCenter_DoesNotWrapOnPlane(t *testing.T) {
	if got, want := parse(t, "POINT(500 20)").Center(), (geo.Point{X: 500, Y: 20}); got != want {
		t.Errorf("Center() = %v, want %v", got, want)
	}
}

func TestSpace_Distance(t *testing.T) {
	wantDistance := func(a, b geo.Point, want float64) {
		t.Helper()
		if got := (geo.Space{}).Distance(a, b); math.Abs(got-want) > 1 {
			t.Errorf("%v to %v: got %f km, want %f", a, b, got, want)
		}
	}
	berlin, paris := geo.Point{X: 13.405, Y: 52.52}, geo.Point{X: 2.3522, Y: 48.8566}
	wantDistance(berlin, paris, 878)
	wantDistance(geo.Point{X: 179.5}, geo.Point{X: -179.5}, 111.2)
	wantDistance(geo.Point{Y: 90}, geo.Point{Y: -90}, 20015)
	if got := (geo.Space{Plane: true}).Distance(geo.Point{}, geo.Point{X: 3, Y: 4}); got != 5 {
		t.Errorf("on a plane: got %f, want 5", got)
	}
}

// Every point of a shape is in the cells from Cover and in the cells from CellsAround. The test
// draws a circle and a random point inside it. One degree of latitude is 111.19 km.
func TestGrid_CoversTheShape(t *testing.T) {
	longitude, latitude := rapid.Float64Range(-180, 180), rapid.Float64Range(-90, 90)
	rapid.Check(t, func(t *rapid.T) {
		center := geo.Point{X: longitude.Draw(t, "x"), Y: latitude.Draw(t, "y")}
		radius := math.Pow(10, rapid.Float64Range(-3, 4).Draw(t, "log10 of radius"))
		circle := geo.Circle(center, radius)
		boxes := geo.Space{}.Boxes(circle)
		cells := geo.EarthGrid().Cover(boxes)
		angle := rapid.Float64Range(0, 2*math.Pi).Draw(t, "angle")
		distance := rapid.Float64Range(0, 1).Draw(t, "fraction of radius") * radius / 111.19
		p := geo.Point{X: center.X + distance*math.Cos(angle)/math.Cos(center.Y*math.Pi/180), Y: center.Y + distance*math.Sin(angle)}
		if p.X = math.Mod(p.X+540, 360) - 180; p.Y < -90 || p.Y > 90 || !(geo.Space{}).Within(geo.PointShape(p), circle) {
			t.Skip("not in the circle")
		}
		leaf := geo.EarthGrid().LeafCellAt(p)
		if !slices.ContainsFunc(cells, func(c geo.Cell) bool { return c.First <= leaf && leaf <= c.Last() }) {
			t.Fatalf("%v is %f km from the center %v, want it in a cell from Cover(%v)", p, (geo.Space{}).Distance(p, center), center, boxes)
		}
		if !slices.ContainsFunc(boxes, func(b geo.Box) bool {
			return slices.ContainsFunc(geo.EarthGrid().CellsAround(b), func(c geo.Cell) bool { return c.First <= leaf && leaf <= c.Last() })
		}) {
			t.Fatalf("%v is in no cell from CellsAround", p)
		}
	})
}

func FuzzParse(f *testing.F) {
	for _, text := range []string{
		"POINT (30 10)", "POLYGON ((0 0, 10 0, 10 10, 0 0), (4 4, 6 4, 6 6, 4 4))",
		"GEOMETRYCOLLECTION (CIRCLE (1 2 d=3), MULTIPOINT Z (1 2 3))", "ENVELOPE (1, 2, 4, 3)",
	} {
		f.Add(text)
	}
	house, _ := geo.Parse("ENVELOPE (0, 10, 10, 0)")
	f.Fuzz(func(_ *testing.T, text string) {
		if s, err := geo.Parse(text); err == nil {
			for _, space := range []geo.Space{{}, {Plane: true}} {
				space.Within(s, house)
				space.Intersects(s.SplitAtAntimeridian(), house)
				s.SplitAtAntimeridian().Center()
				space.Intersects(house, s)
				geo.EarthGrid().Cover(space.Boxes(s))
			}
		}
	})
}
