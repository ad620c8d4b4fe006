package geo

import (
	"math"
	"slices"
)

// Within reports whether a is entirely within b. The boundary of b counts as part of b. Each part
// of a must be within a single part of b.
func (s Space) Within(a, b *Shape) bool {
	return !slices.ContainsFunc(a.parts, func(p part) bool {
		if p.isCircle && b.onEarth && s.circleWithinAcrossAntimeridian(&p, b) {
			return false
		}
		return !slices.ContainsFunc(b.parts, func(q part) bool { return s.relatesOnEitherSide(&p, &q, Space.partWithin) })
	})
}

// Intersects reports whether a and b have a point in common.
func (s Space) Intersects(a, b *Shape) bool {
	return slices.ContainsFunc(a.parts, func(p part) bool {
		return slices.ContainsFunc(b.parts, func(q part) bool { return s.relatesOnEitherSide(&p, &q, Space.partsIntersect) })
	})
}

// ContainsPoint reports whether pt is inside shape or on the boundary of shape.
func (s Space) ContainsPoint(shape *Shape, pt Point) bool {
	if !s.Plane && isOnAntimeridian(pt) {
		return s.Intersects(PointShape(pt), shape)
	}
	for i := range shape.parts {
		p := &shape.parts[i]
		if p.isCircle && s.Distance(pt, p.points[0]) <= p.radius || !p.isCircle && p.contains(pt) {
			return true
		}
	}
	return false
}

func (s Space) partWithin(p, q *part) bool {
	q = q.unclipped()
	if p.source != nil && s.partWithin(p.source, q) {
		return true
	}
	switch {
	case p.isCircle && q.isCircle:
		return s.Distance(p.points[0], q.points[0])+p.radius <= q.radius
	case q.isCircle:
		return !slices.ContainsFunc(p.points, func(pt Point) bool { return s.Distance(pt, q.points[0]) > q.radius })
	case p.isCircle:
		return q.isPolygon && q.contains(p.points[0]) && s.distanceToBoundary(p.points[0], q) >= p.radius
	case !q.isPolygon && p.isPolygon:
		return false
	}
	if slices.ContainsFunc(p.points, func(pt Point) bool { return !q.contains(pt) }) {
		return false
	}
	// All vertices of p are in q, but an edge of p may still leave q. Either it crosses the
	// boundary of q, or it runs outside q from one point on the boundary to another. Testing the
	// midpoint of the edge is meant to detect the second case.
	for a, b := range p.segments() {
		if p.source != nil && a.X == b.X && isOnAntimeridian(a) && spansGlobe(p.points) {
			continue // The edge of the map is no boundary of p, and may run through its holes.
		}
		if !q.contains(Point{(a.X + b.X) / 2, (a.Y + b.Y) / 2}) {
			return false
		}
		for c, d := range q.allSegments() {
			if segmentsCross(a, b, c, d) {
				return false
			}
		}
	}
	// If p covers a hole of q, p is not within q.
	return !p.isPolygon || !slices.ContainsFunc(q.holes, p.unclipped().coversHole)
}

// coversHole reports whether the interior of the polygon p has a vertex or the center of a hole of
// another polygon.
func (p *part) coversHole(hole []Point) bool {
	isInterior := func(pt Point) bool {
		onHole := slices.ContainsFunc(p.holes, func(own []Point) bool { return isOnPath(pt, own) })
		return !onHole && p.contains(pt) && !isOnPath(pt, p.points)
	}
	box := boundingBox(hole)
	center := Point{(box.MinX + box.MaxX) / 2, (box.MinY + box.MaxY) / 2}
	return slices.ContainsFunc(hole, isInterior) || isInRing(center, hole) && isInterior(center)
}

// isInHole reports whether p is inside a hole of q, and does not touch its boundary. q must be a
// piece of a polygon that was split at the antimeridian.
func (s Space) isInHole(p, q *part) bool {
	return slices.ContainsFunc(q.holes, func(hole []Point) bool {
		start := p.points[0]
		if p.isCircle { // A circle is not split, so its center may be on the other side of the map.
			box := boundingBox(hole)
			start.X += 360 * math.Round(((box.MinX+box.MaxX)/2-start.X)/360)
		}
		if !isInRing(start, hole) {
			return false
		}
		// The edges with which ringCopies closes a ring along a pole are no boundary.
		if n := len(hole); math.Abs(hole[n-2].Y) == 90 && math.Abs(hole[n-2].X-hole[n-3].X) > 360 {
			hole = hole[:n-3]
		}
		return !s.partsIntersect(p, &part{points: hole})
	})
}

func (s Space) partsIntersect(p, q *part) bool {
	// If a polygon spans the globe, the edges of the map can run through its holes.
	if q.source != nil && s.isInHole(p.unclipped(), q) || p.source != nil && s.isInHole(q.unclipped(), p) {
		return false
	}
	p, q = p.unclipped(), q.unclipped()
	if q.isCircle && !p.isCircle {
		p, q = q, p
	}
	switch {
	case p.isCircle && q.isCircle:
		return s.Distance(p.points[0], q.points[0]) <= p.radius+q.radius
	case p.isCircle:
		return q.contains(p.points[0]) || s.distanceToBoundary(p.points[0], q) <= p.radius
	}
	if p.contains(q.points[0]) || q.contains(p.points[0]) {
		return true
	}
	for a, b := range p.allSegments() {
		for c, d := range q.allSegments() {
			if segmentsIntersect(a, b, c, d) {
				return true
			}
		}
	}
	return false
}

