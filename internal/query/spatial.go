package query

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/geo"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// spatialRelations is indexed by the Func of an rql.Spatial.
var spatialRelations = [...]inverted.Relation{inverted.Within, inverted.Contains, inverted.Intersects, inverted.Disjoint}

// translateSpatial translates spatial.within(field, shape) and the related functions. The error
// tolerance of the query is validated but not used, because shapes are compared exactly.
func (t *translator) translateSpatial(c *rql.Spatial) inverted.Query {
	q := inverted.Spatial{Field: t.spatialField(c.Field), Relation: spatialRelations[c.Func]}
	args := c.Shape.Args
	if c.Error != nil {
		t.evalNumber(c.Error, "an error margin from 0 to 1", 0, 1)
	}
	switch c.Shape.Name {
	case "spatial.circle":
		q.Radius = t.evalNumber(args[0], "a non-negative radius", 0, math.MaxFloat64)
		args = args[1:]
		q.Unit = t.evalDistanceUnit(args[2:])
	case "spatial.wkt":
		q.WKT, q.Unit = t.evalWKT(args[0]), t.evalDistanceUnit(args[1:])
		return q
	}
	q.Latitude, q.Longitude = t.evalCoordinates(args)
	return q
}

// evalCoordinates reads a point. Auto-indexes use geographic coordinates; an index that the query
// names may use a Cartesian plane, whose coordinates are not limited to degrees.
func (t *translator) evalCoordinates(args []rql.Value) (latitude, longitude float64) {
	if t.requirements == nil {
		return t.evalNumber(args[0], "a latitude", -math.MaxFloat64, math.MaxFloat64), t.evalNumber(args[1], "a longitude", -math.MaxFloat64, math.MaxFloat64)
	}
	return t.evalNumber(args[0], "a latitude from -90 to 90", -90, 90), t.evalNumber(args[1], "a longitude from -180 to 180", -180, 180)
}

func (t *translator) evalDistanceUnit(optionalArgs []rql.Value) inverted.Unit {
	if len(optionalArgs) == 0 {
		return inverted.UnitDefault
	}
	text, given := t.evalText(optionalArgs[0])
	switch unicode15.ToLower(text) {
	case "miles":
		return inverted.Miles
	case "kilometers", "kilometres":
		return inverted.Kilometers
	}
	if given {
		t.reject(optionalArgs[0].Position(), fmt.Sprintf("unknown unit %q", text), "the units are 'Kilometers' and 'Miles'")
	}
	return inverted.UnitDefault
}

// evalWKT reads a shape in WKT (well-known text). A rectangle may also be written as "minX minY
// maxX maxY", which becomes ENVELOPE(minX,maxX,maxY,minY).
func (t *translator) evalWKT(v rql.Value) string {
	text, _ := t.evalText(v)
	if sides := strings.Fields(text); len(sides) == 4 && isNumber(sides[0]) {
		text = "ENVELOPE(" + sides[0] + "," + sides[2] + "," + sides[3] + "," + sides[1] + ")"
	}
	if _, err := geo.Parse(text); err != nil && t.err == nil {
		t.reject(v.Position(), "invalid shape: "+err.Error(), "write it like POINT(lng lat) or POLYGON((…))")
	}
	return text
}

func isNumber(s string) bool {
	_, err := strconv.ParseFloat(s, 64)
	return err == nil
}

// spatialField returns the index field name of a spatial field.
func (t *translator) spatialField(v rql.Value) string {
	switch v := v.(type) {
	case *rql.Path:
		if t.requirements != nil {
			t.reject(v.Pos, fmt.Sprintf("%s is not a spatial field", v.Text()),
				"write spatial.point(latitude, longitude) or spatial.wkt(field), or query an index with a spatial field")
		}
		return t.indexedPath(v)
	case *rql.Call:
		f := index.RequiredField{Kind: index.WKT, Path: t.argumentPath(v.Args[0])}
		if v.Name == "spatial.point" {
			f.Kind, f.Longitude = index.Point, t.argumentPath(v.Args[1])
		}
		if t.requirements == nil {
			return f.Name()
		}
		return t.require(f)
	}
	return ""
}

func (t *translator) argumentPath(v rql.Value) string {
	if p, ok := v.(*rql.Path); ok {
		return t.indexedPath(p)
	}
	return ""
}

// orderByDistance translates spatial.distance(field, shape, step), where the optional step rounds
// the distances. The distance from a shape is measured from its center.
func (t *translator) orderByDistance(o *inverted.Order, c *rql.Call) {
	o.By = inverted.ByDistance
	o.Field = t.spatialField(c.Args[0])
	shape, ok := c.Args[1].(*rql.Call)
	if !ok {
		return
	}
	switch args := shape.Args; shape.Name {
	case "spatial.point":
		o.Latitude, o.Longitude = t.evalCoordinates(args)
	case "spatial.circle":
		o.Latitude, o.Longitude = t.evalCoordinates(args[1:])
		o.Miles = t.evalDistanceUnit(args[3:]) == inverted.Miles
	default:
		if s, err := geo.Parse(t.evalWKT(args[0])); err == nil {
			o.Longitude, o.Latitude = s.Center().X, s.Center().Y
			o.Shape = s
		}
		o.Miles = t.evalDistanceUnit(args[1:]) == inverted.Miles
	}
	if len(c.Args) > 2 && !t.evalValue(c.Args[2]).IsNull() {
		o.RoundTo = t.evalNumber(c.Args[2], "a non-negative distance", 0, math.MaxFloat64)
	}
}

// spatialMetadata returns the distance and location of a hit. It returns nil if the result is not
// ordered by distance or the row has no location.
func (l *lookup) spatialMetadata(hit *inverted.Hit) *Spatial {
	for _, o := range l.order {
		if o.By != inverted.ByDistance {
			continue
		}
		if math.IsNaN(hit.Distance) || math.IsInf(hit.Distance, 0) {
			return nil
		}
		return &Spatial{Distance: hit.Distance, Latitude: hit.Location.Y, Longitude: hit.Location.X}
	}
	return nil
}
