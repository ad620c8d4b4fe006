package text

import (
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// specialFoldings holds the usual ASCII replacements of characters that Unicode does not decompose
// into a base letter and a mark.
var specialFoldings = map[rune]string{
	'Æ': "AE", 'æ': "ae", 'Œ': "OE", 'œ': "oe", 'ß': "ss", 'ẞ': "SS", 'Ø': "O", 'ø': "o", 'Đ': "D", 'đ': "d", 'Ð': "D", 'ð': "d",
	'Þ': "TH", 'þ': "th", 'Ł': "L", 'ł': "l", 'Ħ': "H", 'ħ': "h", 'ı': "i", 'Ŧ': "T", 'ŧ': "t", 'Ŋ': "N", 'ŋ': "n", 'ĸ': "q",
	'‘': "'", '’': "'", '“': `"`, '”': `"`, '–': "-", '—': "-", '‐': "-",
}

// foldToASCII removes the diacritics from w, like Lucene's ASCIIFoldingFilter: Ärger becomes Arger,
// and Straße becomes Strasse. Letters of non-Latin scripts are unchanged.
func foldToASCII(w []byte) []byte {
	i := 0
	for i < len(w) && w[i] < utf8.RuneSelf {
		i++
	}
	if i == len(w) {
		return w
	}
	i = max(0, i-1) // The first non-ASCII character may be a combining mark on the preceding letter.
	out := append(make([]byte, 0, len(w)+8), w[:i]...)
	for _, r := range string(norm.NFC.Bytes(w[i:])) { // NFC combines a letter and its marks into one character.
		out = appendFolded(out, r)
	}
	return out
}

// appendFolded appends the ASCII replacement of r: its entry in specialFoldings, or its Unicode
// decomposition without the marks. If the base letter has no ASCII form, as in Greek, it appends r
// unchanged.
func appendFolded(dst []byte, r rune) []byte {
	if s, ok := specialFoldings[r]; ok {
		return append(dst, s...)
	}
	if !unicode15.IsAssigned(r) {
		return utf8.AppendRune(dst, r)
	}
	decomposed := norm.NFKD.String(string(r))
	first, size := utf8.DecodeRuneInString(decomposed)
	if s, ok := specialFoldings[first]; ok {
		return append(dst, s...)
	}
	if first >= utf8.RuneSelf {
		return utf8.AppendRune(dst, r)
	}
	dst = utf8.AppendRune(dst, first)
	for _, next := range decomposed[size:] { // the marks, or the remaining letters of a ligature
		if !unicode.IsMark(next) {
			dst = appendFolded(dst, next)
		}
	}
	return dst
}
