package ecmaregexp

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// A charset is a list of inclusive ranges. Except for normalize, its methods need them sorted and disjoint.
type charset []charRange

type charRange struct{ low, high rune }

var (
	digits          = charset{{'0', '9'}}
	wordCharacters  = charset{{'0', '9'}, {'A', 'Z'}, {'_', '_'}, {'a', 'z'}}
	lineTerminators = charset{{'\n', '\n'}, {'\r', '\r'}, {0x2028, 0x2029}}
	spaces          = charset{
		{'\t', '\r'},
		{' ', ' '},
		{0xA0, 0xA0},
		{0x1680, 0x1680},
		{0x2000, 0x200A},
		{0x2028, 0x2029},
		{0x202F, 0x202F},
		{0x205F, 0x205F},
		{0x3000, 0x3000},
		{0xFEFF, 0xFEFF},
	}
)

func single(r rune) charset { return charset{{r, r}} }

func (s charset) isSingle() bool { return len(s) == 1 && s[0].low == s[0].high }

func (s charset) contains(r rune) bool {
	for len(s) > 0 {
		switch middle := len(s) / 2; {
		case r < s[middle].low:
			s = s[:middle]
		case r > s[middle].high:
			s = s[middle+1:]
		default:
			return true
		}
	}
	return false
}

// normalize sorts and merges the ranges in place.
func (s charset) normalize() charset {
	slices.SortFunc(s, func(a, b charRange) int { return cmp.Compare(a.low, b.low) })
	merged := s[:0]
	for _, r := range s {
		if last := len(merged) - 1; last >= 0 && r.low <= merged[last].high+1 {
			merged[last].high = max(merged[last].high, r.high)
		} else {
			merged = append(merged, r)
		}
	}
	return merged
}

func (s charset) complement() (others charset) {
	var next rune
	for _, r := range s {
		if r.low > next {
			others = append(others, charRange{next, r.low - 1})
		}
		next = r.high + 1
	}
	if next <= unicode.MaxRune {
		others = append(others, charRange{next, unicode.MaxRune})
	}
	return others
}

// lookupProperty returns the characters of \p{name} in Unicode 15.0, or nil if package unicode lacks
// their table.
func lookupProperty(name string) charset {
	var current []unicode15.Range
	for _, r := range lookupCurrentProperty(name) {
		current = append(current, unicode15.Range{Low: r.low, High: r.high})
	}
	if current == nil {
		return nil
	}
	set := make(charset, 0, len(current))
	for _, r := range unicode15.Class(current) {
		set = append(set, charRange{r.Low, r.High})
	}
	return set
}

func lookupCurrentProperty(name string) charset {
	category := func(name string) *unicode.RangeTable {
		return unicode.Categories[cmp.Or(unicode.CategoryAliases[name], name)]
	}
	switch key, value, _ := strings.Cut(name, "="); key {
	case "Script", "sc":
		return union(unicode.Scripts[value])
	case "General_Category", "gc":
		return union(category(value))
	}
	switch name {
	case "Any":
		return charset{{0, unicode.MaxRune}}
	case "ASCII":
		return charset{{0, unicode.MaxASCII}}
	case "Assigned":
		return union(unicode.Cn).complement()
	case "Alphabetic", "Alpha":
		return union(unicode.L, unicode.Nl, unicode.Other_Alphabetic, unicode.Other_Lowercase, unicode.Other_Uppercase)
	case "Lowercase", "Lower":
		return union(unicode.Ll, unicode.Other_Lowercase)
	case "Uppercase", "Upper":
		return union(unicode.Lu, unicode.Other_Uppercase)
	}
	return union(category(name), unicode.Properties[name])
}

// union returns the characters of the tables that are not nil.
func union(tables ...*unicode.RangeTable) (s charset) {
	add := func(low, high, stride rune) {
		if stride == 1 {
			s = append(s, charRange{low, high})
			return
		}
		for r := low; r <= high; r += stride {
			s = append(s, charRange{r, r})
		}
	}
	for _, table := range tables {
		if table == nil {
			continue
		}
		for _, r := range table.R16 {
			add(rune(r.Lo), rune(r.Hi), rune(r.Stride))
		}
		for _, r := range table.R32 {
			add(rune(r.Lo), rune(r.Hi), rune(r.Stride))
		}
	}
	return s.normalize()
}
