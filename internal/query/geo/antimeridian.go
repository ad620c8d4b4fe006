package geo

import (
	"cmp"
	"math"
	"slices"
)

// LongitudeMax is the largest longitude, east or west, that is wrapped around the Earth. Maps that
// scroll sideways produce longitudes beyond 180 degrees. Each turn costs a copy of the shape.
const LongitudeMax = 3 * 360

// CanWrap reports whether s stays within LongitudeMax.
func (s *Shape) CanWrap() bool {
	return !slices.ContainsFunc(s.parts, func(p part) bool {
		path, _ := p.unwrap()
		return exceedsLongitude(path, LongitudeMax)
	})
}

func exceedsLongitude(path []Point, limit float64) bool {
	return slices.ContainsFunc(path, func(p Point) bool { return math.Abs(p.X) > limit })
}

// SplitAtAntimeridian returns s as it is interpreted on the Earth, with longitudes from -180 to
// 180. A part that crosses the antimeridian is split into parts on both sides; unwrapLongitudes
// defines which paths cross it. A part that exceeds LongitudeMax is left unchanged.
func (s *Shape) SplitAtAntimeridian() *Shape {
	if len(s.parts) == 1 && !s.parts[0].reachesAntimeridian() {
		return s // the common case
	}
	out := &Shape{onEarth: true}
	for _, p := range s.parts {
		path, crosses := p.unwrap()
		switch {
		case !crosses || exceedsLongitude(path, LongitudeMax):
			out.parts = append(out.parts, p)
		case len(path) == 1:
			p.points = []Point{{math.Remainder(path[0].X, 360), path[0].Y}}
			out.parts = append(out.parts, p)
		case p.isPolygon:
			out.parts = append(out.parts, splitPolygon(path, p.holes)...)
		default:
			out.parts = append(out.parts, splitLine(path)...)
		}
	}
	return out
}

// unwrap is like unwrapLongitudes for the outer path of p.
func (p *part) unwrap() (path []Point, crosses bool) {
	if p.wrapsEast {
		box := boundingBox(p.points)
		return Box{box.MaxX, box.MinY, box.MinX + 360, box.MaxY}.part().points, true
	}
	if p.isPolygon {
		path, crosses = unwrapRing(p.points)
		// A polygon that spans the map can have a hole across the antimeridian.
		return path, crosses || p.touchesAntimeridian() && slices.ContainsFunc(p.holes, func(hole []Point) bool {
			_, holeCrosses := unwrapRing(hole)
			return holeCrosses
		})
	}
	return unwrapLongitudes(p.points, true)
}

// unwrapLongitudes returns path with longitudes that continue beyond ±180 degrees instead of
// wrapping around, and reports whether it crosses the antimeridian. A path that already has such
// longitudes is taken literally. In any other path, a segment that spans more than 180 degrees
// takes the shorter route.
//
// A segment from 180 to -180 or back spans the globe, as in a box around the whole Earth. If
// joinSides is set, it has no width where the path arrives at one side of the map and continues
// from the other, as in 170, 180, -180, -170.
func unwrapLongitudes(path []Point, joinSides bool) (_ []Point, crosses bool) {
	if exceedsLongitude(path, 180+boxSlack) {
		return path, true
	}
	offset := 0.0
	var out []Point
	for i := 1; i < len(path); i++ {
		dx := path[i].X - path[i-1].X
		joins := joinSides && i > 1 && i+1 < len(path) && !isOnAntimeridian(path[i-2]) && !isOnAntimeridian(path[i+1])
		if math.Abs(dx) > 180 && (math.Abs(dx) < 360 || joins) {
			if out == nil {
				out = slices.Clone(path)
			}
			offset -= math.Copysign(360, dx)
		}
		if out != nil {
			out[i].X = path[i].X + offset
		}
	}
	if out == nil {
		return path, false
	}
	return out, true
}

