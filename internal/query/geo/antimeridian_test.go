package geo_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/query/geo"
)

// randomShape returns a shape in WKT near the given longitude. A coarse grid makes shapes touch
// each other and that meridian.
func randomShape(seed uint64, longitude int) string {
	r := rand.New(rand.NewPCG(seed, 0))
	x, y := 5*r.IntN(8)-20, 5*r.IntN(6)-15
	w, h := 5+5*r.IntN(5), 5+5*r.IntN(4)
	eastMax := 179 + r.IntN(2)
	path := func(offsets ...int) string {
		var points []string
		for i := 0; i < len(offsets); i += 2 {
			east := longitude + x + offsets[i]
			if east > eastMax {
				east -= 360
			}
			points = append(points, fmt.Sprint(east, y+offsets[i+1]))
		}
		return "(" + strings.Join(points, ",") + ")"
	}
	box := path(0, 0, w, 0, w, h, 0, h, 0, 0)
	shapes := []string{
		"POINT" + path(0, 0),
		"MULTIPOINT" + path(0, 0, w, h),
		"LINESTRING" + path(0, 0, w-5, h),
		"CIRCLE" + strings.TrimSuffix(path(0, 0), ")") + fmt.Sprintf(" d=%d)", 41*w),
		"POLYGON(" + box + ")",
		"POLYGON(" + path(0, 0, 0, h, w, 0, 0, 0) + ")",
		"POLYGON(" + path(-5, -5, w+5, -5, w+5, h+5, -5, h+5, -5, -5) + "," + box + ")",
		"POLYGON(" + path(-5, -5, w, -5, w, 0, 0, 0, 0, h, w, h, w, h+5, -5, h+5, -5, -5) + ")",
	}
	return shapes[r.IntN(len(shapes))]
}

func TestRelations_AreTheSameAtAntimeridian(t *testing.T) {
	earth := geo.Space{}
	for name, prepare := range map[string]func(*geo.Shape) *geo.Shape{
		"shapes": (*geo.Shape).SplitAtAntimeridian, "boxes": earth.BoundingShape,
	} {
		var original, rotated [150]*geo.Shape
		var texts [len(original)]string
		for i := range original {
			texts[i] = randomShape(uint64(i), 180)
			original[i] = prepare(parse(t, randomShape(uint64(i), 0)))
			rotated[i] = prepare(parse(t, texts[i]))
			if got := rotated[i].Center(); math.Abs(math.Remainder(got.X-original[i].Center().X-180, 360)) > 1e-6 {
				t.Errorf("%s: wrong center %v of %s", name, got, texts[i])
			}
		}
		for i := range original {
			for j := range original {
				if got := earth.Within(rotated[i], rotated[j]); got != earth.Within(original[i], original[j]) {
					t.Errorf("%s: Within(%s, %s) = %t", name, texts[i], texts[j], got)
				}
				if got := earth.Intersects(rotated[i], rotated[j]); got != earth.Intersects(original[i], original[j]) {
					t.Errorf("%s: Intersects(%s, %s) = %t", name, texts[i], texts[j], got)
				}
			}
		}
	}
}

func TestHole_ExcludesAntimeridian(t *testing.T) {
	const hole = "(170 70, -170 70, -170 80, 170 80, 170 70)"
	earth := geo.Space{}
	for _, rings := range []string{
		"(160 60, -160 60, -160 85, 160 85, 160 60)," + hole,
		"(-180 60, 180 60, 180 85, -180 85, -180 60)," + hole,
		"(0 60, 120 60, -120 60, 0 60)," + hole,
		"(0 60, 120 60, -120 60, 0 60), (0 70, 120 70, -120 70, 0 70)",
	} {
		polygon := parse(t, "POLYGON("+rings+")").SplitAtAntimeridian()
		for text, want := range map[string]bool{
			"POINT(180 75)": false, "POINT(-180 75)": false, "LINESTRING(175 75, -175 76)": false, "CIRCLE(180 75 d=50)": false,
			"POINT(180 70)": true, "LINESTRING(175 65, -175 66)": true, "CIRCLE(180 65 d=50)": true, "POLYGON(" + rings + ")": true,
		} {
			shape := parse(t, text).SplitAtAntimeridian()
			if within, intersects := earth.Within(shape, polygon), earth.Intersects(shape, polygon); within != want || intersects != want {
				t.Errorf("%s in %s: within %t, intersects %t, want %t", text, rings, within, intersects, want)
			}
		}
	}
}
