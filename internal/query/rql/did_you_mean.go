package rql

import "github.com/rookerydb/rookery/internal/base/spelling"

// didYouMean returns "did you mean X?" for the candidate closest to word, or "" if none is close
// enough. It allows one edit for every three bytes of word, but at least one and at most three.
// Earlier candidates win ties.
func didYouMean(word string, candidates ...string) string {
	best := spelling.Nearest(word, max(1, min(3, len(word)/3)), candidates...)
	if best == "" {
		return ""
	}
	return "did you mean " + best + "?"
}
