package inverted

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/sortkey"
	"github.com/rookerydb/rookery/internal/query/geo"
	"github.com/rookerydb/rookery/internal/query/index/pacing"
)

// Lengths of spatial terms. The term of a point consists of a marker, the point's grid position, X
// and Y. The term of a cell consists of a marker, the first grid position in the cell, and the
// cell's level. A grid position is the number of a leaf cell of the grid; see geo.Grid.LeafCellAt.
const (
	pointBytes = 1 + 8 + 8 + 8
	cellBytes  = 1 + 8 + 1
)

// space returns the surface on which the shapes of a spatial field lie: a plane or the Earth.
func (f *Field) space() geo.Space { return geo.Space{Plane: f.Options.Spatial.Cartesian} }

// grid returns the grid by which a spatial field is indexed.
func (f *Field) grid() geo.Grid {
	if o := f.Options.Spatial; o.MinX < o.MaxX && o.MinY < o.MaxY {
		return geo.Grid{Box: geo.Box{MinX: o.MinX, MinY: o.MinY, MaxX: o.MaxX, MaxY: o.MaxY}}
	}
	return geo.EarthGrid()
}

// appendSpatialTerms appends the terms for v, which is a WKT string, a [latitude, longitude] array,
// or an array of such values. A point with a missing coordinate has no terms.
func (w *Writer) appendSpatialTerms(dst []byte, f *Field, v jsondoc.Value) ([]byte, error) {
	if err := w.reserve(len(dst)); err != nil {
		return dst, err
	}
	switch v.Kind() {
	case jsondoc.Null:
		return append(dst, markNull), nil
	case jsondoc.String:
		if err := w.meter.Cover(pacing.Shape, shapeBytes(v.Raw())); err != nil {
			return dst, err
		}
		shape, err := geo.Parse(v.Str())
		if err != nil {
			return dst, err
		}
		if p, ok := shape.Point(); ok {
			return f.appendPoint(dst, p)
		}
		return f.appendShape(dst, shape, v.Str()), nil
	case jsondoc.Array:
		if isPoint(v) {
			latitude, ok := v.At(0).Float64()
			longitude, hasLongitude := v.At(1).Float64()
			if !ok || !hasLongitude {
				return dst, nil
			}
			return f.appendPoint(dst, geo.Point{X: longitude, Y: latitude})
		}
		var err error
		for item := range v.Items() {
			if dst, err = w.appendSpatialTerms(dst, f, item); err != nil {
				break
			}
		}
		return dst, err
	default:
		return dst, fmt.Errorf("a location must be a WKT string or an array of latitude and longitude, not a %s", v.Kind())
	}
}

// shapeBytes estimates the memory for indexing a shape, from its vertices and parts.
func shapeBytes(wkt []byte) int64 {
	const textCopies, vertexBytes, partBytes = 3, 96, 256
	return textCopies*int64(len(wkt)) + vertexBytes*int64(bytes.Count(wkt, []byte(","))) +
		partBytes*int64(bytes.Count(wkt, []byte("(")))
}

// isPoint reports whether an array is a latitude and a longitude, either of which may be null.
func isPoint(v jsondoc.Value) bool {
	if v.Len() != 2 {
		return false
	}
	a, b := v.At(0).Kind(), v.At(1).Kind()
	return (a == jsondoc.Number || a == jsondoc.Null) && (b == jsondoc.Number || b == jsondoc.Null)
}

// appendPoint appends the markPoint term of p. Unless the field is Cartesian, it fails if p is not
// a valid latitude and longitude.
func (f *Field) appendPoint(dst []byte, p geo.Point) ([]byte, error) {
	if !f.Options.Spatial.Cartesian && (math.Abs(p.Y) > 90 || math.Abs(p.X) > 180) {
		return dst, fmt.Errorf("latitude %v or longitude %v is out of range", p.Y, p.X)
	}
	dst = binary.BigEndian.AppendUint64(append(dst, markPoint), f.grid().LeafCellAt(p))
	dst = binary.BigEndian.AppendUint64(dst, math.Float64bits(p.X))
	return binary.BigEndian.AppendUint64(dst, math.Float64bits(p.Y)), nil
}

// decodePoint decodes the point in a markPoint term.
func decodePoint(term []byte) geo.Point {
	return geo.Point{
		X: math.Float64frombits(binary.BigEndian.Uint64(term[9:])), Y: math.Float64frombits(binary.BigEndian.Uint64(term[17:])),
	}
}

// appendShape appends the terms of a shape that is not a point: a markCell term for each grid cell
// that covers part of it, and a markShape term with text, which is the shape in WKT.
func (f *Field) appendShape(dst []byte, shape *geo.Shape, text string) []byte {
	for _, box := range f.space().Boxes(f.normalizeShape(shape, UnitDefault)) {
		for _, c := range f.grid().CellsAround(box) {
			dst = appendCellTerm(dst, c)
		}
	}
	return sortkey.AppendString(append(dst, markShape), text)
}

func appendCellTerm(dst []byte, c geo.Cell) []byte {
	return append(binary.BigEndian.AppendUint64(append(dst, markCell), c.First), byte(c.Level))
}

// normalizeShape converts a shape to the space of the field. On the Earth, it splits the shape at
// the antimeridian and converts radii to kilometers. If the field compares bounding boxes, it
// replaces the shape with them.
func (f *Field) normalizeShape(s *geo.Shape, unit Unit) *geo.Shape {
	o := f.Options.Spatial
	if !o.Cartesian && (unit == Miles || unit == UnitDefault && o.Miles) {
		s = s.WithRadiiInKM(geo.KMPerMile)
	}
	if _, isPoint := s.Point(); o.BoxesOnly && !isPoint {
		return f.space().BoundingShape(s)
	}
	if o.Cartesian {
		return s
	}
	return s.SplitAtAntimeridian()
}

// decodeShape decodes the shape in a markPoint or markShape term. It returns nil for other terms.
func (f *Field) decodeShape(term []byte) (*geo.Shape, error) {
	switch term[0] {
	case markPoint:
		return geo.PointShape(decodePoint(term)), nil
	case markShape:
		text, _, err := sortkey.DecodeString(nil, term[1:])
		if err != nil {
			return nil, err
		}
		shape, err := geo.Parse(string(text))
		if err != nil {
			return nil, err
		}
		return f.normalizeShape(shape, UnitDefault), nil
	default:
		return nil, nil //nolint:nilnil // a missing shape is not an error
	}
}
