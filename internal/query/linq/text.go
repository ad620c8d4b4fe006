package linq

import (
	"math"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/linq/dotnet"
)

// textMethods are the methods of strings, and the methods that strings share with other values,
// such as ToString, Equals and Contains. For string operations, null stays null, and other values
// are first converted to strings.
var textMethods = map[string]builtin{
	"ToString":  {"VV", func(c call) value { return c.stringResult(c.format(c.this(), c.arg(1).text)) }},
	"Normalize": {"V", normalize},
	"GetBytes":  {"v", func(c call) value { return c.bytesResult([]byte(c.textArg(1))) }}, // of Encoding.UTF8
	"GetString": {"v", func(c call) value { return c.stringResult(strings.ToValidUTF8(string(c.bytesArg(1)), "\uFFFD")) }},

	"ToLower":          {"V", func(c call) value { return c.mapText(unicode15.ToLower) }},
	"ToLowerInvariant": {"", func(c call) value { return c.mapText(unicode15.ToLower) }},
	"ToUpper":          {"V", func(c call) value { return c.mapText(unicode15.ToUpper) }},
	"ToUpperInvariant": {"", func(c call) value { return c.mapText(unicode15.ToUpper) }},
	"Trim":             {"*", func(c call) value { return c.trim(strings.TrimFunc) }},
	"TrimStart":        {"*", func(c call) value { return c.trim(strings.TrimLeftFunc) }},
	"TrimEnd":          {"*", func(c call) value { return c.trim(strings.TrimRightFunc) }},
	"Replace":          {"vvV", replace},
	"Substring":        {"vV", substring},
	"Split":            {"*", split},
	"Insert":           {"vv", insert},
	"Remove":           {"vV", remove},
	"ToCharArray":      {"", toCharArray},
	"PadLeft":          {"vV", func(c call) value { p := c.padding(); return c.stringResult(p + c.textArg(0)) }},
	"PadRight":         {"vV", func(c call) value { p := c.padding(); return c.stringResult(c.textArg(0) + p) }},

	"StartsWith": {"vV", func(c call) value { return c.testStrings(strings.HasPrefix) }},
	"EndsWith":   {"vV", func(c call) value { return c.testStrings(strings.HasSuffix) }},
	"Equals": {"vV", func(c call) value {
		if c.this().kind != text {
			return boolValue(equal(c.this(), c.arg(1)))
		}
		return c.testStrings(func(a, b string) bool { return a == b })
	}},
	"Contains": {"vV", func(c call) value {
		if c.this().kind == text {
			return c.testStrings(strings.Contains)
		}
		if c.this().isLookup() {
			return boolValue(c.findGroup(c.off, c.this(), c.arg(1)).len() > 0)
		}
		return boolValue(slices.ContainsFunc(c.items(), func(v value) bool { return c.comparer.equal(v, c.arg(1)) }))
	}},
	"CompareTo":      {"v", func(c call) value { return intValue(int64(compareForSort(c.this(), c.arg(1)))) }},
	"IndexOf":        {"vVVV", func(c call) value { return c.findIndex(forward) }},
	"IndexOfAny":     {"vVV", func(c call) value { return c.findInText(forward, strings.IndexAny) }},
	"LastIndexOfAny": {"vVV", func(c call) value { return c.findInText(backward, strings.LastIndexAny) }},
	"LastIndexOf":    {"vVVV", func(c call) value { return c.findIndex(backward) }},

	"ParseInt":     {"V", func(c call) value { return c.parseOrDefault(true) }},
	"ParseLong":    {"V", func(c call) value { return c.parseOrDefault(true) }},
	"ParseDecimal": {"V", func(c call) value { return c.parseOrDefault(false) }},
	"ParseDouble":  {"V", func(c call) value { return c.parseOrDefault(false) }},
}

// textArg returns c.arg(i) as a string, so that textArg(0) is the receiver of a method. Null yields
// "".
func (c call) textArg(i int) string { return formatOrEmpty(c.arg(i), "") }

// stringResult returns s, or a missing value if the receiver is null or missing.
func (c call) stringResult(s string) value {
	if c.this().isNull() {
		return value{}
	}
	return c.newString(c.off, s)
}

func (c call) mapText(fn func(string) string) value { return c.stringResult(fn(c.textArg(0))) }

// trim removes white space, or the characters of the arguments, from the receiver. trimFunc is
// strings.TrimFunc or one of its variants for a single end.
func (c call) trim(trimFunc func(string, func(rune) bool) string) value {
	cutset := strings.Join(flattenStrings(c.args[1:]), "")
	return c.stringResult(trimFunc(c.textArg(0), func(r rune) bool {
		if cutset == "" {
			return unicode.IsSpace(r)
		}
		return strings.ContainsRune(cutset, r)
	}))
}

func replace(c call) value {
	s, old, replacement := c.textArg(0), c.textArg(1), c.textArg(2)
	if old == "" {
		return c.stringResult(s)
	}
	if comparerOf(c.arg(3)).ignoresCase {
		return c.stringResult(c.replaceIgnoringCase(s, old, replacement))
	}
	if !c.reserveStringBytes(c.off, len(s)+strings.Count(s, old)*max(0, len(replacement)-len(old))) {
		return value{}
	}
	return c.stringResult(strings.ReplaceAll(s, old, replacement))
}

