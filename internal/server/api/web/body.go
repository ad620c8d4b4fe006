package web

import (
	"encoding/json"
	"io"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/bufpool"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/database"
)

// ReadBody returns the whole body, decompressed. A body larger than r.BodyBytesMax() is an error.
func (r *Request) ReadBody() ([]byte, error) { return r.readBodyInto(DefinitionBody, nil) }

// ParseBody calls parse with the whole body. The text is valid only until parse returns.
func (r *Request) ParseBody(kind BodyKind, parse func(text []byte) error) error {
	buf := GetBuffer()
	err := r.parseBodyWithBuffer(kind, buf, parse)
	PutBuffer(buf, *buf)
	return err
}

// parseBodyWithBuffer is like ParseBody, but reads the body into buf. The buffer grows up to
// PooledBytesMax and never shrinks, because large responses reuse its capacity after small requests.
func (r *Request) parseBodyWithBuffer(kind BodyKind, buf *[]byte, parse func(text []byte) error) error {
	text, err := r.readBodyInto(kind, *buf)
	if err == nil {
		err = parse(text)
	}
	switch size := int64(len(text)); {
	case cap(text) > PooledBytesMax:
		bufpool.Put(text)
		memory.CollectBefore(size + database.CommitBytes(size))
	case cap(text) > cap(*buf):
		*buf = text
	}
	return err
}

// readBodyInto is like receiveBody, but also adds the body to the audit entry.
func (r *Request) readBodyInto(kind BodyKind, buf []byte) ([]byte, error) {
	text, err := r.receiveBody(kind, buf)
	if err == nil {
		r.AuditBody(text)
	}
	return text, err
}

// BodyStream returns a reader of the decompressed body. The reader has no size limit and no idle
// timeout.
func (r *Request) BodyStream() (io.Reader, error) {
	if r.Body == nil {
		return strings.NewReader(""), nil
	}
	body, _, err := r.decompressBody(r.Body)
	return ClientReader{body}, err
}

// ClientReader reads data that a client sends. It reports a failed read as a *BodyReadError, so
// that it is not taken for a failure of the server. The error of a size limit is left unchanged.
type ClientReader struct{ io.Reader }

func (r ClientReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	// errors.Is is not used, because a wrapped io.EOF reports a failure, not the end of the data.
	if err != nil && err != io.EOF && fault.Of(err) != fault.TooLarge && !memory.IsBusy(err) {
		err = &BodyReadError{Cause: err}
	}
	return n, err
}

// ReadObject reads the body as a JSON object.
func (r *Request) ReadObject() (v jsondoc.Value, err error) {
	err = r.ParseBody(ObjectBody, func(text []byte) (err error) {
		v, err = ParseObject(text)
		return err
	})
	return v, err
}

// ParseObject parses text, a request body, as a JSON object.
func ParseObject(text []byte) (jsondoc.Value, error) {
	doc, err := jsondoc.Parse(text)
	if err != nil {
		return jsondoc.Value{}, err
	}
	return RootObject(doc)
}

// RootObject returns the root of doc, which must be an object.
func RootObject(doc jsondoc.Doc) (jsondoc.Value, error) {
	root := doc.Root()
	if root.Kind() != jsondoc.Object {
		return jsondoc.Value{}, &InvalidError{What: "the request body", JSON: Truncate(string(doc.Text())), Want: "a JSON object"}
	}
	return root, nil
}

// The following functions read the fields of a request body. A field that is null is treated as
// absent. A field of the wrong type is an error, because ignoring it would do something that the
// client did not intend.

// StringField returns a string field of v, or "" if it is absent.
func StringField(v jsondoc.Value, name string) (string, error) {
	text, _, err := LookupStringField(v, name)
	return text, err
}

// LookupStringField is like StringField, but also reports whether the field was sent.
func LookupStringField(v jsondoc.Value, name string) (text string, present bool, err error) {
	f, ok := v.Field(name)
	switch {
	case !ok || f.Kind() == jsondoc.Null:
		return "", false, nil
	case f.Kind() != jsondoc.String:
		return "", false, FieldError(name, f, "a string or null")
	}
	return f.Str(), true, nil
}

