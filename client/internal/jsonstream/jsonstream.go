// Package jsonstream reads a large array in a JSON response one element at a time.
package jsonstream

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// ForEachInProperty reads a JSON object from dec, and calls fn for each element of the array in the
// named property. It returns the object without that property, or the first error.
func ForEachInProperty(dec *json.Decoder, property string, fn func(json.RawMessage) error) ([]byte, error) {
	if err := expectDelim(dec, json.Delim('{')); err != nil {
		return nil, err
	}
	others := map[string]json.RawMessage{}
	for dec.More() {
		name, err := dec.Token()
		if err != nil {
			return nil, err
		}
		if name != property {
			var skipped json.RawMessage
			if err := dec.Decode(&skipped); err != nil {
				return nil, UnexpectedEOF(err)
			}
			others[fmt.Sprint(name)] = skipped
			continue
		}
		if err := forEachElement(dec, fn); err != nil {
			return nil, err
		}
	}
	if err := expectDelim(dec, json.Delim('}')); err != nil {
		return nil, err
	}
	return json.Marshal(others)
}

// forEachElement reads a JSON array from dec, and calls fn for each element.
func forEachElement(dec *json.Decoder, fn func(json.RawMessage) error) error {
	if err := expectDelim(dec, json.Delim('[')); err != nil {
		return err
	}
	for dec.More() {
		var text json.RawMessage
		if err := dec.Decode(&text); err != nil {
			return UnexpectedEOF(err)
		}
		if err := fn(text); err != nil {
			return err
		}
	}
	return expectDelim(dec, json.Delim(']'))
}

func expectDelim(dec *json.Decoder, want json.Delim) error {
	got, err := dec.Token()
	if err != nil {
		return UnexpectedEOF(err)
	}
	if got != want {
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
