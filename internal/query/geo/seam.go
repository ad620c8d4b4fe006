package geo

import (
	"math"
	"slices"
)

// OnGlobe returns s as it is interpreted on the Earth. A segment that spans more than 180 degrees
// of longitude takes the shorter way, across the antimeridian, and a part that crosses the
// antimeridian is split into parts on both sides. Rings around a pole are left unchanged.
func (s *Shape) OnGlobe() *Shape {
	if !slices.ContainsFunc(s.parts, func(p part) bool { _, over := unrolled(p.points); return over }) {
		return s // the common case
	}
	out := &Shape{over: true}
	for _, p := range s.parts {
		way, over := unrolled(p.points)
		switch {
		case !over:
			out.parts = append(out.parts, p)
		case p.area:
			out.parts = append(out.parts, areasOf(way, p.holes)...)
		default:
			out.parts = append(out.parts, linesOf(way)...)
		}
	}
	return out
}

// unwrapLongitudes returns path with longitudes that continue beyond ±180 degrees instead of
// wrapping around. crosses is false if the path does not cross the antimeridian.
func unrolled(way []Point) (_ []Point, over bool) {
	turns := 0.0
	var out []Point
	for i := 1; i < len(way); i++ {
		wide := way[i].X - way[i-1].X
		if math.Abs(wide) > 180 && math.Abs(wide) < 360 { // 360 spans the globe, as in a box around the whole Earth
			if out == nil {
				out = slices.Clone(way)
			}
			turns -= math.Copysign(360, wide)
		}
		if out != nil {
			out[i].X = way[i].X + turns
		}
	}
	if out == nil || near(way[0], way[len(way)-1]) && turns != 0 {
		return way, false
	}
	return out, true
}

// shiftLongitudes returns a copy of path with by degrees added to each longitude.
func turned(way []Point, by float64) []Point {
	out := slices.Clone(way)
	for i := range out {
		out[i].X += by
	}
	return out
}

// splitPolygon splits a polygon that crosses the antimeridian.
func areasOf(way []Point, holes [][]Point) (parts []part) {
	var cutHoles [][]Point
	for _, by := range [...]float64{-360, 0, 360} {
		for _, hole := range holes {
			hole, _ = unrolled(hole)
			if inside := clipped(turned(hole, by)); inside != nil {
				cutHoles = append(cutHoles, inside)
			}
		}
	}
	for _, by := range [...]float64{-360, 0, 360} {
		if inside := clipped(turned(way, by)); inside != nil {
			parts = append(parts, part{points: inside, area: true, holes: cutHoles})
		}
	}
	return parts
}

// clipRing returns the part of a ring between -180 and 180 degrees, or nil if there is none
// (Sutherland and Hodgman, "Reentrant Polygon Clipping", 1974).
func clipped(ring []Point) []Point {
	for _, side := range [...]float64{-1, 1} {
		inside := func(p Point) bool { return p.X*side <= 180 }
		var out []Point
		for i := 1; i < len(ring); i++ {
			a, b := ring[i-1], ring[i]
			if inside(a) {
				out = append(out, a)
			}
			if inside(a) != inside(b) {
				out = append(out, atLongitude(a, b, 180*side))
			}
		}
		if len(out) < 3 {
			return nil
		}
		ring = append(out, out[0])
	}
	return ring
}

func atLongitude(a, b Point, x float64) Point {
	return Point{x, a.Y + (b.Y-a.Y)*(x-a.X)/(b.X-a.X)}
}

// splitLine splits a line that crosses the antimeridian one or more times.
func linesOf(way []Point) (parts []part) {
	turn := func(x float64) float64 { return math.Floor((x+180)/360) * 360 }
	for i := 1; i < len(way); i++ {
		a, b := way[i-1], way[i]
		from, to := turn(a.X), turn(b.X)
		if from == to {
			parts = append(parts, part{points: []Point{{a.X - from, a.Y}, {b.X - to, b.Y}}})
			continue
		}
		seam := max(from, to) - 180
		middle := atLongitude(a, b, seam)
		parts = append(parts, part{points: []Point{{a.X - from, a.Y}, {seam - from, middle.Y}}}, part{points: []Point{{seam - to, middle.Y}, {b.X - to, b.Y}}})
	}
	return parts
}

// BoundingShape returns the bounding boxes of shape as a shape.
func (s Space) Boxed(shape *Shape) *Shape {
	out := &Shape{over: shape.over}
	for _, b := range s.Boxes(shape) {
		out.parts = append(out.parts, b.part())
	}
	return out
}

func (b Box) part() part {
	return part{area: true, points: []Point{{b.MinX, b.MinY}, {b.MaxX, b.MinY}, {b.MaxX, b.MaxY}, {b.MinX, b.MaxY}, {b.MinX, b.MinY}}}
}
