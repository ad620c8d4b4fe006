// Package spelling finds the likely intended name for a misspelled one, such as a setting, a
// function or a keyword. It provides the "did you mean" hints in error messages.
//
// [Nearest] goes by edit distance alone, which suits a fixed vocabulary such as keywords. [Suggest]
// is for names that users define, and also recognizes other separators, plurals and parts of names.
//
// Fuzzy search in queries uses the package query/text instead, which measures the distance in
// characters rather than bytes, and counts a transposition as two edits.
package spelling

import "github.com/rookerydb/rookery/internal/base/unicode15"

// Nearest returns the candidate with the smallest edit distance from word, or "" if none is within
// editsMax edits. Ties go to the earlier candidate.
func Nearest(word string, editsMax int, candidates ...string) string {
	// Convert to lower case before comparing lengths, because the conversion can change the length
	// in bytes.
	word = unicode15.ToLower(word)
	bestDistance, best := editsMax+1, ""
	for _, c := range candidates {
		if d := len(word) - len(c); d >= bestDistance || -d >= bestDistance {
			continue // the difference in length is a lower bound on the distance
		}
		if d := Distance(word, c); d < bestDistance {
			bestDistance, best = d, c
		}
	}
	return best
}

// Distance returns the case-insensitive edit distance between a and b: the number of insertions,
// deletions, substitutions and transpositions of adjacent bytes that turn a into b. This is the
// optimal string alignment distance (Damerau 1964, as in Boytsov 2011, section 2.2).
func Distance(a, b string) int {
	a, b = unicode15.ToLower(a), unicode15.ToLower(b)
	prevPrev, prev, row := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range prev {
		prev[j] = j
	}
	for i := 1; i <= len(a); i++ {
		row[0] = i
		for j := 1; j <= len(b); j++ {
			cost := 1
			if a[i-1] == b[j-1] {
				cost = 0
			}
			row[j] = min(prev[j]+1, row[j-1]+1, prev[j-1]+cost)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				row[j] = min(row[j], prevPrev[j-2]+1)
			}
		}
		prevPrev, prev, row = prev, row, prevPrev
	}
	return prev[len(b)]
}
