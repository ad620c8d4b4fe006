package inverted

import (
	"fmt"
	"math"
	"slices"

	"github.com/rookerydb/rookery/internal/query/geo"
)

// spatialFilter is a Spatial query, prepared for its field.
type spatialFilter struct {
	field    *Field
	relation Relation
	shape    *geo.Shape
	space    geo.Space
}

func newSpatialFilter(f *Field, q *Spatial) (*spatialFilter, error) {
	if f.Options.Spatial == nil {
		return nil, notSpatialError(f)
	}
	shape := geo.Circle(geo.Point{X: q.Longitude, Y: q.Latitude}, q.Radius)
	if q.WKT != "" {
		var err error
		if shape, err = geo.Parse(q.WKT); err != nil {
			return nil, &QueryError{Field: f.Name, Reason: err.Error()}
		}
	}
	if !f.Options.Spatial.Cartesian && !shape.CanWrap() {
		return nil, &QueryError{Field: f.Name, Reason: fmt.Sprintf("the shape extends beyond longitude ±%d", geo.LongitudeMax)}
	}
	return &spatialFilter{field: f, relation: q.Relation, shape: f.normalizeShape(shape, q.Unit), space: f.space()}, nil
}

func notSpatialError(f *Field) error {
	return &QueryError{Field: f.Name, Reason: "it has no spatial values: create them with CreateSpatialField or spatial.point"}
}

// matchesShape reports whether an indexed shape has the requested relation. For Disjoint it tests
// for intersection, and searchSpatial takes the complement.
func (f *spatialFilter) matchesShape(shape *geo.Shape) bool {
	switch f.relation {
	case Within:
		return f.space.Within(shape, f.shape)
	case Contains:
		return f.space.Within(f.shape, shape)
	default:
		return f.space.Intersects(shape, f.shape)
	}
}

func (f *spatialFilter) matchesPoint(p geo.Point) bool {
	if f.relation == Contains {
		return f.matchesShape(geo.PointShape(p))
	}
	return f.space.ContainsPoint(f.shape, p)
}

// searchSpatial returns the rows that match a Spatial query.
func (s *searcher) searchSpatial(f *Field, q *Spatial) (rowSet, error) {
	filter, err := newSpatialFilter(f, q)
	if err != nil {
		return rowSet{}, err
	}
	matches := newRowSetBuilder(s.rowLimit)
	cells := f.grid().Cover(filter.space.SearchBoxes(filter.shape))
	if err := s.collectPoints(matches, filter, cells); err != nil {
		return rowSet{}, err
	}
	if err := s.collectShapes(matches, filter, cells); err != nil || q.Relation != Disjoint {
		return matches.build(), err
	}
	nulls, err := s.rowsWithTerm(f.number, []byte{markNull})
	if err != nil {
		return rowSet{}, err
	}
	present, err := s.rowsWithMeta(markPresent, f.number)
	return present.without(nulls).without(matches.build()), err
}

// collectPoints adds the rows with a matching point. The term of a point holds its coordinates, so
// no record is read.
func (s *searcher) collectPoints(matches *rowSetBuilder, filter *spatialFilter, cells []geo.Cell) error {
	for _, c := range cells {
		from, to := s.cellKey(filter.field, markPoint, c.First), s.cellKey(filter.field, markPoint, c.Last())
		iter := s.iterateTerms(from, prefixEnd(to), false)
		for iter.next() {
			if err := s.chargeBudget(1); err != nil {
				return err
			}
			if filter.matchesPoint(decodePoint(iter.term)) {
				matches.addBlocks(iter.blocks)
			}
		}
		if iter.err != nil {
			return iter.err
		}
	}
	return nil
}

// cellKey returns the key prefix of the field's terms at a grid position (see spatial_terms.go).
// mark is markPoint or markCell. Both kinds of terms start with the marker and the position, so
// cellKey builds a cell term, cuts off its level, and replaces its marker.
func (s *searcher) cellKey(f *Field, mark byte, position uint64) []byte {
	key := appendCellTerm(nil, geo.Cell{First: position})[:cellBytes-1]
	key[0] = mark
	return fieldKey(f.number, key)
}

// collectShapes adds the rows with a matching shape. The candidates are the rows with a cell that
// is inside or an ancestor of one of the query's cells. Each candidate is verified against the
// shapes in its record.
func (s *searcher) collectShapes(matches *rowSetBuilder, filter *spatialFilter, cells []geo.Cell) error {
	if iter := s.iterateTerms(fieldKey(filter.field.number, []byte{markCell}), fieldKey(filter.field.number, []byte{markCell + 1}), false); !iter.next() {
		return iter.err // the common case: the field has only points
	}
	candidates := newRowSetBuilder(s.rowLimit)
	for _, c := range cells {
		iter := s.iterateTerms(s.cellKey(filter.field, markCell, c.First), prefixEnd(s.cellKey(filter.field, markCell, c.Last())), false)
		for iter.next() {
			if err := s.chargeBudget(1); err != nil {
				return err
			}
			candidates.addBlocks(iter.blocks)
		}
		if iter.err != nil {
			return iter.err
		}
		for level := range c.Level {
			if err := s.collectTerm(candidates, filter.field.number, appendCellTerm(nil, c.Parent(level))); err != nil {
				return err
			}
		}
	}
	rows := candidates.build()
	for row := range rows.all() {
		shapes, err := s.loadShapes(filter.field, row)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(shapes, filter.matchesShape) {
			matches.add(row)
		}
	}
	return nil
}

// loadShapes returns the shapes that a row has in field f.
func (s *searcher) loadShapes(f *Field, row uint32) (shapes []*geo.Shape, err error) {
	record, err := s.loadRecord(row)
	if err != nil {
		return nil, err
	}
	return f.decodeShapes(&record, math.MaxInt)
}

// decodeShapes returns at most limit shapes that a record has in the field.
func (f *Field) decodeShapes(r *record, limit int) (shapes []*geo.Shape, err error) {
	data, _, err := r.field(f.number)
	if err != nil {
		return nil, err
	}
	for rest := data.terms; len(rest) > 0 && len(shapes) < limit; {
		var term []byte
		if term, rest, err = cutTerm(rest); err != nil {
			return nil, err
		}
		shape, err := f.decodeShape(term)
		if err != nil {
			return nil, err
		}
		if shape != nil {
			shapes = append(shapes, shape)
		}
	}
	return shapes, nil
}

// distance returns the distance from the order's point to the center of the first shape in the
// row's record, in the order's unit. If RoundTo is set, the distance is rounded down to a multiple
// of it. The distance is infinite if the row has no shape.
func (o *preparedOrder) distance(r *record) (_ float64, center geo.Point, _ error) {
	if o.field == nil {
		return math.Inf(1), center, nil
	}
	shapes, err := o.field.decodeShapes(r, 1)
	if err != nil || len(shapes) == 0 {
		return math.Inf(1), center, err
	}
	center = shapes[0].Center()
	d := o.field.space().Distance(center, geo.Point{X: o.Longitude, Y: o.Latitude})
	if o.Miles && !o.field.Options.Spatial.Cartesian {
		d /= geo.KMPerMile
	}
	if o.RoundTo > 0 {
		d = math.Floor(d/o.RoundTo) * o.RoundTo
	}
	return d, center, nil
}
