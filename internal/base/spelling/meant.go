package spelling

import "strings"

// suggestBytesMax limits the length of the names whose edit distance is computed, because that
// takes quadratic time.
const meantBytesMax = 128

var separators = strings.NewReplacer("_", "", "-", "", " ", "", "/", "")

// Suggest returns the user-defined name among candidates that word was most likely meant to be, or
// "" if none is similar enough. Ties go to the earlier candidate.
func Meant(word string, candidates ...string) string {
	plain := func(s string) string { return separators.Replace(strings.ToLower(s)) }
	meant, best, w := "", unlike, plain(word)
	for _, candidate := range candidates {
		rank := likeness(w, plain(candidate))
		if strings.EqualFold(candidate, word) {
			rank = otherCase
		}
		if rank < best && candidate != word {
			meant, best = candidate, rank
		}
	}
	return meant
}

// Ranks for the ways in which two names can differ, from the most likely mistake to the least.
const (
	otherCase       = iota
	otherSeparators // first_name, FirstName
	otherNumber     // Category, Categories
	oneEdit         // followed by ranks for two and three edits, which longer words may have
	_
	_
	part          // Price, PricePerUnit
	mistypedStart // Prise, PricePerUnit
	unlike
)

// rankMatch returns the rank of the candidate c for the word w. Both must be in lower case and
// without separators.
func likeness(w, c string) int {
	editsMax := min(len(w)/3, 2+len(w)/12, 3)
	switch {
	case c == w:
		return otherSeparators
	case isPlural(c, w) || isPlural(w, c):
		return otherNumber
	case len(w) > meantBytesMax:
		return unlike
	case max(len(w)-len(c), len(c)-len(w)) <= editsMax:
		if d := Distance(w, c); d <= editsMax {
			return oneEdit + d - 1
		}
	}
	switch {
	case len(w) >= 4 && (strings.HasPrefix(c, w) || strings.HasSuffix(c, w)):
		return part
	case len(w) >= 5 && len(c) > len(w) && Distance(w, c[:len(w)]) <= 1:
		return mistypedStart
	}
	return unlike
}

// isPlural reports whether plural is the English plural of singular. Both must be in lower case.
func isPlural(many, one string) bool {
	for _, end := range [...][2]string{{"s", ""}, {"es", ""}, {"ies", "y"}, {"people", "person"}, {"children", "child"}} {
		a, isMany := strings.CutSuffix(many, end[0])
		b, isOne := strings.CutSuffix(one, end[1])
		if isMany && isOne && a == b && one != "" {
			return true
		}
	}
	return false
}
