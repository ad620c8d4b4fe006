// Package unicode15 maps letter case and classifies characters as Unicode 15.0 does, whichever version
// the Go release has.
//
// Keys and index terms are stored in lower case. Each version of Unicode adds pairs of letters, so with
// the functions of the standard library, a newer build would not find what an older one has stored.
// Unicode never changes the pairs among existing characters. It is therefore enough to ignore the
// characters that were assigned later.
//
// Schemas and index definitions test the classes of characters, so a newer build would also refuse
// documents that an older one has accepted. Besides adding characters, Unicode sometimes moves one to
// another category. The function representative lists those.
package unicode15

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/rangetable"
)

var assigned = rangetable.Assigned("15.0.0")

// IsAssigned reports whether Unicode 15.0 has the character r.
func IsAssigned(r rune) bool {
	return r < firstUnassigned || unicode.Is(assigned, r)
}

// MapRune returns mapping(r), or r if Unicode 15.0 lacks either character.
func MapRune(mapping func(rune) rune, r rune) rune {
	if mapped := mapping(r); mapped != r && IsAssigned(r) && IsAssigned(mapped) {
		return mapped
	}
	return r
}

// ToLowerRune is like unicode.ToLower.
func ToLowerRune(r rune) rune { return MapRune(unicode.ToLower, r) }

// ToUpperRune is like unicode.ToUpper.
func ToUpperRune(r rune) rune { return MapRune(unicode.ToUpper, r) }

// ToLower is like strings.ToLower.
func ToLower(s string) string {
	if isASCII(s) {
		return strings.ToLower(s)
	}
	return strings.Map(ToLowerRune, s)
}

// ToUpper is like strings.ToUpper.
func ToUpper(s string) string {
	if isASCII(s) {
		return strings.ToUpper(s)
	}
	return strings.Map(ToUpperRune, s)
}

func isASCII(s string) bool {
	for i := range len(s) {
		if s[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}
