package linq

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/linq/dotnet"
)

// charText, in value.scale of a string, marks a char. value.num is then its code.
const charText int8 = 2

// charValue returns s as a char if it is a single character, and otherwise as a string.
func charValue(s string) value {
	if r, size := utf8.DecodeRuneInString(s); size > 0 && size == len(s) {
		return value{kind: text, text: s, scale: charText, num: int64(r)}
	}
	return textValue(s)
}

// hasCode reports whether v is a char, an enum constant or a markedSpan, which can act as numbers.
func (v value) hasCode() bool { return (v.kind == text || v.kind == timeSpan) && v.scale != 0 }

// promoted returns the number of v if hasCode reports true, and otherwise v.
func (v value) promoted() value {
	if v.hasCode() {
		return intValue(v.num)
	}
	return v
}

// separatorAsString converts a literal such as '-', an operand of +, to a string. Strings may be in
// single quotes too, and Year + '-' + Month is not meant as a sum.
func separatorAsString(n node) node {
	if l, ok := n.(*literalNode); ok && l.value.hasCode() && !unicode.In(rune(l.value.num), unicode.L, unicode.N) {
		return &literalNode{l.pos, textValue(l.value.text)}
	}
	return n
}

// charMapping returns a builtin that applies fn to a character.
func charMapping(fn func(string) string) builtin {
	return builtin{"v", func(c call) value {
		c.args[0] = c.mapText(fn)
		return c.convert(toChar, "character")
	}}
}

// toCharArray returns the characters of a string as a list.
func toCharArray(c call) value {
	if c.this().isNull() {
		return value{}
	}
	chars := []value{}
	for s := c.textArg(0); s != "" && c.step(c.off); {
		_, size := utf8.DecodeRuneInString(s)
		chars, s = append(chars, charValue(s[:size])), s[size:]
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
	if n < 0 || n > int64(dotnet.Length(s)) {
		c.fail(c.off, "the string %.40q has no character at position %d", s, n)
		return 0, false
	}
	return dotnet.ByteOffset(s, int(n)), true
}

// searchDirection is the direction in which findIndex searches.
type searchDirection bool

const (
	forward  searchDirection = false
	backward searchDirection = true
)

// findIndex implements IndexOf and LastIndexOf for strings and lists. The optional arguments are
// the position at which the search starts, the number of positions, and a StringComparison.
func (c call) findIndex(direction searchDirection) value {
	if c.this().isNull() {
		return value{}
	}
	if c.this().kind == list {
		items, found := c.items(), -1
		start, end := c.searchRange(int64(len(items)), direction)
		for i := start; i < end && (found < 0 || direction == backward); i++ {
			if equal(items[i], c.arg(1)) {
				found = i
			}
		}
		return intValue(int64(found))
	}
	if direction == backward {
		return c.findInText(direction, strings.LastIndex)
	}
	return c.findInText(direction, strings.Index)
}

// findInText is findIndex for a string, with a function of package strings. The argument may be a list
// of characters.
func (c call) findInText(direction searchDirection, find func(s, part string) int) value {
	if c.this().isNull() {
		return value{}
	}
	s, part := c.textArg(0), c.textArg(1)
	if c.arg(1).kind == list {
		part = strings.Join(flattenStrings(c.args[1:2]), "")
	}
	if c.arg(max(2, len(c.args)-1)).text == "IgnoreCase" {
		s, part = unicode15.ToLower(s), unicode15.ToLower(part)
	}
	start, end := c.searchRange(int64(dotnet.Length(s)), direction)
	s = s[dotnet.ByteOffset(s, start):dotnet.ByteOffset(s, end)]
	if i := find(s, part); i >= 0 {
		return intValue(int64(start + dotnet.Length(s[:i])))
	}
	return intValue(-1)
}

// searchRange returns the half-open range that findIndex searches in a receiver of the given size.
func (c call) searchRange(size int64, direction searchDirection) (start, end int) {
	if !c.arg(2).isNumber() || size == 0 {
		return 0, int(size)
	}
	position := c.arg(2).int()
	low, high := position, size
	switch count := c.arg(3); {
	case direction == backward && count.isNumber():
		low, high = position+1-count.int(), min(position+1, size)
	case direction == backward:
		low, high = 0, min(position+1, size)
	case count.isNumber():
		high = position + count.int()
	}
	if position < 0 || position > size || low < 0 || low > high || high > size {
		c.fail(c.off, "the search from position %d exceeds the length of %d", position, size)
		return 0, 0
	}
	return int(low), int(high)
}

// charFunctions are the static functions of the class char.
var charFunctions = map[string]builtin{
	"IsDigit": charPredicate(unicode.IsDigit), "IsNumber": charPredicate(unicode.IsNumber), "IsLetter": charPredicate(unicode.IsLetter),
	"IsLetterOrDigit": charPredicate(func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }),
	"IsWhiteSpace":    charPredicate(unicode.IsSpace), "IsUpper": charPredicate(unicode.IsUpper),
	"IsLower": charPredicate(unicode.IsLower), "IsPunctuation": charPredicate(unicode.IsPunct),
	"ToUpper": charMapping(unicode15.ToUpper), "ToUpperInvariant": charMapping(unicode15.ToUpper),
	"ToLower": charMapping(unicode15.ToLower), "ToLowerInvariant": charMapping(unicode15.ToLower),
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
		return boolValue(size > 0 && unicode15.MatchRune(fn, r))
	}}
}
