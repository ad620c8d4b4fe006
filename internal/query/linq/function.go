package linq

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// functions are the global functions, which exist only in index definitions.
var functions = map[string]builtin{
	"LoadDocument":             {"vV", func(c call) value { return c.load(c.mapCtx.Load) }},
	"LoadCompareExchangeValue": {"v", loadCompareExchangeValue},

	"Id":                 {"v", func(c call) value { return c.documentID() }},
	"MetadataFor":        {"v", metadata},
	"AsMetadata":         {"v", metadata},
	"AttachmentsFor":     {"v", func(c call) value { return c.metadataList("@attachments") }},
	"CounterNamesFor":    {"v", func(c call) value { return c.metadataList("@counters") }},
	"TimeSeriesNamesFor": {"v", func(c call) value { return c.metadataList("@timeseries") }},
	"LoadAttachment":     {"vv", loadAttachment},
	"LoadAttachments":    {"v", loadAttachments},

	"CreateField":        {"vvVVV", createField},
	"CreateSpatialField": {"vV", createSpatialField},
	"SpatialGenerate":    {"vV", createSpatialField},
	"CreateVector":       {"v", createVector},
	"LoadVector":         {"vvVV", loadVector},
	"Recurse":            {"vf", recurse},
	"AsJson":             {"v", asJSON},
	"AsDocument":         {"v", asJSON},
	"AsDateOnly":         {"v", func(c call) value { return c.tryConvert(toDateOnly) }},
	"AsTimeOnly":         {"v", func(c call) value { return c.tryConvert(toTimeOnly) }},
	// passes its argument through; compiler.call adds the conversion
	"TryConvert": {"v", func(c call) value { return c.this() }},
}

// documentValue returns the value for a document, which also carries its ID.
func documentValue(item entry.Item) value {
	return value{kind: object, json: item.Value, parts: &parts{id: item.ID}}
}

// load returns the document whose ID is the first argument, or a list of documents for a list of
// IDs. The optional second argument is the collection that the documents must be in. fetch is the
// method Load or Peek of the entry.MapContext.
func (c call) load(fetch func(id, collection string) (entry.Item, bool, error)) value {
	collection := c.arg(1).text
	if c.this().kind == list {
		return c.filterMap(func(v, _ value) (value, bool) { return c.loadOne(fetch, v, collection), true })
	}
	return c.loadOne(fetch, c.this(), collection)
}

func (c call) loadOne(fetch func(id, collection string) (entry.Item, bool, error), id value, collection string) value {
	if id.isNull() || id.kind == text && id.text == "" {
		return value{}
	}
	item, ok, err := fetch(strings.Clone(formatOrEmpty(id, "")), collection)
	if err != nil && c.err == nil {
		c.err = err
	}
	if err != nil || !ok {
		return value{}
	}
	return documentValue(item)
}

func loadCompareExchangeValue(c call) value {
	if c.this().isNull() {
		return value{}
	}
	v, ok, err := c.mapCtx.CompareExchange(strings.Clone(c.textArg(0)))
	if err != nil && c.err == nil {
		c.err = err
	}
	if err != nil || !ok {
		return value{}
	}
	return fromJSON(v)
}

func (c call) documentID() value {
	v := c.this()
	if v.isNull() {
		return value{}
	}
	if v.parts == nil || v.parts.id == "" {
		return c.fail(c.off, "expected a document, found %s", v.kind)
	}
	return textValue(v.parts.id)
}

// metadata implements MetadataFor, which returns the full metadata of a document.
func metadata(c call) value {
	id := c.documentID()
	if id.isNull() {
		return value{}
	}
	v, err := c.mapCtx.Metadata(id.text)
	if err != nil {
		if c.err == nil {
			c.err = err
		}
		return value{}
	}
	return value{kind: object, json: v, parts: &parts{isMetadata: true}}
}

// metadataList returns the named list in the document's metadata, or an empty list if there is
// none.
func (c call) metadataList(name string) value {
	if v, ok := metadata(c).field(name); ok && v.kind == list {
		return v
	}
	return listValue([]value{})
}

func loadAttachments(c call) value {
	attachments := c.metadataList("@attachments")
	found := []value{}
	for i := range attachments.len() {
		name, _ := attachments.item(i).field("Name")
		found = append(found, c.attachment(c.this(), attachments, name.text))
	}
	return listValue(found)
}

func loadAttachment(c call) value {
	if c.this().isNull() || c.arg(1).isNull() {
		return value{}
	}
	return c.attachment(c.this(), c.metadataList("@attachments"), c.textArg(1))
}

// attachment returns the named attachment as an object that remembers its document, so that its
// content can be loaded.
func (c call) attachment(doc, attachments value, name string) value {
	for i := range attachments.len() {
		a := attachments.item(i)
		if n, _ := a.field("Name"); strings.EqualFold(n.text, name) {
			a.parts = &parts{attachmentDocID: doc.parts.id}
			return a
		}
	}
	return value{}
}

func attachmentContent(c call) value {
	v := c.this()
	if v.isNull() {
		return value{}
	}
	if v.parts == nil || v.parts.attachmentDocID == "" {
		return c.fail(c.off, "expected an attachment, found %s", v.kind)
	}
	name, _ := v.field("Name")
	content, ok, err := c.mapCtx.Attachment(v.parts.attachmentDocID, name.text)
	if err != nil && c.err == nil {
		c.err = err
	}
	if err != nil || !ok {
		return value{}
	}
	return c.newString(c.off, string(content))
}

// recurse implements Recurse. It returns the first argument, followed by the results of applying
// the lambda to it repeatedly, depth first. Lists are replaced by their items, and null ends a
// branch.
func recurse(c call) value {
	items := []value{}
	var visit func(v value, depth int)
	visit = func(v value, depth int) {
		if v.isNull() || c.err != nil {
			return
		}
		if depth > jsondoc.DepthMax {
			c.fail(c.off, "recursion is deeper than %d levels", jsondoc.DepthMax)
			return
		}
		if v.kind == list {
			for _, item := range c.collectItems(v) {
				visit(item, depth)
			}
			return
		}
		items = append(items, v)
		visit(c.lambdas[0].call1(c.run, v), depth+1)
	}
	visit(c.this(), 0)
	return listValue(items)
}

// asJSON implements AsJson, which definitions call to iterate over the properties of an object. It
// returns its argument unchanged, except that it omits the metadata of a document.
func asJSON(c call) value {
	v := c.this()
	if v.kind != object || v.parts == nil || v.parts.id == "" {
		return v
	}
	o := &parts{items: []value{}}
	for i := range v.len() {
		if p := v.item(i); p.parts.items[0].text != "@metadata" {
			o.names, o.items = append(o.names, p.parts.items[0].text), append(o.items, p.parts.items[1])
		}
	}
	return value{kind: object, parts: o}
}
