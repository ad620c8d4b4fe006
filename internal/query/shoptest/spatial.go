package shoptest

import (
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"

	"pgregory.net/rapid"
)

// point is a location with exact coordinates in degrees: x is the longitude and y the latitude. WKT
// writes them in that order, whereas spatial.point and spatial.circle take the latitude first.
type point struct{ x, y *big.Rat }

// shape is a polygon, a line string or a single point. The path of a polygon is closed and does not
// cross itself.
type shape struct {
	path      []point
	isPolygon bool
}

// areas lists the values of an order's Area. Some are concave, so a straight line between two of
// their points can leave them.
var areas = []string{
	`"POINT(1 1)"`, `"POINT(3 2)"`, `"LINESTRING(0 0, 2 2)"`, `"LINESTRING(1 0, 1 4, 3 4)"`,
	`"POLYGON((0 0, 2 0, 2 2, 0 2, 0 0))"`, `"POLYGON((1 1, 4 1, 4 4, 1 4, 1 1))"`,
	`"POLYGON((0 0, 4 0, 4 4, 3 4, 3 1, 1 1, 1 4, 0 4, 0 0))"`, `"POLYGON((0 0, 4 0, 2 1, 0 4, 0 0))"`,
	`"POLYGON((2 2, 3 2, 3 3, 2 3, 2 2))"`, `null`,
}

// parseWKT parses the simple WKT used in areas.
func parseWKT(text string) shape {
	kind, list, _ := strings.Cut(strings.Trim(text, ")"), "(")
	s := shape{isPolygon: kind == "POLYGON"}
	for pair := range strings.SplitSeq(strings.Trim(list, "("), ", ") {
		x, y, _ := strings.Cut(pair, " ")
		a, _ := new(big.Rat).SetString(x)
		b, _ := new(big.Rat).SetString(y)
		s.path = append(s.path, point{a, b})
	}
	return s
}

func minus(a, b *big.Rat) *big.Rat { return new(big.Rat).Sub(a, b) }
func times(a, b *big.Rat) *big.Rat { return new(big.Rat).Mul(a, b) }

// orientation returns 1 if p is to the left of the line from a to b, -1 if it is to the right, and
// 0 if it is on the line.
func orientation(a, b, p point) int {
	return times(minus(b.x, a.x), minus(p.y, a.y)).Cmp(times(minus(b.y, a.y), minus(p.x, a.x)))
}

// isBetween reports whether p is between a and b, inclusive. a and b may be in either order.
func isBetween(a, b, p *big.Rat) bool { return a.Cmp(p)*p.Cmp(b) >= 0 }

// containsPoint reports whether p is inside s or on its boundary. A point is inside a polygon if a
// ray from it to the east crosses an odd number of edges.
func (s shape) containsPoint(p point) bool {
	inside := false
	for i, a := range s.path {
		b := s.path[(i+1)%len(s.path)]
		if i == len(s.path)-1 {
			b = a
		}
		if orientation(a, b, p) == 0 && isBetween(a.x, b.x, p.x) && isBetween(a.y, b.y, p.y) {
			return true
		}
		if s.isPolygon && (a.y.Cmp(p.y) > 0) != (b.y.Cmp(p.y) > 0) && orientation(a, b, p) > 0 == (b.y.Cmp(a.y) > 0) {
			inside = !inside
		}
	}
	return inside
}

// samplePoints splits the path of s wherever it meets the path of other, so that each segment is
// entirely inside other, outside it, or on its boundary. It returns the midpoint and the endpoints
// of every segment.
func (s shape) samplePoints(other shape) (points []point) {
	for i, a := range s.path {
		points = append(points, a)
		if i == 0 {
			continue
		}
		from := s.path[i-1]
		splitPositions := []*big.Rat{new(big.Rat), big.NewRat(1, 1)}
		for k := 1; k < len(other.path); k++ {
			splitPositions = append(splitPositions, crossings(from, a, other.path[k-1], other.path[k])...)
		}
		slices.SortFunc(splitPositions, (*big.Rat).Cmp)
		for k := 1; k < len(splitPositions); k++ {
			middle := times(new(big.Rat).Add(splitPositions[k-1], splitPositions[k]), big.NewRat(1, 2))
			for _, t := range []*big.Rat{middle, splitPositions[k]} {
				points = append(points, point{
					new(big.Rat).Add(from.x, times(t, minus(a.x, from.x))), new(big.Rat).Add(from.y, times(t, minus(a.y, from.y))),
				})
			}
		}
	}
	return points
}

