package schema

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/spelling"
)

// suggestion is the field that was probably meant instead of an absent one.
type suggestion struct {
	computed bool
	// period and state are the period (see cachedHints) and the collection state for which the
	// suggestion was computed.
	period     int64
	state      CollectionState
	collection string // the collection's name, in the letter case that its documents use
	path       string // empty if no field is similar
	// dotted is true if the absent path, such as a.b, is the name of a single top-level field,
	// "a.b".
	dotted bool
}

// updateSuggestion brings the suggestion of a field up to date. That needs a sample, so it is done
// at most once per period, and only if the collection has changed.
func (h *hintBuilder) updateSuggestion(ctx context.Context, c Collection, field *fieldState, path string) error {
	current, err := c.currentState()
	if s := field.suggestion; err != nil || s.computed && (s.period == h.period || s.state == current) {
		return err
	}
	if h.sample == nil {
		if h.sample, err = Describe(ctx, c, Options{Sample: probeSize}); err != nil {
			return err
		}
	}
	field.suggestion = suggestion{
		computed: true, period: h.period, state: current, collection: h.sample.Collection, path: h.sample.nearest(path),
	}
	field.suggestion.dotted = strings.Contains(path, ".") && h.sample.root.fields[path] != nil
	return nil
}

// nearest returns the existing path that was most likely meant by path, or "" if none is similar.
// It looks, in order, for:
//   - path with its spelling corrected;
//   - a field at any level whose name is exactly the last segment of path;
//   - path with its spelling corrected, nested below any other field.
func (d *Description) nearest(path string) string {
	if parsed := fieldpath.Parse(path); len(parsed) > 1 && parsed.AsSize() != nil {
		last := len(parsed) - 1
		if f, _ := d.find(parsed[:last]); f == nil {
			if parent := d.nearest(parsed[:last].String()); parent != "" {
				return parent + "." + parsed[last].Name
			}
		}
	}
	if strings.EqualFold(strings.TrimLeft(path, "_@"), "id") {
		return "id()"
	}
	var names []string
	for rest := path; rest != ""; {
		var name string
		name, rest = jsondoc.CutPath(rest)
		names = append(names, name)
	}
	if f := d.root.follow(names); f != nil {
		// This sample contains the field, which an earlier sample missed, so there is nothing to
		// suggest.
		if strings.ReplaceAll(f.Path, "[]", "") == strings.ReplaceAll(path, "[]", "") {
			return ""
		}
		return f.Path
	}
	// The name may be right but at the wrong level: City for Address.City, or o.Freight when there
	// is no alias o.
	for _, f := range slices.Concat([]*Field{&d.root}, d.Fields) {
		if len(names) > 0 && f.fields[names[len(names)-1]] != nil {
			return f.fields[names[len(names)-1]].Path
		}
	}
	for _, f := range d.Fields {
		if child := f.follow(names); child != nil {
			return child.Path
		}
	}
	return ""
}

// follow descends from f along names, correcting misspelled ones. It returns nil if a name has no
// match.
func (f *Field) follow(names []string) *Field {
	for _, name := range names {
		for f.fields == nil && f.items != nil { // Paths pass through arrays implicitly.
			f = f.items
		}
		child := f.fields[name]
		if child == nil && f.fields != nil {
			child = f.fields[spelling.Suggest(name, slices.Sorted(maps.Keys(f.fields))...)]
		}
		if child == nil {
			return nil
		}
		f = child
	}
	return f
}
