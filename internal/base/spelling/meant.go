package spelling

import "strings"

// meantBytesMax bounds the names whose distance is computed, which takes time by the square of their length.
const meantBytesMax = 128

var separators = strings.NewReplacer("_", "", "-", "", " ", "", "/", "")

// Meant returns the name of a user's own that word most likely stands for; "" when none is near enough. Another case or other separators (first_name, FirstName) go
// first, then singular and plural, then typing errors: more of them in longer words.
func Meant(word string, candidates ...string) string {
	plain := func(s string) string { return separators.Replace(strings.ToLower(s)) }
	meant, best := "", 0
	w := plain(word)
	editsMax := min(len(w)/3, 2+len(w)/12, 3)
	for _, candidate := range candidates {
		c, rank := plain(candidate), 0
		switch {
		case candidate == word:
			continue
		case strings.EqualFold(candidate, word):
			rank = 1
		case c == w:
			rank = 2
		case isPlural(c, w) || isPlural(w, c):
			rank = 3
		case len(w) > meantBytesMax || max(len(w)-len(c), len(c)-len(w)) > editsMax:
			continue
		default:
			d := Distance(w, c)
			if d > editsMax {
				continue
			}
			rank = 3 + d
		}
		if meant == "" || rank < best {
			meant, best = candidate, rank
		}
	}
	return meant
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
