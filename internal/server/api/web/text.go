package web

import (
	"slices"
	"strings"
)

// ContainsFold reports whether list contains name, ignoring case.
func ContainsFold(list []string, name string) bool {
	return slices.ContainsFunc(list, func(s string) bool { return strings.EqualFold(s, name) })
}

// SanitizeHeaderRune replaces the control characters that a header must not contain. It is for
// strings.Map.
func SanitizeHeaderRune(c rune) rune {
	if c < ' ' || c == 0x7f {
		return '?'
	}
	return c
}
