package bulkinsert

import (
	"encoding/binary"
	"math/bits"
)

// scanner finds the end of a JSON object. It resumes where it stopped when more input arrives, so
// it scans each byte only once.
type scanner struct {
	pos      int  // index of the next byte to scan
	depth    int  // number of open brackets and braces
	inString bool // whether the scanner is inside a string
	escaped  bool // whether the previous byte started an escape sequence in that string
}

// findEnd returns the length of the object at the start of text, or 0 if text ends before the
// object does. The caller may then call it again with the same text plus more bytes.
//
// It scans with scanWords as far as possible, and uses scanByte for the next eight bytes whenever
// scanWords has stopped.
func (s *scanner) findEnd(text []byte) int {
	for s.pos < len(text) {
		if !s.escaped && s.scanWords(text) {
			return s.pos
		}
		for stop := min(s.pos+8, len(text)); s.pos < stop; {
			if s.pos++; s.scanByte(text[s.pos-1]) {
				return s.pos
			}
		}
	}
	return 0
}

// scanByte processes one byte, and reports whether it ends the object.
func (s *scanner) scanByte(c byte) bool {
	switch {
	case s.escaped:
		s.escaped = false
	case c == '"':
		s.inString = !s.inString
	case s.inString:
		s.escaped = c == '\\'
	case c == '{' || c == '[':
		s.depth++
	case c == '}' || c == ']':
		s.depth--
		return s.depth == 0
	}
	return false
}

// ones has the lowest bit of each byte set.
const ones = 0x0101_0101_0101_0101

// scanWords is like scanByte, but processes eight bytes at a time, as one uint64 word (SWAR, "SIMD
// within a register"). It stops at the first word that contains a backslash, or when fewer than
// eight bytes remain.
//
// A byte is inside a string if an odd number of quotes precedes it (Langdale and Lemire, "Parsing
// Gigabytes of JSON per Second", 2019). Multiplying the quote mask by 0x0101_0101_0101_0101
// computes that prefix count for all eight bytes at once, and the lowest bit of each count is its
// parity. The inner loop then visits the brackets outside strings from the first byte to the last:
// brackets&-brackets isolates the lowest set bit, and brackets&(brackets-1) clears it.
func (s *scanner) scanWords(text []byte) (ended bool) {
	i, carry := s.pos, uint64(0) // carry equals ones if the word starts inside a string
	if s.inString {
		carry = ones
	}
	for ; i+8 <= len(text); i += 8 {
		word := binary.LittleEndian.Uint64(text[i:])
		if matchBytes(word, '\\') != 0 {
			break
		}
		inside := matchBytes(word, '"')*ones&ones ^ carry
		word |= ('{' - '[') * ones // map square brackets to braces
		opening := matchBytes(word, '{')
		for brackets := (opening | matchBytes(word, '}')) &^ inside; brackets != 0; brackets &= brackets - 1 {
			if brackets&-brackets&opening != 0 {
				s.depth++
			} else if s.depth--; s.depth == 0 {
				s.pos = i + bits.TrailingZeros64(brackets)/8 + 1
				return true
			}
		}
		carry = inside >> 56 * ones
	}
	s.pos, s.inString = i, carry != 0
	return false
}

// matchBytes returns a mask in which the lowest bit of a byte is set if that byte of word equals c.
//
// The XOR turns the matching bytes into zeros. Adding 0x7f to the low seven bits of a byte sets its
// high bit unless they are all zero, and never carries into the next byte. After the OR with x, the
// high bit is therefore clear only in the zero bytes.
func matchBytes(word uint64, c byte) uint64 {
	const low = 0x7f * ones
	x := word ^ uint64(c)*ones
	return ^(x&low + low | x) >> 7 & ones
}
