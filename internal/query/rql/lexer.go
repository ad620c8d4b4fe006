package rql

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// lexer splits a text into tokens. It is a value type: the parser looks ahead by advancing a copy.
type lexer struct {
	text string
	pos  Pos
	err  *SyntaxError // the first error; once it is set, next returns tokenEnd
}

func newLexer(text string) lexer {
	return lexer{text: text, pos: Pos{Off: 0, Line: 1, Col: 1}}
}

// fail records an error, unless there is one already, and skips to the end of the text.
func (l *lexer) fail(pos Pos, msg, hint string) {
	if l.err == nil {
		l.err = &SyntaxError{Pos: pos, Msg: msg, Hint: hint, Query: l.text}
	}
	l.moveTo(len(l.text))
}

// moveTo advances to offset off, updating the line and column.
func (l *lexer) moveTo(off int) {
	for i := l.pos.Off; i < off; i++ {
		switch c := l.text[i]; {
		case c == '\n':
			l.pos.Line++
			l.pos.Col = 1
		case c&0xC0 != 0x80: // UTF-8 continuation bytes do not count as columns.
			l.pos.Col++
		}
	}
	l.pos.Off = off
}

// skip advances over n ASCII bytes that contain no line break.
func (l *lexer) skip(n int) {
	l.pos.Off += n
	l.pos.Col += n
}

// next returns the next token. It returns tokenEnd at the end of the text and after an error.
func (l *lexer) next() token {
	l.skipSpace()
	t := token{pos: l.pos}
	if l.pos.Off >= len(l.text) {
		t.end = l.pos.Off
		return t
	}
	switch c := l.text[l.pos.Off]; {
	case isIdentStart(c) || c >= utf8.RuneSelf:
		t.kind, t.text = tokenIdent, l.ident()
	case c == '\'' || c == '"':
		t.kind, t.text = tokenString, l.scanString(c)
	case isDigit(c) || c == '-' && isDigit(l.peekByte(1)):
		t.kind, t.text = tokenNumber, l.number()
	case c == '$':
		t.kind, t.text = tokenParam, l.param()
	default:
		l.punctuation(&t, c)
	}
	if l.err != nil {
		t.kind = tokenEnd
	}
	t.end = l.pos.Off
	return t
}

// peekByte returns the byte n positions ahead, or 0 past the end of the text.
func (l *lexer) peekByte(n int) byte {
	if i := l.pos.Off + n; i < len(l.text) {
		return l.text[i]
	}
	return 0
}

// skipSpace skips white space, line comments and block comments.
func (l *lexer) skipSpace() {
	for l.pos.Off < len(l.text) {
		switch c := l.text[l.pos.Off]; {
		case c == ' ' || c == '\t' || c == '\r':
			l.skip(1)
		case c == '\n':
			l.moveTo(l.pos.Off + 1)
		case c == '/' && l.peekByte(1) == '/':
			l.moveTo(lineEnd(l.text, l.pos.Off))
		case c == '/' && l.peekByte(1) == '*':
			l.skipBlockComment()
		default:
			return
		}
	}
}

func (l *lexer) skipBlockComment() {
	i := strings.Index(l.text[l.pos.Off+2:], "*/")
	if i < 0 {
		l.fail(l.pos, "this comment is not closed", "close it with */")
		return
	}
	l.moveTo(l.pos.Off + 2 + i + 2)
}

// lineEnd returns the offset of the first line break at or after off, or len(text) if there is
// none.
func lineEnd(text string, off int) int {
	if i := strings.IndexByte(text[off:], '\n'); i >= 0 {
		return off + i
	}
	return len(text)
}

// ident scans an identifier, which consists of letters, digits, _, @ and -. It assumes that the
// text is valid UTF-8.
func (l *lexer) ident() string {
	start, i := l.pos.Off, l.pos.Off
	for i < len(l.text) {
		if c := l.text[i]; c < utf8.RuneSelf {
			if !isIdentByte(c) {
				break
			}
			i++
			continue
		}
		r, size := utf8.DecodeRuneInString(l.text[i:])
		if !unicode.IsLetter(r) && !(i > start && unicode.IsDigit(r)) {
			break
		}
		i += size
	}
	if i == start {
		r, _ := utf8.DecodeRuneInString(l.text[i:])
		hint := "put names with special characters in quotes"
		if strings.ContainsRune("‘’“”„«»", r) {
			hint = "use straight quotes for strings: 'abc'"
		}
		l.fail(l.pos, "unexpected character '"+string(r)+"'", hint)
		return ""
	}
	l.moveTo(i)
	return l.text[start:i]
}

