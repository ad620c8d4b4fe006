package entry

import (
	"cmp"

	"github.com/rookerydb/rookery/internal/query/embedding"
)

// Indexing specifies how the strings of a field become terms.
type Indexing uint8

// Indexing modes.
const (
	Default    Indexing = iota // one lowercase term
	Exact                      // one term, unchanged
	Search                     // the terms that an analyzer produces
	NotIndexed                 // no terms: the field cannot be searched, but can be read if it is stored
)

// Options specifies how a field is indexed. The zero value means Default indexing without storage.
type Options struct {
	Indexing Indexing
	Analyzer string // for Search; empty means the default analyzer
	// Stored stores the original values, so that they can be read from the index.
	Stored bool
	// Positions reports that the definition asks for the positions of terms, for phrases, proximity
	// and highlighting. It is only recorded: the index stores positions for every Search field.
	Positions bool
	// Suggestions enables the lookup of terms with a similar spelling.
	Suggestions bool
	Spatial     *Spatial          // for spatial fields; nil means geographic coordinates with default settings
	Vector      embedding.Options // for vector fields
	// SkipsInvalid makes an invalid location or vector cost only this field instead of all entries of
	// its document, and admits vectors of different lengths. It is not stored in the index.
	SkipsInvalid bool
	// OtherModes has a bit for each further Indexing of a value that a map has created several times.
	OtherModes uint8
}

// Modes returns a set with a bit for each way in which a value with these options is indexed.
func (o *Options) Modes() uint8 { return (o.OtherModes | 1<<o.Indexing) &^ (1 << NotIndexed) }

// Merge returns the options for the combination of two values with the same name. Either may be nil.
func (o *Options) Merge(other *Options) *Options {
	if o == nil || other == nil {
		return cmp.Or(o, other)
	}
	merged := *o
	merged.Stored = o.Stored || other.Stored
	merged.OtherModes |= other.Modes()
	return &merged
}

// Spatial specifies how a spatial field is indexed. MinX, MaxX, MinY and MaxY are the bounds of the
// grid that shapes are indexed in; if they enclose no area, the grid covers the Earth.
type Spatial struct {
	Cartesian  bool // a plane instead of the Earth
	Miles      bool // distances without a unit are in miles rather than kilometers
	BoxesOnly  bool // shapes are compared by their bounding boxes
	Level      int  // the definition's MaxTreeLevel, or 0; only recorded, since the grid has a fixed depth
	MinX, MaxX float64
	MinY, MaxY float64
}

// ParseIndexing returns the options for an indexing mode in a definition: Default, Exact, Search,
// No or Highlighting.
func ParseIndexing(indexing string) (o Options, ok bool) {
	switch indexing {
	case "", "Default":
	case "Exact":
		o.Indexing = Exact
	case "Search":
		o.Indexing = Search
	case "No":
		o.Indexing = NotIndexed
	case "Highlighting":
		o.Indexing, o.Stored, o.Positions = Search, true, true
	default:
		return o, false
	}
	return o, true
}
