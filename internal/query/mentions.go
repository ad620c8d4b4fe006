package query

import (
	"hash/maphash"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/schema"
)

// Collection returns the collection as written in the query. It returns "" if the query reads all
// documents or names an index.
func (p *Plan) Collection() string { return p.collection }

// fieldMention is a document field that a query refers to. Exactly one member is set, in the form
// that the plan uses, because converting it to a path string allocates and is rarely needed.
type fieldMention struct {
	indexedPath string
	field       *field
	plain       *plainField
	filter      *rql.Path
}

// forEachMention calls fn for each field of the collection that the plan refers to. It does not
// cover fields that scripts read, or fields of loaded documents.
func (p *Plan) forEachMention(fn func(fieldMention)) {
	if requirements := p.Requirements(); requirements != nil {
		requirements.EachPath(func(path string) { fn(fieldMention{indexedPath: path}) })
		if len(requirements.GroupBy) > 0 { // the other clauses refer to reduce results
			return
		}
	}
	visit := func(f *field) {
		if f != nil && f.loadNumber == 0 && len(f.steps) > 0 {
			fn(fieldMention{field: f})
		}
	}
	for i := range p.loads {
		visit(&p.loads[i].from)
	}
	if p.filter != nil {
		forEachFilterMention(p.filter.cond, fn)
	}
	if p.selection != nil {
		for i := range p.selection.columns {
			switch v := p.selection.columns[i].value.(type) {
			case *field:
				visit(v)
			case *counterValue:
				visit(&v.owner)
			case *plainField:
				if v.loadNumber == 0 {
					fn(fieldMention{plain: v})
				}
			}
		}
	}
	if in := p.includes; in != nil {
		for i := range in.documents {
			if f := &in.documents[i].field; !p.mayBeSelected(f) {
				visit(f)
			}
		}
		for i := range in.compareExchange {
			visit(&in.compareExchange[i])
		}
		for i := range in.counters {
			visit(in.counters[i].owner)
		}
	}
}

// mayBeSelected reports whether an include path may refer to a field of the projection rather than
// of the document.
func (p *Plan) mayBeSelected(f *field) bool {
	sel := p.selection
	return sel != nil && len(f.steps) > 0 && (sel.program != nil || sel.hasColumn(f.steps[0].name))
}

// forEachFilterMention calls fn for each path in a filter condition.
func forEachFilterMention(c rql.Condition, fn func(fieldMention)) {
	var operand rql.Value
	switch c := c.(type) {
	case *rql.And:
		for _, term := range c.Terms {
			forEachFilterMention(term, fn)
		}
	case *rql.Or:
		for _, term := range c.Terms {
			forEachFilterMention(term, fn)
		}
	case *rql.Not:
		forEachFilterMention(c.Term, fn)
	case *rql.Exact:
		forEachFilterMention(c.Term, fn)
	case *rql.Compare:
		operand = c.Left
	case *rql.Between:
		operand = c.Operand
	case *rql.In:
		operand = c.Operand
	case *rql.Match:
		operand = c.Field
	case *rql.Search:
		operand = c.Field
	case *rql.Exists:
		operand = c.Field
	}
	if path, ok := operand.(*rql.Path); ok {
		fn(fieldMention{filter: path})
	}
}

var namesSeed = maphash.MakeSeed()

// NamesHash returns a hash of the collection and the mentioned fields, for schema.QueryFields. It
// does not allocate. The multiplier is the 64-bit FNV prime.
func (p *Plan) NamesHash() uint64 {
	sum := uint64(0)
	add := func(name string) { sum = sum*1099511628211 + maphash.String(namesSeed, name) }
	add(p.collection)
	p.forEachMention(func(mention fieldMention) {
		add(mention.indexedPath)
		switch {
		case mention.field != nil:
			add(mention.field.literalName)
			for _, s := range mention.field.steps {
				add(s.name)
			}
		case mention.plain != nil:
			for _, name := range mention.plain.names {
				add(name)
			}
		case mention.filter != nil:
			add(p.filter.scope.Alias)
			for _, s := range mention.filter.Segments {
				add(s.Name)
			}
			for i := range p.loads {
				add(p.loads[i].alias)
			}
		}
	})
	return sum
}

// Mentions returns the fields that the query refers to, for schema.QueryFields. It omits metadata
// fields, because the server adds some that stored documents do not have.
func (p *Plan) Mentions() (list []schema.Mention) {
	p.forEachMention(func(mention fieldMention) {
		m := schema.Mention{Path: mention.indexedPath, Indexed: mention.indexedPath != ""}
		switch {
		case mention.field != nil:
			m.Path = mention.field.path()
			if mention.field.literalName != "" {
				m.AltPath = schema.QuoteName(mention.field.literalName)
			}
		case mention.plain != nil:
			m.Path = strings.Join(mention.plain.names, ".")
		case mention.filter != nil:
			m.Path = mention.filter.WithoutAlias(p.filter.scope.Alias)
			first, _ := jsondoc.CutPath(m.Path)
			if slices.ContainsFunc(p.loads, func(l loadItem) bool { return l.alias == first }) {
				return
			}
		}
		if !strings.HasPrefix(m.Path, "@") {
			list = append(list, m)
		}
	})
	return list
}

// path returns the field in the syntax of jsondoc.Value.Walk.
func (f *field) path() string {
	quoted := field{steps: slices.Clone(f.steps)}
	for i, s := range f.steps {
		if s.name == "" || strings.ContainsAny(s.name, ".[]'") {
			quoted.steps[i].name = schema.QuoteName(s.name)
		}
	}
	return quoted.text()
}
