package jsondoc

import (
	"fmt"
	"unicode/utf8"
)

// This file builds the messages of syntax errors, and hint.go adds suggestions for fixing them.
// None of this code runs for valid input.

// An expectation is the kind of token that the parser expected when it found something else.
type expectation uint8

const (
	expectValue expectation = iota
	expectName
	expectColon
	expectCommaOrBrace
	expectCommaOrBracket
	expectEnd
)

var expectations = [...]string{
	expectValue:          "expected a value",
	expectName:           "expected a property name in double quotes",
	expectColon:          `expected ":" after the property name`,
	expectCommaOrBrace:   `expected "," or "}" after the property`,
	expectCommaOrBracket: `expected "," or "]" after the element`,
	expectEnd:            "expected nothing after the document",
}

func (p *Parser) syntaxError(off int, msg, hint string) error {
	return newSyntaxError(p.input, off, msg, hint)
}

// unexpected returns the error for an unexpected token at offset i.
func (p *Parser) unexpected(i int, want expectation) error {
	if want == expectValue && i == p.inputBytes && p.depth == 0 {
		return p.syntaxError(i, "the text is empty", "")
	}
	if i == 0 && p.inputBytes >= 3 && string(p.input[:3]) == "\uFEFF" {
		return p.syntaxError(0, "the text begins with a byte order mark", "save it as UTF-8 without one")
	}
	msg := expectations[want] + ", found " + p.describeToken(i)
	return p.syntaxError(i, msg, p.hint(i, want))
}

// describeToken describes the input at offset i: a word, a character, an invalid byte, or the end
// of the text.
func (p *Parser) describeToken(i int) string {
	if i >= p.inputBytes {
		return "the end of the text"
	}
	if word := p.word(i); word != "" {
		return fmt.Sprintf("%q", word)
	}
	r, size := utf8.DecodeRune(p.input[i:])
	if size == 1 && r == utf8.RuneError {
		return fmt.Sprintf("the byte 0x%02x", p.input[i])
	}
	return fmt.Sprintf("%q", string(r))
}

// word returns the run of ASCII letters at offset i, truncated to excerptBytesMax.
func (p *Parser) word(i int) string {
	k := i
	for k < p.inputBytes && k < i+excerptBytesMax && isLetter(p.input[k]) {
		k++
	}
	return string(p.input[i:k])
}

// isLetter reports whether c is an ASCII letter. Setting the bit 0x20 converts a letter to lower
// case, and the subtraction wraps around for bytes below 'a'.
func isLetter(c byte) bool { return (c|0x20)-'a' < 26 }

func (p *Parser) depthError(i int) error {
	return p.syntaxError(i, fmt.Sprintf("arrays and objects are nested more than %d levels deep", DepthMax), "")
}

func (p *Parser) utf8Error(i int) error {
	msg := fmt.Sprintf("invalid UTF-8 byte 0x%02x", p.input[i])
	return p.syntaxError(i, msg, "send the text in UTF-8")
}

// controlCharError returns the error for the byte below 0x20 at offset i, in the string that begins
// at start. The byte is either a control character or the padding after the end of the text.
func (p *Parser) controlCharError(i, start int) error {
	if i >= p.inputBytes {
		return p.unclosedStringError(start)
	}
	switch c := p.input[i]; c {
	case '\n', '\r':
		return p.syntaxError(i, "unescaped line break in a string", `write it as \n, or close the string before it`)
	case '\t':
		return p.syntaxError(i, "unescaped tab in a string", `write it as \t`)
	default:
		return p.syntaxError(i, fmt.Sprintf("unescaped control character 0x%02x in a string", c),
			fmt.Sprintf(`write it as \u%04x`, c))
	}
}

func (p *Parser) unclosedStringError(start int) error {
	return p.syntaxError(start, "the string that begins here is not closed", "close it with a double quote")
}

