package version

import (
	"bytes"
	"context"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/validation"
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

// Input is a document as a caller passed it to the store.
type Input struct {
	Data       jsondoc.Doc // may be nil if NeedsBody is false
	Compressed []byte      // nil, or the stored form of Data
	NeedsStrip bool        // the metadata is empty, or has properties that are not stored
	Dates      Dates
	// ArchiveAtErr is set if @archive-at is not a date; see docpolicy.Config.HasArchival.
	ArchiveAtErr error

	meta                jsondoc.Value // null if the document has no metadata
	collection          []byte        // points into Data; nil if the document names no collection
	hasArchivedProperty bool
}

// emptyCollectionName is docrow.EmptyCollection as bytes, allocated once.
var emptyCollectionName = []byte(docrow.EmptyCollection)

// CollectionName returns the document's collection, in the casing of the input.
func (d *Input) CollectionName() []byte {
	if d.collection == nil {
		return emptyCollectionName
	}
	return d.collection
}

// ParseInput validates a document and extracts the metadata that the store needs. The error is an
// *InvalidDocumentError; id is used only in the error.
func ParseInput(id string, data jsondoc.Doc) (Input, error) {
	input := Input{Data: data}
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
	input.meta, input.NeedsStrip = meta, meta.Len() == 0
	for i := range meta.Len() {
		name, value := meta.Entry(i)
		raw := name.Raw()
		if raw[1] != '@' { // raw[1] always exists, because even an empty name has a closing quote
			continue
		}
		switch key := raw[1 : len(raw)-1]; {
		case isServerOwned(string(key)):
			input.NeedsStrip = true
		case string(key) == collectionProperty:
			if err := input.readCollection(id, value); err != nil {
				return input, err
			}
		case string(key) == ArchivedProperty:
			input.hasArchivedProperty = true
		case string(key) == ArchiveAtProperty:
			input.ArchiveAtErr = input.readDate(id, key, value)
		default:
			if err := input.readDate(id, key, value); err != nil {
				return input, err
			}
		}
	}
	return input, nil
}

// readCollection reads the collection from value. Null, the empty string and docrow.EmptyCollection all
// mean no collection and are not stored, so a document that is read and put back stays the same.
func (d *Input) readCollection(id string, value jsondoc.Value) error {
	if value.IsNull() {
		d.NeedsStrip = true
		return nil
	}
	if value.Kind() != jsondoc.String {
		return &InvalidDocumentError{ID: id, Reason: "@collection must be a string, not a JSON " + value.Kind().String()}
	}
	name := value.Bytes(nil)
	if len(name) == 0 || bytes.EqualFold(name, emptyCollectionName) {
		d.NeedsStrip = true
		return nil
	}
	d.collection = name
	return CheckCollectionName(id, name)
}

// CheckCollectionName rejects names that are too long for an index key, that are not UTF-8, or that
// contain control characters, which could terminate the name early in that key.
func CheckCollectionName(id string, name []byte) error {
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
func (d *Input) appendStripped(dst []byte, collection string) []byte {
	text := d.Data.Text()
	start, end := d.meta.Span()
	dst = memory.Append(memory.Grow(dst, len(text)), text[:start+1])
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
	return memory.Append(dst, text[end-1:])
}

// Validate returns an error unless the document satisfies schema, which may be nil. It checks the
// document only if verdict is nil, or comes from another schema.
func (d *Input) Validate(id string, schema *validation.Schema, verdict *validation.Verdict) (err error) {
	if schema == nil {
		return nil
	}
	if !verdict.IsFor(schema) {
		// The writer can neither be canceled nor wait for memory, so only the check's own limits apply.
		verdict, err = schema.Check(context.Background(), d.Data)
	}
	if err != nil || verdict.IsValid() {
		return err
	}
	return verdict.Err(id, string(d.CollectionName()))
}

// Stripper removes server-owned metadata from documents. The zero value is ready to use. A
// Stripper is not safe for concurrent use.
type Stripper struct {
	parser    jsondoc.Parser
	text, doc []byte
}

// Strip returns a newly allocated copy of doc without server-owned metadata. A document that the
// store would reject, or that is very large, is copied unchanged. An import calls it in
// advance, so that the writer need not strip while other writes wait.
func (s *Stripper) Strip(doc jsondoc.Doc) jsondoc.Doc {
	input, err := ParseInput("", doc)
	if err != nil || !input.NeedsStrip || len(doc) > bufferBytesMax {
		return memory.Append(nil, doc)
	}
	s.text = input.appendStripped(s.text[:0], string(input.CollectionName()))
	// Usually the metadata comes last and is not empty, and only that part must be parsed again.
	if start, end := input.meta.Span(); end == len(doc.Text())-1 && len(s.text) > start {
		if s.doc, err = s.parser.Append(s.doc[:0], s.text[start:len(s.text)-1]); err == nil {
			if stripped, ok := jsondoc.ReplaceLast(doc, s.doc); ok {
				return stripped
			}
		}
	}
	if s.doc, err = s.parser.Append(s.doc[:0], s.text); err != nil {
		return bytes.Clone(doc)
	}
	return bytes.Clone(s.doc)
}

// mustStrip reports whether StripInput changes the document.
func (d *Input) mustStrip(collection []byte) bool {
	return d.NeedsStrip || !bytes.Equal(collection, d.CollectionName())
}

// StripInput removes the metadata that is not stored from in.Data, and gives @collection the casing
// of collection. Usually neither is needed. Otherwise in.Data is valid until the next use of s.
func (s *Stripper) StripInput(in *Input, collection []byte) error {
	if !in.mustStrip(collection) {
		return nil
	}
	text := in.appendStripped(s.text[:0], string(collection))
	doc, err := s.parser.Append(s.doc[:0], text)
	if cap(text) <= bufferBytesMax && cap(doc) <= bufferBytesMax {
		s.text, s.doc = text, doc
	}
	in.Data, in.Compressed = doc, nil
	return err
}