// unwrapRing is like unwrapLongitudes for a ring. A ring around a pole ends 360 degrees away from
// its start. If such a ring reaches the equator, it is unclear which pole it encloses, so it is
// taken as drawn on a map.
func unwrapRing(ring []Point) (_ []Point, crosses bool) {
	path, crosses := unwrapLongitudes(ring, true)
	if windingDegrees(path) != 0 {
		path, crosses = unwrapLongitudes(ring, false)
	}
	if windingDegrees(path) != 0 {
		if box := boundingBox(ring); box.MinY <= 0 && box.MaxY >= 0 {
			return ring, false
		}
	}
	return path, crosses
}

// windingDegrees returns how far east of its start an unwrapped ring ends: a multiple of 360.
func windingDegrees(ring []Point) float64 {
	return 360 * math.Round((ring[len(ring)-1].X-ring[0].X)/360)
}

func isOnAntimeridian(p Point) bool { return math.Abs(math.Abs(p.X)-180) <= epsilon }

func (p *part) touchesAntimeridian() bool {
	return !p.isCircle && slices.ContainsFunc(p.points, isOnAntimeridian)
}

// reachesAntimeridian reports whether p touches or crosses the antimeridian.
func (p *part) reachesAntimeridian() bool {
	_, crosses := p.unwrap()
	return crosses || p.touchesAntimeridian()
}

// unclipped returns the polygon of which p is a piece, or else p.
func (p *part) unclipped() *part { return cmp.Or(p.source, p) }

// shift returns a copy of p with the given number of degrees added to each longitude.
func (p *part) shift(degrees float64) *part {
	out := &part{points: shiftLongitudes(p.points, degrees), isPolygon: p.isPolygon}
	for _, hole := range p.holes {
		out.holes = append(out.holes, shiftLongitudes(hole, degrees))
	}
	if p.source != nil {
		out.source = p.source.shift(degrees)
	}
	return out
}

// relatesOnEitherSide reports whether relation holds for p and q, given that on the Earth, the
// longitudes 180 and -180 are the same.
func (s Space) relatesOnEitherSide(p, q *part, relation func(Space, *part, *part) bool) bool {
	if relation(s, p, q) {
		return true
	}
	if s.Plane || !p.touchesAntimeridian() || !q.touchesAntimeridian() {
		return false
	}
	return slices.ContainsFunc([]float64{-360, 360}, func(degrees float64) bool {
		return relation(s, p.shift(degrees), q)
	})
}

// circleWithinAcrossAntimeridian reports whether a circle that crosses the antimeridian is within
// the polygons of shape that meet there. On each side, a polygon must contain the point of the
// antimeridian that is nearest to the center, and have no real boundary inside the circle.
func (s Space) circleWithinAcrossAntimeridian(circle *part, shape *Shape) bool {
	center := circle.points[0]
	sin, cos := math.Sincos(center.Y * radiansPerDegree)
	latitude := math.Atan2(sin, max(0, -cos*math.Cos(center.X*radiansPerDegree))) / radiansPerDegree
	coversSide := func(longitude float64) bool {
		return slices.ContainsFunc(shape.parts, func(q part) bool {
			for a, b := range q.allSegments() {
				isMapEdge := a.X == b.X && isOnAntimeridian(a) || a.Y == b.Y && math.Abs(a.Y) == 90
				if !isMapEdge && s.distanceToSegment(center, a, b) < circle.radius {
					return false
				}
			}
			return q.isPolygon && q.contains(Point{longitude - math.Copysign(boxSlack, longitude), latitude})
		})
	}
	return s.Distance(center, Point{180, latitude}) <= circle.radius && coversSide(180) && coversSide(-180)
}

// SearchBoxes is like Boxes, but where shape touches one side of the antimeridian, the result also
// covers the other side.
func (s Space) SearchBoxes(shape *Shape) []Box {
	boxes := s.Boxes(shape)
	for _, b := range boxes {
		for _, x := range [...]float64{b.MinX, b.MaxX} {
			if !s.Plane && isOnAntimeridian(Point{X: x}) {
				boxes = append(boxes, Box{-x, b.MinY, -x, b.MaxY})
			}
		}
	}
	return boxes
}

// shiftLongitudes returns a copy of path with the given number of degrees added to each longitude.
func shiftLongitudes(path []Point, degrees float64) []Point {
	out := slices.Clone(path)
	for i := range out {
		out[i].X += degrees
	}
	return out
}

