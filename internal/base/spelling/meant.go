package spelling

import "strings"

// meantBytesMax bounds the names whose distance is computed, which takes time by the square of their length.
const meantBytesMax = 128

var separators = strings.NewReplacer("_", "", "-", "", " ", "", "/", "")

// Meant returns the name of a user's own that word most likely stands for; "" when none is near enough. Of equally likely ones, the first.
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

// How two names differ, the likeliest mistake first.
const (
	otherCase       = iota
	otherSeparators // first_name, FirstName
	otherNumber     // Category, Categories
	oneEdit         // and two more ranks, for the edits that longer words may have
	_
	_
	part          // Price, PricePerUnit
	mistypedStart // Prise, PricePerUnit
	unlike
)

// likeness ranks two names that are in lower case and have no separators.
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

// isPlural reports whether many is the English plural of one. Both are in lower case.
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
