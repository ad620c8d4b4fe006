package text

// stopWords holds the words that Lucene's English analyzers drop because they occur in nearly every
// text
// (https://lucene.apache.org/core/3_0_3/api/core/org/apache/lucene/analysis/StopAnalyzer.html).
var stopWords = map[string]bool{
	"a": true, "an": true, "and": true, "are": true, "as": true, "at": true, "be": true, "but": true, "by": true, "for": true, "if": true,
	"in": true, "into": true, "is": true, "it": true, "no": true, "not": true, "of": true, "on": true, "or": true, "such": true,
	"that": true, "the": true, "their": true, "then": true, "there": true, "these": true, "they": true, "this": true, "to": true,
	"was": true, "will": true, "with": true,
}

// stopWordBytesMax is the length of the longest word in stopWords.
const stopWordBytesMax = 5

// stopLengths holds, for each first byte, a bit set of the lengths of the stop words that begin
// with it. It rules out most terms without a map lookup.
var stopLengths = func() (lengths [256]uint8) {
	for w := range stopWords {
		lengths[w[0]] |= 1 << len(w)
	}
	return lengths
}()

// isStopWord reports whether term, which must not be empty, is in stopWords.
func isStopWord(term []byte) bool {
	return len(term) <= stopWordBytesMax && stopLengths[term[0]]>>len(term)&1 != 0 && stopWords[string(term)]
}
