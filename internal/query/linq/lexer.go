package linq

import (
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// lexer splits a text into tokens.
type lexer struct {
	text string
	off  int
	err  *CompileError // the first error, after which all tokens are tokenEnd
}

func (l *lexer) fail(off int, msg, hint string) {
	if l.err == nil {
		l.err = &CompileError{Pos: position(l.text, off), Msg: msg, Hint: hint, Source: l.text}
	}
	l.off = len(l.text)
}

// next returns the next token. That is tokenEnd at the end of the text, and after an error.
func (l *lexer) next() token {
	l.skipSpace()
	t := token{off: l.off}
	if l.off < len(l.text) {
		l.scanToken(&t)
	}
	if l.err != nil {
		t = token{off: l.off}
	}
	t.end = l.off
	return t
}

func (l *lexer) scanToken(t *token) {
	switch c := l.text[l.off]; {
	case c == '"' || c == '\'':
		t.kind, t.text = tokenString, l.scanString(c)
	case (c == '@' || c == '$') && l.scanPrefixedString(t):
	case isDigit(c) || c == '.' && isDigit(l.peekByte(1)):
		t.kind, t.text = tokenNumber, l.scanNumber(&t.typ)
	case isNameStart(c) || c == '@' || c >= utf8.RuneSelf:
		t.kind, t.text = tokenName, l.scanName()
	default:
		t.kind, t.text = tokenPunctuator, l.scanPunctuator()
	}
}

// peekByte returns the byte n positions ahead, or 0 past the end.
func (l *lexer) peekByte(n int) byte {
	if i := l.off + n; i < len(l.text) {
		return l.text[i]
	}
	return 0
}

// skipSpace skips white space and comments.
func (l *lexer) skipSpace() {
	for l.off < len(l.text) {
		r, size := utf8.DecodeRuneInString(l.text[l.off:])
		switch {
		case unicode.IsSpace(r) || r == '\uFEFF':
			l.off += size
		case r == '/' && l.peekByte(1) == '/':
			n := strings.IndexByte(l.text[l.off:], '\n')
			if n < 0 {
				n = len(l.text) - l.off
			}
			l.off += n
		case r == '/' && l.peekByte(1) == '*':
			n := strings.Index(l.text[l.off+2:], "*/")
			if n < 0 {
				l.fail(l.off, "this comment is not closed", "close it with */")
				return
			}
			l.off += n + 4
		default:
			return
		}
	}
}

// scanName reads an identifier. It drops a leading @, which escapes a reserved word.
func (l *lexer) scanName() string {
	if l.text[l.off] == '@' {
		l.off++
	}
	start := l.off
	for l.off < len(l.text) {
		r, size := utf8.DecodeRuneInString(l.text[l.off:])
		if r != '_' && !unicode.IsLetter(r) && (l.off == start || !unicode.IsDigit(r)) {
			break
		}
		l.off += size
	}
	if l.off == start {
		r, _ := utf8.DecodeRuneInString(l.text[l.off:])
		l.fail(start, "unexpected character "+quoteRune(r), "")
		return ""
	}
	return l.text[start:l.off]
}

// scanNumber reads a number with its suffix, such as 1M or 2.5f. It sets *typ, and returns the text
// without suffix and separators.
func (l *lexer) scanNumber(typ *numberType) string {
	start := l.off
	if base := l.peekByte(1) | 0x20; l.peekByte(0) == '0' && (base == 'x' || base == 'b') {
		l.off++
		if n, err := strconv.ParseUint("0"+strings.TrimRight(l.scanName(), "uUlL"), 0, 64); err == nil {
			*typ = integerType
			return strconv.FormatUint(n, 10)
		}
		l.off = start
	}
	l.skipDigits()
	if l.peekByte(0) == '.' && isDigit(l.peekByte(1)) {
		l.off++
		l.skipDigits()
	}
	if l.peekByte(0)|0x20 == 'e' {
		n := 1
		if c := l.peekByte(1); c == '+' || c == '-' {
			n = 2
		}
		if isDigit(l.peekByte(n)) {
			l.off += n
			l.skipDigits()
		}
	}
	text := strings.ReplaceAll(l.text[start:l.off], "_", "")
	suffix := l.off
	for isNameStart(l.peekByte(0)) || isDigit(l.peekByte(0)) {
		l.off++
	}
	switch unicode15.ToLower(l.text[suffix:l.off]) {
	case "":
		*typ = integerType
		if strings.ContainsAny(text, ".eE") {
			*typ = doubleType
		}
		return text
	case "l", "u", "ul", "lu":
		*typ = integerType
		return text
	case "m":
		*typ = decimalType
		return text
	case "d", "f":
		*typ = doubleType
		return text
	}
	l.fail(start, "'"+l.text[start:l.off]+"' is not a number", "numbers are written like 7, 2.5 or 1M")
	return ""
}

func (l *lexer) skipDigits() {
	for isDigit(l.peekByte(0)) || l.peekByte(0) == '_' && isDigit(l.peekByte(1)) {
		l.off++
	}
}

// scanPunctuator reads an operator or a bracket. In "x ?.5 : y", the characters "?." are not an
// operator, because the dot belongs to the number.
func (l *lexer) scanPunctuator() string {
	for _, s := range [...]string{"=>", "==", "!=", "<=", ">=", "&&", "||", "??", "?.", "::", "<<"} {
		if strings.HasPrefix(l.text[l.off:], s) && (s != "?." || !isDigit(l.peekByte(2))) {
			l.off += 2
			return s
		}
	}
	c := l.text[l.off]
	if strings.IndexByte("()[]{}.,;:?=<>+-*/%!&|^~", c) < 0 {
		l.fail(l.off, "unexpected character "+quoteRune(rune(c)), "")
		return ""
	}
	l.off++
	return l.text[l.off-1 : l.off]
}

// quoteRune returns the words that follow "unexpected character" in an error message: r in quotes,
// or a description if r is a control character.
func quoteRune(r rune) string {
	if r < ' ' || r == 0x7f {
		return "(unprintable)"
	}
	return "'" + string(r) + "'"
}

func isDigit(c byte) bool     { return '0' <= c && c <= '9' }
func isNameStart(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' || c == '_' }