// splitPolygon splits a polygon that crosses the antimeridian. ring has unwrapped longitudes.
func splitPolygon(ring []Point, holes [][]Point) (parts []part) {
	for _, outer := range ringCopies(ring, -180, 180) {
		piece := part{points: clipRing(outer), isPolygon: true}
		if piece.points == nil {
			continue
		}
		if spansGlobe(outer) { // The polygon overlaps itself, so its ends are no boundary either.
			outer = piece.points
			if box := boundingBox(outer); box.MinX == box.MaxX {
				continue
			}
		}
		box := boundingBox(outer)
		for _, hole := range holes {
			hole, _ = unwrapRing(hole)
			piece.holes = append(piece.holes, ringCopies(hole, box.MinX, box.MaxX)...)
		}
		piece.source = &part{points: outer, isPolygon: true, holes: piece.holes}
		parts = append(parts, piece)
	}
	return parts
}

// spansGlobe reports whether an unwrapped path covers all longitudes.
func spansGlobe(path []Point) bool {
	box := boundingBox(path)
	return box.MaxX-box.MinX >= 360
}

// ringCopies shifts an unwrapped ring by each multiple of 360 degrees, and returns the copies that
// reach the longitudes from west to east. A ring around a pole is instead repeated until it spans
// the map, and is closed along that pole.
func ringCopies(ring []Point, west, east float64) (copies [][]Point) {
	if winding := windingDegrees(ring); winding != 0 {
		path := slices.Concat(shiftLongitudes(ring, -winding), ring[1:], shiftLongitudes(ring[1:], winding))
		pole := math.Copysign(90, ring[0].Y)
		return [][]Point{append(path, Point{path[len(path)-1].X, pole}, Point{path[0].X, pole}, path[0])}
	}
	box := boundingBox(ring)
	for degrees := float64(-LongitudeMax); degrees <= LongitudeMax; degrees += 360 {
		if box.MinX+degrees <= east && box.MaxX+degrees >= west {
			copies = append(copies, shiftLongitudes(ring, degrees))
		}
	}
	return copies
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
// longitudes. Each segment becomes one part, and one more for each crossing.
func splitLine(path []Point) (parts []part) {
	wrapOffset := func(x float64) float64 { return math.Floor((x+180)/360) * 360 }
	for i := 1; i < len(path); i++ {
		a, b := path[i-1], path[i]
		offsetA, offsetB := wrapOffset(a.X), wrapOffset(b.X)
		for offsetA != offsetB {
			side := math.Copysign(180, offsetB-offsetA)
			crossing := pointAtLongitude(path[i-1], b, offsetA+side)
			parts = append(parts, part{points: []Point{{a.X - offsetA, a.Y}, {side, crossing.Y}}})
			a = crossing
			offsetA += 2 * side
		}
		parts = append(parts, part{points: []Point{{a.X - offsetB, a.Y}, {b.X - offsetB, b.Y}}})
	}
	return parts
}

// BoundingShape returns the bounding boxes of the parts of shape, which must not have been split at
// the antimeridian. On the Earth, the boxes are split there.
func (s Space) BoundingShape(shape *Shape) *Shape {
	out := &Shape{onEarth: !s.Plane}
	for _, p := range shape.parts {
		single := &Shape{parts: []part{p}}
		if !s.Plane {
			single = single.SplitAtAntimeridian()
		}
		boxes := s.Boxes(single)
		if len(boxes) > 1 && !p.isCircle { // The pieces share the box of the whole part.
			path, _ := p.unwrap()
			out.parts = append(out.parts, splitPolygon(boundingBox(path).part().points, nil)...)
			continue
		}
		for _, b := range boxes {
			out.parts = append(out.parts, b.part())
		}
	}
	return out
}

// part returns b as a polygon.
func (b Box) part() part {
	return part{isPolygon: true, points: []Point{{b.MinX, b.MinY}, {b.MaxX, b.MinY}, {b.MaxX, b.MaxY}, {b.MinX, b.MaxY}, {b.MinX, b.MinY}}}
}
