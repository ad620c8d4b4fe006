package text

import (
	"iter"
	"unicode/utf8"
)

// The measures in this file give the same float32 values as those of Lucene's SpellChecker.

// LevenshteinSimilarity is like Similarity, but divides by the length of the longer string.
func LevenshteinSimilarity(x, y []rune) float32 {
	if len(x) > len(y) {
		x, y = y, x
	}
	return 1 - float32(editDistance(x, y))/float32(max(1, len(y)))
}

// JaroWinkler returns the Jaro-Winkler similarity of x and y. It is between 0 and 1, and is 1 for
// equal strings. The measure counts the characters that they share at nearby positions and how many
// of them are transposed, and adds a bonus for a common prefix (Winkler, "String Comparator
// Metrics", 1990).
func JaroWinkler(x, y []rune) float32 {
	if len(x) > len(y) {
		x, y = y, x
	}
	if len(y) == 0 {
		return 1
	}
	const boostThreshold = 0.7 // below this, a common prefix is considered accidental
	jaro := jaroSimilarity(x, y)
	if jaro < boostThreshold {
		return jaro
	}
	prefix := 0
	for prefix < len(x) && x[prefix] == y[prefix] {
		prefix++
	}
	weight := min(0.1, 1/float32(len(y)))
	return jaro + float32(weight*float32(prefix)*(1-jaro)) // The conversion prevents a fused operation.
}

// jaroSimilarity returns the Jaro similarity of two strings, the shorter of which must be first
// (Jaro, 1989).
func jaroSimilarity(short, long []rune) float32 {
	window := max(0, len(long)/2-1)
	matched := make([]bool, len(long))
	var common []rune
	for i, r := range short {
		for k := max(0, i-window); k < min(len(long), i+window+1); k++ {
			if !matched[k] && long[k] == r {
				matched[k] = true
				common = append(common, r)
				break
			}
		}
	}
	if len(common) == 0 {
		return 0
	}
	transposed, i := 0, 0
	for k, r := range long {
		if matched[k] {
			if r != common[i] {
				transposed++
			}
			i++
		}
	}
	n := float32(len(common))
	return (n/float32(len(short)) + n/float32(len(long)) + (n-float32(transposed/2))/n) / 3
}

// BigramSimilarity is like LevenshteinSimilarity for the character bigrams of x and y. Replacing a bigram
// costs a half for each character that differs (Kondrak, "N-Gram Similarity and Distance", 2005).
func BigramSimilarity(x, y []rune) float32 {
	length := float32(max(1, len(x), len(y)))
	if min(len(x), len(y)) == 1 { // Only the first characters are compared.
		return (1 - bigramCost(x, y, 0, 0)) / length
	}
	distances := make([]float32, len(x)+1)
	for i := range distances {
		distances[i] = float32(i)
	}
	for j := range y {
		diagonal := distances[0]
		distances[0]++
		for i := range x {
			best := min(distances[i]+1, distances[i+1]+1, diagonal+bigramCost(x, y, i, j))
			diagonal, distances[i+1] = distances[i+1], best
		}
	}
	return 1 - distances[len(x)]/length
}

// bigramCost returns the cost of replacing the bigram that ends at x[i] with the one that ends at y[j].
func bigramCost(x, y []rune, i, j int) (cost float32) {
	if x[i] != y[j] {
		cost++
	}
	if i == 0 && j == 0 {
		return cost
	}
	if i == 0 || j == 0 || x[i-1] != y[j-1] {
		cost++
	}
	return cost / 2
}

// SpellingGrams selects the terms that Lucene's SpellChecker considers for a word: those that share an
// n-gram with it. Each word has n-grams of two sizes, which depend on its length.
type SpellingGrams struct {
	sizeMin int
	grams   map[string]bool
}

// NewSpellingGrams returns the n-grams of word.
func NewSpellingGrams(word []byte) SpellingGrams {
	g := SpellingGrams{sizeMin: gramSizeMin(utf8.RuneCount(word)), grams: map[string]bool{}}
	for _, size := range []int{g.sizeMin, g.sizeMin + 1} {
		for gram := range ngrams(truncate(word, TermBytesMax), size) {
			g.grams[string(gram)] = true
		}
	}
	return g
}

// Overlaps reports whether term shares an n-gram with the word. A term needs at least three characters.
func (g SpellingGrams) Overlaps(term []byte) bool {
	length := utf8.RuneCount(term)
	sizeMin := gramSizeMin(length)
	if length < 3 || g.sizeMin > sizeMin+1 {
		return false
	}
	for gram := range ngrams(term, max(sizeMin, g.sizeMin)) {
		if g.grams[string(gram)] {
			return true
		}
	}
	return false
}

func gramSizeMin(wordLength int) int { return min(max(wordLength-3, 1), 3) }

// ngrams yields each run of n characters in s.
func ngrams(s []byte, n int) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for start, end, count := 0, 0, 1; end < len(s); count++ {
			_, size := utf8.DecodeRune(s[end:])
			end += size
			if count < n {
				continue
			}
			if !yield(s[start:end]) {
				return
			}
			_, size = utf8.DecodeRune(s[start:])
			start += size
		}
	}
}
