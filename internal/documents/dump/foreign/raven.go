package foreign

import (
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// This file converts the items of a RavenDB server's dump that differ from Rookery's. Each
// converter is a Dialect that recognizes an item by its structure, and leaves an item in Rookery's
// form unchanged.

var autoIndexesFinding = Finding{What: "auto-indexes skipped (queries create them again)"}

// RavenIndex extracts the definition from {"Type":…,"IndexDefinition":…}. It also accepts the name
// Definition.
func RavenIndex(c *Converter, v jsondoc.Value, d *Document) error {
	definition, ok := v.Field("IndexDefinition")
	if !ok {
		definition, ok = v.Field("Definition")
	}
	switch {
	case !ok:
		return Plain(c, v, d)
	case strings.HasPrefix(stringField(v, "Type"), "Auto"):
		c.Log.Count(autoIndexesFinding)
		return nil
	case definition.Kind() != jsondoc.Object:
		return invalidf("the definition of an index is not an object")
	}
	return Plain(c, definition, d)
}

// RavenValue converts an identity or a compare-exchange value whose Value is JSON encoded as a
// string.
func RavenValue(c *Converter, v jsondoc.Value, d *Document) error {
	if !hasKind(v, "Value", jsondoc.String) {
		return Plain(c, v, d)
	}
	value, err := jsondoc.Parse([]byte(stringField(v, "Value")))
	if err != nil {
		return invalidf("the Value of %s is not JSON: %v", Quote(stringField(v, "Key")), err)
	}
	c.text = jsondoc.AppendString(append(c.text, `{"Key":`...), stringField(v, "Key"))
	c.text = append(value.AppendJSON(append(c.text, `,"Value":`...)), '}')
	return nil
}

// RavenTombstone converts the tombstone of a document, and skips the tombstones of attachments and
// revisions.
func RavenTombstone(c *Converter, v jsondoc.Value, d *Document) error {
	switch kind := stringField(v, "Type"); {
	case !hasKind(v, "Key", jsondoc.String):
		return Plain(c, v, d)
	case kind != "Document":
		c.Log.Omit(Finding{"non-document tombstones skipped", "only deletes of documents can be applied"}, kind)
		return nil
	}
	c.text = jsondoc.AppendString(append(c.text, `{"Id":`...), stringField(v, "Key"))
	c.text = append(jsondoc.AppendString(append(c.text, `,"Collection":`...), stringField(v, "Collection")), '}')
	return nil
}

// RavenCounters sums the per-node values of each counter in a group. For each counter, @vals holds
// an array with a value and an etag for each node, or a string if the counter was deleted. @names
// holds the names in their original casing. The result lists the deleted counters in Deleted. A
// group without any readable counter yields no item.
func RavenCounters(c *Converter, v jsondoc.Value, d *Document) error {
	if hasKind(v, "Counters", jsondoc.Object) {
		return Plain(c, v, d)
	}
	unreadable := Finding{"counters skipped because their format is unknown", "copy them with a client"}
	id := ravenDocumentID(v)
	values, _ := v.Path("Values.@vals")
	names, _ := v.Path("Values.@names")
	if id == "" || values.Kind() != jsondoc.Object {
		c.Log.Omit(unreadable, id)
		return nil
	}
	c.text = append(jsondoc.AppendString(append(c.text, `{"Id":`...), id), `,"Counters":{`...)
	emptyLen := len(c.text)
	var deleted []byte
	for name, parts := range values.Fields() {
		if parts.Kind() == jsondoc.String {
			deleted = jsondoc.AppendString(append(deleted, ','), name)
			continue
		}
		total, ok := sumCounterParts(parts)
		if !ok {
			c.Log.Omit(unreadable, id)
			continue
		}
		if originalName := stringField(names, name); originalName != "" {
			name = originalName
		}
		c.appendComma()
		c.text = strconv.AppendInt(append(jsondoc.AppendString(c.text, name), ':'), total, 10)
		c.Log.Count(Finding{What: "counters imported as the sum of their nodes' values"})
	}
	c.text = appendDeleted(append(c.text, "}}"...), deleted)
	if len(c.text) == emptyLen+2 {
		c.text = c.text[:0]
	}
	return nil
}

// sumCounterParts sums the values in an array of alternating values and etags. It returns false if
// the array is malformed or the sum overflows.
func sumCounterParts(parts jsondoc.Value) (int64, bool) {
	if parts.Kind() != jsondoc.Array || parts.Len()%2 != 0 {
		return 0, false
	}
	var total big.Int
	for i := 0; i < parts.Len(); i += 2 {
		n, ok := parts.At(i).Int64()
		if !ok {
			return 0, false
		}
		total.Add(&total, big.NewInt(n))
	}
	return total.Int64(), total.IsInt64()
}

// appendDeleted adds the array Deleted to the text of an object, unless items is empty. Each of the
// items is preceded by a comma.
func appendDeleted(object, items []byte) []byte {
	if len(items) == 0 {
		return object
	}
	object = append(object[:len(object)-1], `,"Deleted":[`...)
	return append(append(object, items[1:]...), "]}"...)
}

// ravenIntegers lists the integer properties within a database record.
var ravenIntegers = []string{
	"DeleteFrequencyInSec", "RefreshFrequencyInSec", "MaxItemsToProcess", "MinimumRevisionsToKeep",
	"MaximumRevisionsToDeleteUponDocumentUpdate", "MaxNumberOfRequestsPerSession", "Etag", "TaskId",
}

// RavenRecord converts the integers of a database record that RavenDB 4.0 writes as strings.
func RavenRecord(c *Converter, v jsondoc.Value, _ *Document) error { return appendRavenSetting(c, v) }

func appendRavenSetting(c *Converter, v jsondoc.Value) error {
	if v.Kind() == jsondoc.Array {
		return c.appendEach(v, appendRavenSetting)
	}
	if v.Kind() != jsondoc.Object {
		return Plain(c, v, nil)
	}
	c.text = append(c.text, '{')
	for i := range v.Len() {
		name, value := v.Entry(i)
		c.appendName(name)
		if n, err := strconv.ParseInt(value.Str(), 10, 64); err == nil && slices.Contains(ravenIntegers, name.Str()) {
			c.text = strconv.AppendInt(c.text, n, 10)
		} else if err := appendRavenSetting(c, value); err != nil {
			return err
		}
	}
	c.text = append(c.text, '}')
	return nil
}

func ravenDocumentID(v jsondoc.Value) string {
	for _, name := range []string{"DocId", "DocumentId", "Id"} {
		if id := stringField(v, name); id != "" {
			return id
		}
	}
	return ""
}

// RavenBlobSize reports whether raw bytes follow an item, and returns their size, which is negative
// if the item does not declare it. If hash is set, the bytes are the content of an attachment.
// Otherwise they are a time series segment.
func RavenBlobSize(v jsondoc.Value) (hash string, size int64, hasBlob bool) {
	length, hasBlob := v.Field("@raven-blob-size")
	if kind, _ := v.Path(metadataName + ".@export-type"); kind.Str() == "Attachment" {
		length, _ = v.Field("Size")
		if hash, hasBlob = stringField(v, "Hash"), true; hash == "" {
			return "", -1, true
		}
	}
	size, ok := length.Int64()
	if !ok {
		size = -1
	}
	return hash, size, hasBlob
}
