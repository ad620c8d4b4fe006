package index

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// FieldOptions specifies how a field is indexed, using the names that clients send. An empty string
// means the default.
type FieldOptions struct {
	Indexing    string          `json:",omitempty"` // Default, Search, Exact, No, Highlighting
	Storage     string          `json:",omitempty"` // No, Yes
	Analyzer    string          `json:",omitempty"`
	TermVector  string          `json:",omitempty"` // No, Yes, WithPositions, WithOffsets, WithPositionsAndOffsets
	Suggestions bool            `json:",omitempty"`
	Spatial     *SpatialOptions `json:",omitempty"`
	Vector      *VectorOptions  `json:",omitempty"`
}

// SpatialOptions specifies how a spatial field is indexed, using the names that clients send.
type SpatialOptions struct {
	Type     string `json:",omitempty"` // Geography, Cartesian
	Strategy string `json:",omitempty"` // GeohashPrefixTree, QuadPrefixTree, BoundingBox
	// MaxTreeLevel is the depth of the strategy's tree of cells; 0 means the strategy's default. It
	// does not affect results, because shapes are compared exactly at any level.
	MaxTreeLevel int      `json:",omitempty"`
	MinX         *float64 `json:",omitempty"`
	MaxX         *float64 `json:",omitempty"`
	MinY         *float64 `json:",omitempty"`
	MaxY         *float64 `json:",omitempty"`
	Units        string   `json:",omitempty"` // Kilometers, Miles
}

// defaultUnits is the default of SpatialOptions.Units.
const defaultUnits = "Kilometers"

// Values of SpatialOptions.MaxTreeLevel. The first two are the defaults of the strategies
// GeohashPrefixTree and QuadPrefixTree, which give cells of a few meters.
const (
	defaultGeohashLevel = 9
	defaultQuadLevel    = 23
	levelMax            = 50 // highest MaxTreeLevel accepted; its cells are smaller than an atom
)

// canonical returns the options in a form in which equivalent options are equal: default values are
// replaced by zero values, except for MaxTreeLevel, whose default is filled in.
func (o FieldOptions) canonical() FieldOptions {
	clearDefault := func(value *string, fallback string) {
		if *value == fallback {
			*value = ""
		}
	}
	clearDefault(&o.Indexing, "Default")
	clearDefault(&o.Storage, "No")
	clearDefault(&o.TermVector, "No")
	if o.Spatial != nil {
		s := *o.Spatial
		clearDefault(&s.Type, "Geography")
		clearDefault(&s.Units, defaultUnits)
		clearDefault(&s.Strategy, "GeohashPrefixTree")
		s.MaxTreeLevel = s.level()
		for bound, fallback := range map[**float64]float64{&s.MinX: -180, &s.MaxX: 180, &s.MinY: -90, &s.MaxY: 90} {
			if *bound != nil && **bound == fallback {
				*bound = nil
			}
		}
		o.Spatial = &s
	}
	return o
}

func (o FieldOptions) isDefault() bool { return o == FieldOptions{} }

// level returns MaxTreeLevel or, if that is unset, the default of the strategy.
func (s *SpatialOptions) level() int {
	switch {
	case s.MaxTreeLevel > 0:
		return s.MaxTreeLevel
	case s.Strategy == "QuadPrefixTree":
		return defaultQuadLevel
	default:
		return defaultGeohashLevel
	}
}

// entryOptions converts o to the options of index entries. If a value is invalid, reason describes
// the problem.
func (o FieldOptions) entryOptions() (e entry.Options, reason string) {
	e = entry.Options{Analyzer: o.Analyzer, Suggestions: o.Suggestions}
	switch o.Indexing {
	case "", "Default":
		if o.Analyzer != "" {
			e.Indexing = entry.Search
		}
	case "Search", "Highlighting":
		e.Indexing = entry.Search
	case "Exact":
		e.Indexing = entry.Exact
	case "No":
		e.Indexing = entry.NotIndexed
	default:
		return e, fmt.Sprintf("Indexing is %q; it can be Default, Search, Exact, No or Highlighting", o.Indexing)
	}
	switch o.Storage {
	case "", "No":
	case "Yes":
		e.Stored = true
	default:
		return e, fmt.Sprintf("Storage is %q; it can be Yes or No", o.Storage)
	}
	switch o.TermVector {
	case "", "No", "Yes":
	case "WithPositions", "WithOffsets", "WithPositionsAndOffsets":
		e.Positions = true
	default:
		return e, fmt.Sprintf("TermVector is %q; it can be No, Yes, WithPositions, WithOffsets or WithPositionsAndOffsets", o.TermVector)
	}
	if o.Indexing == "Highlighting" {
		e.Positions, e.Stored = true, true
	}
	if o.Spatial != nil {
		e.Spatial, reason = o.Spatial.entryOptions()
	}
	return e, reason
}

func (s *SpatialOptions) entryOptions() (*entry.Spatial, string) {
	checkOneOf := func(value string, known ...string) string {
		for _, k := range known {
			if value == k || value == "" {
				return ""
			}
		}
		return fmt.Sprintf("Spatial has %q; it can be %s", value, strings.Join(known, ", "))
	}
	for _, reason := range []string{
		checkOneOf(s.Type, "Geography", "Cartesian"), checkOneOf(s.Strategy, "GeohashPrefixTree", "QuadPrefixTree", "BoundingBox"),
		checkOneOf(s.Units, defaultUnits, "Miles"),
	} {
		if reason != "" {
			return nil, reason
		}
	}
	if s.MaxTreeLevel < 0 || s.MaxTreeLevel > levelMax {
		return nil, fmt.Sprintf("Spatial has the MaxTreeLevel %d; it can be 0 to %d", s.MaxTreeLevel, levelMax)
	}
	orDefault := func(bound *float64, fallback float64) float64 {
		if bound == nil {
			return fallback
		}
		return *bound
	}
	return &entry.Spatial{
		Cartesian: s.Type == "Cartesian", Miles: s.Units == "Miles", BoxesOnly: s.Strategy == "BoundingBox", Level: s.MaxTreeLevel,
		MinX: orDefault(s.MinX, -180), MaxX: orDefault(s.MaxX, 180), MinY: orDefault(s.MinY, -90), MaxY: orDefault(s.MaxY, 90),
	}, ""
}
