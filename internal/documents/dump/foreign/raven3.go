package foreign

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"regexp"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// This file converts the items in the dumps of RavenDB 3.

// Raven3Document translates the metadata of a document.
func Raven3Document(c *Converter, v jsondoc.Value, _ *Document) error {
	meta, _ := v.Field(metadataName)
	if isTrue(meta, "Raven-Delete-Marker") {
		c.Log.Count(deletedDocumentsFinding)
		return nil
	}
	c.text = append(c.text, '{')
	for i := range v.Len() {
		name, value := v.Entry(i)
		c.appendName(name)
		if value.Kind() == jsondoc.Object && name.Str() == metadataName {
			c.appendRaven3Metadata(value)
		} else {
			c.text = value.AppendJSON(c.text)
		}
	}
	c.text = append(c.text, '}')
	return nil
}

func (c *Converter) appendRaven3Metadata(meta jsondoc.Value) {
	c.text = append(c.text, '{')
	add := func(name, value string) {
		if _, exists := meta.Field(name); !exists && value != "" {
			c.appendComma()
			c.text = jsondoc.AppendString(append(jsondoc.AppendString(c.text, name), ':'), value)
		}
	}
	add("@collection", c.raven3Collection(meta))
	add("@last-modified", cmp.Or(stringField(meta, "Raven-Last-Modified"), stringField(meta, "Last-Modified")))
	add("@expires", stringField(meta, "Raven-Expiration-Date"))
	for i := range meta.Len() {
		switch name, value := meta.Entry(i); name.Str() {
		case "Raven-Entity-Name", "Raven-Last-Modified", "Last-Modified", "Raven-Expiration-Date", "@etag":
		default:
			c.appendName(name)
			c.text = value.AppendJSON(c.text)
		}
	}
	c.text = append(c.text, '}')
}

// raven3Collection returns the collection of a document. RavenDB 3 stores revisions as documents
// that queries do not see, so they must not join the collection of the current documents.
func (c *Converter) raven3Collection(meta jsondoc.Value) string {
	collection := stringField(meta, "Raven-Entity-Name")
	switch {
	case strings.HasPrefix(unicode15.ToLower(stringField(meta, "@id")), "raven/hilo/"):
		return "@hilo"
	case stringField(meta, "Raven-Document-Revision-Status") == "Historical":
		collection += "Revisions"
		c.Log.CountWithExample(Finding{What: "revisions imported as documents of separate collections"}, collection)
	}
	return collection
}

// Raven3Attachment converts an attachment, which belongs to no document in RavenDB 3, to a document
// that has the attachment's metadata as a property, and its content as an attachment.
func Raven3Attachment(c *Converter, v jsondoc.Value, d *Document) error {
	key := stringField(v, "Key")
	data, _ := v.Field("Data")
	content, err := base64.StdEncoding.AppendDecode(nil, data.Bytes(nil))
	if isReadable := err == nil && key != "" && data.Kind() == jsondoc.String; !isReadable {
		c.Log.Omit(Finding{"attachments skipped because their format is unknown", "copy them with a client"}, key)
		return nil
	}
	c.text = append(c.text, '{')
	meta, ok := v.Field("Metadata")
	if ok {
		c.text = append(meta.AppendJSON(append(c.text, `"Metadata":`...)), ',')
	}
	id := escapeTrailingSeparator("@files/" + escapeID(key, false))
	c.text = append(c.text, `"@metadata":{"@collection":"@files","@id":`...)
	c.text = append(jsondoc.AppendString(c.text, id), "}}"...)
	d.Attachments = []Attachment{{Name: key, ContentType: stringField(meta, "Content-Type"), Data: content}}
	c.Log.CountWithExample(Finding{What: "attachments imported with a document each"}, id)
	return nil
}

