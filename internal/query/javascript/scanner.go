// Package javascript tokenizes JavaScript. The RQL parser uses it to find the end of a script in a
// query, and other packages use it to rewrite scripts before the engine compiles them.
//
// The scanner handles brackets, strings, template literals with embedded code, comments, and the
// choice between a division and a regular expression. It knows no grammar, and leaves validation to
// the engine. After a closing brace it takes a slash as the start of a regular expression, because
// a new statement is far more common there than a division of an object.
package javascript

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// Scanner splits a text into tokens.
type Scanner struct {
	text         string
	off          int
	last         Token
	openBrackets []Bracket
}

// Bracket is an unclosed bracket or template literal. Off is the byte offset of its opening
// character.
type Bracket struct {
	Close byte // the closing character: ) ] } or `
	Off   int
	// controlHead is set for the parenthesis after a keyword such as "if" or "while". A statement
	// follows the closing parenthesis, so a slash there starts a regular expression.
	controlHead bool
}

// NewScanner returns a Scanner for text.
func NewScanner(text string) *Scanner { return &Scanner{text: text} }

// Tokens returns all tokens of text, without the final End.
func Tokens(text string) []Token {
	var all []Token
	for s := NewScanner(text); ; {
		t := s.Next()
		if t.Kind == End {
			return all
		}
		all = append(all, t)
	}
}

// InnermostBracket returns the innermost bracket that is unclosed after the last token. ok is false
// if there is none.
func (s *Scanner) InnermostBracket() (b Bracket, ok bool) {
	if len(s.openBrackets) == 0 {
		return b, false
	}
	return s.openBrackets[len(s.openBrackets)-1], true
}

// Next returns the next token. At the end of the text, and at an unterminated comment, it returns a
// token of kind End.
func (s *Scanner) Next() Token {
	t := Token{}
	t.NewLine, t.Invalid = s.skipSpace()
	t.Off = s.off
	if t.Invalid || s.off == len(s.text) {
		return t
	}
	size, rest := 0, s.text[s.off:]
	switch c := rest[0]; {
	case c == '"' || c == '\'':
		t.Kind, t.EndsValue = String, true
		size, t.Invalid = stringLen(rest)
	case c == '`':
		s.pushBracket(c, 0)
		size = s.scanTemplate(&t, rest)
	case c == '}' && s.inTemplate():
		s.openBrackets = s.openBrackets[:len(s.openBrackets)-1]
		size = s.scanTemplate(&t, rest)
	case isDigit(c) || c == '.' && len(rest) > 1 && isDigit(rest[1]) && !s.last.EndsValue:
		t.Kind, t.EndsValue, size = Number, true, numberLen(rest)
	case isNameByte(c):
		t.Kind, size = Name, nameLen(rest)
		t.EndsValue = s.last.isMemberAccess() || !isLeadingKeyword(rest[:size])
	case c == '/' && !s.last.EndsValue:
		t.Kind = Regexp
		size, t.Invalid = regexpLen(rest)
		t.EndsValue = !t.Invalid
	default:
		t.Kind, size = Punctuator, punctuatorLen(rest)
		s.trackPunctuator(&t, rest[:size])
	}
	t.Text = rest[:size]
	s.off += size
	s.last = t
	return t
}

// skipSpace skips white space and comments. It reports whether it passed a line break, and whether
// it stopped at an unterminated comment.
func (s *Scanner) skipSpace() (newLine, unclosed bool) {
	for s.off < len(s.text) {
		rest := s.text[s.off:]
		size := spaceLen(rest)
		switch {
		case size > 0:
			newLine = newLine || rest[0] == '\n' || rest[0] == '\r'
		case strings.HasPrefix(rest, "//"):
			if size = strings.IndexByte(rest, '\n'); size < 0 {
				size = len(rest)
			}
		case strings.HasPrefix(rest, "/*"):
			end := strings.Index(rest[2:], "*/")
			if end < 0 {
				return newLine, true
			}
			size = 2 + end + 2
			newLine = newLine || strings.Contains(rest[:size], "\n")
		default:
			return newLine, false
		}
		s.off += size
	}
	return newLine, false
}

// pushBracket opens the bracket c, which is offset bytes after the current position.
func (s *Scanner) pushBracket(c byte, offset int) {
	b := Bracket{Close: c, Off: s.off + offset}
	switch c {
	case '(':
		b.Close, b.controlHead = ')', s.last.Kind == Name && !s.last.EndsValue && hasControlHead(s.last.Text)
	case '[':
		b.Close = ']'
	case '{':
		b.Close = '}'
	}
	s.openBrackets = append(s.openBrackets, b)
}

