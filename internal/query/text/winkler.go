package text

// JaroWinkler returns the Jaro-Winkler similarity of a and b, from 0 to 1 for equal strings. It
// counts the characters that both have at nearby positions and how many of them are transposed, and
// adds a bonus for a common prefix (Winkler, "String Comparator Metrics", 1990).
func JaroWinkler(a, b []byte) float64 {
	x, y := []rune(string(a)), []rune(string(b))
	if len(x) > len(y) {
		x, y = y, x
	}
	if len(y) == 0 {
		return 1
	}
	jaro := jaroOf(x, y)
	const (
		prefixMax    = 4
		prefixWeight = 0.1
		jaroLeast    = 0.7 // below this, a common prefix is considered accidental
	)
	prefix := 0
	for prefix < min(prefixMax, len(x)) && x[prefix] == y[prefix] {
		prefix++
	}
	if jaro < jaroLeast {
		return jaro
	}
	return jaro + float64(prefix)*prefixWeight*(1-jaro)
}

// jaroSimilarity returns the Jaro similarity of two strings, the shorter of which must be first
// (Jaro, 1989).
func jaroOf(short, long []rune) float64 {
	reach := max(0, len(long)/2-1)
	taken := make([]bool, len(long))
	var common []rune
	for i, r := range short {
		for k := max(0, i-reach); k < min(len(long), i+reach+1); k++ {
			if !taken[k] && long[k] == r {
				taken[k] = true
				common = append(common, r)
				break
			}
		}
	}
	if len(common) == 0 {
		return 0
	}
	moved, i := 0, 0
	for k, r := range long {
		if taken[k] {
			if r != common[i] {
				moved++
			}
			i++
		}
	}
	n := float64(len(common))
	return (n/float64(len(short)) + n/float64(len(long)) + (n-float64(moved)/2)/n) / 3
}

// BigramSimilarity returns Dice's coefficient of the character bigrams of a and b, from 0 to 1 for
// equal strings. The start of a string counts as a character (Kondrak, "N-Gram Similarity and
// Distance", 2005).
func SharedPairs(a, b []byte) float64 {
	x, y := pairsOf(a), pairsOf(b)
	if len(x)+len(y) == 0 {
		return 1
	}
	left := map[[2]rune]int{}
	for _, pair := range x {
		left[pair]++
	}
	shared := 0
	for _, pair := range y {
		if left[pair] > 0 {
			left[pair]--
			shared++
		}
	}
	return 2 * float64(shared) / float64(len(x)+len(y))
}

func pairsOf(s []byte) [][2]rune {
	var pairs [][2]rune
	last := rune(-1)
	for _, r := range string(s) {
		pairs, last = append(pairs, [2]rune{last, r}), r
	}
	return pairs
}
