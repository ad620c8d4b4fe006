package query

import (
	"fmt"
	"hash/maphash"
	"slices"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/lint"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/schema"
)

// isStored reports whether the source has a value at path; see PlanEnv.IsStored. A query gets one
// answer for each path, even if documents are written meanwhile.
func (pl *planner) isStored(path fieldpath.Path) bool {
	if pl.env.IsStored == nil || pl.err != nil {
		return false
	}
	text := path.String()
	stored, ok := pl.storedPaths[text]
	if ok {
		return stored
	}
	if len(pl.storedPaths) == ambiguousNamesMax {
		pl.fail(&InvalidError{What: fmt.Sprintf("the query has more than %d names with a second meaning", ambiguousNamesMax)})
		return false
	}
	stored, err := pl.env.IsStored(path)
	if err != nil {
		pl.fail(fmt.Errorf("look for the field %s: %w", text, err))
	}
	if pl.storedPaths == nil {
		pl.storedPaths = map[string]bool{}
	}
	pl.storedPaths[text] = stored
	pl.externalValues = strconv.AppendBool(pl.externalValues, stored) // The etag must change with the meaning.
	return stored
}

// bind returns the field of the documents that p names, and records that the query reads it.
func (pl *planner) bind(p *rql.Path, clause binding.Clause) binding.Field {
	f := pl.scope.Bind(p, clause)
	// Clients select metadata of their own in every projection, and most documents lack it.
	if !f.IsMetadata() || clause != binding.Output || f.IsSearchMetadata() {
		pl.mention(&f)
	}
	return f
}

func (pl *planner) mention(f *binding.Field) {
	pl.readsScore = pl.readsScore || f.IsSearchMetadata()
	if f.HidesAlias {
		pl.linter.Add(schema.NewHint(schema.AmbiguousName, f.Label, "", fmt.Sprintf(
			"%s is read as a stored field, because a document has it. To read the loaded document, give it another alias.", f.Label)))
	}
	if len(f.Path) > 1 && f.Path.AsSize() != nil {
		pl.linter.AddUse(lint.SizeName, f, "")
	}
	if f.Slot > 0 && pl.loads[f.Slot-1].series != nil {
		pl.checkSeriesField(pl.loads[f.Slot-1].series, f)
		return
	}
	if f.Slot > 0 && pl.loads[f.Slot-1].kind == rql.Unnest && len(f.Path) > 0 && !f.BindsSizeLate() && !f.Path.HasPosition() {
		array := &pl.loads[f.Slot-1].from // Hints look for the field of an item in the documents.
		path := slices.Concat(array.Path, f.Path)
		pl.mention(&binding.Field{Slot: array.Slot, Path: path, Written: path, Label: path.Label()})
		return
	}
	isDocumentCount := f.Slot > 0 && len(f.Path) == 1 && f.BindsSizeLate() && pl.loads[f.Slot-1].array
	if len(f.Path) > 0 && !isDocumentCount && !f.IsServerMetadata() {
		pl.mentions = append(pl.mentions, *f)
	}
}

// resolveField returns the field of a row that p names in select, load or include. If the rows are
// groups, that is a key where possible.
func (pl *planner) resolveField(p *rql.Path) field {
	if pl.groups == nil {
		return field{pl.bind(p, binding.Output)}
	}
	f := pl.scope.Bind(p, binding.Output)
	if key := pl.groups.findKey(&f); key != nil {
		return field{binding.Named(key.name)}
	}
	pl.groups.checkSlot(p, &f)
	return field{pl.groups.inGroups(f)}
}

// bindOperand returns the field of a row that the operand of a condition or an ordering names.
func (pl *planner) bindOperand(v rql.Value, clause binding.Clause) (*binding.Field, error) {
	if pl.groups != nil {
		return new(pl.groups.mustBind(v, clause)), nil
	}
	if call, ok := v.(*rql.Call); ok && call.Name != "id" && rql.IsField(v) {
		return nil, requiresGroupByError(call)
	}
	f, err := condition.BindOperand(&pl.scope, v, clause)
	if err == nil {
		pl.mention(f)
	}
	return f, err
}

func requiresGroupByError(c *rql.Call) error {
	return &InvalidError{
		Pos: c.Pos, What: c.Name + "() requires a group by clause", Hint: "add group by, or use the field names of a map-reduce index",
	}
}

// writtenName returns the name of a field as the query has it, without the alias of the from clause.
func writtenName(p *rql.Path, f *binding.Field) string {
	switch {
	case f.Slot > 0:
		return p.Text()
	case len(p.Segments) == 1, f.Path.HasPosition():
		return f.Label
	}
	return f.Written.String()
}

// Mentions lists the fields of one collection that a query refers to. It does not cover the fields
// that scripts read. It implements schema.QueryFields.
type Mentions struct {
	collection   string
	requirements *index.Requirements // may be nil
	fields       []binding.Field
	slot         int // only the fields of this slot count
}

var namesSeed = maphash.MakeSeed()

// NamesHash returns a hash of the collection and the fields. It does not allocate. The multiplier is
// the 64-bit FNV prime.
func (m *Mentions) NamesHash() uint64 {
	sum := uint64(0)
	add := func(name string) { sum = sum*1099511628211 + maphash.String(namesSeed, name) }
	add(m.collection)
	if m.requirements != nil {
		m.requirements.EachPath(add)
	}
	for i := range m.fields {
		if f := &m.fields[i]; f.Slot == m.slot {
			add(f.LiteralName())
			for _, s := range f.Path {
				add(s.Name)
			}
		}
	}
	return sum
}

// Mentions returns the fields.
func (m *Mentions) Mentions() (list []schema.Mention) {
	if m.requirements != nil {
		m.requirements.EachPath(func(path string) { list = append(list, schema.Mention{Path: path, Indexed: true}) })
	}
	for i := range m.fields {
		f := &m.fields[i]
		if f.Slot != m.slot {
			continue
		}
		mention := schema.Mention{Path: f.Path.String()}
		if j := slices.IndexFunc(list, func(other schema.Mention) bool { return other.Path == mention.Path }); j >= 0 {
			list[j].Name = f.Written.String()
			continue
		}
		mention.Name = f.Written.String()
		if f.LiteralName() != "" {
			mention.AltPath = schema.QuoteName(f.LiteralName())
		} else if f.BindsSizeLate() {
			mention.AltPath = f.Path.AsSize().String()
		}
		if list = append(list, mention); len(list) >= mentionsMax {
			break
		}
	}
	return list
}
