package index

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

// AutoDefinition is the definition of an auto-index, which the server creates because queries need
// it.
//
// Its name is derived from its fields, as in Auto/Orders/ByCompanyAndSearch(Notes) or
// Auto/Orders/ByCountReducedByCompany.
type AutoDefinition struct {
	Name         string
	Requirements Requirements // in canonical form
	Priority     Priority
	State        State
	LockMode     LockMode
	Archived     docstore.ArchivedBehavior
}

// newAutoDefinition returns the definition of an index that provides exactly req.
func newAutoDefinition(req Requirements) *AutoDefinition {
	// A query on IDs alone requires no fields, and any existing index of the collection would serve
	// it. A new index needs at least one field, so it gets the ID.
	if req = req.canonical(); len(req.Fields) == 0 {
		req.Fields = []RequiredField{{Path: inverted.FieldID}}
	}
	return &AutoDefinition{Name: req.indexName(), Requirements: req, Priority: PriorityNormal, State: StateNormal, LockMode: LockNone}
}

// canonical returns r in a form in which equivalent requirements are identical: fields are sorted
// by name and have no duplicates. An index with a Search or Exact field, or a group by key, always
// indexes that path for plain comparisons too, so the Plain field for the same path is dropped,
// unless it is needed for suggestions. Requirements with GroupBy always get a Count field, which
// costs nothing and may serve a later query.
func (r Requirements) canonical() Requirements {
	c := Requirements{Collection: r.Collection, GroupBy: slices.Clone(r.GroupBy)}
	if r.Analyzer != "" && r.hasSearch() {
		c.Analyzer = r.Analyzer
	}
	if len(r.GroupBy) > 0 {
		c.add(RequiredField{Kind: Count})
	}
	for _, f := range r.Fields {
		if f.Kind != Plain || f.Suggestions || !r.impliesPlain(f.Path) {
			c.add(f)
		}
	}
	slices.SortFunc(c.Fields, func(a, b RequiredField) int {
		return cmp.Or(cmp.Compare(a.sortKey(), b.sortKey()), cmp.Compare(a.displayName(), b.displayName()), cmp.Compare(a.Kind, b.Kind))
	})
	slices.SortFunc(c.GroupBy, func(a, b GroupKey) int { return cmp.Compare(a.Path, b.Path) })
	return c
}

// impliesPlain reports whether plain comparisons on path are supported without a Plain field for
// it.
func (r Requirements) impliesPlain(path string) bool {
	isKey := slices.ContainsFunc(r.GroupBy, func(k GroupKey) bool { return k.Path == path })
	return isKey || slices.ContainsFunc(r.Fields, func(f RequiredField) bool { return f.Path == path && (f.Kind == Exact || f.Kind == Search) })
}

// add adds f. If a field with that name exists, add merges the options of f into it.
func (r *Requirements) add(f RequiredField) {
	for i := range r.Fields {
		existing := &r.Fields[i]
		if existing.Name() == f.Name() {
			existing.Positions = existing.Positions || f.Positions
			existing.Suggestions = existing.Suggestions || f.Suggestions
			return
		}
	}
	r.Fields = append(r.Fields, f)
}

// displayName returns the field as it appears in an index name. That is f.Name(), except that
// search(Notes) and the like are capitalized, as Search(Notes), and that a sum appears as its path.
func (f RequiredField) displayName() string {
	name := f.Name()
	if f.Kind == Sum {
		return f.Path
	}
	if f.Kind != Plain {
		return unicode15.ToUpper(name[:1]) + name[1:]
	}
	return name
}

// sortKey returns the key by which fields are sorted: the lowercase display name, with a space in
// place of the "|" between the two paths of a point field. A space sorts before letters and digits,
// and "|" after them. The replacement thus makes Spatial.point(lat|lng) sort before
// Spatial.point(lat2|lng2), just as lat sorts before lat2.
func (f RequiredField) sortKey() string {
	return strings.ReplaceAll(foldName(f.displayName()), "|", " ")
}

