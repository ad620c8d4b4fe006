package text

// Similarity returns 1 - d/n, where d is the Levenshtein distance between a and b, and n is the
// number of characters in the shorter of them. The result is 1 for equal strings, and never less
// than 0.
//
// It takes time proportional to the product of the lengths, unless one string is at least twice as
// long as the other.
func Similarity(a, b []byte) float64 {
	if string(a) == string(b) {
		return 1
	}
	short, long := []rune(string(a)), []rune(string(b))
	if len(short) > len(long) {
		short, long = long, short
	}
	if len(short) == 0 || len(long) >= 2*len(short) {
		return 0 // The distance is at least the length of the shorter string.
	}
	return max(0, 1-float64(editDistance(short, long))/float64(len(short)))
}

// IsSimilar reports whether Similarity(a, b) is at least threshold. It tolerates floating-point
// error, so 0.9 always allows one of 10 characters to differ.
func IsSimilar(a, b []byte, threshold float64) bool {
	const epsilon = 1e-9
	return Similarity(a, b) >= threshold-epsilon
}

// editDistance returns the Levenshtein distance, keeping one row of the table at a time (Wagner and
// Fischer, "The String-to-String Correction Problem", 1974).
func editDistance(a, b []rune) int {
	row := make([]int, len(b)+1) // row[j] is the distance between the processed prefix of a and b[:j].
	for j := range row {
		row[j] = j
	}
	for i, runeA := range a {
		diagonal := row[0] // the distance between a[:i] and b[:j]
		row[0] = i + 1
		for j, runeB := range b {
			replaced := diagonal
			if runeA != runeB {
				replaced++
			}
			diagonal = row[j+1]
			row[j+1] = min(replaced, diagonal+1, row[j]+1)
		}
	}
	return row[len(b)]
}