func (l *lexer) number() string {
	start, i := l.pos.Off, l.pos.Off
	if l.text[i] == '-' {
		i++
	}
	i = l.skipDigits(i)
	if i+1 < len(l.text) && l.text[i] == '.' && isDigit(l.text[i+1]) {
		i = l.skipDigits(i + 1)
	}
	if i < len(l.text) && (l.text[i] == 'e' || l.text[i] == 'E') {
		j := i + 1
		if j < len(l.text) && (l.text[j] == '+' || l.text[j] == '-') {
			j++
		}
		if j < len(l.text) && isDigit(l.text[j]) {
			i = l.skipDigits(j)
		}
	}
	l.skip(i - start)
	return l.text[start:i]
}

// skipDigits returns the offset after the run of digits and underscores that starts at i.
func (l *lexer) skipDigits(i int) int {
	for i < len(l.text) && (isDigit(l.text[i]) || l.text[i] == '_') {
		i++
	}
	return i
}

func (l *lexer) param() string {
	start := l.pos
	l.skip(1)
	if c := l.peekByte(0); !isIdentStart(c) && c < utf8.RuneSelf {
		l.fail(start, "expected the name of a parameter after '$'", "parameters are written like $name")
		return ""
	}
	return l.ident()
}

// punctuation scans a punctuation character or a comparison operator.
func (l *lexer) punctuation(t *token, c byte) {
	n := 1
	switch c {
	case ',':
		t.kind = tokenComma
	case '.':
		t.kind = tokenDot
	case '(':
		t.kind = tokenOpenParen
	case ')':
		t.kind = tokenCloseParen
	case '[':
		t.kind = tokenOpenBracket
	case ']':
		t.kind = tokenCloseBracket
	case '{':
		t.kind = tokenOpenBrace
	case '}':
		t.kind = tokenCloseBrace
	case ';':
		t.kind = tokenSemicolon
	case '*':
		t.kind = tokenStar
	case '+', '-', '/', '%':
		t.kind = tokenOperator
		if c == '-' && l.peekByte(1) == '-' { // a comment of SQL
			n = 0
		}
	case '=', '!', '<', '>':
		t.kind = tokenCompare
		t.op, n = compareOperator(c, l.peekByte(1))
	default:
		n = 0
	}
	if n == 0 {
		l.fail(l.pos, "unexpected character '"+string(sanitizeRune(rune(c)))+"'", unexpectedCharHint(c, l.peekByte(1)))
		return
	}
	t.text = l.text[l.pos.Off : l.pos.Off+n]
	l.skip(n)
}

// compareOperator returns the operator that begins with the two given bytes, and its length. The
// length is 0 if they begin no operator.
func compareOperator(c, next byte) (CompareOp, int) {
	switch {
	case c == '=' && next == '=':
		return Equal, 2
	case c == '=':
		return Equal, 1
	case c == '!' && next == '=', c == '<' && next == '>':
		return NotEqual, 2
	case c == '<' && next == '=':
		return LessOrEqual, 2
	case c == '<':
		return Less, 1
	case c == '>' && next == '=':
		return GreaterOrEqual, 2
	case c == '>':
		return Greater, 1
	default:
		return Equal, 0
	}
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

func isIdentStart(c byte) bool {
	return 'a' <= c|0x20 && c|0x20 <= 'z' || c == '_' || c == '@'
}

func isIdentByte(c byte) bool { return isIdentStart(c) || isDigit(c) || c == '-' }

// unexpectedCharHint returns a hint for the unexpected character c, given the byte after it: the
// RQL equivalent of what the user probably meant.
func unexpectedCharHint(c, next byte) string {
	switch c {
	case '&':
		return "write and"
	case '|':
		return "write or; to join strings, write concat(a, b)"
	case '!':
		return "write not"
	case '#':
		return "comments start with //"
	case ':', '?':
		return "parameters are written like $name"
	case '`':
		return "put names in quotes: 'Any name'"
	case '/':
		return "put names with a slash in quotes: 'Orders/ByTotal'"
	case '+', '-', '%':
		if c == '-' && next == '-' {
			return "comments start with //"
		}
		return "an expression is not allowed here"
	}
	return ""
}
