package inverted

import (
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/scalar"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/text"
)

// appendFolded appends a document ID in lowercase, as in the keys of the document store.
func appendFolded(dst, id []byte) []byte { return appendLower(dst, id, unicode15.ToLowerRune) }

// appendFoldedText appends a value in the form in which it is compared when case is ignored.
func appendFoldedText(dst, s []byte) []byte { return appendLower(dst, s, scalar.FoldRune) }

// foldRune returns the form that r has in the terms of f.
func (f *Field) foldRune(r rune) rune {
	switch {
	case f.exact:
		return r
	case f.Name == FieldID:
		return unicode15.ToLowerRune(r)
	case f.analyzer != nil:
		return f.analyzer.FoldRune(r)
	}
	return scalar.FoldRune(r)
}

// FoldCase returns s with the case that it would have in a term of f.
func (f *Field) FoldCase(s string) string {
	if f.exact {
		return s
	}
	return strings.Map(f.foldRune, s)
}

// DisplayText returns the text of a term of f as it is shown to users. f may be nil.
func (f *Field) DisplayText(term string) string {
	if f == nil || f.exact {
		return term
	}
	return text.RestoreFinalSigma(term)
}

// appendLower appends text with ASCII letters in lowercase, and with fold applied to all other
// characters. Invalid UTF-8 becomes U+FFFD.
func appendLower(dst, text []byte, fold func(rune) rune) []byte {
	for i := 0; i < len(text); {
		c := text[i]
		if c < utf8.RuneSelf {
			if 'A' <= c && c <= 'Z' {
				c += 'a' - 'A'
			}
			dst = append(dst, c)
			i++
			continue
		}
		r, size := utf8.DecodeRune(text[i:])
		dst = utf8.AppendRune(dst, fold(r))
		i += size
	}
	return dst
}
