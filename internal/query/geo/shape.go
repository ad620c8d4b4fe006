package geo

import (
	"cmp"
	"math"
	"slices"
)

// Point is a location. On the Earth, X is the longitude and Y is the latitude, in degrees.
type Point struct{ X, Y float64 }

// Box is the region between two longitudes and two latitudes, including its boundary.
type Box struct{ MinX, MinY, MaxX, MaxY float64 }

// Shape is a set of one or more points, lines, polygons and circles.
type Shape struct {
	parts   []part
	onEarth bool // longitudes wrap around; may be unset for one part away from the antimeridian
}

// part is one element of a Shape: a circle, or a path through points.
type part struct {
	points    []Point
	isPolygon bool      // the path is a closed ring, and its interior belongs to the part
	holes     [][]Point // rings whose interior does not belong to the part
	// wrapsEast marks an envelope whose west side has a greater longitude than its east side. On the
	// Earth, it covers the longitudes outside of points.
	wrapsEast bool
	// source is set for a piece of a polygon that was split at the antimeridian. It is the whole
	// polygon, with longitudes that continue those of the piece beyond ±180. Relations use it, because
	// the cut is not a boundary, and may run through a hole or between the arms of a concave polygon.
	source *part

	isCircle bool // the part is a circle, and points holds only its center
	radius   float64
}

// PointShape returns a shape that consists of one point.
func PointShape(p Point) *Shape { return &Shape{parts: []part{{points: []Point{p}}}} }

// Circle returns the set of points within radius of center. The radius is in kilometers on the
// Earth, and in the plane's units otherwise.
func Circle(center Point, radius float64) *Shape {
	return &Shape{parts: []part{{points: []Point{center}, isCircle: true, radius: radius}}}
}

// Point returns the point of s, if s is a single point.
func (s *Shape) Point() (p Point, ok bool) {
	if len(s.parts) != 1 || len(s.parts[0].points) != 1 || s.parts[0].isCircle {
		return p, false
	}
	return s.parts[0].points[0], true
}

// WithRadiiInKM returns s with the radius of each circle converted to kilometers, given the number
// of kilometers in the unit that the radius is written in.
func (s *Shape) WithRadiiInKM(kmPerUnit float64) *Shape {
	parts := slices.Clone(s.parts)
	for i := range parts {
		parts[i].radius *= kmPerUnit
	}
	return &Shape{parts, s.onEarth}
}

// Center returns the center of the bounding box of the points of s; a circle counts as its center.
// After SplitAtAntimeridian, the box leaves out the widest range of longitudes without a part.
func (s *Shape) Center() Point {
	box := boundingBox(s.parts[0].points)
	for i := range s.parts {
		box = box.extend(s.parts[i].points)
	}
	center := Point{(box.MinX + box.MaxX) / 2, (box.MinY + box.MaxY) / 2}
	if !s.onEarth {
		return center
	}
	boxes := make([]Box, len(s.parts))
	for i := range s.parts {
		boxes[i] = boundingBox(s.parts[i].points)
	}
	slices.SortFunc(boxes, func(a, b Box) int { return cmp.Compare(a.MinX, b.MinX) })
	widestGap, east := box.MinX+360-box.MaxX, box.MinX
	for _, b := range boxes {
		if gap := b.MinX - east; gap > widestGap {
			widestGap = gap
			center.X = math.Remainder(east+gap/2+180, 360)
		}
		east = max(east, b.MaxX)
	}
	return center
}

func boundingBox(points []Point) Box {
	first := points[0]
	return Box{first.X, first.Y, first.X, first.Y}.extend(points)
}

func (b Box) extend(points []Point) Box {
	for _, p := range points {
		b = Box{min(b.MinX, p.X), min(b.MinY, p.Y), max(b.MaxX, p.X), max(b.MaxY, p.Y)}
	}
	return b
}

// Space is the surface on which shapes are interpreted.
type Space struct {
	Plane bool // a Cartesian plane instead of the Earth
}

// Constants for the Earth, which is modeled as a sphere.
const (
	earthRadius      = 6371.0087714 // mean radius in kilometers
	radiansPerDegree = math.Pi / 180
	kmPerDegree      = earthRadius * radiansPerDegree
	KMPerMile        = 1.609344 // kilometers per statute mile
	boxSlack         = 1e-9     // in degrees; absorbs rounding errors
	// epsilon is the distance within which points count as equal, or as being on an edge.
	epsilon = 1e-12
)

// Distance returns the distance between two points: in kilometers on the Earth, and in the plane's
// units otherwise.
func (s Space) Distance(a, b Point) float64 {
	if s.Plane {
		return math.Hypot(a.X-b.X, a.Y-b.Y)
	}
	// The haversine formula stays accurate for small distances (Sinnott, "Virtues of the
	// Haversine", 1984).
	dy, dx := math.Sin((b.Y-a.Y)*radiansPerDegree/2), math.Sin((b.X-a.X)*radiansPerDegree/2)
	h := dy*dy + math.Cos(a.Y*radiansPerDegree)*math.Cos(b.Y*radiansPerDegree)*dx*dx
	return 2 * earthRadius * math.Asin(math.Min(1, math.Sqrt(h)))
}

// Boxes returns bounding boxes that together cover shape: one for each part, or two for a circle
// that crosses the antimeridian.
func (s Space) Boxes(shape *Shape) []Box {
	var boxes []Box
	for i := range shape.parts {
		p := &shape.parts[i]
		if p.isCircle {
			boxes = append(boxes, s.circleBoxes(p.points[0], p.radius)...)
			continue
		}
		boxes = append(boxes, boundingBox(p.points))
	}
	return boxes
}

// circleBoxes returns the bounding boxes of a circle.
func (s Space) circleBoxes(center Point, radius float64) []Box {
	if s.Plane {
		return []Box{{center.X - radius, center.Y - radius, center.X + radius, center.Y + radius}}
	}
	dLat := radius/kmPerDegree + boxSlack
	box := Box{-180, max(-90, center.Y-dLat), 180, min(90, center.Y+dLat)}
	if box.MinY == -90 || box.MaxY == 90 { // the circle contains a pole, and therefore every longitude
		return []Box{box}
	}
	// dLng is half the width of the box. It exceeds dLat/cos(center.Y), because meridians converge,
	// so that a circle spans the most longitude at a latitude closer to the pole than its center.
	dLng := math.Asin(math.Min(1, math.Sin(dLat*radiansPerDegree)/math.Cos(center.Y*radiansPerDegree)))/radiansPerDegree + boxSlack
	box.MinX, box.MaxX = center.X-dLng, center.X+dLng
	switch {
	case box.MinX < -180:
		return []Box{{-180, box.MinY, box.MaxX, box.MaxY}, {box.MinX + 360, box.MinY, 180, box.MaxY}}
	case box.MaxX > 180:
		return []Box{{box.MinX, box.MinY, 180, box.MaxY}, {-180, box.MinY, box.MaxX - 360, box.MaxY}}
	}
	return []Box{box}
}
