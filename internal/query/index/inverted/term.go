package inverted

import (
	"bytes"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/sortkey"
	"github.com/rookerydb/rookery/internal/base/timestamp"
)

// A term is the form in which a value is indexed: a marker (see format.go) followed by the encoded
// value. The encoding preserves order, with null before numbers before strings, and no term is a
// prefix of another.
//
// Two values are equal if their terms are equal.

// appendTerm appends the term of v, which must not be an array. Unless exact is set, text is
// lowercased.
func appendTerm(dst []byte, v jsondoc.Value, exact bool) []byte {
	switch v.Kind() {
	case jsondoc.Null:
		return append(dst, markNull)
	case jsondoc.Number:
		return appendNumber(append(dst, markNumber), numberFromJSON(v))
	case jsondoc.String:
		var buf [64]byte
		return appendDateOrStringTerm(dst, v.Bytes(buf[:0]), exact)
	default: // booleans and objects are indexed as their JSON text
		return appendStringTerm(dst, v.Raw(), exact)
	}
}

// appendDateOrStringTerm appends the term of a string. A date is first converted to its canonical
// form.
func appendDateOrStringTerm(dst, text []byte, exact bool) []byte {
	var buf [timestamp.TextBytes]byte
	if canonical, ok := timestamp.AppendCanonical(buf[:0], text); ok {
		text = canonical
	}
	return appendStringTerm(dst, text, exact)
}

// appendStringTerm appends the term of a string without checking for a date. Unless exact is set,
// the string is lowercased.
func appendStringTerm(dst, text []byte, exact bool) []byte {
	dst = append(dst, markText)
	start := len(dst)
	if exact {
		dst = append(dst, text...)
	} else {
		dst = appendFoldedText(dst, text)
	}
	// sortkey.AppendString escapes zero bytes and adds a terminator. In the common case the text
	// has no zero byte, so it stays in place, and appending an empty string adds just the
	// terminator.
	if bytes.IndexByte(dst[start:], 0) < 0 {
		return sortkey.AppendString(dst, "")
	}
	return sortkey.AppendString(dst[:start], bytes.Clone(dst[start:]))
}

// cutTerm splits the first term off a sequence of terms. A string term ends with a terminator of
// two bytes: a zero byte, followed by any byte other than escapedZero.
func cutTerm(terms []byte) (term, rest []byte, err error) {
	if len(terms) == 0 {
		return nil, nil, errMalformedTerm
	}
	switch terms[0] {
	case markNull, markEmpty:
		return terms[:1], terms[1:], nil
	case markNumber:
		_, rest, err := decodeNumber(terms[1:])
		return terms[:len(terms)-len(rest)], rest, err
	case markVector:
		if len(terms) < vectorTermBytes {
			return nil, nil, errMalformedTerm
		}
		return terms[:vectorTermBytes], terms[vectorTermBytes:], nil
	case markPoint, markCell:
		n := pointBytes
		if terms[0] == markCell {
			n = cellBytes
		}
		if len(terms) < n {
			return nil, nil, errMalformedTerm
		}
		return terms[:n], terms[n:], nil
	case markText, markShape:
		for i := 1; ; {
			zero := bytes.IndexByte(terms[i:], 0)
			if zero < 0 || i+zero+1 == len(terms) {
				return nil, nil, errMalformedTerm
			}
			i += zero + 2
			if terms[i-1] != escapedZero {
				return terms[:i], terms[i:], nil
			}
		}
	}
	return nil, nil, errMalformedTerm
}

// termText returns the text of a number or string term. ok is false for any other term. The text
// points into term if possible, as for a string without escaped bytes, and is otherwise appended to
// buf[:0].
func termText(buf, term []byte) (text []byte, ok bool) {
	switch term[0] {
	case markNumber:
		n, _, err := decodeNumber(term[1:])
		return n.appendText(buf[:0]), err == nil
	case markText:
		if end := len(term) - 2; bytes.IndexByte(term[1:end], 0) < 0 {
			return term[1:end], true
		}
		text, _, err := sortkey.DecodeString(buf[:0], term[1:])
		return text, err == nil
	}
	return nil, false
}

// termNumber returns the number in a term, if it is a number term.
func termNumber(term []byte) (n number, ok bool) {
	if term[0] != markNumber {
		return n, false
	}
	n, _, err := decodeNumber(term[1:])
	return n, err == nil
}

// isLongTerm reports whether a term is too long to be stored whole in a key.
func isLongTerm(term []byte) bool { return len(term) > termBytesMax }

// appendTruncated appends a long term as it is stored in a key: its first bytes and a hash of the
// whole term.
func appendTruncated(dst, term []byte) []byte {
	dst = append(dst, term[:termBytesMax]...)
	hash := xxh3.Hash128(term).Bytes()
	return append(dst, hash[:]...)
}

// appendKeyTerm appends a term as it is stored in a key.
func appendKeyTerm(dst, term []byte) []byte {
	if isLongTerm(term) {
		return appendTruncated(dst, term)
	}
	return append(dst, term...)
}
