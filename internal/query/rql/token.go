package rql

import "strings"

type tokenKind uint8

const (
	tokenEnd tokenKind = iota
	tokenIdent
	tokenString // token.text is the unescaped value
	tokenNumber
	tokenParam // token.text is the name without the $
	tokenCompare
	tokenComma
	tokenDot
	tokenOpenParen
	tokenCloseParen
	tokenOpenBracket
	tokenCloseBracket
	tokenOpenBrace
	tokenCloseBrace
	tokenSemicolon
	tokenStar
	tokenOperator // an arithmetic operator other than *
	tokenNonRQL   // not an RQL token; produced only where JavaScript is allowed
)

// token is a lexical token, which spans the offsets from token.pos.Off up to token.end.
type token struct {
	pos  Pos
	end  int
	kind tokenKind
	op   CompareOp // set for tokenCompare
	text string
}

// isWord reports whether t is an unquoted word that equals keyword, ignoring case. keyword must be
// in lower case.
func (t *token) isWord(keyword string) bool {
	return t.kind == tokenIdent && foldEqual(t.text, keyword)
}

// foldEqual reports whether s equals keyword, ignoring the case of ASCII letters in s. keyword must
// be lower-case ASCII.
func foldEqual(s, keyword string) bool {
	if len(s) != len(keyword) {
		return false
	}
	for i := range len(s) {
		c := s[i]
		if 'A' <= c && c <= 'Z' {
			c += 'a' - 'A'
		}
		if c != keyword[i] {
			return false
		}
	}
	return true
}

// describe describes t for the "found …" part of an error message.
func (l *lexer) describe(t token) string {
	switch t.kind {
	case tokenEnd:
		return "end of query"
	case tokenString:
		return "the string " + l.quote(t)
	case tokenNumber:
		return "the number " + l.source(t)
	case tokenParam:
		return "the parameter " + l.source(t)
	default:
		return l.quote(t)
	}
}

// quote returns the source text of t in single quotes. A string token keeps its own quotes instead.
func (l *lexer) quote(t token) string {
	s := l.source(t)
	if t.kind == tokenString {
		return s
	}
	return "'" + s + "'"
}

// source returns the source text of t on one line, truncated to tokenCharsMax characters.
func (l *lexer) source(t token) string {
	s, n := l.text[t.pos.Off:t.end], 0
	for i := range s {
		if n == tokenCharsMax {
			s = s[:i] + "…"
			break
		}
		n++
	}
	return strings.Map(sanitizeRune, s)
}
