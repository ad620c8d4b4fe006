package linq

import (
	"strings"

	"github.com/rookerydb/rookery/internal/query/linq/dotnet"
)

// scanString reads a string literal and returns its content.
//
// Definitions are often copied out of string literals of other languages. The lexer therefore also
// accepts strings in single quotes, and strings with doubled quotes around them, such as ""Users"".
// That is unambiguous, because an empty string is never directly followed by a letter.
func (l *lexer) scanString(quote byte) string {
	start := l.off
	if quote == '"' && l.peekByte(1) == '"' && (isNameStart(l.peekByte(2)) || l.peekByte(2) == '@') {
		if n := strings.Index(l.text[l.off+2:], `""`); n >= 0 && !strings.ContainsAny(l.text[l.off+2:l.off+2+n], "\"\n") {
			l.off += n + 4
			return l.text[start+2 : l.off-2]
		}
	}
	l.off++
	end := l.findClosingQuote(quote)
	if end < 0 {
		l.fail(start, "unterminated string", "close it with "+string(quote)+" on the same line")
		return ""
	}
	raw := l.text[l.off:end]
	s, badOffset := dotnet.Unescape(raw)
	if badOffset >= 0 {
		l.fail(l.off+badOffset, "unknown escape sequence", `the escapes are \n \r \t \0 \\ \" \' \uXXXX`)
		return ""
	}
	l.off = end + 1
	return s
}

// findClosingQuote returns the offset of the quote that closes the string at l.off, or -1 if the
// line ends first.
func (l *lexer) findClosingQuote(quote byte) int {
	for i := l.off; i < len(l.text); i++ {
		switch l.text[i] {
		case quote:
			return i
		case '\\':
			i++
		case '\n':
			return -1
		}
	}
	return -1
}

// scanPrefixedString reads a verbatim or interpolated string, which starts with @, $ or both. It
// reports whether there is such a string.
func (l *lexer) scanPrefixedString(t *token) bool {
	n := 1
	if c := l.peekByte(1); (c == '@' || c == '$') && c != l.peekByte(0) {
		n = 2
	}
	if l.peekByte(n) != '"' {
		return false
	}
	prefix := l.text[l.off : l.off+n]
	t.verbatim = strings.Contains(prefix, "@")
	start := l.off
	l.off += n + 1
	end := l.findClosingQuote('"')
	if t.verbatim {
		end = l.findClosingVerbatimQuote()
	}
	if end < 0 {
		l.fail(start, "unterminated string", `close it with "`)
		return true
	}
	t.text = l.text[l.off:end]
	t.kind = tokenInterpolated
	if !strings.Contains(prefix, "$") {
		t.kind, t.text = tokenString, strings.ReplaceAll(t.text, `""`, `"`)
	}
	l.off = end + 1
	return true
}

// findClosingVerbatimQuote is like findClosingQuote, for verbatim strings, in which the only escape
// is a doubled quote.
func (l *lexer) findClosingVerbatimQuote() int {
	for i := l.off; i < len(l.text); i++ {
		if l.text[i] != '"' {
			continue
		}
		if i+1 == len(l.text) || l.text[i+1] != '"' {
			return i
		}
		i++
	}
	return -1
}
