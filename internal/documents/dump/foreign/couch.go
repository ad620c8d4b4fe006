package foreign

import (
	"encoding/base64"
	"encoding/json"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Couch is the dialect for CouchDB. It accepts documents, and the rows of _all_docs and _changes.
func Couch(c *Converter, v jsondoc.Value, d *Document) error {
	if isEndOfChanges(v) {
		c.Log.Add(Finding{What: "the line with last_seq ends the feed of changes, and is not a document"})
		return nil
	}
	if _, isDocument := v.Field("_id"); isDocument || !isCouchRow(v) {
		return c.convertCouchDocument(v, d)
	}
	doc, included := v.Field("doc")
	switch {
	case hasKind(v, "error", jsondoc.String):
		c.Log.Omit(Finding{"rows with an error skipped", "check the keys that you asked CouchDB for"}, stringField(v, "key"))
	case isTrue(v, "deleted"), isTrue(v, "value.deleted"), included && doc.IsNull():
		c.Log.Count(deletedDocumentsFinding)
	case !included:
		return &FileError{
			Msg: "the file lists CouchDB's IDs without their documents: export it again with _all_docs?include_docs=true&attachments=true",
		}
	case doc.Kind() != jsondoc.Object:
		return invalidf("the doc of row %s is not an object", Quote(stringField(v, "id")))
	default:
		return c.convertCouchDocument(doc, d)
	}
	return nil
}

var deletedDocumentsFinding = Finding{What: "deleted documents skipped"}

// isEndOfChanges reports whether v is the last line of _changes?feed=continuous.
func isEndOfChanges(v jsondoc.Value) bool {
	return hasField(v, "last_seq") && (v.Len() == 1 || v.Len() == 2 && hasField(v, "pending"))
}

// isCouchRow reports whether v is a row of _all_docs, including a row that reports an error, or a
// row of _changes.
func isCouchRow(v jsondoc.Value) bool {
	_, hasKey := v.Field("key")
	_, hasValue := v.Field("value")
	return hasKey && (hasValue && hasKind(v, "id", jsondoc.String) || hasKind(v, "error", jsondoc.String)) ||
		hasKind(v, "id", jsondoc.String) && hasKind(v, "changes", jsondoc.Array)
}

// convertCouchDocument appends a document without CouchDB's own fields, and skips deleted, design
// and local documents. If _id becomes the ID, it is removed from the document, unless the document
// has @metadata, whose own @id would take precedence.
func (c *Converter) convertCouchDocument(v jsondoc.Value, d *Document) error {
	id := stringField(v, "_id")
	switch {
	case isTrue(v, "_deleted"):
		c.Log.Count(deletedDocumentsFinding)
		return nil
	case strings.HasPrefix(id, "_design/"):
		c.Log.Omit(Finding{"design documents skipped", "write their views as queries or indexes"}, id)
		return nil
	case strings.HasPrefix(id, "_local/"):
		c.Log.Omit(Finding{What: "local documents skipped"}, id)
		return nil
	}
	c.text = append(c.text, '{')
	for i := range v.Len() {
		name, value := v.Entry(i)
		switch string(name.Raw()) {
		case `"_id"`:
			if _, hasMetadata := v.Field(metadataName); id != "" && c.usesDialectKey() {
				d.ID, d.GloballyUniqueID = escapeID(id, false), true
				if c.Log.Count(Finding{What: "IDs taken from _id"}); !hasMetadata {
					continue
				}
			}
		case `"_rev"`:
			c.Log.Count(Finding{What: "_rev fields removed (Rookery has change vectors instead)"})
			continue
		case `"_revisions"`, `"_revs_info"`, `"_local_seq"`, `"_deleted_conflicts"`:
			continue // these only describe _rev
		case `"_conflicts"`:
			c.Log.Omit(Finding{
				"conflicted documents imported with only their winning revision",
				"to keep the others, resolve the conflicts in CouchDB first",
			},
				id)
			continue
		case `"_attachments"`:
			if value.Kind() == jsondoc.Object {
				if err := c.extractCouchAttachments(name, value, d); err != nil {
					return err
				}
				continue
			}
		}
		c.appendName(name)
		c.text = value.AppendJSON(c.text)
	}
	c.text = append(c.text, '}')
	return nil
}

// extractCouchAttachments moves the attachments that have content into d. The others, which CouchDB
// calls stubs, remain in the document, to show what is missing.
func (c *Converter) extractCouchAttachments(fieldName, attachments jsondoc.Value, d *Document) error {
	hasStubs := false
	for i := range attachments.Len() {
		name, a := attachments.Entry(i)
		data, _ := a.Field("data")
		if data.Kind() != jsondoc.String && !isNodeBuffer(data) {
			if !hasStubs {
				c.appendName(fieldName)
				c.text, hasStubs = append(c.text, '{'), true
			}
			c.appendName(name)
			c.text = a.AppendJSON(c.text)
			c.Log.Omit(Finding{
				"attachments not imported because the file has only their stubs", "export it again with attachments=true",
			},
				name.Str())
			continue
		}
		content, err := decodeAttachment(data)
		if err != nil {
			return invalidf("attachment %s is not valid Base64: %v", Quote(name.Str()), err)
		}
		d.Attachments = append(d.Attachments, Attachment{Name: name.Str(), ContentType: stringField(a, "content_type"), Data: content})
		c.Log.Count(Finding{What: "inline attachments converted to attachments"})
	}
	if hasStubs {
		c.text = append(c.text, '}')
	}
	return nil
}

// isNodeBuffer reports whether v is the JSON of a Node.js Buffer, {"type":"Buffer","data":[104]},
// which is how a dump of PouchDB holds attachments.
func isNodeBuffer(v jsondoc.Value) bool {
	return stringField(v, "type") == "Buffer" && hasKind(v, "data", jsondoc.Array)
}

// decodeAttachment decodes a Base64 string or a Node.js Buffer.
func decodeAttachment(data jsondoc.Value) (content []byte, err error) {
	if !isNodeBuffer(data) {
		return base64.StdEncoding.AppendDecode(nil, data.Bytes(nil))
	}
	list, _ := data.Field("data")
	err = json.Unmarshal(list.Raw(), &content)
	return content, err
}

// IsCouch reports whether the first values of a file are CouchDB documents or rows. Every document
// must have an _id and a revision such as 1-967a00df…. Rows whose document is null, because it was
// deleted, are ignored.
func IsCouch(sample []jsondoc.Value) bool {
	for i, v := range sample {
		if i > 0 && isEndOfChanges(v) {
			continue
		}
		if doc, ok := v.Field("doc"); ok && isCouchRow(v) {
			v = doc
		}
		number, hash, _ := strings.Cut(stringField(v, "_rev"), "-")
		if digits, rest := cutDigits(number); !v.IsNull() &&
			(digits == "" || rest != "" || !isHex(hash) || !hasKind(v, "_id", jsondoc.String)) {
			return false
		}
	}
	return len(sample) > 0
}