// Raven3Identity converts an identity, whose name may end in a slash.
func Raven3Identity(c *Converter, v jsondoc.Value, d *Document) error {
	key := stringField(v, "Key")
	if strings.HasPrefix(key, "Raven/") {
		c.Log.CountWithExample(Finding{What: "identities skipped that only RavenDB itself uses"}, key)
		return nil
	}
	renamed, err := jsondoc.Set(v.Doc(), []string{"Key"}, jsondoc.AppendString(nil, strings.TrimSuffix(key, "/")))
	if err != nil {
		return err
	}
	return RavenValue(c, renamed.Root(), d)
}

// raven3Definition is an index definition of RavenDB 3. Each map holds one option, by field name.
// SortOptions is not needed, because a query now specifies how it sorts.
type raven3Definition struct {
	Map, Reduce, LockMode                   string
	Maps, SuggestionsOptions                []string
	Indexes, Stores, Analyzers, TermVectors map[string]string
	Suggestions, SpatialIndexes             map[string]json.RawMessage
}

// Raven3Index converts {"name":…,"definition":…} to an index definition.
func Raven3Index(c *Converter, v jsondoc.Value, _ *Document) error {
	name := stringField(v, "name")
	if strings.HasPrefix(name, "Auto/") {
		c.Log.Count(autoIndexesFinding)
		return nil
	}
	if name == "Raven/DocumentsByEntityName" {
		c.Log.CountWithExample(Finding{What: "built-in indexes skipped (a query of a collection needs none)"}, name)
		return nil
	}
	var old raven3Definition
	text, _ := v.Field("definition")
	if err := json.Unmarshal(text.Raw(), &old); err != nil {
		return invalidf("the definition of %s has an unknown format", Quote(name))
	}
	if len(old.Maps) == 0 && old.Map != "" {
		old.Maps = []string{old.Map}
	}
	for i := range old.Maps {
		old.Maps[i] = translateRaven3Code(old.Maps[i])
	}
	definition := map[string]any{"Name": name, "Maps": old.Maps, "Reduce": translateRaven3Code(old.Reduce), "Fields": old.fields()}
	if strings.HasPrefix(old.LockMode, "Locked") {
		definition["LockMode"] = old.LockMode
	}
	encoded, err := json.Marshal(definition)
	c.text = append(c.text, encoded...)
	return err
}

// fields returns the options of the definition, grouped by field.
func (d *raven3Definition) fields() map[string]map[string]any {
	fields := map[string]map[string]any{}
	set := func(field, option string, value any) {
		if fields[field] == nil {
			fields[field] = map[string]any{}
		}
		fields[field][option] = value
	}
	renamed := map[string]string{"Analyzed": "Search", "NotAnalyzed": "Exact"}
	for field, indexing := range d.Indexes {
		set(field, "Indexing", cmp.Or(renamed[indexing], indexing))
	}
	for field, analyzer := range d.Analyzers {
		set(field, "Analyzer", analyzer)
		if cmp.Or(d.Indexes[field], "Default") == "Default" {
			set(field, "Indexing", "Search")
		}
	}
	for field, storage := range d.Stores {
		set(field, "Storage", storage)
	}
	for field, vector := range d.TermVectors {
		set(field, "TermVector", vector)
	}
	for field, options := range d.SpatialIndexes {
		set(field, "Spatial", options)
	}
	for field := range d.Suggestions {
		set(field, "Suggestions", true)
	}
	for _, field := range d.SuggestionsOptions {
		set(field, "Suggestions", true)
	}
	return fields
}

var (
	raven3IDPattern     = regexp.MustCompile(`([^.\w])(\w+(?:\.\w+)*)\.__document_id\b`)
	raven3MetadataNames = strings.NewReplacer(
		`"Raven-Entity-Name"`, `"@collection"`,
		`"Raven-Last-Modified"`, `"@last-modified"`,
		`"Last-Modified"`, `"@last-modified"`,
		`"Raven-Expiration-Date"`, `"@expires"`,
	)
)

// translateRaven3Code adapts a map or reduce function to the documents that Raven3Document makes.
func translateRaven3Code(code string) string {
	return raven3IDPattern.ReplaceAllString(raven3MetadataNames.Replace(code), "${1}Id($2)")
}