// escapeError returns the error for the invalid escape at offset i, in the string that begins at
// start.
func (p *Parser) escapeError(i, start int) error {
	if i+1 >= p.inputBytes {
		return p.unclosedStringError(start)
	}
	r, _ := utf8.DecodeRune(p.input[i+1:])
	switch r {
	case 'u':
		return p.syntaxError(i, `\u is not followed by four hexadecimal digits`, "")
	case 'x':
		return p.syntaxError(i, `invalid escape sequence \x`, `write \u00 and two hexadecimal digits`)
	case '\'':
		return p.syntaxError(i, `invalid escape sequence \'`, "a single quote needs no backslash")
	}
	return p.syntaxError(i, fmt.Sprintf(`invalid escape sequence \%c`, r), `write a literal backslash as \\`)
}

// numberError returns the error for the number at start, whose scan failed at offset i.
func (p *Parser) numberError(start, i int) error {
	number := p.shorten(p.input[start:i])
	digitsStart := start
	if p.input[digitsStart] == '-' {
		digitsStart++
	}
	if i == digitsStart {
		return p.syntaxError(start, "a minus sign without digits", p.numberHint(i))
	}
	if p.input[digitsStart] == '0' && i > digitsStart+1 && isDigit(p.input[digitsStart+1]) {
		return p.syntaxError(start, "number "+number+" has a leading zero", "remove it, or make the number a string")
	}
	return p.syntaxError(start, "number "+number+" ends without digits", "")
}

// numberRangeError returns the error for the number from start to end, which overflows a float64.
func (p *Parser) numberRangeError(start, end int) error {
	number := p.shorten(p.input[start:end])
	return p.syntaxError(start, "number "+number+" is too large for a float64", "make it a string")
}

// duplicateNameError returns the error for a duplicate name at offset i of the input. In the
// canonical text, the name begins at start and has n bytes between its quotes.
func (p *Parser) duplicateNameError(i, start, n int) error {
	return p.syntaxError(i, fmt.Sprintf(`property "%s" appears twice in one object`, p.shorten(p.buf[start+1:start+1+n])), "")
}

// duplicateSlotError returns the error for a duplicate name that was detected when the innermost
// object was closed. slot is the index of its entry in p.slots.
func (p *Parser) duplicateSlotError(slot int) error {
	start := p.entryStart(p.slots[slot])
	n := stringEnd(p.buf, start) - start - 2
	return p.duplicateNameError(inputOffset(p.input, start), start, n)
}

// inputOffset converts an offset in the canonical form of text to an offset in text. The text must
// be valid up to that point.
func inputOffset(text []byte, off int) int {
	inString := false
	for i := 0; ; {
		c := text[i]
		if !inString && isSpace(c) {
			i++
			continue
		}
		if off <= 0 {
			return i
		}
		size, canonical := 1, 1
		switch {
		case c == '"':
			inString = !inString
		case c == '\\':
			size, canonical = escapeLengths(text[i:])
		}
		i, off = i+size, off-canonical
	}
}

// escapeLengths returns the length of the escape at the start of text, and the length of its
// canonical form.
func escapeLengths(text []byte) (size, canonical int) {
	switch text[1] {
	case '/':
		return 2, 1
	case 'u':
	default:
		return 2, 2
	}
	r, _ := hex4(text[2:])
	size = 6
	if isHighSurrogate(r) && text[6] == '\\' && text[7] == 'u' {
		if low, ok := hex4(text[8:]); ok && isLowSurrogate(low) {
			r, size = joinSurrogates(r, low), 12
		}
	}
	return size, len(appendRune(nil, r))
}

// shorten returns text for use in a message. Long text is truncated at a character boundary, and
// "..." is appended.
func (p *Parser) shorten(text []byte) string {
	if len(text) <= excerptBytesMax {
		return string(text)
	}
	n := excerptBytesMax
	for n > 0 && !utf8.RuneStart(text[n]) {
		n--
	}
	return string(text[:n]) + "..."
}
