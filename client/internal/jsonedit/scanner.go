package jsonedit

import (
	"bytes"
	"encoding/json"
	"errors"
)

var errMalformed = errors.New("malformed JSON")

// A Scanner iterates over the members of JSON objects without decoding or copying them, which is
// many times faster than encoding/json. It tracks only strings and brackets, so it accepts some
// invalid JSON. Errors are sticky.
type Scanner struct {
	text []byte
	off  int
	err  error
}

// NewScanner returns a Scanner positioned at the start of text.
func NewScanner(text []byte) Scanner { return Scanner{text: text} }

// Err returns the first error that the scanner encountered.
func (s *Scanner) Err() error { return s.err }

// Offset returns the number of bytes consumed.
func (s *Scanner) Offset() int { return s.off }

// Enter consumes the opening brace of the next object.
func (s *Scanner) Enter() { s.expect('{') }

// Next returns the name of the next member, without its quotes and with escapes left as they are.
// The caller must then consume the value with Value, Text or Enter. At the end of the object, and
// after an error, ok is false.
func (s *Scanner) Next() (name []byte, ok bool) {
	switch s.peek() {
	case '}':
		s.off++
		return nil, false
	case ',':
		s.off++
	}
	s.expect('"')
	begin := s.off
	s.skipString()
	end := s.off - 1
	if s.expect(':'); s.err != nil {
		return nil, false
	}
	return s.text[begin:end], true
}

// Value consumes the next value and returns its raw text, or nil after an error.
func (s *Scanner) Value() []byte {
	first := s.peek()
	begin := s.off
	switch first {
	case '"':
		s.off++
		s.skipString()
	case '{', '[':
		s.skipNested()
	default:
		for s.off < len(s.text) && s.text[s.off] > ' ' && s.text[s.off] != ',' && s.text[s.off] != '}' && s.text[s.off] != ']' {
			s.off++
		}
	}
	if s.err != nil || s.off == begin {
		s.err = errMalformed
		return nil
	}
	return s.text[begin:s.off:s.off]
}

// Text consumes the next value and decodes it as a string. It returns "" if the value is not a
// string.
func (s *Scanner) Text() string {
	value := s.Value()
	if len(value) == 0 || value[0] != '"' {
		return ""
	}
	if bytes.IndexByte(value, '\\') < 0 {
		return string(value[1 : len(value)-1])
	}
	var text string
	if json.Unmarshal(value, &text) != nil {
		s.err = errMalformed
	}
	return text
}

// peek skips white space and returns the next byte. It returns 0 at the end of the text and after
// an error.
func (s *Scanner) peek() byte {
	for ; s.err == nil && s.off < len(s.text); s.off++ {
		if c := s.text[s.off]; c > ' ' {
			return c
		}
	}
	return 0
}

func (s *Scanner) expect(c byte) {
	if s.peek() != c {
		s.err = errMalformed
		return
	}
	s.off++
}

// skipString advances from just after an opening quote to just after the closing quote, which is
// the first quote that follows an even number of backslashes.
func (s *Scanner) skipString() {
	for s.err == nil {
		i := bytes.IndexByte(s.text[s.off:], '"')
		if i < 0 {
			s.err = errMalformed
			return
		}
		s.off += i + 1
		backslashes := 0
		for s.text[s.off-2-backslashes] == '\\' { // stops at the opening quote at the latest
			backslashes++
		}
		if backslashes%2 == 0 {
			return
		}
	}
}

// skipNested advances from an opening bracket to just after the matching closing bracket.
func (s *Scanner) skipNested() {
	for depth := 0; s.err == nil && s.off < len(s.text); {
		c := s.text[s.off]
		s.off++
		switch c {
		case '"':
			s.skipString()
		case '{', '[':
			depth++
		case '}', ']':
			if depth--; depth == 0 {
				return
			}
		}
	}
	s.err = errMalformed
}
