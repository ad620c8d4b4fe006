package text

// JaroWinkler returns the Jaro-Winkler similarity of a and b. It is between 0 and 1, and is 1 for
// equal strings. The measure counts the characters that they share at nearby positions and how many
// of them are transposed, and adds a bonus for a common prefix (Winkler, "String Comparator
// Metrics", 1990).
func JaroWinkler(a, b []byte) float64 {
	x, y := []rune(string(a)), []rune(string(b))
	if len(x) > len(y) {
		x, y = y, x
	}
	if len(y) == 0 {
		return 1
	}
	jaro := jaroSimilarity(x, y)
	const (
		prefixMax      = 4
		prefixWeight   = 0.1
		boostThreshold = 0.7 // below this, a common prefix is considered accidental
	)
	prefix := 0
	for prefix < min(prefixMax, len(x)) && x[prefix] == y[prefix] {
		prefix++
	}
	if jaro < boostThreshold {
		return jaro
	}
	return jaro + float64(prefix)*prefixWeight*(1-jaro)
}

// jaroSimilarity returns the Jaro similarity of two strings, the shorter of which must be first
// (Jaro, 1989).
func jaroSimilarity(short, long []rune) float64 {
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
	n := float64(len(common))
	return (n/float64(len(short)) + n/float64(len(long)) + (n-float64(transposed)/2)/n) / 3
}

// BigramSimilarity returns Dice's coefficient of the character bigrams of a and b. It is between 0
// and 1, and is 1 for equal strings. The start of a string counts as a character (Kondrak, "N-Gram
// Similarity and Distance", 2005).
func BigramSimilarity(a, b []byte) float64 {
	x, y := bigrams(a), bigrams(b)
	if len(x)+len(y) == 0 {
		return 1
	}
	unmatched := map[[2]rune]int{}
	for _, pair := range x {
		unmatched[pair]++
	}
	shared := 0
	for _, pair := range y {
		if unmatched[pair] > 0 {
			unmatched[pair]--
			shared++
		}
	}
	return 2 * float64(shared) / float64(len(x)+len(y))
}

func bigrams(s []byte) [][2]rune {
	var pairs [][2]rune
	last := rune(-1)
	for _, r := range string(s) {
		pairs, last = append(pairs, [2]rune{last, r}), r
	}
	return pairs
}
