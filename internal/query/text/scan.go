package text

import (
	"unicode"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// charClass classifies a character for the tokenizers. The values are bits, so that several classes
// can be tested at once.
type charClass uint8

const (
	// other is the class of all characters that are in none of the classes below, such as
	// punctuation.
	other  charClass = 1 << iota
	space            // white space
	letter           // letters and combining marks
	digit            // decimal digits
	// ideograph is the class of Chinese and Japanese characters, which are written without spaces
	// between words. The standard tokenizer makes each of them a token.
	ideograph
)

// asciiClasses holds the classes of the ASCII characters.
var asciiClasses = func() (table [utf8.RuneSelf]charClass) {
	for c := range table {
		table[c] = classifyRune(rune(c))
	}
	return table
}()

func classifyRune(r rune) charClass {
	switch {
	case !unicode15.IsAssigned(r): // Stored terms must not depend on the Go release.
		return other
	case unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Bopomofo):
		return ideograph
	case unicode.IsLetter(r), unicode.IsMark(r):
		return letter
	case unicode.IsDigit(r):
		return digit
	case unicode.IsSpace(r):
		return space
	}
	return other
}

// classAt returns the class and the size in bytes of the character at offset i. Past the end of
// text, the class is `other` and the size is 0.
func classAt(text []byte, i int) (c charClass, size int) {
	if i >= len(text) {
		return other, 0
	}
	if b := text[i]; b < utf8.RuneSelf {
		return asciiClasses[b], 1
	}
	r, size := utf8.DecodeRune(text[i:])
	return classifyRune(r), size
}

// letterToken returns the next run of letters.
func letterToken(text []byte, from int) token { return nextRun(text, from, letter|ideograph) }

// whitespaceToken returns the next run of characters that are not white space.
func whitespaceToken(text []byte, from int) token {
	return nextRun(text, from, other|letter|digit|ideograph)
}

// keywordToken returns all of text as one token.
func keywordToken(text []byte, from int) token {
	if from > 0 {
		return token{}
	}
	return token{end: len(text)}
}

// nextRun returns the next run of characters that belong to classes.
func nextRun(text []byte, from int, classes charClass) token {
	start := skipClasses(text, from, ^classes)
	end := skipClasses(text, start, classes)
	if start == end {
		return token{}
	}
	return token{start: start, end: end}
}

// skipClasses returns the offset of the first character at or after i that does not belong to
// classes.
func skipClasses(text []byte, i int, classes charClass) int {
	for i < len(text) {
		if b := text[i]; b < utf8.RuneSelf {
			if asciiClasses[b]&classes == 0 {
				return i
			}
			i++
			continue
		}
		c, size := classAt(text, i)
		if c&classes == 0 {
			return i
		}
		i += size
	}
	return i
}