// indexName returns the name of the auto-index for r, which must be canonical.
func (r Requirements) indexName() string {
	var fields, keys []string
	for _, f := range r.Fields {
		fields = append(fields, f.displayName())
	}
	for _, k := range r.GroupBy {
		if k.Array {
			k.Path = "Array(" + k.Path + ")"
		}
		keys = append(keys, k.Path)
	}
	name := AutoPrefix + cmp.Or(r.Collection, "AllDocs") + "/By" + strings.Join(fields, "And")
	if len(keys) > 0 {
		name += "ReducedBy" + strings.Join(keys, "And")
	}
	if r.Analyzer != "" {
		name += "/" + r.Analyzer
	}
	return shortenName(name)
}

// shortenName truncates a name that is too long and appends a hash of the full name.
func shortenName(name string) string {
	if utf8.RuneCountInString(name) <= nameRunesMax {
		return name
	}
	sum := sha256.Sum256([]byte(name))
	suffix := "~" + hex.EncodeToString(sum[:8])
	return string([]rune(name)[:nameRunesMax-len(suffix)]) + suffix
}

// sameGranularity reports whether indexes for r and other have entries for the same units: the
// documents of one collection, or groups by the same keys.
func (r Requirements) sameGranularity(other Requirements) bool {
	return foldName(r.Collection) == foldName(other.Collection) && slices.Equal(r.GroupBy, other.GroupBy)
}

// MismatchReason returns a human-readable reason why the index cannot serve a query with the
// requirements req, or "" if it can.
func (a *AutoDefinition) MismatchReason(req Requirements) (reason string) {
	req = req.canonical()
	switch {
	case foldName(a.Requirements.Collection) != foldName(req.Collection):
		return "it indexes another collection"
	case !slices.Equal(a.Requirements.GroupBy, req.GroupBy) && len(req.GroupBy) == 0:
		return "it is a map-reduce index"
	case !slices.Equal(a.Requirements.GroupBy, req.GroupBy):
		return "it groups by other fields"
	case !a.Requirements.sameAnalyzer(req):
		return "it has another analyzer"
	}
	for _, f := range req.Fields {
		if !a.Requirements.has(f) {
			return "it does not index " + f.Name()
		}
	}
	if !a.Requirements.sameVectors(req) {
		return "it indexes vectors that the query does not search"
	}
	return ""
}

// has reports whether r, which must be canonical, provides f.
func (r Requirements) has(f RequiredField) bool {
	for _, existing := range r.Fields {
		if existing.Name() == f.Name() {
			return (existing.Positions || !f.Positions) && (existing.Suggestions || !f.Suggestions)
		}
	}
	return f.Kind == Plain && !f.Suggestions && r.impliesPlain(f.Path)
}

// mergeAutoDefinitions returns the definition of an index that serves req and also replaces the
// given indexes of the same granularity. A collection thus converges to one auto-index, or to
// several with about autoIndexFieldsMax fields each.
func mergeAutoDefinitions(req Requirements, others []*AutoDefinition) *AutoDefinition {
	req = req.canonical()
	narrowFirst := slices.SortedStableFunc(slices.Values(others),
		func(a, b *AutoDefinition) int { return len(a.Requirements.Fields) - len(b.Requirements.Fields) })
	for _, other := range narrowFirst {
		if !req.sameGranularity(other.Requirements) || !req.sameVectors(other.Requirements) ||
			!req.sameAnalyzer(other.Requirements) {
			continue
		}
		req.Collection = other.Requirements.Collection // keep the casing that the existing index uses
		wider := req
		wider.Analyzer = cmp.Or(req.Analyzer, other.Requirements.Analyzer)
		wider.Fields = slices.Clone(req.Fields)
		for _, f := range other.Requirements.Fields {
			wider.add(f)
		}
		if len(wider.Fields) <= autoIndexFieldsMax {
			req = wider
		}
	}
	return newAutoDefinition(req)
}

// supersededBy reports whether other is a different index that serves every query that a serves.
func (a *AutoDefinition) supersededBy(other *AutoDefinition) bool {
	if foldName(a.Name) == foldName(other.Name) || other.MismatchReason(a.Requirements) != "" {
		return false
	}
	// of two equivalent indexes, the first by name stays
	return a.MismatchReason(other.Requirements) != "" || other.Name < a.Name
}
