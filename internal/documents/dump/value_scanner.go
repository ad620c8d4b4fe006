package dump

import "github.com/rookerydb/rookery/internal/base/jsondoc"

// valueScanner finds the end of one JSON value in text that arrives in pieces. It tracks only
// quotes and brackets, and leaves validation to jsondoc. The zero value is ready for the first byte
// of a value.
type valueScanner struct {
	depth   int
	objects [jsondoc.DepthMax / 64]uint64 // bit d is set if the open bracket at depth d is a brace
	started bool
	quoted  bool // inside a string
	escaped bool // after a backslash in a string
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

var classes = [256]uint8{
	'"': classQuote, '{': classOpen, '[': classOpen, '}': classClose, ']': classClose,
	',': classSeparator, ':': classSeparator, ' ': classSeparator, '\n': classSeparator, '\r': classSeparator, '\t': classSeparator,
}

// scan continues with the next piece b. It returns how many bytes of b belong to the value, and
// whether the value ends there. If it sets x.problem, n is the offset of the problem in b.
func (x *valueScanner) scan(b []byte) (n int, done bool) {
	i := 0
	for i < len(b) {
		if x.quoted {
			if i = x.scanString(b, i); x.quoted {
				break
			}
			if x.depth == 0 {
				return i, true
			}
			continue
		}
		c := b[i]
		class := classes[c]
		if class == classOther || class == classSeparator && x.depth > 0 {
			x.started = true
			i++
			continue
		}
		if x.depth == 0 && x.started {
			return i, true // the end of a number or literal
		}
		if class == classSeparator {
			x.problem = "a value was expected"
			return i, false
		}
		x.started = true
		if class == classQuote {
			x.quoted = true
			i++
			continue
		}
		if !x.bracket(c) {
			return i, false
		}
		i++
		if x.depth == 0 {
			return i, true
		}
	}
	return i, false
}

// scanString continues inside a string at b[i]. It returns the index after the closing quote, or
// the end of b.
func (x *valueScanner) scanString(b []byte, i int) int {
	if x.escaped {
		x.escaped = false
		i++
	}
	for i < len(b) {
		switch b[i] {
		case '"':
			x.quoted = false
			return i + 1
		case '\\':
			i++
			if i == len(b) {
				x.escaped = true
				return i
			}
		}
		i++
	}
	return i
}

// bracket tracks an opening or closing bracket. It returns false if the bracket is invalid here.
func (x *valueScanner) bracket(c byte) bool {
	object := c == '{' || c == '}'
	if c == '{' || c == '[' {
		if x.depth == jsondoc.DepthMax {
			x.problem = "arrays and objects lie too deep inside each other"
			return false
		}
		word, bit := x.depth/64, uint(x.depth%64)
		x.objects[word] &^= 1 << bit
		if object {
			x.objects[word] |= 1 << bit
		}
		x.depth++
		return true
	}
	if x.depth == 0 {
		x.problem = "a value was expected"
		return false
	}
	x.depth--
	if open := x.objects[x.depth/64]>>uint(x.depth%64)&1 == 1; open != object {
		x.problem = "a bracket of another kind is open"
		return false
	}
	return true
}

// scanValue returns the length n of the JSON value at the start of the window, without consuming
// it. A value longer than limit is consumed, and tooBig is true. If keep is false, any value is
// consumed without being buffered.
//
// The error is a *SyntaxError, or errTruncated if the text ends inside the value.
func (t *window) scanValue(limit int, keep bool) (n int, tooBig bool, err error) {
	var x valueScanner
	for {
		used, done := x.scan(t.buffered()[n:])
		n += used
		if x.problem != "" {
			return n, false, &SyntaxError{At: t.position(n), Msg: x.problem}
		}
		if keep && n > limit {
			keep, tooBig = false, true
		}
		if !keep {
			t.advance(n)
			n = 0
		}
		if done {
			return n, tooBig, nil
		}
		if !t.fill() {
			if x.started && x.depth == 0 && !x.quoted { // a number at the end of the text
				return n, tooBig, nil
			}
			return n, tooBig, errTruncated
		}
	}
}

// memberName consumes the name of a member and the colon after it. name does not point into the
// window. The error is errTruncated if the text ends.
func (t *window) memberName() (at Position, name string, err error) {
	c, ok := t.peek()
	if !ok {
		return at, "", errTruncated
	}
	if c != '"' {
		return at, "", &SyntaxError{At: t.position(0), Msg: "the name of a member was expected"}
	}
	at = t.position(0)
	n, tooBig, err := t.scanValue(nameBytesMax, true)
	if err != nil {
		return at, "", err
	}
	if tooBig {
		return at, "", &SyntaxError{At: at, Msg: "the name of a member is longer than 1,024 bytes"}
	}
	doc, err := jsondoc.Parse(t.buffered()[:n])
	if err != nil {
		return at, "", &SyntaxError{At: at, Msg: "the name of a member: " + errorReason(err)}
	}
	name = doc.Root().Str()
	t.advance(n)
	if c, ok = t.peek(); !ok {
		return at, "", errTruncated
	}
	if c != ':' {
		return at, "", &SyntaxError{At: t.position(0), Msg: "a colon was expected behind the name of a member"}
	}
	t.advance(1)
	if _, ok = t.peek(); !ok {
		return at, "", errTruncated
	}
	return at, name, nil
}
