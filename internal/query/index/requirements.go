package index

import (
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
)

// Requirements describes what a query needs from an index when the server chooses the index: either
// an existing auto-index that covers it, or a new one.
type Requirements struct {
	Collection string          // as written in the query; case-insensitive; empty for all documents
	Fields     []RequiredField // no duplicate names; in query order
	// if not empty, the index has one entry per group, and the fields are keys and aggregates
	GroupBy []GroupKey
	// Analyzer names the language of the Search fields. It is empty for the default analyzer.
	Analyzer string
}

// fingerprint identifies the contents of an auto-index. Changing its format rebuilds all of them.
func (r Requirements) fingerprint() string {
	fields := make([]string, len(r.Fields))
	for i, f := range r.Fields {
		if f.Kind == Vector {
			f.Path = f.Name()
		}
		fields[i] = fmt.Sprintf("{Kind:%d Path:%s Longitude:%s Positions:%t Suggestions:%t}",
			f.Kind, f.Path, f.Longitude, f.Positions, f.Suggestions)
	}
	return fmt.Sprintf("{Collection:%s Fields:%s GroupBy:%+v}", r.Collection, fields, r.GroupBy) + r.Analyzer
}

func (r Requirements) hasSearch() bool {
	return slices.ContainsFunc(r.Fields, func(f RequiredField) bool { return f.Kind == Search })
}

// sameAnalyzer reports whether one index can have the Search fields of r and of other.
func (r Requirements) sameAnalyzer(other Requirements) bool {
	return r.Analyzer == other.Analyzer || !r.hasSearch() || !other.hasSearch()
}

// FieldKind is the way in which a query uses a field.
type FieldKind uint8

// Kinds of fields.
const (
	Plain  FieldKind = iota // case-insensitive comparisons and orderings
	Exact                   // case-sensitive comparisons
	Search                  // full-text search
	// a location; Path is the path of the latitude, and Longitude is the path of the longitude
	Point
	WKT    // a location or shape, as a WKT string
	Count  // the number of documents in a group; has no path
	Sum    // the sum of the numbers at Path in a group
	Avg    // their average
	Min    // the lowest number or string at Path in a group
	Max    // the highest
	Vector // the vectors at Path, or the vectors that a task generates for it
)

// AggregateKind returns the kind of field for an RQL function, or false if it is not an aggregate.
func AggregateKind(function string) (FieldKind, bool) {
	for kind := Count; kind <= Max; kind++ {
		if kind.function() == function {
			return kind, true
		}
	}
	return Plain, false
}

// function returns the RQL function of an aggregate.
func (k FieldKind) function() string {
	return [...]string{Count: "count", Sum: "sum", Avg: "avg", Min: "min", Max: "max"}[k]
}

// Operator returns the operator for Sum, Avg, Min or Max.
func (k FieldKind) Operator() reduce.Operator {
	return [...]reduce.Operator{Sum: reduce.OpSum, Avg: reduce.OpAvg, Min: reduce.OpMin, Max: reduce.OpMax}[k]
}

// needsRows reports whether an index with such a field must store the rows of its groups, rather
// than only their totals; see ADR 0116.
func (k FieldKind) needsRows() bool { return k == Avg || k == Min || k == Max }

func (r Requirements) needsRows() bool {
	return slices.ContainsFunc(r.Fields, func(f RequiredField) bool { return f.Kind.needsRows() })
}

// anyPath reports whether fn returns true for the path of any key or field.
func (r Requirements) anyPath(fn func(fieldpath.Path) bool) (found bool) {
	r.EachPath(func(text string) { found = found || fn(fieldpath.Parse(text)) })
	return found
}

// hasSizes reports whether any path selects a size or a position. Release 0.3.0 finds no values there.
func (r Requirements) hasSizes() bool {
	return r.anyPath(func(p fieldpath.Path) bool {
		return p.HasPosition() || len(p) > 0 && p[len(p)-1].Name == fieldpath.Size
	})
}

// revision extends entry.Version for the auto-indexes whose entries can differ from those that release
// 0.3.0 builds, so that only these are rebuilt.
func (r Requirements) revision() string {
	readsDictionary := func(p fieldpath.Path) bool {
		return len(p) > 1 && slices.ContainsFunc(p[:len(p)-1], func(s fieldpath.Step) bool { return s.EachItem })
	}
	skipsInvalid := func(f RequiredField) bool { return f.Kind == Point || f.Kind == WKT || f.Kind == Vector }
	if len(r.GroupBy) > 0 || r.hasSizes() || r.anyPath(readsDictionary) || slices.ContainsFunc(r.Fields, skipsInvalid) {
		return ".1"
	}
	return ""
}

// RequiredField is an index field that a query uses.
type RequiredField struct {
	Kind        FieldKind
	Path        string     // path in the document, in the syntax of fieldpath.Parse
	Longitude   string     // path of the longitude; only for Point
	Positions   bool       // only for Search: term positions are needed, as for highlighting
	Suggestions bool       // terms are looked up by similar spelling
	Vector      AutoVector // only for Vector
}

// GroupKey is a key by which documents are grouped.
type GroupKey struct {
	Path  string
	Array bool // the whole array is one key, rather than each of its items
}

// Name returns the name of the field in an auto-index.
func (f RequiredField) Name() string {
	switch f.Kind {
	case Exact:
		return "exact(" + f.Path + ")"
	case Search:
		return "search(" + f.Path + ")"
	case Point:
		return "spatial.point(" + f.Path + "|" + f.Longitude + ")"
	case WKT:
		return "spatial.wkt(" + f.Path + ")"
	case Vector:
		return f.Vector.fieldName(f.Path)
	case Count:
		return "Count"
	case Sum, Avg, Min, Max:
		// The path alone would not be a unique name: the same path may also be a group by key,
		// whose field is named after the path.
		return f.Kind.function() + "(" + f.Path + ")"
	default:
		return f.Path
	}
}

// Name returns the name of the key's field in an auto-index.
func (k GroupKey) Name() string {
	if k.Array {
		return "array(" + k.Path + ")"
	}
	if k.Path == (RequiredField{Kind: Count}).Name() { // every group has a count with this name
		return "key(" + k.Path + ")"
	}
	return k.Path
}
