package jsondoc

import "github.com/rookerydb/rookery/internal/base/unicode15"

const (
	hintComment       = "JSON has no comments"
	hintQuotes        = "strings must be in double quotes"
	hintNames         = "put the property name in double quotes"
	hintTrailingComma = "remove the comma before it"
	hintMissingComma  = "a comma is missing before it"
	hintNaN           = "JSON has no NaN and no Infinity: use null or a string"
	hintTruncated     = "is the input truncated?"
)

// hint suggests a fix if the unexpected token at offset i looks like a common mistake. Otherwise it
// returns "". The bytes 0xFE and 0xFF never occur in UTF-8, and form the byte order mark of UTF-16.
func (p *Parser) hint(i int, want expectation) string {
	if i >= p.inputBytes {
		return hintTruncated
	}
	switch c := p.input[i]; c {
	case '/', '#':
		return hintComment
	case 0xFE, 0xFF:
		return "send the text in UTF-8, not in UTF-16"
	}
	switch want {
	case expectValue:
		return p.valueHint(i)
	case expectName:
		return p.nameHint(i)
	case expectColon:
		return p.colonHint(i)
	case expectCommaOrBrace, expectCommaOrBracket:
		return p.commaHint(i, want)
	case expectEnd:
		return p.endHint(i)
	}
	return ""
}

// valueHint returns the hint for a token where a value was expected.
func (p *Parser) valueHint(i int) string {
	switch c := p.input[i]; c {
	case '\'', '`':
		return hintQuotes
	case ']', '}':
		if p.previousNonSpace(i) == ',' {
			return hintTrailingComma
		}
		return "a value is missing before it"
	case ',':
		return "a value is missing before it"
	case '+':
		return "write the number without the plus sign"
	case '.':
		return "write a zero before the point"
	}
	switch word := p.word(i); unicode15.ToLower(word) {
	case "":
		return ""
	case "nan", "infinity", "inf":
		return hintNaN
	case "true", "false", "null":
		return "write " + unicode15.ToLower(word) + " in lower case"
	case "none", "nil", "undefined":
		return "write null"
	}
	return hintQuotes
}

// nameHint returns the hint for a token where a property name was expected.
func (p *Parser) nameHint(i int) string {
	switch c := p.input[i]; {
	case c == '\'' || c == '`' || c == '_' || c == '$' || c == '-' || isDigit(c) || isLetter(c) || c >= 0x80:
		return hintNames
	case c == '}' && p.previousNonSpace(i) == ',':
		return hintTrailingComma
	case c == ',':
		return "remove the extra comma"
	}
	return ""
}

// colonHint returns the hint for a token where a colon was expected.
func (p *Parser) colonHint(i int) string {
	switch p.input[i] {
	case '=':
		return "write a colon instead"
	case ',', '}':
		return "each property needs a value"
	}
	return ""
}

// commaHint returns the hint for an unexpected token after a value in an array or object.
func (p *Parser) commaHint(i int, want expectation) string {
	c := p.input[i]
	if i > 0 && isDigit(p.input[i-1]) && (c == 'x' || c == 'X' || c == '_') {
		return "numbers are written in decimal digits only"
	}
	switch {
	case c == ';':
		return "write a comma instead"
	case c == ']':
		return "the innermost open bracket is {"
	case c == '}':
		return "the innermost open bracket is ["
	case c == ':' && want == expectCommaOrBracket:
		return "only objects have names: use { } instead of [ ]"
	case c == '\'':
		return hintQuotes
	case c == '"' || c == '{' || c == '[' || c == '-' || isDigit(c) || isLetter(c):
		return hintMissingComma
	}
	return ""
}

// endHint returns the hint for a token after the end of the document.
func (p *Parser) endHint(i int) string {
	switch p.input[i] {
	case ']', '}':
		return "remove the extra closing bracket"
	case '{', '[', ',':
		return "send one document at a time"
	}
	return ""
}

// numberHint returns the hint for the token at offset i, which follows a minus sign.
func (p *Parser) numberHint(i int) string {
	switch unicode15.ToLower(p.word(i)) {
	case "infinity", "inf", "nan":
		return hintNaN
	}
	return ""
}

// previousNonSpace returns the last byte before offset i that is not white space, or 0 if there is
// none.
func (p *Parser) previousNonSpace(i int) byte {
	for i--; i >= 0; i-- {
		if !isSpace(p.input[i]) {
			return p.input[i]
		}
	}
	return 0
}
