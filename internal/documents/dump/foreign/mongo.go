package foreign

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// Mongo is the dialect for MongoDB's Extended JSON, in its canonical, relaxed and legacy forms.
// Extended JSON expresses the types that JSON lacks with type wrappers, which are objects such as
// {"$oid":…} and {"$date":…}.
func Mongo(c *Converter, v jsondoc.Value, d *Document) error {
	c.text = append(c.text, '{')
	for i := range v.Len() {
		name, value := v.Entry(i)
		fieldStart := len(c.text)
		c.appendName(name)
		valueStart := len(c.text)
		if err := c.appendExtended(value); err != nil {
			return invalidf("field %s: %v", Quote(name.Str()), err)
		}
		if string(name.Raw()) != `"_id"` || !c.usesDialectKey() {
			continue
		}
		if d.ID, d.GloballyUniqueID = c.mongoID(c.text[valueStart:]); d.ID == "" {
			return invalidf("_id is %s, which cannot be converted to an ID", value.Raw())
		}
		d.IsMongoKey = true
		c.Log.Count(Finding{What: "IDs taken from _id"})
		// An _id that is an ObjectId or UUID is removed from the document, unless the document has
		// @metadata, whose own @id would take precedence. Other keys are kept, because the ID does
		// not preserve their type or parts.
		if _, hasMetadata := v.Field(metadataName); d.GloballyUniqueID && !hasMetadata {
			c.text = c.text[:fieldStart]
		}
	}
	c.text = append(c.text, '}')
	return nil
}

// mongoID returns the ID for the converted JSON text of a key, or "" if the key yields none. unique
// is true for an ObjectId or UUID, which is unique beyond its collection.
func (c *Converter) mongoID(key []byte) (id string, unique bool) {
	var err error
	if c.scratch, err = c.parser.Append(c.scratch[:0], key); err != nil {
		return "", false
	}
	id = idFromKey(jsondoc.Doc(c.scratch).Root())
	return id, key[0] == '"' && (isObjectID(id) || isUUID(id))
}

func isObjectID(s string) bool { return len(s) == 24 && isHex(s) }

// appendExtended appends a value without its type wrappers.
func (c *Converter) appendExtended(v jsondoc.Value) error {
	if !mayBeExtended(v) {
		c.text = v.AppendJSON(c.text)
		return nil
	}
	if name, ok := typeWrapperName(v); ok {
		return c.unwrap(name, v)
	}
	if v.Len() == 2 && hasKind(v, "$ref", jsondoc.String) {
		if key, ok := v.Field("$id"); ok {
			return c.appendDBRef(stringField(v, "$ref"), key)
		}
	}
	return c.appendEach(v, (*Converter).appendExtended)
}

// mayBeExtended reports whether v may contain a type wrapper or a DBRef. It is a quick test of the
// text, and may be true for a value that has neither.
func mayBeExtended(v jsondoc.Value) bool {
	return v.Len() > 0 && bytes.Contains(v.Raw(), []byte(`{"$`))
}

// appendDBRef converts a DBRef, MongoDB's reference to another document:
// {"$ref":collection,"$id":key}. It appends the ID that the target gets when it is imported into
// the named collection. Unless the key is an ObjectId or UUID, that ID starts with the collection's
// name in lower case and a slash.
func (c *Converter) appendDBRef(collection string, key jsondoc.Value) error {
	start := len(c.text)
	if err := c.appendExtended(key); err != nil {
		return err
	}
	id, unique := c.mongoID(c.text[start:])
	if id == "" {
		return invalidf("the $id of a DBRef is %s, which cannot be converted to an ID", key.Raw())
	}
	if !unique {
		id = unicode15.ToLower(collection) + "/" + id
	}
	c.text = jsondoc.AppendString(c.text[:start], escapeTrailingSeparator(id))
	c.Log.Count(Finding{What: "DBRefs converted to document IDs"})
	return nil
}

// typeWrapperName returns the name of the type wrapper, such as $oid, if v is one. An object with
// additional fields is ordinary data, such as a stored query.
func typeWrapperName(v jsondoc.Value) (name string, ok bool) {
	switch {
	case v.Kind() != jsondoc.Object:
	case v.Len() == 1:
		first, _ := v.Entry(0)
		switch name = first.Str(); name {
		case "$oid", "$date", "$numberInt", "$numberLong", "$numberDouble", "$numberDecimal", "$binary", "$uuid", "$regularExpression",
			"$timestamp", "$symbol", "$code", "$undefined", "$minKey", "$maxKey", "$dbPointer":
			return name, true
		}
	case v.Len() == 2 && hasKind(v, "$binary", jsondoc.String) && hasKind(v, "$type", jsondoc.String):
		return "$binary", true
	case v.Len() == 2 && hasKind(v, "$regex", jsondoc.String) && hasKind(v, "$options", jsondoc.String):
		return "$regex", true
	}
	return "", false
}

// HasExtendedJSON reports whether there is a type wrapper anywhere in v.
func HasExtendedJSON(v jsondoc.Value) bool {
	if !mayBeExtended(v) {
		return false
	}
	// $regex and $code are no evidence, because they are common in other data
	if name, ok := typeWrapperName(v); ok && name != "$regex" && name != "$code" {
		return true
	}
	for inner := range v.Items() {
		if HasExtendedJSON(inner) {
			return true
		}
	}
	return false
}

// IsMongo reports whether the first documents of a file come from mongoexport. An _id alone is not
// enough: some document must also have a type wrapper.
func IsMongo(sample []jsondoc.Value) bool {
	hasWrapper := false
	for _, v := range sample {
		if _, ok := v.Field("_id"); !ok {
			return false
		}
		hasWrapper = hasWrapper || HasExtendedJSON(v)
	}
	return hasWrapper
}
