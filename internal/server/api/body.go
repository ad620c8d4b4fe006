package api

import (
	"errors"
	"io"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// readBody returns the whole body, uncompressed and of bodyBytesMax at most.
func (r *request) readBody() ([]byte, error) { return r.readBodyInto(nil) }

// parseBody gives parse the whole body. The text is gone when parse returns.
func (r *request) parseBody(parse func(text []byte) error) error {
	buf := takeBody()
	err := r.parseBodyIn(buf, parse)
	giveBody(buf, *buf)
	return err
}

// parseBodyIn is parseBody with the text in buf, which grows if it must and never shrinks: long answers need its room after short requests.
func (r *request) parseBodyIn(buf *[]byte, parse func(text []byte) error) error {
	text, err := r.readBodyInto(*buf)
	if err == nil {
		err = r.makeRoom(len(text))
	}
	if err == nil {
		err = parse(text)
	}
	if cap(text) > cap(*buf) {
		*buf = text
	}
	return err
}

// readBodyInto is readBody with memory that is used if it is large enough.
func (r *request) readBodyInto(room []byte) ([]byte, error) {
	text, err := r.receiveBody(room)
	if err == nil {
		r.auditBody(text)
	}
	return text, err
}

func (r *request) receiveBody(room []byte) ([]byte, error) {
	if r.content == nil || r.length == 0 {
		return nil, nil
	}
	r.sender = r.patiently(r.content)
	body, packed, err := r.plainBody(&r.sender)
	if err != nil {
		return nil, err
	}
	defer r.sender.done()
	if packed || r.length < 0 {
		return r.readAll(body, room)
	}
	if most := r.bodyBytesMax(); r.length > most {
		return nil, &bodyTooLargeError{bytes: r.length, most: most}
	}
	return r.readSized(body, room)
}

// stream returns the body to be read as it comes, without a bound.
func (r *request) stream() (io.Reader, error) {
	if r.content == nil {
		return strings.NewReader(""), nil
	}
	body, _, err := r.plainBody(r.content)
	return sentReader{body}, err
}

// sentReader reads what a client sends: where that fails it is a *bodyReadError, not to be taken for a failure of the server.
type sentReader struct{ io.Reader }

func (s sentReader) Read(p []byte) (int, error) {
	n, err := s.Reader.Read(p)
	if err != nil && err != io.EOF { // a wrapped one is a failure of something else
		err = &bodyReadError{cause: err}
	}
	return n, err
}

// readSized reads a body of announced length. Who announces much gets the memory as the bytes come: at most eight times of what
// came already, so that copying costs little and lying gains little.
func (r *request) readSized(in io.Reader, room []byte) ([]byte, error) {
	length := int(r.length)
	b := room[:0:min(length, cap(room))]
	if cap(b) < min(length, bodyBytesAhead) {
		b = make([]byte, 0, min(length, bodyBytesAhead))
	}
	for {
		n, err := io.ReadFull(in, b[len(b):cap(b)])
		b = b[:len(b)+n]
		if errors.Is(err, io.EOF) { // between two steps
			err = io.ErrUnexpectedEOF
		}
		if err != nil {
			return nil, &bodyReadError{cause: err}
		}
		if len(b) == length {
			return b, nil
		}
		if b, err = r.grow(b, min(length, 8*len(b))); err != nil {
			return nil, err
		}
	}
}

// readAll reads in, a body or a part of one, to its end.
func (r *request) readAll(in io.Reader, room []byte) ([]byte, error) {
	b, most := room[:0], r.bodyBytesMax()
	if cap(b) < bodyBytesUnknown {
		b = make([]byte, 0, bodyBytesUnknown)
	}
	for {
		n, err := in.Read(b[len(b):cap(b)])
		b = b[:len(b)+n]
		switch {
		case int64(len(b)) > most:
			return nil, &bodyTooLargeError{bytes: int64(len(b)), most: most}
		case errors.Is(err, io.EOF):
			return b, nil
		case err != nil:
			return nil, &bodyReadError{cause: err}
		case len(b) == cap(b):
			if b, err = r.grow(b, 2*len(b)); err != nil {
				return nil, err
			}
		}
	}
}

// grow returns b in memory of size bytes, when the bodies of all requests leave room for it.
func (r *request) grow(b []byte, size int) ([]byte, error) {
	if err := r.holdText(int64(size)); err != nil {
		return nil, err
	}
	return append(make([]byte, 0, size), b...), nil
}

// readObject reads the body as a JSON object.
func (r *request) readObject() (v jsondoc.Value, err error) {
	err = r.parseBody(func(text []byte) (err error) {
		v, err = parseObject(text)
		return err
	})
	return v, err
}

func parseObject(text []byte) (jsondoc.Value, error) {
	doc, err := jsondoc.Parse(text)
	if err != nil {
		return jsondoc.Value{}, err
	}
	return objectOf(doc)
}

// objectOf returns the object that the body is.
func objectOf(doc jsondoc.Doc) (jsondoc.Value, error) {
	root := doc.Root()
	if root.Kind() != jsondoc.Object {
		return jsondoc.Value{}, &invalidError{what: "the request body", json: clip(string(doc.Text())), want: "a JSON object"}
	}
	return root, nil
}

// Members of a body. One that is absent or null is as if it had not been sent; one of another kind than asked for is an
// error, because taking it for absent would do something else than the caller meant.

// stringMember reads a text; "" when it was not sent.
func stringMember(v jsondoc.Value, name string) (string, error) {
	text, _, err := givenString(v, name)
	return text, err
}

// givenString is stringMember that tells absent from empty.
func givenString(v jsondoc.Value, name string) (text string, given bool, err error) {
	f, ok := v.Field(name)
	switch {
	case !ok || f.Kind() == jsondoc.Null:
		return "", false, nil
	case f.Kind() != jsondoc.String:
		return "", false, memberError(name, f, "a string or null")
	}
	return f.Str(), true, nil
}

// boolMember reads true or false; false when it was not sent.
func boolMember(v jsondoc.Value, name string) (bool, error) {
	f, ok := v.Field(name)
	if !ok || f.Kind() == jsondoc.Null {
		return false, nil
	}
	value, ok := f.Bool()
	if !ok {
		return false, memberError(name, f, "true or false")
	}
	return value, nil
}

// arrayMember reads an array, which must have been sent; what says of what.
func arrayMember(v jsondoc.Value, name, what string) (jsondoc.Value, error) {
	f, ok := v.Field(name)
	if !ok || f.Kind() == jsondoc.Null {
		return f, &invalidError{what: "property " + name, want: "an array of " + what}
	}
	if f.Kind() != jsondoc.Array {
		return f, memberError(name, f, "an array of "+what)
	}
	return f, nil
}

// wholeMember reads a whole number from 0 up; fallback when it was not sent.
func wholeMember(v jsondoc.Value, name string, fallback int) (int, error) {
	f, ok := v.Field(name)
	if !ok || f.Kind() == jsondoc.Null {
		return fallback, nil
	}
	n, ok := f.Int64()
	if !ok || n < 0 {
		return 0, memberError(name, f, "a non-negative integer")
	}
	return int(min(n, maxInt)), nil
}

// memberError says that a member is of the wrong kind or value.
func memberError(name string, f jsondoc.Value, want string) error {
	return &invalidError{what: "property " + name, json: clip(string(f.Raw())), want: want}
}

// clip shortens a text for an error message, between characters.
func clip(s string) string {
	const clipBytes = 60
	if len(s) <= clipBytes {
		return s
	}
	return strings.ToValidUTF8(s[:clipBytes], "") + "…"
}
