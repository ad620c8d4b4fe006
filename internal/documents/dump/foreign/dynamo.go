package foreign

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Dynamo is the dialect for DynamoDB JSON, in which each value is an attribute value: an object
// whose only property is a type tag, as in {"S":"text"} or {"N":"1"}. Dynamo accepts items, either
// bare or wrapped in {"Item":…}.
func Dynamo(c *Converter, v jsondoc.Value, d *Document) error {
	if item, ok := unwrapExportedItem(v); ok {
		v = item
	} else if hasKind(v, "Keys", jsondoc.Object) && hasKind(v, "Metadata", jsondoc.Object) && !IsDynamoItem(v) {
		return &FileError{Msg: "the file is an incremental export of DynamoDB: import a full export instead"}
	}
	c.text = append(c.text, '{')
	for i := range v.Len() {
		name, value := v.Entry(i)
		c.appendName(name)
		if err := c.appendAttribute(value); err != nil {
			return invalidf("attribute %s: %v", Quote(name.Str()), err)
		}
	}
	c.text = append(c.text, '}')
	c.Log.Count(Finding{What: "DynamoDB items converted to plain JSON"})
	if c.usesDialectKey() {
		c.setDynamoID(v, d)
	}
	return nil
}

// setDynamoID derives the ID from the attributes PK and SK, or pk and sk, if the item has both. It
// does not guess from other names: the file does not declare the table's key, and with only half of
// a key, items would overwrite each other.
func (c *Converter) setDynamoID(item jsondoc.Value, d *Document) {
	for _, names := range [][2]string{{"PK", "SK"}, {"pk", "sk"}} {
		if partition, sort := keyAttribute(item, names[0]), keyAttribute(item, names[1]); partition != "" && sort != "" {
			d.ID = escapeID(partition, true) + "/" + escapeID(sort, true)
			c.Log.Count(Finding{What: "IDs built from the attributes " + names[0] + " and " + names[1]})
			return
		}
	}
	c.Log.Count(Finding{
		"items that got a generated ID because the file does not name the table's key",
		"to derive IDs from the table's key, set the import's key option to the partition key and sort key attributes",
	})
}

// keyAttribute returns the text inside the named attribute value of item, such as 1 for {"N":"1"},
// or "" if there is none.
func keyAttribute(item jsondoc.Value, name string) string {
	if v, _ := item.Field(name); v.Len() == 1 {
		return v.At(0).Str()
	}
	return ""
}

// unwrapExportedItem unwraps the item in a line of an export, and reports whether v is such a line.
// A bare item whose only attribute is named Item is not such a line.
func unwrapExportedItem(v jsondoc.Value) (jsondoc.Value, bool) {
	item, _ := v.Field("Item")
	return item, v.Len() == 1 && item.Kind() == jsondoc.Object && (attributeType(item) == "" || IsDynamoItem(item))
}

// attributeType returns the type tag of an attribute value, or "" if v is not an attribute value.
func attributeType(v jsondoc.Value) string {
	if v.Kind() != jsondoc.Object || v.Len() != 1 {
		return ""
	}
	name, value := v.Entry(0)
	want := jsondoc.String
	switch name.Str() {
	case "S", "N", "B":
	case "BOOL", "NULL":
		want = jsondoc.Bool
	case "L", "SS", "NS", "BS":
		want = jsondoc.Array
	case "M":
		want = jsondoc.Object
	default:
		return ""
	}
	if value.Kind() != want {
		return ""
	}
	return name.Str()
}

// appendAttribute appends an attribute value as plain JSON. The type tags with two letters (SS, NS
// and BS) are sets, which become arrays.
func (c *Converter) appendAttribute(v jsondoc.Value) error {
	typeTag := attributeType(v)
	if typeTag == "" {
		return invalidf(`%s is not a DynamoDB value such as {"S":"text"}`, Quote(string(v.Raw())))
	}
	if len(typeTag) == 2 {
		c.Log.Count(Finding{What: "sets converted to arrays"})
	}
	switch v = v.At(0); typeTag {
	case "M", "L":
		return c.appendEach(v, (*Converter).appendAttribute)
	case "NS":
		return c.appendEach(v, (*Converter).appendDynamoNumber)
	case "N":
		return c.appendDynamoNumber(v)
	case "NULL":
		c.text = append(c.text, "null"...)
		return nil
	case "B", "BS":
		c.Log.Count(Finding{What: "binary attributes converted to Base64 strings"})
	}
	c.text = v.AppendJSON(c.text)
	return nil
}

func (c *Converter) appendDynamoNumber(v jsondoc.Value) error {
	if !c.appendNumber(strings.TrimSpace(v.Str())) {
		return invalidf("%s is not a number", Quote(v.Str()))
	}
	return nil
}

// IsDynamoItem reports whether all fields of an object are attribute values.
func IsDynamoItem(v jsondoc.Value) bool {
	for value := range v.Items() {
		if attributeType(value) == "" {
			return false
		}
	}
	return v.Kind() == jsondoc.Object && v.Len() > 0
}

// IsDynamo reports whether the first values of a file are lines of a DynamoDB export.
func IsDynamo(sample []jsondoc.Value) bool {
	for _, v := range sample {
		item, ok := unwrapExportedItem(v)
		if keys, _ := v.Field("Keys"); !ok && hasKind(v, "Metadata", jsondoc.Object) {
			item, ok = keys, true // an incremental export, which Dynamo rejects
		}
		if !ok || !IsDynamoItem(item) {
			return false
		}
	}
	return len(sample) > 0
}