// inTemplate reports whether the innermost bracket is the ${ of a template literal.
func (s *Scanner) inTemplate() bool {
	n := len(s.openBrackets)
	return n > 1 && s.openBrackets[n-1].Close == '}' && s.openBrackets[n-2].Close == '`'
}

// scanTemplate scans a piece of a template literal, which starts with a backquote or with the brace
// that ends embedded code, and returns its length.
func (s *Scanner) scanTemplate(t *Token, rest string) int {
	t.Kind = Template
	for i := 1; i < len(rest); i++ {
		switch {
		case rest[i] == '\\':
			i++
		case rest[i] == '`':
			s.openBrackets = s.openBrackets[:len(s.openBrackets)-1]
			t.EndsValue = true
			return i + 1
		case strings.HasPrefix(rest[i:], "${"):
			s.pushBracket('{', i+1)
			return i + 2
		}
	}
	return len(rest)
}

// trackPunctuator updates the stack of brackets for a punctuator, and sets t.EndsValue.
func (s *Scanner) trackPunctuator(t *Token, text string) {
	switch text {
	case "(", "[", "{":
		s.pushBracket(text[0], 0)
	case ")", "]", "}":
		b, ok := s.InnermostBracket()
		if t.Invalid = !ok || b.Close != text[0]; !t.Invalid {
			s.openBrackets = s.openBrackets[:len(s.openBrackets)-1]
		}
		t.EndsValue = text == "]" || text == ")" && !b.controlHead
	case "++", "--":
		t.EndsValue = s.last.EndsValue && !t.NewLine // a postfix operator ends a value, as in i++ / 2
	}
}

// spaceLen returns the length in bytes of the white space character at the start of s, or 0 if
// there is none.
func spaceLen(s string) int {
	if s[0] < utf8.RuneSelf {
		if s[0] <= ' ' {
			return 1
		}
		return 0
	}
	if r, size := utf8.DecodeRuneInString(s); unicode.IsSpace(r) || r == '\uFEFF' {
		return size
	}
	return 0
}

// stringLen returns the length of a string literal, including its quotes. An unterminated string
// ends at the end of its line.
func stringLen(s string) (size int, unterminated bool) {
	i := 1
	for ; i < len(s) && s[i] != '\n'; i++ {
		switch s[i] {
		case '\\':
			i++
		case s[0]:
			return i + 1, false
		}
	}
	return min(i, len(s)), true
}

// regexpLen returns the length of a regular expression literal, including its flags. A slash inside
// [ ] does not end it. If it does not end on the same line, the token is only the slash.
func regexpLen(s string) (size int, unterminated bool) {
	inClass := false
	for i := 1; i < len(s) && s[i] != '\n'; i++ {
		switch s[i] {
		case '\\':
			i++
		case '[':
			inClass = true
		case ']':
			inClass = false
		case '/':
			if !inClass {
				return i + 1 + nameLen(s[i+1:]), false
			}
		}
	}
	return 1, true
}

// numberLen returns the length of the number at the start of s. It accepts any letters, which
// covers prefixes, exponents and suffixes. A sign is included only after the e of a decimal
// exponent.
func numberLen(s string) int {
	hex := len(s) > 1 && s[1]|0x20 == 'x'
	skipDigits := func(i int) int {
		for i < len(s) && (isNameByte(s[i]) || (s[i] == '+' || s[i] == '-') && s[i-1]|0x20 == 'e' && !hex) {
			i++
		}
		return i
	}
	i := skipDigits(0)
	if i < len(s) && s[i] == '.' {
		i = skipDigits(i + 1)
	}
	return i
}

func nameLen(s string) int {
	i := 0
	for i < len(s) && isNameByte(s[i]) && (s[i] < utf8.RuneSelf || spaceLen(s[i:]) == 0) {
		i++
	}
	return i
}

func punctuatorLen(s string) int {
	for _, p := range punctuators {
		// In "x ?.5 : y", the characters "?." are not optional chaining: the dot belongs to the
		// number.
		if strings.HasPrefix(s, p) && (p != "?." || len(s) < 3 || !isDigit(s[2])) {
			return len(p)
		}
	}
	return 1
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// isNameByte reports whether c can be part of an identifier. That includes # for private names, \
// for escapes, and all non-ASCII bytes.
func isNameByte(c byte) bool {
	return 'a' <= c|0x20 && c|0x20 <= 'z' || isDigit(c) || c == '_' || c == '$' || c == '#' || c == '\\' || c >= utf8.RuneSelf
}