// crossings returns the positions, as fractions from 0 to 1, at which the segment from a to b must
// be split for the segment from c to d. That is where the two lines intersect or, if they are
// parallel, where the first segment has the same x (or y, if it is vertical) as c and d.
func crossings(a, b, c, d point) (positions []*big.Rat) {
	addPosition := func(p point) {
		t := new(big.Rat)
		if a.x.Cmp(b.x) != 0 {
			t.Quo(minus(p.x, a.x), minus(b.x, a.x))
		} else if a.y.Cmp(b.y) != 0 {
			t.Quo(minus(p.y, a.y), minus(b.y, a.y))
		}
		if t.Sign() >= 0 && t.Cmp(big.NewRat(1, 1)) <= 0 {
			positions = append(positions, t)
		}
	}
	cross := minus(times(minus(b.x, a.x), minus(d.y, c.y)), times(minus(b.y, a.y), minus(d.x, c.x)))
	if cross.Sign() == 0 {
		addPosition(c)
		addPosition(d)
		return positions
	}
	t := minus(times(minus(c.x, a.x), minus(d.y, c.y)), times(minus(c.y, a.y), minus(d.x, c.x)))
	t.Quo(t, cross)
	addPosition(point{new(big.Rat).Add(a.x, times(t, minus(b.x, a.x))), new(big.Rat).Add(a.y, times(t, minus(b.y, a.y)))})
	return positions
}

// isWithin reports whether s is entirely inside other. No shape has holes, so it is enough to test
// the path of s.
func (s shape) isWithin(other shape) bool {
	return (other.isPolygon || !s.isPolygon) &&
		!slices.ContainsFunc(s.samplePoints(other), func(p point) bool { return !other.containsPoint(p) })
}

func (s shape) intersects(other shape) bool {
	return slices.ContainsFunc(s.samplePoints(other), other.containsPoint) || slices.ContainsFunc(other.samplePoints(s), s.containsPoint)
}

// distanceKm returns the great-circle distance between two points in kilometers, by the haversine
// formula with the Earth's mean radius.
func distanceKm(a, b point) float64 {
	radians := func(r *big.Rat) float64 { f, _ := r.Float64(); return f * math.Pi / 180 }
	sinLat, sinLng := math.Sin((radians(b.y)-radians(a.y))/2), math.Sin((radians(b.x)-radians(a.x))/2)
	return 2 * 6371.0088 * math.Asin(math.Sqrt(sinLat*sinLat+math.Cos(radians(a.y))*math.Cos(radians(b.y))*sinLng*sinLng))
}

// orderLocation returns the location of an order, from its Lat and Lng.
func orderLocation(d document) (shape, bool) {
	lat, lng := valuesAt(d.body, "Lat"), valuesAt(d.body, "Lng")
	if len(lat) == 0 || len(lng) == 0 || toRat(lat[0]) == nil || toRat(lng[0]) == nil {
		return shape{}, false
	}
	return shape{path: []point{{toRat(lng[0]), toRat(lat[0])}}}, true
}

func orderArea(d document) (shape, bool) {
	text, ok := d.body["Area"].(string)
	if !ok {
		return shape{}, false
	}
	return parseWKT(text), true
}