// BoolField returns a boolean field of v, or false if it is absent.
func BoolField(v jsondoc.Value, name string) (bool, error) {
	f, ok := v.Field(name)
	if !ok || f.Kind() == jsondoc.Null {
		return false, nil
	}
	value, ok := f.Bool()
	if !ok {
		return false, FieldError(name, f, "true or false")
	}
	return value, nil
}

// ArrayField returns a required array field of v. Its error says "expected an array of <elemDesc>".
func ArrayField(v jsondoc.Value, name, elemDesc string) (jsondoc.Value, error) {
	f, ok := v.Field(name)
	if !ok || f.Kind() == jsondoc.Null {
		return f, &InvalidError{What: "property " + name, Want: "an array of " + elemDesc}
	}
	if f.Kind() != jsondoc.Array {
		return f, FieldError(name, f, "an array of "+elemDesc)
	}
	return f, nil
}

// IntField returns a non-negative integer field of v, or fallback if it is absent.
func IntField(v jsondoc.Value, name string, fallback int) (int, error) {
	f, ok := v.Field(name)
	if !ok || f.Kind() == jsondoc.Null {
		return fallback, nil
	}
	n, ok := f.Int64()
	if !ok || n < 0 {
		return 0, FieldError(name, f, "a non-negative integer")
	}
	return int(min(n, MaxInt)), nil
}

// FieldError returns the error for a field whose type or value is wrong.
func FieldError(name string, f jsondoc.Value, want string) error {
	return &InvalidError{What: "property " + name, JSON: Truncate(string(f.Raw())), Want: want}
}

// Truncate shortens s for an error message, at a character boundary.
func Truncate(s string) string {
	const maxBytes = 60
	if len(s) <= maxBytes {
		return s
	}
	return strings.ToValidUTF8(s[:maxBytes], "") + "…"
}

// WrapFormError returns the error for a failure to read a multipart body. partDesc describes where
// in the body the failure occurred, for the error message.
func WrapFormError(partDesc string, err error) error {
	if IsError[*BodyReadError](err) || IsError[*UnsupportedError](err) || memory.IsRefusal(err) {
		return err // the form is not at fault
	}
	return InvalidForm("%s: %v", partDesc, err)
}

// ReadRawObject returns the text of the body, which must be a JSON object or empty.
func (r *Request) ReadRawObject() (json.RawMessage, error) {
	text, err := r.ReadBody()
	if err != nil || len(text) == 0 {
		return nil, err
	}
	doc, err := jsondoc.Parse(text)
	if err != nil {
		return nil, err
	}
	if doc.Root().Kind() != jsondoc.Object {
		return nil, &InvalidError{What: "the request body", JSON: Truncate(string(doc.Text())), Want: "a JSON object"}
	}
	return json.RawMessage(doc.Text()), nil
}

// DecodeBody unmarshals the JSON body into dst. On failure, it returns an *InvalidError that quotes
// the start of the body. want describes the expected body.
func (r *Request) DecodeBody(dst any, want string) error {
	text, err := r.ReadBody()
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, dst); err != nil {
		return &InvalidError{What: "the request body", JSON: Truncate(string(text)), Want: want}
	}
	return nil
}

// OptionalArrayField returns an array field of v, or the zero Value, which has no items, if the
// field is absent.
func OptionalArrayField(v jsondoc.Value, name string) (jsondoc.Value, error) {
	f, ok := v.Field(name)
	if !ok || f.Kind() == jsondoc.Null {
		return jsondoc.Value{}, nil
	}
	if f.Kind() != jsondoc.Array {
		return f, FieldError(name, f, "an array")
	}
	return f, nil
}

// StringsField returns a field of v that is an array of non-empty strings, or nil if the field is
// absent.
func StringsField(v jsondoc.Value, name string) ([]string, error) {
	list, err := OptionalArrayField(v, name)
	if err != nil {
		return nil, err
	}
	// Growing a large slice cannot be preempted, and so delays all requests if a collection starts.
	texts := slices.Grow([]string(nil), list.Len())
	for item := range list.Items() {
		if item.Kind() != jsondoc.String || item.Str() == "" {
			return nil, &InvalidError{What: "an entry of " + name, JSON: Truncate(string(item.Raw())), Want: "a non-empty string"}
		}
		texts = append(texts, item.Str())
	}
	return texts, nil
}
