package config

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// readSettingsFile reads the file at path, which holds a JSON object with dotted keys, nested
// objects, or both.
func readSettingsFile(path string, readFile func(string) ([]byte, error)) ([]rawSetting, error) {
	text, err := readFile(path)
	if err != nil {
		return nil, &FileError{Path: path, Cause: err}
	}
	if len(text) > fileBytesMax {
		return nil, &FileError{
			Path: path, Cause: fmt.Errorf("has %d bytes, more than %d: is this the right file?", len(text), fileBytesMax),
		}
	}
	list, offset, err := decodeSettings(text, Origin{Source: File, Name: path})
	if err != nil {
		return nil, &FileError{Path: path, Offset: offset, Cause: err}
	}
	return list, nil
}

var trailingComma = regexp.MustCompile(`^\s*,\s*[}\]]`)

// decodeSettings returns the settings in text, in order of appearance. On error, offset is the byte
// offset of the error, but at least 1, because FileError uses 0 for a file that could not be read.
func decodeSettings(text []byte, origin Origin) (list []rawSetting, offset int64, err error) {
	text = bytes.TrimPrefix(text, []byte("\uFEFF")) // some editors start every file with a byte order mark
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.UseNumber()
	d := fileDecoder{dec: dec, origin: origin, seen: map[string]bool{}}
	if err := d.decodeFile(); err != nil {
		offset = dec.InputOffset()
		if comma := trailingComma.Find(text[offset:]); comma != nil && errors.As(err, new(*json.SyntaxError)) {
			return nil, offset + int64(bytes.IndexByte(comma, ',')) + 1, errors.New("remove the comma after the last value")
		}
		return nil, max(offset, 1), err
	}
	return d.list, 0, nil
}

// fileDecoder decodes a settings file token by token, in order to detect duplicate keys and
// preserve their order.
type fileDecoder struct {
	dec    *json.Decoder
	origin Origin
	seen   map[string]bool // lower-case keys
	list   []rawSetting
}

func (d *fileDecoder) decodeFile() error {
	token, err := d.nextToken()
	if err != nil {
		return err
	}
	if token != json.Delim('{') {
		return errors.New("expected a JSON object")
	}
	if err := d.decodeObject("", 1); err != nil {
		return err
	}
	if _, err := d.dec.Token(); !errors.Is(err, io.EOF) {
		return errors.New("unexpected text after the object")
	}
	return nil
}

// decodeObject reads the properties of an object whose opening brace has been consumed. The prefix
// is empty or ends with a dot.
func (d *fileDecoder) decodeObject(prefix string, depth int) error {
	if depth > nestingMax {
		return fmt.Errorf("objects are nested more than %d deep", nestingMax)
	}
	for {
		token, err := d.nextToken()
		if err != nil {
			return err
		}
		if token == json.Delim('}') {
			return nil
		}
		name, ok := token.(string)
		if !ok || name == "" {
			return errors.New("expected the name of a setting")
		}
		if err := d.decodeProperty(prefix+name, depth); err != nil {
			return err
		}
	}
}

func (d *fileDecoder) decodeProperty(key string, depth int) error {
	token, err := d.nextToken()
	if err != nil {
		return err
	}
	switch token {
	case json.Delim('{'):
		return d.decodeObject(key+".", depth+1)
	case json.Delim('['):
		text, err := d.decodeArray()
		if err != nil {
			return fmt.Errorf("setting %s: %w", key, err)
		}
		return d.add(key, text)
	default:
		return d.add(key, scalarText(token))
	}
}

// decodeArray reads an array of scalars, and joins them with ";".
func (d *fileDecoder) decodeArray() (string, error) {
	var parts []string
	for {
		token, err := d.nextToken()
		if err != nil {
			return "", err
		}
		switch token {
		case json.Delim(']'):
			return strings.Join(parts, ";"), nil
		case json.Delim('{'), json.Delim('['):
			return "", errors.New("expected a list of plain values")
		}
		parts = append(parts, scalarText(token))
	}
}

func (d *fileDecoder) add(key, text string) error {
	lower := unicode15.ToLower(key)
	if d.seen[lower] {
		return fmt.Errorf("setting %s is listed twice", key)
	}
	d.seen[lower] = true
	d.list = append(d.list, rawSetting{key: key, text: text, origin: d.origin})
	return nil
}

func (d *fileDecoder) nextToken() (json.Token, error) {
	token, err := d.dec.Token()
	if errors.Is(err, io.EOF) {
		return nil, io.ErrUnexpectedEOF
	}
	return token, err
}

// scalarText returns a JSON scalar as it would be written on the command line. For null it returns
// "", which means unset.
func scalarText(token json.Token) string {
	switch v := token.(type) {
	case string:
		return v
	case json.Number:
		return v.String()
	case bool:
		if v {
			return "true"
		}
		return "false"
	}
	return ""
}