// drawSpatialQuery draws a query that filters by a spatial relation, orders by distance, or both.
// The shape in the query is a circle, one of areas, or a rectangle given by its west, south, east
// and north sides ("1 0 3 3").
func (s *Shop) drawSpatialQuery(t *rapid.T) Query {
	field, orderShape := "spatial.point(o.Lat, o.Lng)", orderLocation
	if oneIn(t, 2, "areas") {
		field, orderShape = "spatial.wkt(o.Area)", orderArea
	}
	q := Query{Text: "from Orders as o", Size: -1, Want: Want{optional: map[string]bool{}}}
	docs := s.orders()
	if form := rapid.IntRange(0, 4).Draw(t, "form"); form == 4 {
		docs = q.drawCircleCondition(t, docs)
	} else if form > 0 {
		relation := oneOf(t, []string{"within", "intersects", "disjoint", "contains"}, "relation")
		text := strings.Trim(oneOf(t, areas[:len(areas)-1], "shape"), `"`)
		queryShape := parseWKT(text)
		if oneIn(t, 4, "sides") {
			text, queryShape = "1 0 3 3", parseWKT("POLYGON((1 0, 3 0, 3 3, 1 3, 1 0))")
		}
		matches := func(d document) bool {
			location, ok := orderShape(d)
			switch {
			case !ok:
				return false
			case relation == "within":
				return location.isWithin(queryShape)
			case relation == "contains":
				return queryShape.isWithin(location)
			}
			return location.intersects(queryShape) == (relation == "intersects")
		}
		clause := fmt.Sprintf("spatial.%s(%s, spatial.wkt('%s'))", relation, field, text)
		if oneIn(t, 4, "not") {
			clause = "not " + clause
			docs = slices.DeleteFunc(docs, matches)
		} else {
			docs = slices.DeleteFunc(docs, func(d document) bool { return !matches(d) })
		}
		q.Text += " where " + clause
	}
	var orderings []ordering[document]
	if oneIn(t, 2, "near") {
		orderings = append(orderings, drawDistanceOrdering(t))
	}
	orderBy, sortKeys := drawOrderBy(t, orderings)
	q.Text += orderBy
	if len(q.Want.optional) == 0 {
		q.drawPage(t)
	}
	for _, d := range docs {
		q.Want.rows = append(q.Want.rows, row{id: d.id, sortKeys: sortKeys(d)})
	}
	return q
}

// drawCircleCondition adds a condition with a circle to q, and returns the documents that must
// match. A document whose distance from the center differs from the radius by less than half a
// percent may or may not match. It is recorded in q.Want.optional instead of being returned.
func (q *Query) drawCircleCondition(t *rapid.T, docs []document) []document {
	radius, center := oneOf(t, []int{0, 100, 112, 250, 400}, "radius"), parseWKT("POINT(2 1)").path[0]
	relation := oneOf(t, []string{"within", "disjoint", "intersects"}, "relation")
	unit, factor := "", 1.0
	if oneIn(t, 3, "miles") {
		unit, factor = ", 'miles'", 1.609344
	}
	q.Text += fmt.Sprintf(" where spatial.%s(spatial.point(o.Lat, o.Lng), spatial.circle(%d, 1, 2%s))", relation, radius, unit)
	return slices.DeleteFunc(slices.Clone(docs), func(d document) bool {
		location, ok := orderLocation(d)
		if !ok {
			return true
		}
		distance, radiusKm := distanceKm(location.path[0], center), float64(radius)*factor
		if distance > 0 && math.Abs(distance-radiusKm) < radiusKm/200 {
			q.Want.optional[d.id] = true
			return true
		}
		return (distance <= radiusKm) == (relation == "disjoint")
	})
}

// drawDistanceOrdering draws an ordering by the distance from a fixed point. Sometimes the query
// rounds the distances down to multiples of 150 km.
func drawDistanceOrdering(t *rapid.T) ordering[document] {
	from := parseWKT("POINT(1 2)").path[0]
	text, round := "spatial.distance(spatial.point(o.Lat, o.Lng), spatial.point(2, 1)", 0.0
	if oneIn(t, 3, "rounded") {
		text, round = text+", 150", 150
	}
	return ordering[document]{text + ")", func(d document) sortKey {
		location, ok := orderLocation(d)
		if !ok {
			// Orders without a location sort after all others.
			return sortKey{present: true, number: big.NewRat(1e9, 1)}
		}
		distance := distanceKm(from, location.path[0])
		if round > 0 {
			distance = math.Floor(distance/round) * round
		}
		return sortKey{present: true, number: new(big.Rat).SetFloat64(math.Round(distance*1e6) / 1e6)}
	}}
}
