package index

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// autoMap is the map of an auto-index. It produces one entry per document, whose values point into
// the document without copying. It does not allocate once its buffers have grown.
type autoMap struct {
	collection string
	paths      []autoMapPath
	// names holds the names of all fields that entries can have.
	names []string

	mapCtx     entry.MapContext // of the current item
	err        error            // its refusal of memory
	entries    [1]entry.Entry
	values     []jsondoc.Value // backing array for the values of all fields
	points     []byte          // backing buffer for points, encoded as jsondoc values
	parser     jsondoc.Parser
	pointJSON  []byte
	emptyArray [1]jsondoc.Value // the value of fields whose path holds an empty array
}

// autoMapPath is a document path with the names of the fields under which its values are indexed:
// the plain field, and the exact and full-text fields if they are required.
//
// A spatial or vector field has an autoMapPath of its own; for all others, kind is Plain.
// For a Point, path leads to the latitude, and longitude is the path of the longitude.
type autoMapPath struct {
	text       string         // the path as the definition has it
	path       fieldpath.Path // relative to its root, which is the body or the metadata
	inMetadata bool
	longitude  fieldpath.Path
	task       string // the embeddings task of a Vector, or ""
	kind       FieldKind
	names      []string
}

func newAutoMap(req Requirements) *autoMap {
	empty, err := jsondoc.Parse([]byte("[]"))
	if err != nil {
		panic("BUG: cannot parse []: " + err.Error())
	}
	m := &autoMap{collection: req.Collection, emptyArray: [1]jsondoc.Value{empty.Root()}}
	pathPositions := map[string]int{}
	for _, f := range req.Fields {
		if f.Kind == Point || f.Kind == WKT || f.Kind == Vector {
			path := newAutoMapPath(f.Path, f.Name())
			path.kind, path.task = f.Kind, f.Vector.Task
			path.longitude, _ = cutMetadata(f.Longitude)
			m.paths = append(m.paths, path)
			continue
		}
		i, ok := pathPositions[f.Path]
		if !ok {
			i = len(m.paths)
			pathPositions[f.Path] = i
			m.paths = append(m.paths, newAutoMapPath(f.Path, f.Path))
		}
		if f.Kind != Plain {
			m.paths[i].names = append(m.paths[i].names, f.Name())
		}
	}
	for _, f := range m.paths {
		m.names = append(m.names, f.names...)
	}
	return m
}

func newAutoMapPath(text, name string) autoMapPath {
	p := autoMapPath{text: text, names: []string{name}}
	p.path, p.inMetadata = cutMetadata(text)
	return p
}

// autoFieldOptions returns the field options of an auto-index.
func autoFieldOptions(req Requirements) map[string]entry.Options {
	options := map[string]entry.Options{}
	for _, f := range req.Fields {
		switch f.Kind {
		case Exact:
			options[f.Name()] = entry.Options{Indexing: entry.Exact}
		case Search:
			options[f.Name()] = entry.Options{Indexing: entry.Search, Positions: f.Positions, Analyzer: req.Analyzer}
		case Plain:
			options[f.Name()] = entry.Options{Suggestions: f.Suggestions}
		case Point, WKT:
			options[f.Name()] = entry.Options{Spatial: &entry.Spatial{}, SkipsInvalid: true}
		case Vector:
			options[f.Name()] = entry.Options{Vector: autoVectorTypes[f.Vector.Function], SkipsInvalid: true}
		case Count, Sum, Avg, Min, Max:
		}
	}
	return options
}

func (m *autoMap) Source() entry.Source { return entry.Source{Collection: m.collection} }
func (m *autoMap) Fields() []string     { return m.names }
func (m *autoMap) Dynamic() bool        { return false }

func (m *autoMap) Release() {
	m.entries, m.values, m.mapCtx = [1]entry.Entry{}, nil, nil
}

