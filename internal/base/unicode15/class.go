package unicode15

import (
	"slices"
	"sync"
	"unicode"

	"golang.org/x/text/unicode/rangetable"
)

// firstUnassigned is the first code point that no version of Unicode has assigned so far.
const firstUnassigned = 0x378

// representative returns a character to which package unicode gives the general category and the
// script that r has in Unicode 15.0.
func representative(r rune) rune {
	switch {
	case r == 0x295: // Unicode 17.0 moved ʕ from Ll to Lo.
		return 0x296
	case r == 0x1171e: // Unicode 16.0 moved this Ahom consonant sign from Mn to Mc.
		return 0x1171d
	case !IsAssigned(r):
		return firstUnassigned
	}
	return r
}

// MatchRune returns what predicate, which tests the general category or the script of a character,
// reports for r in Unicode 15.0.
func MatchRune(predicate func(rune) bool, r rune) bool { return predicate(representative(r)) }

// A Range is an inclusive range of characters.
type Range struct{ Low, High rune }

// changedRanges returns, in order, the characters that package unicode classifies otherwise than
// Unicode 15.0. All characters of a range have the same representative.
var changedRanges = sync.OnceValue(func() (ranges []Range) {
	table := rangetable.Merge(unicode.L, unicode.M, unicode.N, unicode.P, unicode.S, unicode.Z, unicode.Cf)
	rangetable.Visit(table, func(r rune) {
		switch last := len(ranges) - 1; {
		case representative(r) == r:
		case last >= 0 && ranges[last].High == r-1 && representative(r-1) == representative(r):
			ranges[last].High = r
		default:
			ranges = append(ranges, Range{r, r})
		}
	})
	return ranges
})

// Class converts a set of characters that is derived from the tables of package unicode to the set
// that Unicode 15.0 gives. The ranges of the argument and of the result are sorted and disjoint.
func Class(current []Range) []Range {
	var class []Range
	add := func(r Range) {
		if last := len(class) - 1; last >= 0 && class[last].High+1 == r.Low {
			class[last].High = r.High
		} else if r.Low <= r.High {
			class = append(class, r)
		}
	}
	keep := func(low, high rune) {
		for _, r := range current[findRange(current, low):] {
			if r.Low > high || low > high {
				return
			}
			add(Range{max(r.Low, low), min(r.High, high)})
		}
	}
	var next rune
	for _, changed := range changedRanges() {
		keep(next, changed.Low-1)
		r := representative(changed.Low)
		if i := findRange(current, r); i < len(current) && current[i].Low <= r {
			add(changed)
		}
		next = changed.High + 1
	}
	keep(next, unicode.MaxRune)
	return class
}

// findRange returns the index of the first range that does not end before r.
func findRange(ranges []Range, r rune) int {
	i, _ := slices.BinarySearchFunc(ranges, r, func(e Range, r rune) int { return int(e.High - r) })
	return i
}
