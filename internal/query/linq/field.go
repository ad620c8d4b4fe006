package linq

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// indexingMethods are the methods that control how a value is indexed, or that exist only in index
// definitions.
var indexingMethods = map[string]builtin{
	"Boost":              {"v", boost},
	"Value":              {"v", func(c call) value { return lookupField(c.this(), c.textArg(1)) }},
	"GetContentAsString": {"V", attachmentContent},
	"GetContentAsStream": {"", attachmentStream},
}

// boost sets the weight of a value for scoring.
func boost(c call) value {
	v := c.this()
	if v.isNull() || c.arg(1).isNull() {
		return v
	}
	return v.withOptions(func(o *fieldOptions) { o.boost = c.number(1).float() })
}

// withOptions returns a copy of v whose field options are modified by change.
func (v value) withOptions(change func(o *fieldOptions)) value {
	p := parts{}
	if v.parts != nil {
		p = *v.parts
	}
	o := fieldOptions{}
	if p.field != nil {
		o = *p.field
	}
	change(&o)
	p.field = &o
	v.parts = &p
	return v
}

// lookupField returns the named field of the object v, or a missing value. If v is the metadata of
// a document, it also accepts legacy names, such as Last-Modified for @last-modified and
// Raven-Entity-Name for @collection.
func lookupField(v value, name string) value {
	f, ok := v.field(name)
	if ok || v.parts == nil || !v.parts.isMetadata {
		return f
	}
	switch name {
	case "Raven-Entity-Name":
		name = "@collection"
	case "Raven-Last-Modified":
		name = "@last-modified"
	}
	f, _ = v.field("@" + unicode15.ToLower(strings.TrimPrefix(name, "@")))
	return f
}

// createSpatialField creates a location from a WKT string, or from a latitude and longitude. If any
// argument is null, the result is missing.
func createSpatialField(c call) value {
	v := c.this()
	if len(c.args) > 1 {
		if v.isNull() || c.arg(1).isNull() {
			return value{}
		}
		lat, long := c.this(), c.arg(1)
		for i, n := range []value{lat, long} {
			if _, ok := toNumber(n); !ok {
				return c.fail(c.off, "coordinates must be numbers, found %s", c.arg(i).kind)
			}
		}
		lat, _ = toNumber(lat)
		long, _ = toNumber(long)
		v = listValue([]value{lat, long})
	}
	if v.isNull() {
		return value{}
	}
	return v.withOptions(func(o *fieldOptions) { o.spatial = true })
}

// createField implements CreateField, which creates a field whose name is computed at run time. The
// arguments are the name, the value, and then either a CreateFieldOptions object, or whether to
// store the value and how to index it.
func createField(c call) value {
	if c.this().isNull() {
		return value{}
	}
	options := &entry.Options{}
	optionsArg := c.arg(2)
	if optionsArg.kind == object {
		c.readOptions(options, optionsArg)
	} else {
		options.Stored = optionsArg.isTrue() || optionsArg.text == "Yes"
		options.Positions = strings.HasPrefix(c.arg(4).text, "WithPositions")
		c.setIndexing(options, c.arg(3))
	}
	name := strings.Clone(c.textArg(0))
	v := c.arg(1)
	if v.kind == missing {
		return value{}
	}
	return v.withOptions(func(o *fieldOptions) { o.name, o.options = name, options })
}

// setIndexing applies an indexing argument to o. The argument v is the name of an indexing mode, or
// a boolean: true for full-text search, and false for the mode Exact.
func (c call) setIndexing(o *entry.Options, v value) {
	name := v.text
	if v.kind == boolean {
		name = "Exact"
		if v.isTrue() {
			name = "Search"
		}
	}
	parsed, ok := entry.ParseIndexing(name)
	if !ok {
		c.fail(c.off, "indexing %.20q is unknown: use Default, Exact, Search, Highlighting or No", name)
	}
	o.Indexing, o.Stored, o.Positions = parsed.Indexing, o.Stored || parsed.Stored, o.Positions || parsed.Positions
}

// readOptions applies v to o. v is the value of the C# expression "new CreateFieldOptions { Storage
// = …, Indexing = …, TermVector = … }".
func (c call) readOptions(o *entry.Options, v value) {
	for i := range v.len() {
		pair := v.item(i).parts.items
		switch unicode15.ToLower(pair[0].text) {
		case "storage":
			o.Stored = o.Stored || pair[1].isTrue() || pair[1].text == "Yes"
		case "indexing":
			c.setIndexing(o, pair[1])
		case "termvector":
			o.Positions = o.Positions || strings.HasPrefix(pair[1].text, "WithPositions")
		default:
			c.fail(c.off, "the option %.20q is unknown: use Storage, Indexing or TermVector", pair[0].text)
		}
	}
}

// nameSpatialField converts the spatial fields of RavenDB 3, such as _ = SpatialGenerate("Name",
// latitude, longitude), to ordinary fields. The default name is __spatial.
func nameSpatialField(f fieldNode) fieldNode {
	n, ok := skipCasts(f.value).(*callNode)
	if !ok || len(n.args) < 2 {
		return f
	}
	if names, _ := sourceNames(n.callee); !slices.Contains(names, "SpatialGenerate") && !slices.Contains(names, "SpatialIndex") {
		return f
	}
	if name, ok := n.args[0].(*literalNode); ok && name.value.kind == text {
		return fieldNode{f.pos, name.value.text, &callNode{n.pos, n.callee, "", n.args[1:]}}
	}
	if strings.Trim(f.name, "_") == "" {
		f.name = "__spatial"
	}
	return f
}
