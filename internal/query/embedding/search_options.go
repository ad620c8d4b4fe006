package embedding

import (
	"math"
	"strconv"
)

// The settings of vector searches. A server, a database and an index can each set them.
const (
	SimilaritySetting = "Indexing.Corax.VectorSearch.DefaultMinimumSimilarity"
	CandidatesSetting = "Indexing.Corax.VectorSearch.DefaultNumberOfCandidatesForQuerying"
	EffortSetting     = "Indexing.VectorSearch.Effort"
)

// DefaultCandidates is the default number of results for each query vector.
const DefaultCandidates = 16

// SearchOptions holds the defaults of vector searches.
type SearchOptions struct {
	MinimumSimilarity float64
	Candidates        int     // 0 means DefaultCandidates
	Effort            float64 // scales the work of an approximate search; 0 means 1
}

// Set applies a setting. It ignores other keys. If the value is invalid, it leaves o unchanged, and
// describes the valid values.
func (o *SearchOptions) Set(key, text string) (want string) {
	n, err := strconv.ParseFloat(text, 64)
	isWithin := func(low, high float64) bool { return err == nil && n >= low && n <= high }
	switch key {
	case SimilaritySetting:
		if !isWithin(0, 1) {
			return "a number from 0 to 1"
		}
		o.MinimumSimilarity = n
	case CandidatesSetting:
		if !isWithin(1, CandidatesMax) || n != math.Trunc(n) {
			return "an integer from 1 to " + strconv.Itoa(CandidatesMax)
		}
		o.Candidates = int(n)
	case EffortSetting:
		if !isWithin(0.01, 1000) {
			return "a number from 0.01 to 1000"
		}
		o.Effort = n
	}
	return ""
}
