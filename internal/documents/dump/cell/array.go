package cell

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// arrayDepthMax is PostgreSQL's limit for the dimensions of an array.
const arrayDepthMax = 6

// arrayParser parses an array in PostgreSQL's notation, such as {1,NULL,"a b",{2,3}}.
type arrayParser struct {
	rest        []byte
	elementKind Kinds // the kind to convert the elements to; 0 only classifies them
	out         []byte
	foundKinds  Kinds
}

// classifyArray returns the kinds of an array's elements, plus MultiElement if it has a comma. It
// returns Word if the cell is not an array.
func classifyArray(cell []byte) Kinds {
	a := arrayParser{rest: cell}
	if !a.parseList(1) || len(a.rest) > 0 {
		return Word
	}
	if a.foundKinds&^MultiElement == 0 { // all elements are NULL
		return a.foundKinds | NullArray
	}
	return a.foundKinds
}

// ElementKind returns the kind to which the elements of arrays with the kinds k are converted. That
// is NumberArray or BooleanArray if the arrays have only such elements, apart from NULL, and
// otherwise TextArray.
func ElementKind(k Kinds) Kinds {
	if k &= NumberArray | BooleanArray | TextArray; k == NumberArray || k == BooleanArray {
		return k
	}
	return TextArray
}

// AppendArray appends a PostgreSQL array as a JSON array. elements must be the result of
// ElementKind for a set of kinds that includes the kinds of the cell.
func AppendArray(dst, cell []byte, elements Kinds) (_ []byte, ok bool) {
	a := arrayParser{rest: cell, elementKind: elements, out: dst}
	if !a.parseList(1) || len(a.rest) > 0 {
		return dst, false
	}
	return a.out, true
}

// accept consumes the next byte if it is c, and reports whether it did. If the parser converts, and
// does not only classify, accept appends replacement to the output in place of c.
func (a *arrayParser) accept(c, replacement byte) bool {
	if len(a.rest) == 0 || a.rest[0] != c {
		return false
	}
	if a.rest = a.rest[1:]; a.elementKind != 0 {
		a.out = append(a.out, replacement)
	}
	return true
}

func (a *arrayParser) parseList(depth int) bool {
	if depth > arrayDepthMax || !a.accept('{', '[') {
		return false
	}
	if a.accept('}', ']') {
		return true
	}
	for len(a.rest) > 0 {
		var ok bool
		switch a.rest[0] {
		case '{':
			ok = a.parseList(depth + 1)
		case '"':
			ok = a.parseQuoted()
		default:
			ok = a.parseUnquoted()
		}
		if !ok || !a.accept(',', ',') {
			return ok && a.accept('}', ']')
		}
		a.foundKinds |= MultiElement
	}
	return false
}

func (a *arrayParser) parseQuoted() bool {
	var text []byte
	for i := 1; i < len(a.rest); i++ {
		if a.rest[i] == '"' {
			a.rest, a.foundKinds = a.rest[i+1:], a.foundKinds|TextArray
			if a.elementKind != 0 {
				a.out = jsondoc.AppendString(a.out, string(text))
			}
			return true
		}
		if a.rest[i] == '\\' && i+1 < len(a.rest) {
			i++
		}
		text = append(text, a.rest[i])
	}
	return false
}

func (a *arrayParser) parseUnquoted() bool {
	n := bytes.IndexAny(a.rest, ",{}\" \\\t\r\n") // PostgreSQL quotes elements that contain any of these
	if n <= 0 {
		return false
	}
	text := a.rest[:n]
	a.rest = a.rest[n:]
	null := string(text) == "NULL"
	switch {
	case null:
	case string(text) == "t" || string(text) == "f":
		a.foundKinds |= BooleanArray
	case classifyJSONNumber(text).Has(Integer | Fraction | PointOrGroup):
		a.foundKinds |= NumberArray
	default:
		a.foundKinds |= TextArray
	}
	switch {
	case a.elementKind == 0:
	case null:
		a.out = append(a.out, "null"...)
	case a.elementKind == NumberArray:
		a.out = append(a.out, text...)
	case a.elementKind == TextArray:
		a.out = jsondoc.AppendString(a.out, string(text))
	case text[0] == 't':
		a.out = append(a.out, "true"...)
	default:
		a.out = append(a.out, "false"...)
	}
	return true
}
