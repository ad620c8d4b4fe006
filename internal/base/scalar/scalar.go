// Package scalar defines which strings of a document denote the same value. Conditions, groups,
// aggregates, facets and unique constraints all use this definition.
//
// A temporal string is a date, an instant or a time span. It has several spellings, which are equal:
// a date is its midnight in UTC, an instant can have any offset, and a fraction of a second can have
// trailing zeros. Where case is ignored, other strings are compared after FoldCase.
//
// The package has no state.
package scalar

import (
	"bytes"
	"cmp"
	"regexp"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/ticks"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

const (
	dateBytes = len(time.DateOnly)
	// midnight follows the date in the canonical form of the first instant of a day.
	midnight = "T00:00:00.0000000Z"
)

// FoldRune returns the form in which r is compared when case is ignored. That is its lower case,
// except that lower-case letters with a common capital, such as σ and ς, get the same form. As in
// Unicode's simple case folding, the dotless ı remains distinct from i.
func FoldRune(r rune) rune {
	if r == 'ı' {
		return r
	}
	return unicode15.ToLowerRune(unicode15.ToUpperRune(r))
}

// FoldCase applies FoldRune to each character of s.
func FoldCase(s string) string { return strings.Map(FoldRune, s) }

// AppendFolded appends the result of FoldCase for text.
func AppendFolded(dst, text []byte) []byte {
	for i, c := range text {
		if c >= utf8.RuneSelf {
			return append(dst, FoldCase(string(text[i:]))...)
		}
		if c-'A' <= 'Z'-'A' {
			c += 'a' - 'A'
		}
		dst = append(dst, c)
	}
	return dst
}

// AppendCanonical appends the one spelling that all equal temporal strings share. For any other
// text, it appends nothing and returns false.
func AppendCanonical(dst, text []byte) (_ []byte, isTemporal bool) {
	if length, ok := ticks.Parse(text); ok {
		return ticks.Append(dst, length), true
	}
	return AppendInstant(dst, text)
}

// AppendInstant is like AppendCanonical for dates and instants only. The results sort by time.
func AppendInstant(dst, text []byte) (_ []byte, ok bool) {
	if len(text) != dateBytes || text[4] != '-' {
		return timestamp.AppendCanonical(dst, text)
	}
	var buf [timestamp.TextBytes]byte
	return timestamp.AppendCanonical(dst, append(append(buf[:0], text...), midnight...))
}

var otherNotation = regexp.MustCompile(`^(\d{4}-\d\d-\d\d)[Tt ](\d\d:\d\d)(:\d\d(?:\.\d+)?)? ?(?:([Zz])|([+-]\d\d):?(\d\d)?)?$`)

// Respell converts a date and time that is not a temporal string into one. It accepts a space for the T,
// omitted seconds, and an offset without a colon or minutes. Conditions compare such strings as text.
func Respell(text []byte) (instant []byte, ok bool) {
	if len(text) <= dateBytes || text[4] != '-' {
		return nil, false
	}
	parts := otherNotation.FindStringSubmatch(string(text))
	if parts == nil {
		return nil, false
	}
	zone := parts[4]
	if parts[5] != "" {
		zone = parts[5] + ":" + cmp.Or(parts[6], "00")
	}
	instant = []byte(parts[1] + "T" + parts[2] + cmp.Or(parts[3], ":00") + zone)
	_, ok = AppendInstant(nil, instant)
	return instant, ok && !bytes.EqualFold(instant, text)
}

// Midnight reports whether text is a date, or the first instant of a day in UTC. If so, it returns
// that day as a date and as a canonical instant. The date sorts before the instant.
func Midnight(text []byte) (date, instant string, ok bool) {
	var buf [timestamp.TextBytes]byte
	canonical, ok := AppendInstant(buf[:0], text)
	if !ok || !bytes.HasSuffix(canonical, []byte(midnight)) {
		return "", "", false
	}
	instant = string(canonical)
	return instant[:dateBytes], instant, true
}

// AppendNotation appends a description of the way in which a temporal string is spelled: its zone,
// and the positions of its digits. Two equal strings with the same notation are identical. For any
// other text, it appends nothing and returns false.
func AppendNotation(dst, text []byte) (_ []byte, isTemporal bool) {
	var buf [timestamp.TextBytes]byte
	const significantBytes = timestamp.TextBytes - len("Z")
	if length, ok := ticks.Parse(text); ok {
		// Spans differ in their days and their sign, so only the departure from the canonical form counts.
		canonical := ticks.Append(buf[:0], length)
		if bytes.Equal(canonical, text) {
			return append(dst, "span"...), true
		}
		return append(dst, text...), true
	}
	if _, ok := AppendInstant(buf[:0], text); !ok {
		return dst, false
	}
	isInZone := false
	for i, c := range text {
		isInZone = isInZone || i > dateBytes && (c == '+' || c == '-')
		if c-'0' <= 9 && !isInZone && i < significantBytes {
			c = '0'
		}
		dst = append(dst, c)
	}
	return dst, true
}
