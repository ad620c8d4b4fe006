package bulkinsert

import (
	"encoding/binary"
	"math/bits"
)

// scan finds the end of a JSON object. It goes on where it stopped when more of the text is there, so that each byte is looked at once.
type scan struct {
	i       int  // the next byte to look at
	depth   int  // brackets that are open
	quoted  bool // a string is open
	escaped bool // and the last byte began an escape in it
}

// end returns the length of the object at the beginning of text; 0 when text ends before it does.
func (s *scan) end(text []byte) int {
	for s.i < len(text) {
		if !s.escaped && s.words(text) {
			return s.i
		}
		for stop := min(s.i+8, len(text)); s.i < stop; {
			if s.i++; s.take(text[s.i-1]) {
				return s.i
			}
		}
	}
	return 0
}

// take takes in one byte, and says whether the object ends with it.
func (s *scan) take(c byte) bool {
	switch {
	case s.escaped:
		s.escaped = false
	case c == '"':
		s.quoted = !s.quoted
	case s.quoted:
		s.escaped = c == '\\'
	case c == '{' || c == '[':
		s.depth++
	case c == '}' || c == ']':
		s.depth--
		return s.depth == 0
	}
	return false
}

// ones has the lowest bit of each byte.
const ones = 0x0101_0101_0101_0101

// words is take for eight bytes at a time, up to a backslash. A byte lies in a string if an odd number of quotes has come (Langdale and Lemire, "Parsing Gigabytes of JSON
// per Second", 2019), and a multiplication counts them for all eight.
func (s *scan) words(text []byte) (ended bool) {
	i, before := s.i, uint64(0) // before is ones in a string
	if s.quoted {
		before = ones
	}
	for ; i+8 <= len(text); i += 8 {
		word := binary.LittleEndian.Uint64(text[i:])
		if bytesOf(word, '\\') != 0 {
			break
		}
		inside := bytesOf(word, '"')*ones&ones ^ before
		word |= ('{' - '[') * ones // both kinds of brackets are braces now
		opening := bytesOf(word, '{')
		for brackets := (opening | bytesOf(word, '}')) &^ inside; brackets != 0; brackets &= brackets - 1 {
			if brackets&-brackets&opening != 0 {
				s.depth++
			} else if s.depth--; s.depth == 0 {
				s.i = i + bits.TrailingZeros64(brackets)/8 + 1
				return true
			}
		}
		before = inside >> 56 * ones
	}
	s.i, s.quoted = i, before != 0
	return false
}

// bytesOf has the lowest bit of each byte of word that is c.
func bytesOf(word uint64, c byte) uint64 {
	const low = 0x7f * ones
	x := word ^ uint64(c)*ones
	return ^(x&low + low | x) >> 7 & ones
}
