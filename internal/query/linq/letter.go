package linq

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// toCharArray returns the characters of a string as a list.
func letters(c call) value {
	if c.this().isNull() {
		return value{}
	}
	all := []value{}
	for s := c.textOf(0); s != "" && c.step(c.at); {
		_, size := utf8.DecodeRuneInString(s)
		all, s = append(all, textValue(s[:size])), s[size:]
	}
	return listValue(all)
}

// insert inserts a string into the receiver at an index.
func insert(c call) value {
	s := c.textOf(0)
	at, ok := c.unit(s, 1)
	if c.this().isNull() || !ok {
		return value{}
	}
	return c.ofText(s[:at] + c.textOf(2) + s[at:])
}

// remove removes the characters from an index on, either all or a given number of them.
func remove(c call) value {
	s := c.textOf(0)
	at, ok := c.unit(s, 1)
	if c.this().isNull() || !ok {
		return value{}
	}
	if len(c.args) < 3 {
		return c.ofText(s[:at])
	}
	end, ok := c.unit(s[at:], 2)
	if !ok {
		return value{}
	}
	return c.ofText(s[:at] + s[at+end:])
}

// charOffset returns the byte offset in s of the character whose index is argument i.
func (c call) unit(s string, i int) (int, bool) {
	if c.this().isNull() {
		return 0, false
	}
	n := c.number(i).int()
	if n < 0 || n > int64(textLen(s)) {
		c.fail(c.at, "the text %.40q has no letter %d", s, n)
		return 0, false
	}
	return unitOff(s, int(n)), true
}

// lastIndex implements LastIndexOf for strings and lists.
func lastIndex(c call) value {
	if c.this().kind != list {
		if c.arg(2).isNumber() {
			return c.fail(c.at, "LastIndexOf takes no place to begin at")
		}
		return c.index(strings.LastIndex)
	}
	for i, v := range slices.Backward(c.items()) {
		if equal(v, c.arg(1)) {
			return wholeValue(int64(i))
		}
	}
	return wholeValue(-1)
}

// charFunctions are the static functions of the class char.
var letterFunctions = map[string]builtin{
	"IsDigit": is(unicode.IsDigit), "IsNumber": is(unicode.IsNumber), "IsLetter": is(unicode.IsLetter),
	"IsLetterOrDigit": is(func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }),
	"IsWhiteSpace":    is(unicode.IsSpace), "IsUpper": is(unicode.IsUpper), "IsLower": is(unicode.IsLower), "IsPunctuation": is(unicode.IsPunct),
	"ToUpper": {"v", textMethods["ToUpper"].run}, "ToUpperInvariant": {"v", textMethods["ToUpper"].run},
	"ToLower": {"v", textMethods["ToLower"].run}, "ToLowerInvariant": {"v", textMethods["ToLower"].run},
}

// charPredicate returns a builtin that applies fn to a character, or to the character at an index
// of a string.
func is(fn func(rune) bool) builtin {
	return builtin{"vV", func(c call) value {
		s := c.textOf(0)
		if len(c.args) > 1 {
			at, ok := c.unit(s, 1)
			if !ok {
				return value{}
			}
			s = s[at:]
		}
		r, size := utf8.DecodeRuneInString(s)
		return boolValue(size > 0 && fn(r))
	}}
}
