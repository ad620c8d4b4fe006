package schema

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/spelling"
)

// suggestion is what was probably meant in place of an absent field.
type suggestion struct {
	made       bool
	period     int64
	of         state
	collection string // as documents spell it
	path       string // empty: no field is similar
	dotted     bool   // a field has the whole path as its name
}

// suggest brings the suggestion of a proof up to date. It needs a sample, so while documents change that happens once in a period.
func (h *hinter) suggest(ctx context.Context, c Collection, pr *proof, path string) error {
	now, err := c.stateNow()
	if s := pr.suggestion; err != nil || s.made && (s.period == h.period || s.of == now) {
		return err
	}
	if h.sample == nil {
		if h.sample, err = Describe(ctx, c, Options{Sample: probeSize}); err != nil {
			return err
		}
	}
	pr.suggestion = suggestion{made: true, period: h.period, of: now, collection: h.sample.Collection, path: h.sample.nearest(path)}
	pr.suggestion.dotted = strings.Contains(path, ".") && h.sample.root.fields[path] != nil
	return nil
}

// nearest returns the path of the field that path most likely stands for; "" if none is similar.
func (d *Description) nearest(path string) string {
	var names []string
	for rest := path; rest != ""; {
		var name string
		name, rest = jsondoc.CutPath(rest)
		names = append(names, name)
	}
	if f := d.root.follow(names); f != nil {
		if strings.ReplaceAll(f.Path, "[]", "") == strings.ReplaceAll(path, "[]", "") { // this sample has what an earlier one missed
			return ""
		}
		return f.Path
	}
	// The name may be right and its place wrong: City for Address.City, or o.Freight without the alias o.
	for _, f := range slices.Concat([]*Field{&d.root}, d.Fields) {
		if len(names) > 0 && f.fields[names[len(names)-1]] != nil {
			return f.fields[names[len(names)-1]].Path
		}
	}
	for _, f := range d.Fields {
		if inner := f.follow(names); inner != nil {
			return inner.Path
		}
	}
	return ""
}

// follow goes down from f by each name, or by the one that it was meant to be; nil if one has no match.
func (f *Field) follow(names []string) *Field {
	for _, name := range names {
		for f.fields == nil && f.items != nil { // paths lead through arrays
			f = f.items
		}
		inner := f.fields[name]
		if inner == nil && f.fields != nil {
			inner = f.fields[spelling.Meant(name, slices.Sorted(maps.Keys(f.fields))...)]
		}
		if inner == nil {
			return nil
		}
		f = inner
	}
	return f
}
