package linq

import "strconv"

// tokenKind is the kind of a token. Punctuators are distinguished by their text.
type tokenKind uint8

const (
	tokenEnd tokenKind = iota
	tokenName
	tokenNumber
	tokenString       // token.text is the unescaped content
	tokenInterpolated // token.text is the content between the quotes, as written
	tokenPunctuator
)

// token is a lexical token, with its start and end offsets.
type token struct {
	kind     tokenKind
	text     string
	off, end int
	verbatim bool       // for tokenInterpolated: backslashes are not escapes
	typ      numberType // for tokenNumber
}

func (t token) is(punctuator string) bool { return t.kind == tokenPunctuator && t.text == punctuator }

// isWord reports whether t is the name w. It is used for contextual keywords, such as from and
// select.
func (t token) isWord(w string) bool { return t.kind == tokenName && t.text == w }

// describe describes t for an error message.
func (t token) describe() string {
	const charsMax = 32
	text := t.text
	if r := []rune(text); len(r) > charsMax {
		text = string(r[:charsMax]) + "…"
	}
	switch t.kind {
	case tokenEnd:
		return "the end of the text"
	case tokenString, tokenInterpolated:
		return "the string " + strconv.Quote(text)
	default:
		return "'" + text + "'"
	}
}