// contains reports whether the point is on the path of p or inside its area.
func (p *part) contains(pt Point) bool {
	if len(p.points) == 1 {
		return nearlyEqual(pt, p.points[0])
	}
	p = p.unclipped()
	if !isOnPath(pt, p.points) && (!p.isPolygon || !isInRing(pt, p.points)) {
		return false
	}
	return !slices.ContainsFunc(p.holes, func(hole []Point) bool { return isInRing(pt, hole) && !isOnPath(pt, hole) })
}

func nearlyEqual(a, b Point) bool {
	return math.Abs(a.X-b.X) <= epsilon && math.Abs(a.Y-b.Y) <= epsilon
}

// segments yields the segments of the outer path.
func (p *part) segments() func(func(a, b Point) bool) {
	return func(yield func(a, b Point) bool) {
		for i := 1; i < len(p.points); i++ {
			if !yield(p.points[i-1], p.points[i]) {
				return
			}
		}
	}
}

// allSegments yields the segments of the outer path and of the holes.
func (p *part) allSegments() func(func(a, b Point) bool) {
	return func(yield func(a, b Point) bool) {
		for _, path := range append([][]Point{p.points}, p.holes...) {
			for i := 1; i < len(path); i++ {
				if !yield(path[i-1], path[i]) {
					return
				}
			}
		}
	}
}

// isInRing reports whether the point is inside the ring, by counting how often a ray to the right
// crosses it.
func isInRing(pt Point, ring []Point) bool {
	inside := false
	for i := 1; i < len(ring); i++ {
		a, b := ring[i-1], ring[i]
		if (a.Y > pt.Y) != (b.Y > pt.Y) && pt.X < (b.X-a.X)*(pt.Y-a.Y)/(b.Y-a.Y)+a.X {
			inside = !inside
		}
	}
	return inside
}

func isOnPath(pt Point, path []Point) bool {
	for i := 1; i < len(path); i++ {
		if isOnSegment(pt, path[i-1], path[i]) {
			return true
		}
	}
	return false
}

func isOnSegment(pt, a, b Point) bool {
	return math.Abs(orientation(a, b, pt)) <= epsilon*math.Max(1, math.Hypot(b.X-a.X, b.Y-a.Y)) &&
		pt.X >= min(a.X, b.X)-epsilon && pt.X <= max(a.X, b.X)+epsilon &&
		pt.Y >= min(a.Y, b.Y)-epsilon && pt.Y <= max(a.Y, b.Y)+epsilon
}

// orientation returns a positive value if pt is to the left of the line from a to b, a negative
// value if it is to the right, and 0 if it is on the line.
func orientation(a, b, pt Point) float64 { return (b.X-a.X)*(pt.Y-a.Y) - (b.Y-a.Y)*(pt.X-a.X) }

// segmentsCross reports whether the segments ab and cd properly cross. Touching does not count.
func segmentsCross(a, b, c, d Point) bool {
	return orientation(a, b, c)*orientation(a, b, d) < 0 && orientation(c, d, a)*orientation(c, d, b) < 0 &&
		!isOnSegment(a, c, d) && !isOnSegment(b, c, d) && !isOnSegment(c, a, b) && !isOnSegment(d, a, b)
}

// segmentsIntersect reports whether the segments ab and cd have a point in common.
func segmentsIntersect(a, b, c, d Point) bool {
	return segmentsCross(a, b, c, d) || isOnSegment(a, c, d) || isOnSegment(b, c, d) || isOnSegment(c, a, b) || isOnSegment(d, a, b)
}

// distanceToBoundary returns the distance from a point to the nearest edge of q.
func (s Space) distanceToBoundary(pt Point, q *part) float64 {
	if len(q.points) == 1 {
		return s.Distance(pt, q.points[0])
	}
	nearest := math.Inf(1)
	for a, b := range q.allSegments() {
		nearest = min(nearest, s.distanceToSegment(pt, a, b))
	}
	return nearest
}

// distanceToSegment returns the distance from a point to the segment ab. On the Earth, the nearest
// point of the segment is found in a planar projection around the given point, which is accurate
// nearby. The distance to that nearest point is then computed exactly.
func (s Space) distanceToSegment(pt, a, b Point) float64 {
	lngScale := 1.0 // length of a degree of longitude, relative to a degree of latitude
	if !s.Plane {
		lngScale = math.Cos(pt.Y * radiansPerDegree)
		pt.X += 360 * math.Round(((a.X+b.X)/2-pt.X)/360) // The shorter route may cross the antimeridian.
	}
	dx, dy := (b.X-a.X)*lngScale, b.Y-a.Y
	fraction := 0.0
	if lengthSquared := dx*dx + dy*dy; lengthSquared > 0 {
		fraction = min(1, max(0, ((pt.X-a.X)*lngScale*dx+(pt.Y-a.Y)*dy)/lengthSquared))
	}
	return s.Distance(pt, Point{a.X + fraction*(b.X-a.X), a.Y + fraction*(b.Y-a.Y)})
}
