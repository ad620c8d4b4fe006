package rql

import (
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// scanString scans a string literal delimited by quote and returns its value. An escape is a
// backslash sequence or, as in SQL, a doubled quote. If the literal has no escapes, the value is a
// substring of the query text.
func (l *lexer) scanString(quote byte) string {
	start := l.pos
	for i := start.Off + 1; i < len(l.text); i++ {
		switch l.text[i] {
		case quote:
			if i+1 < len(l.text) && l.text[i+1] == quote {
				return l.scanEscapedString(start, i, quote)
			}
			l.moveTo(i + 1)
			return l.text[start.Off+1 : i]
		case '\\':
			return l.scanEscapedString(start, i, quote)
		}
	}
	l.failUnterminatedString(start, quote)
	return ""
}

func (l *lexer) failUnterminatedString(start Pos, quote byte) {
	l.fail(start, "unterminated string", "close it with "+string(rune(quote))+"; inside it, write "+`\`+string(rune(quote))+" for the quote itself")
}

// scanEscapedString is the slow path of scanString. It continues at i, the first escape of the
// literal that begins at start.
func (l *lexer) scanEscapedString(start Pos, i int, quote byte) string {
	b := append(make([]byte, 0, 2*(i-start.Off)+16), l.text[start.Off+1:i]...)
	for i < len(l.text) {
		switch c := l.text[i]; {
		case c == quote && i+1 < len(l.text) && l.text[i+1] == quote:
			b = append(b, quote)
			i += 2
		case c == quote:
			l.moveTo(i + 1)
			return string(b)
		case c == '\\':
			r, n := unescape(l.text[i:])
			if n == 0 {
				l.moveTo(i)
				l.fail(l.pos, "unknown escape sequence in a string",
					`write \\ for a backslash; the escapes are \' \" \\ \/ \b \f \n \r \t \u0000`)
				return ""
			}
			b = utf8.AppendRune(b, r)
			i += n
		default:
			b = append(b, c)
			i++
		}
	}
	l.failUnterminatedString(start, quote)
	return ""
}

// unescape decodes the escape sequence at the start of s and returns its character and length. The
// length is 0 if the sequence is invalid.
func unescape(s string) (rune, int) {
	if len(s) < 2 {
		return 0, 0
	}
	switch s[1] {
	case '\'', '"', '\\', '/':
		return rune(s[1]), 2
	case 'b':
		return '\b', 2
	case 'f':
		return '\f', 2
	case 'n':
		return '\n', 2
	case 'r':
		return '\r', 2
	case 't':
		return '\t', 2
	case 'u':
		return unescapeUnicode(s)
	default:
		return 0, 0
	}
}

// unescapeUnicode decodes \uXXXX, or two such sequences that form a surrogate pair. An unpaired
// surrogate is invalid.
func unescapeUnicode(s string) (rune, int) {
	first, ok := parseUnicodeEscape(s)
	if !ok {
		return 0, 0
	}
	if !utf16.IsSurrogate(first) {
		return first, 6
	}
	second, ok := parseUnicodeEscape(s[6:])
	if r := utf16.DecodeRune(first, second); ok && r != utf8.RuneError {
		return r, 12
	}
	return 0, 0
}

func parseUnicodeEscape(s string) (rune, bool) {
	if len(s) < 6 || s[0] != '\\' || s[1] != 'u' {
		return 0, false
	}
	n, err := strconv.ParseUint(s[2:6], 16, 16)
	return rune(n), err == nil
}

// appendQuoted appends s as a single-quoted literal, escaped so that scanString decodes it to s.
func appendQuoted(dst []byte, s string) []byte { return appendQuotedWith(dst, s, '\'') }

func appendQuotedWith(dst []byte, s string, quote byte) []byte {
	dst = append(dst, quote)
	for i := range len(s) {
		switch c := s[i]; {
		case c == quote || c == '\\':
			dst = append(dst, '\\', c)
		case c >= ' ' && c != 0x7f:
			dst = append(dst, c)
		case strings.IndexByte("\b\f\n\r\t", c) >= 0:
			dst = append(dst, '\\', "bfnrt"[strings.IndexByte("\b\f\n\r\t", c)])
		default:
			dst = append(dst, '\\', 'u', '0', '0', "0123456789abcdef"[c>>4], "0123456789abcdef"[c&15])
		}
	}
	return append(dst, quote)
}
