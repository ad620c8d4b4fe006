package query

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/binding"
)

// planPlainObject is the fast path for the most common JavaScript projection: an object literal
// whose values are only document fields, such as { Name: o.Name, City: o.ShipTo.City }. Such a
// projection needs no script engine. planPlainObject returns nil unless text is certainly of that
// form.
func (pl *planner) planPlainObject(text string) *selection {
	rest := objectReader(strings.TrimSuffix(strings.TrimPrefix(text, "{"), "}"))
	sel := &selection{isPlainObject: true, plainText: text}
	for rest.skipSpace(); rest != ""; rest.skipSpace() {
		name, ok := rest.key()
		if !ok || name == "__proto__" || sel.hasColumn(name) || !rest.accept(':') {
			return nil
		}
		f, ok := pl.resolvePlainField(rest.path())
		if !ok {
			return nil
		}
		sel.columns = append(sel.columns, column{name, append(jsondoc.AppendString(nil, name), ':'), f})
		if rest.skipSpace(); rest != "" && !rest.accept(',') {
			return nil
		}
	}
	if len(sel.columns) == 0 || sel.hasColumn(metadataName) {
		return nil
	}
	for i := 0; i < len(sel.columns) && pl.groups == nil; i++ {
		pl.mention(sel.columns[i].value.(*plainField).asField())
	}
	return sel
}

var scriptMembers = []string{"Count", "Length", "Year", "Month", "Day", "Hour", "Minute", "Second"}

// resolvePlainField resolves an alias followed by one or more field names, such as o.ShipTo.City.
func (pl *planner) resolvePlainField(names []string) (*plainField, bool) {
	if len(names) < 2 {
		return nil, false
	}
	alias, ok := pl.scope.BindAlias(names[0])
	if !ok || alias.Slot > 0 && pl.loads[alias.Slot-1].array || slices.Contains(names[1:], "length") {
		return nil, false
	}
	// Leave the names to the script engine that strings and arrays have there too.
	if slices.ContainsFunc(names[2:], func(name string) bool { return slices.Contains(scriptMembers, name) }) {
		return nil, false
	}
	if pl.groups != nil {
		alias = pl.groups.inGroups(alias)
	}
	return &plainField{slot: alias.Slot, names: names[1:]}, true
}

// plainField is a document field with JavaScript semantics: its path passes only through objects,
// never through arrays.
type plainField struct {
	slot  int // of the document that has the field
	names []string
}

func (f *plainField) asField() *binding.Field {
	path := make(fieldpath.Path, len(f.names))
	for i, name := range f.names {
		path[i].Name = name
	}
	return &binding.Field{Slot: f.slot, Path: path, Written: path}
}

func (f *plainField) append(dst []byte, p *projector) ([]byte, bool, error) {
	doc := p.slots.Document(f.slot)
	if doc == nil {
		return dst, false, nil
	}
	v := doc.Data.Root()
	for _, name := range f.names {
		next, ok := v.Field(name)
		if !ok {
			return dst, false, nil
		}
		v = next
	}
	return v.AppendJSON(dst), true, nil
}

// objectReader parses the subset of JavaScript that planPlainObject accepts.
type objectReader string

func (r *objectReader) skipSpace() { *r = objectReader(strings.TrimLeft(string(*r), " \t\r\n")) }

func (r *objectReader) accept(c byte) bool {
	r.skipSpace()
	if *r == "" || (*r)[0] != c {
		return false
	}
	*r = (*r)[1:]
	return true
}

// identifier consumes an identifier. It returns "" if there is none.
func (r *objectReader) identifier() string {
	r.skipSpace()
	i := 0
	for i < len(*r) && isIdentifier(string((*r)[:i+1])) {
		i++
	}
	word := string((*r)[:i])
	*r = (*r)[i:]
	return word
}

// key consumes an identifier, or a string literal without escapes.
func (r *objectReader) key() (string, bool) {
	r.skipSpace()
	for _, quote := range [...]byte{'\'', '"'} {
		if r.accept(quote) {
			name, rest, ok := strings.Cut(string(*r), string(quote))
			*r = objectReader(rest)
			return name, ok && !strings.ContainsAny(name, "\\\n")
		}
	}
	word := r.identifier()
	return word, word != ""
}

func (r *objectReader) path() []string {
	names := []string{r.identifier()}
	for names[len(names)-1] != "" && r.accept('.') {
		names = append(names, r.identifier())
	}
	if names[len(names)-1] == "" {
		return nil
	}
	return names
}
