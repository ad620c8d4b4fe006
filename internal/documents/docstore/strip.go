package docstore

import (
	"bytes"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
)

const (
	metadataProperty   = docrow.MetadataName
	collectionProperty = docrow.CollectionName
)

// isServerOwned reports whether a metadata property is written by the server. Values that clients
// send for it are discarded.
func isServerOwned(name string) bool {
	switch name {
	case "@id", "@change-vector", "@last-modified", "@flags", "@attachments", "@counters", "@timeseries",
		"@index-score", "@spatial", "@projection", "@conflict", "@counters-snapshot", "@timeseries-snapshot":
		return true
	}
	return false
}

// inputDocument is a document as the caller passed it to the store.
type inputDocument struct {
	data       jsondoc.Doc   // nil while Put.Body is not decompressed
	compressed []byte        // see Put.Compressed; must be cleared when data is replaced
	meta       jsondoc.Value // null if the document has no metadata
	collection []byte        // points into data; nil if the document names no collection
	needsStrip bool          // meta is empty, or has properties that are not stored
	dates      dates         // the schedule times in meta

	hasArchivedProperty bool
	archiveAtErr        error // set if @archive-at is not a date; see Store.SetHasArchival
}

// emptyCollectionName is EmptyCollection as bytes, allocated once.
var emptyCollectionName = []byte(EmptyCollection)

// collectionName returns the document's collection, in the casing of the input.
func (d *inputDocument) collectionName() []byte {
	if d.collection == nil {
		return emptyCollectionName
	}
	return d.collection
}

// parseInput validates a document and extracts the metadata that the store needs. The error is an
// *InvalidDocumentError; id is used only in the error.
func parseInput(id string, data jsondoc.Doc) (inputDocument, error) {
	input := inputDocument{data: data}
	root := data.Root()
	if root.Kind() != jsondoc.Object {
		return input, &InvalidDocumentError{ID: id, Reason: "a document must be a JSON object, not a JSON " + root.Kind().String()}
	}
	meta, ok := root.Field(metadataProperty)
	if !ok {
		return input, nil
	}
	if meta.Kind() != jsondoc.Object {
		return input, &InvalidDocumentError{ID: id, Reason: "@metadata must be an object, not a JSON " + meta.Kind().String()}
	}
	input.meta, input.needsStrip = meta, meta.Len() == 0
	for i := range meta.Len() {
		name, value := meta.Entry(i)
		raw := name.Raw()
		if raw[1] != '@' { // raw[1] always exists, because even an empty name has a closing quote
			continue
		}
		switch key := raw[1 : len(raw)-1]; {
		case isServerOwned(string(key)):
			input.needsStrip = true
		case string(key) == collectionProperty:
			if err := input.readCollection(id, value); err != nil {
				return input, err
			}
		case string(key) == archivedProperty:
			input.hasArchivedProperty = true
		case string(key) == archiveAtProperty:
			input.archiveAtErr = input.readDate(id, key, value)
		default:
			if err := input.readDate(id, key, value); err != nil {
				return input, err
			}
		}
	}
	return input, nil
}

// readCollection reads the collection from value. Null, the empty string and EmptyCollection all
// mean no collection and are not stored, so a document that is read and put back stays the same.
func (d *inputDocument) readCollection(id string, value jsondoc.Value) error {
	if value.IsNull() {
		d.needsStrip = true
		return nil
	}
	if value.Kind() != jsondoc.String {
		return &InvalidDocumentError{ID: id, Reason: "@collection must be a string, not a JSON " + value.Kind().String()}
	}
	name := value.Bytes(nil)
	if len(name) == 0 || bytes.EqualFold(name, emptyCollectionName) {
		d.needsStrip = true
		return nil
	}
	d.collection = name
	return checkCollectionName(id, name)
}

// checkCollectionName rejects names that are too long for an index key, that are not UTF-8, or that
// contain control characters, which could terminate the name early in that key.
func checkCollectionName(id string, name []byte) error {
	if len(name) > CollectionBytesMax {
		return &InvalidDocumentError{ID: id, Reason: "the name in @collection is longer than 512 bytes", TooLong: true}
	}
	for _, c := range name {
		if c < ' ' || c == 0x7f {
			return &InvalidDocumentError{ID: id, Reason: "the name in @collection has a control character"}
		}
	}
	if !utf8.Valid(name) {
		return &InvalidDocumentError{ID: id, Reason: "the name in @collection has an unpaired surrogate"}
	}
	return nil
}

// appendStripped appends the JSON text to store: the document without server-owned metadata, and
// with collection as its @collection. Metadata that is empty after stripping is omitted if it is
// the last property, because the server adds missing metadata in that place on output.
func (d *inputDocument) appendStripped(dst []byte, collection string) []byte {
	text := d.data.Text()
	start, end := d.meta.Span()
	dst = append(dst, text[:start+1]...)
	noneWritten := true
	for i := range d.meta.Len() {
		key, value := d.meta.Entry(i)
		raw := key.Raw()
		isCollection := string(raw) == `"`+collectionProperty+`"`
		if isServerOwned(string(raw[1:len(raw)-1])) || isCollection && d.collection == nil {
			continue
		}
		if !noneWritten {
			dst = append(dst, ',')
		}
		noneWritten = false
		dst = append(append(dst, raw...), ':')
		if isCollection {
			dst = jsondoc.AppendString(dst, collection)
		} else {
			dst = append(dst, value.Raw()...)
		}
	}
	if noneWritten && end == len(text)-1 {
		dst = bytes.TrimSuffix(dst[:len(dst)-len(`"@metadata":{`)], []byte{','})
		return append(dst, '}')
	}
	return append(dst, text[end-1:]...)
}
