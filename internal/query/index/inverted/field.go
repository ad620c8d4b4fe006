package inverted

import (
	"encoding/binary"
	"fmt"
	"math"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/text"
)

// Field describes a field of the index.
type Field struct {
	Name      string
	Options   entry.Options
	HasArrays bool         // some row has had an array in this field; never reset
	Vector    *VectorField // nil until a row has had a vector in this field

	// number identifies the field in records and in the keys of the terms tree.
	number   uint16
	analyzer *text.Analyzer // only for full-text fields
	exact    bool           // comparisons are case-sensitive

	// hasSpans is set once a row has had a time span as a string, and hasDaySpans once such a string
	// has had days or a sign; see time_span.go.
	hasSpans, hasDaySpans bool
}

// Flags in the stored form of a field.
const (
	optionStored = 1 << iota
	optionPositions
	optionSuggestions
	optionSpatial // the spatial options follow
	optionArrays  // Field.HasArrays, which is not part of the definition
	optionSpans
	optionDaySpans
	optionVector // a VectorField follows
)

// Flags in the stored form of the spatial options.
const (
	spatialCartesian = 1 << iota
	spatialMiles
	spatialBoxes
)

// isCompatible reports whether v can be indexed in f. Both must be spatial, with the same spatial options
// if v has any, or neither.
func (f *Field) isCompatible(v *entry.Field) bool {
	own := f.Options.Spatial
	if own == nil || !v.Spatial {
		return own == nil && !v.Spatial
	}
	return v.Options == nil || v.Options.Spatial == nil || *own == *v.Options.Spatial
}

func (f *Field) isFullText() bool { return f.Options.Indexing == entry.Search }

// Splits reports whether f is a full-text field whose analyzer splits word into several terms.
func (f *Field) Splits(word string) bool {
	return f.isFullText() && len(f.analyzer.Phrase(word).Terms) > 1
}

// prepare derives the analyzer and the case sensitivity from the options. A full-text field is
// case-sensitive if its analyzer keeps the case of a sample word. An error means that the options
// are invalid.
func (f *Field) prepare() error {
	f.exact = f.Options.Indexing == entry.Exact
	if !f.isFullText() {
		return nil
	}
	f.analyzer = text.Default()
	if name := f.Options.Analyzer; name != "" {
		var ok bool
		if f.analyzer, ok = text.Find(name); !ok {
			f.analyzer, ok = text.FindLocalized(name)
		}
		if !ok {
			return &QueryError{Field: f.Name, Reason: fmt.Sprintf("unknown analyzer %q", name)}
		}
	}
	for word := range f.analyzer.Terms([]byte("XX")) {
		f.exact = word.Text[0] == 'X'
		break
	}
	return nil
}

// appendQueryTerm appends the term for a value in a query. It is encoded like an indexed value,
// except that a string for a full-text field is taken as a single word.
func (f *Field) appendQueryTerm(dst []byte, v jsondoc.Value) []byte {
	if f.isFullText() && v.Kind() == jsondoc.String {
		return appendStringTerm(dst, []byte(f.FoldCase(v.Str())), true)
	}
	return appendTerm(dst, v, f.exact)
}

// appendField appends the encoding of f in the fields tree. The booleans that make up the flags are
// listed in the order of the option constants.
func appendField(dst []byte, f *Field) []byte {
	var flags byte
	for i, isSet := range []bool{
		f.Options.Stored, f.Options.Positions, f.Options.Suggestions, f.Options.Spatial != nil, f.HasArrays,
		f.hasSpans, f.hasDaySpans, f.Vector != nil,
	} {
		if isSet {
			flags |= 1 << i
		}
	}
	dst = binary.BigEndian.AppendUint16(dst, f.number)
	dst = append(dst, byte(f.Options.Indexing), flags)
	if o := f.Options.Spatial; o != nil {
		dst = appendSpatial(dst, o)
	}
	if f.Vector != nil {
		dst = appendVectorField(dst, f.Vector)
	}
	return append(dst, f.Options.Analyzer...)
}

func appendSpatial(dst []byte, o *entry.Spatial) []byte {
	var flags byte
	for i, isSet := range []bool{o.Cartesian, o.Miles, o.BoxesOnly} {
		if isSet {
			flags |= 1 << i
		}
	}
	dst = append(dst, flags, byte(o.Level))
	for _, bound := range []float64{o.MinX, o.MaxX, o.MinY, o.MaxY} {
		dst = appendFloat(dst, bound)
	}
	return dst
}

// spatialBytes is the size of the stored spatial options: flags, level and four float64 bounds.
const spatialBytes = 2 + 4*8

func decodeSpatial(src []byte) *entry.Spatial {
	o := &entry.Spatial{
		Cartesian: src[0]&spatialCartesian != 0, Miles: src[0]&spatialMiles != 0, BoxesOnly: src[0]&spatialBoxes != 0,
		Level: int(src[1]),
	}
	for i, bound := range []*float64{&o.MinX, &o.MaxX, &o.MinY, &o.MaxY} {
		*bound = math.Float64frombits(binary.LittleEndian.Uint64(src[2+8*i:]))
	}
	return o
}

func decodeField(name, src []byte) (*Field, error) {
	formatError := func() error { return &FormatError{What: "field " + string(name), Reason: "its options cannot be read"} }
	if len(src) < 4 || src[2] > byte(entry.NotIndexed) {
		return nil, formatError()
	}
	f := &Field{Name: string(name), number: binary.BigEndian.Uint16(src), HasArrays: src[3]&optionArrays != 0, Options: entry.Options{
		Indexing:    entry.Indexing(src[2]),
		Stored:      src[3]&optionStored != 0,
		Positions:   src[3]&optionPositions != 0,
		Suggestions: src[3]&optionSuggestions != 0,
	}}
	f.hasSpans, f.hasDaySpans = src[3]&optionSpans != 0, src[3]&optionDaySpans != 0
	rest := src[4:]
	if src[3]&optionSpatial != 0 {
		if len(rest) < spatialBytes {
			return nil, formatError()
		}
		f.Options.Spatial, rest = decodeSpatial(rest), rest[spatialBytes:]
	}
	if src[3]&optionVector != 0 {
		var ok bool
		if f.Vector, rest, ok = decodeVectorField(rest); !ok {
			return nil, formatError()
		}
	}
	f.Options.Analyzer = string(rest)
	return f, f.prepare()
}
