// Package wildcard matches text against patterns such as "1*|2?". Start at Parse.
package wildcard

import (
	"strings"
	"unicode/utf8"
)

// Pattern is a list of alternatives with wildcards: "*" matches any sequence of characters, and "?"
// matches exactly one. Matching is case-sensitive.
type Pattern []string

// Parse splits text at "|". It skips empty alternatives, and returns nil if none remain.
func Parse(text string) Pattern {
	var p Pattern
	for alternative := range strings.SplitSeq(text, "|") {
		if alternative != "" {
			p = append(p, alternative)
		}
	}
	return p
}

// Matches reports whether any alternative matches all of s.
func (p Pattern) Matches(s []byte) bool {
	for _, alternative := range p {
		if matchWildcards(alternative, s) {
			return true
		}
	}
	return false
}

// matchWildcards matches from left to right. On a mismatch it backtracks only to the last "*", and
// lets it consume one more character. Earlier stars need no retry, because the last one can consume
// anything that they could. The running time is therefore at most len(p)*len(s).
func matchWildcards(p string, s []byte) bool {
	i, j := 0, 0
	star, starEnd := -1, 0 // the position after the last "*" in p, and the end of its match in s
	for j < len(s) {
		_, width := utf8.DecodeRune(s[j:])
		switch {
		case i < len(p) && p[i] == '*':
			i++
			star, starEnd = i, j
		case i < len(p) && p[i] == '?':
			i, j = i+1, j+width
		case i < len(p) && p[i] == s[j]:
			i, j = i+1, j+1
		case star >= 0:
			_, width = utf8.DecodeRune(s[starEnd:])
			starEnd += width
			i, j = star, starEnd
		default:
			return false
		}
	}
	for i < len(p) && p[i] == '*' {
		i++
	}
	return i == len(p)
}
