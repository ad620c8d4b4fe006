package entry

import "github.com/rookerydb/rookery/internal/base/jsondoc"

// Entry is one index entry, the equivalent of a Lucene Document. Its memory belongs to the Map that
// produced it and may be reused for the next item, so a consumer must copy anything that it keeps.
type Entry struct {
	Fields []Field // no duplicate names
	Boost  float64 // multiplies the entry's scores; 0 means 1
}

// Field is a field of an entry. A field that the document lacks is omitted; a null field is
// present.
type Field struct {
	Name string
	// Value is the value to index. An array is flattened at any depth; an object is a single value.
	Value jsondoc.Value
	// ExtraValues holds further values, if a path leads to several. It is empty for a field with
	// Options.Stored, because the index would store only Value.
	ExtraValues []jsondoc.Value
	// Spatial reports that Value is a location: a WKT string, or an array of latitude and longitude
	// in degrees.
	Spatial bool
	// Vector reports that the values hold vectors, in a form that embedding.Options.Parse accepts.
	Vector bool
	Boost  float64 // multiplies the scores from this field; 0 means 1
	// Problem, if not nil, is the reason why the document's value cannot be indexed.
	Problem error
	// Options is set for a dynamic field, whose name the map computes while it runs. If it is nil,
	// the index's options for Name apply.
	Options *Options
}

// FieldBytes is the memory that a map reserves for each Field and Entry in a growing slice.
const FieldBytes = 160