// Map returns one entry, even for a document that has none of the fields, because a condition such
// as "not exists(Name)" must be able to match that document.
func (m *autoMap) Map(_ context.Context, item entry.Item, mapCtx entry.MapContext) ([]entry.Entry, error) {
	m.mapCtx, m.err = mapCtx, nil
	fields := m.entries[0].Fields[:0]
	m.values, m.points = m.values[:0], m.points[:0]
	for i := range m.paths {
		f := &m.paths[i]
		root := item.Value
		if f.inMetadata {
			meta, err := mapCtx.Metadata(item.ID)
			if err != nil {
				return nil, err
			}
			root = meta
		}
		if f.kind == Vector {
			values, err := m.collectVectors(f, item.ID, root, mapCtx)
			if err != nil {
				return nil, err
			}
			if len(values) > 0 {
				fields = append(fields, entry.Field{Name: f.names[0], Value: values[0], ExtraValues: values[1:], Vector: true})
			}
			continue
		}
		if f.kind == Point {
			fields = m.appendPoint(fields, f, root)
			continue
		}
		values := m.collectFieldValues(root, f)
		if len(values) == 0 {
			if !f.path.Exists(root) {
				continue
			}
			values = m.emptyArray[:]
		}
		for _, name := range f.names {
			fields = append(fields, entry.Field{Name: name, Value: values[0], ExtraValues: values[1:], Spatial: f.kind == WKT})
		}
	}
	m.entries[0].Fields = fields
	return m.entries[:], m.err
}

const metadataName = "@metadata"

// cutMetadata parses a path, and removes metadataName from its start. The rest of such a path is
// resolved in the result of entry.MapContext.Metadata and not in the stored body, because the body
// lacks the metadata fields that the server maintains.
func cutMetadata(text string) (path fieldpath.Path, inMetadata bool) {
	if path = fieldpath.Parse(text); len(path) > 0 && path[0].Name == metadataName {
		return path[1:], true
	}
	return path, false
}

// collectValues returns the values at a path.
func (m *autoMap) collectValues(root jsondoc.Value, path fieldpath.Path) []jsondoc.Value {
	start := len(m.values)
	path.Walk(root, m.addValue)
	return m.values[start:len(m.values):len(m.values)]
}

// collectFieldValues is like collectValues, but leaves a long array for the writer to flatten,
// which takes no memory.
func (m *autoMap) collectFieldValues(root jsondoc.Value, f *autoMapPath) []jsondoc.Value {
	start := len(m.values)
	f.path.Visit(root, func(v jsondoc.Value) bool {
		if v.Kind() != jsondoc.Array || f.kind == Plain && v.Len() > valuesPerReservation {
			return m.addValue(v)
		}
		return v.Flatten(m.addValue)
	})
	return m.values[start:len(m.values):len(m.values)]
}

// addValue appends v to m.values, and reports whether there is memory for more.
func (m *autoMap) addValue(v jsondoc.Value) bool {
	m.values = append(m.values, v)
	if len(m.values)%valuesPerReservation == 0 && m.err == nil {
		m.err = m.mapCtx.Reserve(valuesPerReservation * valueBytes)
	}
	return m.err == nil
}

// collectVectors returns the values of a vector field of the document with the given ID.
func (m *autoMap) collectVectors(f *autoMapPath, id string, root jsondoc.Value, mapCtx entry.MapContext) (values []jsondoc.Value, _ error) {
	if f.task == "" {
		start := len(m.values)
		f.path.Visit(root, m.addValue)
		return m.values[start:len(m.values):len(m.values)], m.err
	}
	stored, err := entry.LoadVectors(mapCtx, embedding.Stored{Task: f.task, Path: f.text, SourceID: id, SourceCollection: m.collection})
	if err != nil {
		return nil, err
	}
	return []jsondoc.Value{stored.Root()}, nil
}

var errCoordinateType = errors.New("its coordinates are not numbers")

// appendPoint appends a spatial field built from a latitude path and a longitude path. It appends
// nothing if a coordinate is missing or null.
func (m *autoMap) appendPoint(fields []entry.Field, f *autoMapPath, root jsondoc.Value) []entry.Field {
	latitude, longitude := m.collectValues(root, f.path), m.collectValues(root, f.longitude)
	if len(latitude) == 0 || len(longitude) == 0 || latitude[0].IsNull() || longitude[0].IsNull() {
		return fields
	}
	if latitude[0].Kind() != jsondoc.Number || longitude[0].Kind() != jsondoc.Number {
		return append(fields, entry.Field{Name: f.names[0], Spatial: true, Problem: errCoordinateType})
	}
	m.pointJSON = append(latitude[0].AppendJSON(append(m.pointJSON[:0], '[')), ',')
	m.pointJSON = append(longitude[0].AppendJSON(m.pointJSON), ']')
	start := len(m.points)
	points, err := m.parser.Append(m.points, m.pointJSON)
	if err != nil {
		return fields // cannot happen: both values were parsed as numbers
	}
	m.points = points
	return append(fields, entry.Field{Name: f.names[0], Value: jsondoc.Doc(points[start:]).Root(), Spatial: true})
}
