package advisor

import (
	"cmp"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/javascript"
)

// outline is an index definition, split into the fields that its map returns and the other code.
// For "from o in docs.Orders select new { o.Company, Total = o.Freight }", the fields are Company
// and Total. An index of any other form has no fields, and is only covered by an exact copy.
type outline struct {
	definition *index.Definition
	frame      string            // the code around the fields
	fields     map[string]string // the code of each field, by name
}

// findCovered maps the name of each covered index to an index that covers it and is not covered
// itself. Of equal indexes, the first by name remains.
func findCovered(definitions []*index.Definition) map[string]string {
	outlines := make([]outline, len(definitions))
	for i, d := range definitions {
		outlines[i] = newOutline(d)
	}
	slices.SortFunc(outlines, func(a, b outline) int {
		return cmp.Or(cmp.Compare(len(b.fields), len(a.fields)), cmp.Compare(a.definition.Name, b.definition.Name))
	})
	covered := map[string]string{}
	remaining := map[string][]outline{} // by frame
	for _, o := range outlines {
		if i := slices.IndexFunc(remaining[o.frame], o.isCoveredBy); i >= 0 {
			covered[o.definition.Name] = remaining[o.frame][i].definition.Name
		} else {
			remaining[o.frame] = append(remaining[o.frame], o)
		}
	}
	return covered
}

// isCoveredBy reports whether other, which has the same frame, can serve all queries on o.
func (o outline) isCoveredBy(other outline) bool {
	for name, code := range o.fields {
		if other.fields[name] != code {
			return false
		}
	}
	// Remove the additional fields from the other definition, and compare all remaining options.
	narrowed := *other.definition
	narrowed.Name = o.definition.Name
	if o.fields != nil {
		narrowed.Maps = o.definition.Maps
		narrowed.Fields = map[string]index.FieldOptions{}
		for name, options := range other.definition.Fields {
			if o.fields[name] != "" || other.fields[name] == "" {
				narrowed.Fields[name] = options
			}
		}
	}
	return narrowed.SameEntries(o.definition)
}

// newOutline splits a single map that ends with an object literal and has no other braces. The
// JavaScript scanner also suffices for such maps in LINQ.
func newOutline(d *index.Definition) outline {
	whole := outline{definition: d, frame: strings.Join(slices.Sorted(slices.Values(d.Maps)), "\n")}
	if len(d.Maps) != 1 || d.Reduce != "" {
		return whole
	}
	var tokens []string
	for _, t := range javascript.Tokens(d.Maps[0]) {
		if t.Invalid || t.Kind == javascript.Template {
			return whole
		}
		tokens = append(tokens, t.Text)
	}
	start, end := slices.Index(tokens, "{"), slices.Index(tokens, "}")
	if start < 2 || end < start || strings.Trim(strings.Join(tokens[end+1:], ""), ");") != "" {
		return whole
	}
	if !slices.Contains([]string{"select new", "=> new", "=> ("}, tokens[start-2]+" "+tokens[start-1]) {
		return whole
	}
	fields := splitFields(tokens[start+1 : end])
	if len(fields) == 0 {
		return whole
	}
	return outline{definition: d, frame: strings.Join(tokens[:start], " "), fields: fields}
}

// splitFields returns the members of an object literal by name, or nil if their names are not fixed.
func splitFields(tokens []string) map[string]string {
	fields := map[string]string{}
	depth := 0
	var member []string
	for _, t := range slices.Concat(tokens, []string{","}) {
		switch t {
		case "(", "[":
			depth++
		case ")", "]":
			depth--
		case "...", "CreateField", "createField":
			return nil
		}
		if t != "," || depth > 0 {
			member = append(member, t)
			continue
		}
		switch n := len(member); {
		case n == 0: // a trailing comma
		case n > 2 && (member[1] == "=" || member[1] == ":"):
			fields[member[0]] = strings.Join(member[2:], " ")
		case member[0] != "[" && (n == 1 || member[n-2] == "."):
			fields[member[n-1]] = strings.Join(member, " ")
		default:
			return nil
		}
		member = nil
	}
	return fields
}