// replaceIgnoringCase searches a copy of s in upper case, which has the same number of characters.
func (c call) replaceIgnoringCase(s, old, replacement string) string {
	var b strings.Builder
	for upper := range strings.SplitSeq(unicode15.ToUpper(s), unicode15.ToUpper(old)) {
		end := dotnet.ByteOffset(s, dotnet.Length(upper))
		b.WriteString(s[:end])
		if s = s[end:]; s == "" || !c.reserveStringBytes(c.off, len(replacement)) {
			break
		}
		b.WriteString(replacement)
		s = s[dotnet.ByteOffset(s, dotnet.Length(old)):]
	}
	return b.String()
}

func substring(c call) value {
	if c.this().isNull() {
		return value{}
	}
	s := c.textArg(0)
	size := int64(dotnet.Length(s))
	start := c.number(1).int()
	end := size
	if len(c.args) > 2 {
		end = start + c.number(2).int()
	}
	if start < 0 || start > size || end < start || end > size {
		return c.fail(c.off, "the string %.40q has no characters at positions %d to %d", s, start, end)
	}
	return c.stringResult(s[dotnet.ByteOffset(s, int(start)):dotnet.ByteOffset(s, int(end))])
}

// flattenStrings returns the strings in args, including the strings in nested lists.
func flattenStrings(args []value) []string {
	var all []string
	for _, a := range args {
		switch {
		case a.kind == text:
			all = append(all, a.text)
		case a.kind == list:
			for i := range a.len() {
				all = append(all, flattenStrings([]value{a.item(i)})...)
			}
		}
	}
	return all
}

// split splits a string at any of the given separators. The arguments may also include a maximum
// number of parts, and StringSplitOptions, which are represented as strings with their names; see
// constants.
func split(c call) value {
	if c.this().isNull() {
		return value{}
	}
	const separatorsMax = 64 // each separator is tested at every position
	var separators []string
	removeEmpty, trim, limit := false, false, math.MaxInt
	for _, s := range flattenStrings(c.args[1:]) {
		switch s {
		case "":
		case "RemoveEmptyEntries":
			removeEmpty = true
		case "TrimEntries":
			trim = true
		default:
			separators = append(separators, s)
		}
	}
	for _, a := range c.args[1:] {
		if a.isNumber() {
			limit = int(a.int())
		}
	}
	if len(separators) > separatorsMax {
		return c.fail(c.off, "Split takes at most %d separators, not %d", separatorsMax, len(separators))
	}
	all := []value{}
	for rest, more := c.textArg(0), limit > 0; more && c.step(c.off); {
		whole := rest
		var s string
		s, rest, more = cutFirst(rest, separators)
		isRemoved := removeEmpty && limit > 1 && (s == "" || trim && strings.TrimSpace(s) == "")
		if len(all)+1 == limit && !isRemoved { // The last part has the rest of the string.
			s, more = whole, false
		}
		if trim {
			s = strings.TrimSpace(s)
		}
		if s != "" || !removeEmpty {
			all = append(all, c.newString(c.off, s))
		}
	}
	return listValue(all)
}

// cutFirst cuts s at the first occurrence of any separator, or at white space if there are no
// separators.
func cutFirst(s string, separators []string) (before, after string, found bool) {
	for i := range len(s) {
		for _, c := range separators {
			if strings.HasPrefix(s[i:], c) {
				return s[:i], s[i+len(c):], true
			}
		}
		if r, size := utf8.DecodeRuneInString(s[i:]); len(separators) == 0 && unicode.IsSpace(r) {
			return s[:i], s[i+size:], true
		}
	}
	return s, "", false
}

// padding returns the padding that extends the receiver to the length in the first argument. It
// consists of spaces, or of the character in the second argument.
func (c call) padding() string {
	n := c.number(1).int() - int64(dotnet.Length(c.textArg(0)))
	pad := c.textArg(2)
	if pad == "" {
		pad = " "
	}
	if n <= 0 || n > StringAllocBytesMax || !c.reserveStringBytes(c.off, int(n)*len(pad)) {
		return ""
	}
	return strings.Repeat(pad, int(n))
}

// testStrings applies the predicate fn to the receiver and the argument, both lowercased if the
// last argument selects a case-insensitive comparison. The result is false if either is null.
func (c call) testStrings(fn func(a, b string) bool) value {
	if c.this().isNull() || c.arg(1).isNull() {
		return boolValue(false)
	}
	a, b := c.textArg(0), c.textArg(1)
	if c.arg(2).text == "IgnoreCase" {
		a, b = unicode15.ToLower(a), unicode15.ToLower(b)
	}
	return boolValue(fn(a, b))
}

// parseOrDefault parses the receiver as a number. If that fails, it returns the argument, or zero.
// If integer is set, a number with a fraction also counts as a failure.
func (c call) parseOrDefault(integer bool) value {
	n, ok := toNumber(c.this())
	if ok && integer {
		ok = n.scale == 0
		n = n.withType(integerType)
	}
	switch {
	case ok:
		return n
	case len(c.args) > 1:
		return c.arg(1)
	}
	return intValue(0)
}
