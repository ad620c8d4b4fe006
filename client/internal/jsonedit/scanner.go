package jsonedit

import (
	"bytes"
	"encoding/json"
	"errors"
)

var errMalformed = errors.New("malformed JSON")

// Scanner finds the members of objects without decoding or copying them, many times faster than encoding/json. It follows strings and brackets only,
// so it accepts some texts that are not JSON. Its first error sticks.
type Scanner struct {
	text []byte
	off  int
	err  error
}

// Scan starts at the beginning of text.
func Scan(text []byte) Scanner { return Scanner{text: text} }

// Err is the first error.
func (s *Scanner) Err() error { return s.err }

// Off is how many bytes have been read.
func (s *Scanner) Off() int { return s.off }

// Enter steps into the object that comes next.
func (s *Scanner) Enter() { s.expect('{') }

// Next reads the name of the next member, as it is written between its quotes. The caller then reads the value, with Value, Text or Enter.
// At the end of the object, and after an error, ok is false.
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

// Value returns the text of the value that comes next; nil after an error.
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

// Text decodes the value that comes next; it is empty if that is no string.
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

// peek skips white space and returns the next byte; 0 at the end, and after an error.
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

// skipString goes from behind an opening quote to behind the closing one.
func (s *Scanner) skipString() {
	for s.err == nil {
		i := bytes.IndexByte(s.text[s.off:], '"')
		if i < 0 {
			s.err = errMalformed
			return
		}
		s.off += i + 1
		backslashes := 0
		for s.text[s.off-2-backslashes] == '\\' { // the opening quote ends this at the latest
			backslashes++
		}
		if backslashes%2 == 0 {
			return
		}
	}
}

// skipNested goes from an opening bracket to behind the one that closes it.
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
