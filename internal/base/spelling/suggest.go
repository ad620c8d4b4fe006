package spelling

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// suggestBytesMax limits the length of the names whose edit distance is computed, because that
// takes quadratic time.
const suggestBytesMax = 128

var separatorRemover = strings.NewReplacer("_", "", "-", "", " ", "", "/", "")

// Suggest returns the candidate that word was most likely meant to be, or "" if none is similar
// enough. It is meant for user-defined names, such as field and collection names, and ranks the
// candidates by the kind of mistake (see caseDiffers). Ties go to the earlier candidate. A
// candidate that equals word is never suggested.
func Suggest(word string, candidates ...string) string {
	normalize := func(s string) string { return separatorRemover.Replace(unicode15.ToLower(s)) }
	suggestion, bestRank, w := "", unrelated, normalize(word)
	for _, candidate := range candidates {
		rank := rankMatch(w, normalize(candidate))
		if strings.EqualFold(candidate, word) {
			rank = caseDiffers
		}
		if rank < bestRank && candidate != word {
			suggestion, bestRank = candidate, rank
		}
	}
	return suggestion
}

// Ranks for the ways in which two names can differ, from the most likely mistake to the least.
const (
	caseDiffers      = iota
	separatorsDiffer // first_name, FirstName
	pluralDiffers    // Category, Categories
	oneEdit          // a typo; the next two ranks are for two and three edits
	_
	_
	prefixOrSuffix // Price, PricePerUnit
	mistypedPrefix // Prise, PricePerUnit
	unrelated
)

// rankMatch returns the rank of the candidate c for the word w; lower is better. Both must be in
// lower case and without separators.
//
// The number of edits allowed grows with the length of w: none below 3 bytes, one from 3, two from
// 6 and three from 12. Likewise, w needs at least 4 bytes to match as a prefix or suffix of c, and
// at least 5 to match as a prefix with one edit.
func rankMatch(w, c string) int {
	editsMax := min(len(w)/3, 2+len(w)/12, 3)
	switch {
	case c == w:
		return separatorsDiffer
	case isPlural(c, w) || isPlural(w, c):
		return pluralDiffers
	case len(w) > suggestBytesMax:
		return unrelated
	case max(len(w)-len(c), len(c)-len(w)) <= editsMax:
		if d := Distance(w, c); d <= editsMax {
			return oneEdit + d - 1
		}
	}
	switch {
	case len(w) >= 4 && (strings.HasPrefix(c, w) || strings.HasSuffix(c, w)):
		return prefixOrSuffix
	case len(w) >= 5 && len(c) > len(w) && Distance(w, c[:len(w)]) <= 1:
		return mistypedPrefix
	}
	return unrelated
}

// isPlural reports whether plural is the English plural of singular. Both must be in lower case.
func isPlural(plural, singular string) bool {
	for _, suffixes := range [...][2]string{{"s", ""}, {"es", ""}, {"ies", "y"}, {"people", "person"}, {"children", "child"}} {
		a, hasPluralSuffix := strings.CutSuffix(plural, suffixes[0])
		b, hasSingularSuffix := strings.CutSuffix(singular, suffixes[1])
		if hasPluralSuffix && hasSingularSuffix && a == b && singular != "" {
			return true
		}
	}
	return false
}
