package foreign

import (
	"math/big"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// This file converts the items of a RavenDB server's dump that differ from Rookery's. Each
// converter is a Dialect that recognizes an item by its structure, and leaves an item in Rookery's
// form unchanged.

// RavenIndex extracts the definition from {"Type":…,"Definition":…}.
func RavenIndex(c *Converter, v jsondoc.Value, d *Document) error {
	definition, ok := v.Field("Definition")
	switch {
	case !ok:
		return Plain(c, v, d)
	case strings.HasPrefix(stringField(v, "Type"), "Auto"):
		c.Log.Count(Finding{What: "auto-indexes skipped (queries create them again)"})
		return nil
	case definition.Kind() != jsondoc.Object:
		return invalidf("the Definition of an index is not an object")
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
		c.Log.CountWithExample(Finding{What: "non-document tombstones skipped"}, kind)
		return nil
	}
	c.text = jsondoc.AppendString(append(c.text, `{"Id":`...), stringField(v, "Key"))
	c.text = append(jsondoc.AppendString(append(c.text, `,"Collection":`...), stringField(v, "Collection")), '}')
	return nil
}

// RavenCounters sums the per-node values of each counter in a group. For each counter, @vals holds
// an array with a value and an etag for each node, or a string if the counter was deleted. @names
// holds the names in their original casing. A group without any live, readable counter yields no
// item.
func RavenCounters(c *Converter, v jsondoc.Value, d *Document) error {
	if hasKind(v, "Counters", jsondoc.Object) {
		return Plain(c, v, d)
	}
	unreadable := Finding{"counters skipped because their format is unknown", "copy them with a client"}
	id := ravenDocumentID(v)
	values, _ := v.Path("Values.@vals")
	names, _ := v.Path("Values.@names")
	if id == "" || values.Kind() != jsondoc.Object {
		c.Log.CountWithExample(unreadable, id)
		return nil
	}
	c.text = append(jsondoc.AppendString(append(c.text, `{"Id":`...), id), `,"Counters":{`...)
	emptyLen := len(c.text)
	for name, parts := range values.Fields() {
		if parts.Kind() == jsondoc.String {
			continue
		}
		total, ok := sumCounterParts(parts)
		if !ok {
			c.Log.CountWithExample(unreadable, id)
			continue
		}
		if originalName := stringField(names, name); originalName != "" {
			name = originalName
		}
		c.appendComma()
		c.text = strconv.AppendInt(append(jsondoc.AppendString(c.text, name), ':'), total, 10)
		c.Log.Count(Finding{What: "counters imported as the sum of their nodes' values"})
	}
	if c.text = append(c.text, "}}"...); len(c.text) == emptyLen+2 {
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

// RavenSeries skips a time series segment, because its entries are in an undocumented binary
// format.
func RavenSeries(c *Converter, v jsondoc.Value, d *Document) error {
	if hasKind(v, "Entries", jsondoc.Array) {
		return Plain(c, v, d)
	}
	if inner, ok := v.Field("@raven-data"); ok {
		v = inner
	}
	c.Log.CountWithExample(Finding{
		"time series segments skipped because Rookery cannot read RavenDB's binary format", "copy the time series with a client",
	},
		strings.TrimSpace(ravenDocumentID(v)+" "+stringField(v, "Name")))
	return nil
}

// RavenDeletedRange skips a deleted range, because its time series is skipped too.
func RavenDeletedRange(c *Converter, v jsondoc.Value, d *Document) error {
	if hasKind(v, "From", jsondoc.Number) {
		return Plain(c, v, d)
	}
	c.Log.Count(Finding{What: "deleted ranges of time series skipped"})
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
