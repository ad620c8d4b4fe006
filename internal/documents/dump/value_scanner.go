package dump

import "github.com/rookerydb/rookery/internal/base/jsondoc"

// valueScanner finds the end of one JSON value in text that arrives in pieces. It tracks only
// quotes and brackets, and leaves validation to jsondoc. The zero value is ready for the first byte
// of a value.
type valueScanner struct {
	depth     int
	braceBits [jsondoc.DepthMax / 64]uint64 // bit d is set if the open bracket at depth d is a brace
	// started is true once the first byte of the value has been scanned.
	started  bool
	inString bool // inside a string
	escaped  bool // after a backslash in a string
	// description of the syntax error, or ""
	problem string
}

// Classes of bytes outside of strings.
const (
	classOther uint8 = iota
	classQuote
	classOpen
	classClose
	classSeparator // ends a number or a literal
)

var byteClasses = [256]uint8{
	'"': classQuote, '{': classOpen, '[': classOpen, '}': classClose, ']': classClose,
	',': classSeparator, ':': classSeparator, ' ': classSeparator, '\n': classSeparator, '\r': classSeparator, '\t': classSeparator,
}

// scan continues with the next piece b. It returns how many bytes of b belong to the value, and
// whether the value ends there. If it sets s.problem, n is the offset of the problem in b.
func (s *valueScanner) scan(b []byte) (n int, done bool) {
	i := 0
	for i < len(b) {
		if s.inString {
			if i = s.scanString(b, i); s.inString {
				break
			}
			if s.depth == 0 {
				return i, true
			}
			continue
		}
		c := b[i]
		class := byteClasses[c]
		if class == classOther || class == classSeparator && s.depth > 0 {
			s.started = true
			i++
			continue
		}
		if s.depth == 0 && s.started {
			return i, true // the end of a number or literal
		}
		if class == classSeparator {
			s.problem = "a value was expected"
			return i, false
		}
		s.started = true
		if class == classQuote {
			s.inString = true
			i++
			continue
		}
		if !s.trackBracket(c) {
			return i, false
		}
		i++
		if s.depth == 0 {
			return i, true
		}
	}
	return i, false
}

// scanString continues inside a string at b[i]. It returns the index after the closing quote, or
// the end of b.
func (s *valueScanner) scanString(b []byte, i int) int {
	if s.escaped {
		s.escaped = false
		i++
	}
	for i < len(b) {
		switch b[i] {
		case '"':
			s.inString = false
			return i + 1
		case '\\':
			i++
			if i == len(b) {
				s.escaped = true
				return i
			}
		}
		i++
	}
	return i
}

// trackBracket tracks an opening or closing bracket. It returns false if the bracket is invalid
// here.
func (s *valueScanner) trackBracket(c byte) bool {
	isBrace := c == '{' || c == '}'
	if c == '{' || c == '[' {
		if s.depth == jsondoc.DepthMax {
			s.problem = "arrays and objects are nested too deeply"
			return false
		}
		word, bit := s.depth/64, uint(s.depth%64)
		s.braceBits[word] &^= 1 << bit
		if isBrace {
			s.braceBits[word] |= 1 << bit
		}
		s.depth++
		return true
	}
	if s.depth == 0 {
		s.problem = "a value was expected"
		return false
	}
	if s.inObject() != isBrace {
		s.problem = "mismatched closing bracket"
		return false
	}
	s.depth--
	return true
}

// inObject reports whether the innermost open bracket is a brace.
func (s *valueScanner) inObject() bool {
	d := s.depth - 1
	return d >= 0 && s.braceBits[d/64]>>uint(d%64)&1 == 1
}

// scanValue returns the length n of the JSON value at the start of the window, without consuming
// it. In two cases it consumes the value without buffering it, and n is 0: if keep is false, and if
// the value is longer than limit. In the second case, tooBig is true. If limit allows a large
// value, n may cover only its end, and the caller must use take.
//
// The error is a *SyntaxError, or errTruncated if the text ends inside the value.
func (wi *window) scanValue(limit int, keep bool) (n int, tooBig bool, err error) {
	return wi.scanItem(&itemScanner{}, limit, keep)
}

// scanItem is like scanValue for the item whose end scanner finds.
func (wi *window) scanItem(scanner *itemScanner, limit int, keep bool) (n int, tooBig bool, err error) {
	for {
		used, done := scanner.scan(wi.buffered()[n:])
		n += used
		if scanner.problem != "" {
			return n, false, &SyntaxError{At: wi.position(n), Msg: scanner.problem}
		}
		paused := scanner.needsLookahead
		if paused {
			done = scanner.endsBefore(wi, n)
		}
		if keep && wi.memory.SpilledBytes()+n > limit {
			keep, tooBig = false, true
		}
		if !keep {
			wi.discard(n)
			n = 0
		}
		if done {
			return n, tooBig, nil
		}
		if paused {
			continue
		}
		n = wi.spillIfLarge(n)
		if !wi.fill() {
			if scanner.mayEndAtEOF() {
				return n, tooBig, nil
			}
			return n, tooBig, errTruncated
		}
	}
}

// readMemberName consumes the name of a member, the colon and the white space after it, so that the
// first byte of the member's value is the first buffered byte. at is the position of the name, and
// name does not point into the window. The error is a *SyntaxError, or errTruncated if the text
// ends.
func (wi *window) readMemberName() (at Position, name string, err error) {
	c, ok := wi.peek()
	if !ok {
		return at, "", errTruncated
	}
	if c != '"' {
		return at, "", &SyntaxError{At: wi.position(0), Msg: "a property name was expected"}
	}
	at = wi.position(0)
	n, tooBig, err := wi.scanValue(nameBytesMax, true)
	if err != nil {
		return at, "", err
	}
	if tooBig {
		return at, "", &SyntaxError{At: at, Msg: "a property name is longer than 1,024 bytes"}
	}
	doc, err := jsondoc.Parse(wi.buffered()[:n])
	if err != nil {
		return at, "", &SyntaxError{At: at, Msg: "invalid property name: " + errorReason(err)}
	}
	name = doc.Root().Str()
	wi.advance(n)
	if c, ok = wi.peek(); !ok {
		return at, "", errTruncated
	}
	if c != ':' {
		return at, "", &SyntaxError{At: wi.position(0), Msg: "a colon was expected after the property name"}
	}
	wi.advance(1)
	if _, ok = wi.peek(); !ok {
		return at, "", errTruncated
	}
	return at, name, nil
}
