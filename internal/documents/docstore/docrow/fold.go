package docrow

import (
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// AppendFolded appends s in the case-folded form in which IDs and collection names are compared.
// Each character is lowercased with Unicode's simple mapping (UnicodeData.txt), which does not
// depend on the language and never expands one character into two.
func AppendFolded[S string | []byte](dst []byte, s S) []byte {
	for i := range len(s) {
		c := s[i]
		if c >= utf8.RuneSelf {
			return appendFoldedRunes(dst, string(s[i:]))
		}
		if 'A' <= c && c <= 'Z' {
			c += 'a' - 'A'
		}
		dst = append(dst, c)
	}
	return dst
}

// appendFoldedRunes is the slow path of AppendFolded, from the first non-ASCII character on.
// Invalid UTF-8 becomes U+FFFD. That never happens to a stored ID, because such IDs are rejected.
func appendFoldedRunes(dst []byte, s string) []byte {
	for _, r := range s {
		dst = utf8.AppendRune(dst, unicode15.ToLowerRune(r))
	}
	return dst
}

// KeyPrefix returns an ID or a collection name in lower case, followed by a zero byte. The keys of
// its rows start with these bytes.
func KeyPrefix(name string) []byte {
	return append(AppendFolded(make([]byte, 0, len(name)+1), name), 0)
}
