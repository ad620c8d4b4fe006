// Package jsonstream reads a large array in a JSON response one element at a time.
package jsonstream

import (
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
)

// ForEachInProperty reads a JSON object from r, and calls fn for each element of the array in the
// named property. It returns the object without that property, or the first error. The error for a
// truncated object wraps io.ErrUnexpectedEOF.
func ForEachInProperty(r io.Reader, property string, fn func(json.RawMessage) error) ([]byte, error) {
	dec := jsontext.NewDecoder(r, jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	if err := expectDelim(dec, jsontext.BeginObject); err != nil {
		return nil, err
	}
	others := map[string]json.RawMessage{}
	for dec.PeekKind() != '}' {
		token, err := dec.ReadToken()
		if err != nil {
			return nil, err
		}
		if name := token.String(); name == property {
			err = forEachElement(dec, fn)
		} else {
			others[name], err = readValue(dec)
		}
		if err != nil {
			return nil, err
		}
	}
	return json.Marshal(others)
}

// forEachElement reads a JSON array from dec, and calls fn for each element.
func forEachElement(dec *jsontext.Decoder, fn func(json.RawMessage) error) error {
	if err := expectDelim(dec, jsontext.BeginArray); err != nil {
		return err
	}
	for dec.PeekKind() != ']' {
		text, err := readValue(dec)
		if err != nil {
			return err
		}
		if err := fn(text); err != nil {
			return err
		}
	}
	return expectDelim(dec, jsontext.EndArray)
}

// readValue returns a copy of the next value, because dec reuses its buffer.
func readValue(dec *jsontext.Decoder) (json.RawMessage, error) {
	text, err := dec.ReadValue()
	return text.Clone(), err
}

func expectDelim(dec *jsontext.Decoder, want jsontext.Token) error {
	got, err := dec.ReadToken()
	if err != nil {
		return UnexpectedEOF(err)
	}
	if got.Kind() != want.Kind() {
		return fmt.Errorf("expected %v, got %v", want, got)
	}
	return nil
}

// UnexpectedEOF converts io.EOF, which here means a truncated response, to io.ErrUnexpectedEOF.
func UnexpectedEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}
