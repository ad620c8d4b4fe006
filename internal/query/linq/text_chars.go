package linq

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// toCharArray returns the characters of a string as a list.
func toCharArray(c call) value {
	if c.this().isNull() {
		return value{}
	}
	chars := []value{}
	for s := c.textArg(0); s != "" && c.step(c.off); {
		_, size := utf8.DecodeRuneInString(s)
		chars, s = append(chars, textValue(s[:size])), s[size:]
	}
	return listValue(chars)
}

// insert inserts a string into the receiver at an index.
func insert(c call) value {
	s := c.textArg(0)
	offset, ok := c.charOffset(s, 1)
	if c.this().isNull() || !ok {
		return value{}
	}
	return c.stringResult(s[:offset] + c.textArg(2) + s[offset:])
}

// remove removes the characters from an index on, either all or a given number of them.
func remove(c call) value {
	s := c.textArg(0)
	offset, ok := c.charOffset(s, 1)
	if c.this().isNull() || !ok {
		return value{}
	}
	if len(c.args) < 3 {
		return c.stringResult(s[:offset])
	}
	end, ok := c.charOffset(s[offset:], 2)
	if !ok {
		return value{}
	}
	return c.stringResult(s[:offset] + s[offset+end:])
}

// charOffset returns the byte offset in s of the character whose index, in UTF-16 code units, is
// argument i. It returns false if the receiver is null or the index is out of range; the latter
// also fails the run.
func (c call) charOffset(s string, i int) (int, bool) {
	if c.this().isNull() {
		return 0, false
	}
	n := c.number(i).int()
	if n < 0 || n > int64(utf16Len(s)) {
		c.fail(c.off, "the string %.40q has no character at position %d", s, n)
		return 0, false
	}
	return utf16Offset(s, int(n)), true
}

// lastIndex implements LastIndexOf for strings and lists.
func lastIndex(c call) value {
	if c.this().kind != list {
		if c.arg(2).isNumber() {
			return c.fail(c.off, "LastIndexOf does not support a start index")
		}
		return c.findIndex(strings.LastIndex)
	}
	for i, v := range slices.Backward(c.items()) {
		if equal(v, c.arg(1)) {
			return intValue(int64(i))
		}
	}
	return intValue(-1)
}

// charFunctions are the static functions of the class char.
var charFunctions = map[string]builtin{
	"IsDigit": charPredicate(unicode.IsDigit), "IsNumber": charPredicate(unicode.IsNumber), "IsLetter": charPredicate(unicode.IsLetter),
	"IsLetterOrDigit": charPredicate(func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }),
	"IsWhiteSpace":    charPredicate(unicode.IsSpace), "IsUpper": charPredicate(unicode.IsUpper),
	"IsLower": charPredicate(unicode.IsLower), "IsPunctuation": charPredicate(unicode.IsPunct),
	"ToUpper": {"v", textMethods["ToUpper"].impl}, "ToUpperInvariant": {"v", textMethods["ToUpper"].impl},
	"ToLower": {"v", textMethods["ToLower"].impl}, "ToLowerInvariant": {"v", textMethods["ToLower"].impl},
}

// charPredicate returns a builtin that applies fn to a character, or to the character at an index
// of a string.
func charPredicate(fn func(rune) bool) builtin {
	return builtin{"vV", func(c call) value {
		s := c.textArg(0)
		if len(c.args) > 1 {
			offset, ok := c.charOffset(s, 1)
			if !ok {
				return value{}
			}
			s = s[offset:]
		}
		r, size := utf8.DecodeRuneInString(s)
		return boolValue(size > 0 && fn(r))
	}}
}
