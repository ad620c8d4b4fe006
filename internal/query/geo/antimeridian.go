package geo

import (
	"math"
	"slices"
)

// SplitAtAntimeridian returns s as it is interpreted on the Earth. A segment that spans more than
// 180 degrees of longitude takes the shorter route, across the antimeridian, and a part that
// crosses the antimeridian is split into parts on both sides. Rings around a pole are left
// unchanged.
func (s *Shape) SplitAtAntimeridian() *Shape {
	if !slices.ContainsFunc(s.parts, func(p part) bool { _, crosses := unwrapLongitudes(p.points); return crosses }) {
		return s // the common case
	}
	out := &Shape{crossesAntimeridian: true}
	for _, p := range s.parts {
		path, crosses := unwrapLongitudes(p.points)
		switch {
		case !crosses:
			out.parts = append(out.parts, p)
		case p.isPolygon:
			out.parts = append(out.parts, splitPolygon(path, p.holes)...)
		default:
			out.parts = append(out.parts, splitLine(path)...)
		}
	}
	return out
}

// unwrapLongitudes returns path with longitudes that continue beyond ±180 degrees instead of
// wrapping around. It returns path unchanged, and crosses is false, if the path does not cross the
// antimeridian or is a ring around a pole. Such a ring is recognized because, once unwrapped, it
// would end 360 degrees away from its start.
func unwrapLongitudes(path []Point) (_ []Point, crosses bool) {
	offset := 0.0
	var out []Point
	for i := 1; i < len(path); i++ {
		dx := path[i].X - path[i-1].X
		// a segment from -180 to 180, as in a box around the whole Earth, is meant to span the
		// globe
		if math.Abs(dx) > 180 && math.Abs(dx) < 360 {
			if out == nil {
				out = slices.Clone(path)
			}
			offset -= math.Copysign(360, dx)
		}
		if out != nil {
			out[i].X = path[i].X + offset
		}
	}
	if out == nil || nearlyEqual(path[0], path[len(path)-1]) && offset != 0 {
		return path, false
	}
	return out, true
}

// shiftLongitudes returns a copy of path with the given number of degrees added to each longitude.
func shiftLongitudes(path []Point, degrees float64) []Point {
	out := slices.Clone(path)
	for i := range out {
		out[i].X += degrees
	}
	return out
}

// splitPolygon splits a polygon that crosses the antimeridian. ring has unwrapped longitudes; each
// copy of it that is shifted by -360, 0 or 360 degrees is clipped to the valid range, and becomes a
// part.
func splitPolygon(ring []Point, holes [][]Point) (parts []part) {
	var clippedHoles [][]Point
	for _, degrees := range [...]float64{-360, 0, 360} {
		for _, hole := range holes {
			hole, _ = unwrapLongitudes(hole)
			if inside := clipRing(shiftLongitudes(hole, degrees)); inside != nil {
				clippedHoles = append(clippedHoles, inside)
			}
		}
	}
	for _, degrees := range [...]float64{-360, 0, 360} {
		if inside := clipRing(shiftLongitudes(ring, degrees)); inside != nil {
			parts = append(parts, part{points: inside, isPolygon: true, holes: clippedHoles})
		}
	}
	return parts
}

// clipRing returns the part of a ring between -180 and 180 degrees, or nil if there is none
// (Sutherland and Hodgman, "Reentrant Polygon Clipping", 1974).
func clipRing(ring []Point) []Point {
	for _, side := range [...]float64{-1, 1} {
		inside := func(p Point) bool { return p.X*side <= 180 }
		var out []Point
		for i := 1; i < len(ring); i++ {
			a, b := ring[i-1], ring[i]
			if inside(a) {
				out = append(out, a)
			}
			if inside(a) != inside(b) {
				out = append(out, pointAtLongitude(a, b, 180*side))
			}
		}
		if len(out) < 3 {
			return nil
		}
		ring = append(out, out[0])
	}
	return ring
}

func pointAtLongitude(a, b Point, x float64) Point {
	return Point{x, a.Y + (b.Y-a.Y)*(x-a.X)/(b.X-a.X)}
}

// splitLine splits a line that crosses the antimeridian one or more times. path has unwrapped
// longitudes. Each segment becomes one part, or two if it crosses.
func splitLine(path []Point) (parts []part) {
	wrapOffset := func(x float64) float64 { return math.Floor((x+180)/360) * 360 }
	for i := 1; i < len(path); i++ {
		a, b := path[i-1], path[i]
		offsetA, offsetB := wrapOffset(a.X), wrapOffset(b.X)
		if offsetA == offsetB {
			parts = append(parts, part{points: []Point{{a.X - offsetA, a.Y}, {b.X - offsetB, b.Y}}})
			continue
		}
		seam := max(offsetA, offsetB) - 180
		middle := pointAtLongitude(a, b, seam)
		parts = append(parts, part{points: []Point{{a.X - offsetA, a.Y}, {seam - offsetA, middle.Y}}},
			part{points: []Point{{seam - offsetB, middle.Y}, {b.X - offsetB, b.Y}}})
	}
	return parts
}

// BoundingShape returns the bounding boxes of shape as a shape.
func (s Space) BoundingShape(shape *Shape) *Shape {
	out := &Shape{crossesAntimeridian: shape.crossesAntimeridian}
	for _, b := range s.Boxes(shape) {
		out.parts = append(out.parts, b.part())
	}
	return out
}

// part returns b as a polygon.
func (b Box) part() part {
	return part{isPolygon: true, points: []Point{{b.MinX, b.MinY}, {b.MaxX, b.MinY}, {b.MaxX, b.MaxY}, {b.MinX, b.MaxY}, {b.MinX, b.MinY}}}
}
