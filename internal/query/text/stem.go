package text

import (
	"bytes"
	"slices"
)

// stem returns the stem of a lower-case English word. It implements M. F. Porter, "An algorithm for
// suffix stripping", Program 14 (1980) (https://tartarus.org/martin/PorterStemmer/def.txt), with
// the three departures of the author's own implementations: words of up to two letters are not
// stemmed, the rule for "abli" becomes one for "bli", and there is a rule for "logi". A word that
// contains anything but the letters a to z is returned unchanged.
//
// Step 1 of the paper consists of removePlural, removeEdOrIng and the change of a final y to i.
func stem(w []byte) []byte {
	if len(w) <= 2 || slices.ContainsFunc(w, func(c byte) bool { return c < 'a' || c > 'z' }) {
		return w
	}
	s := stemmer(bytes.Clone(w))
	s.removePlural()
	s.removeEdOrIng()
	if s.hasSuffix("y") && s[:len(s)-1].hasVowel() {
		s[len(s)-1] = 'i'
	}
	s.replaceSuffix(0, step2Rules)
	s.replaceSuffix(0, step3Rules)
	s.replaceSuffix(1, step4Rules)
	s.tidyEnding()
	return s
}

// stemmer is a word that is being stemmed.
type stemmer []byte

func (s stemmer) hasSuffix(suffix string) bool { return bytes.HasSuffix(s, []byte(suffix)) }

// isVowel reports whether the letter at i is a vowel. The letter y is a vowel if it follows a
// consonant.
func (s stemmer) isVowel(i int) bool {
	switch s[i] {
	case 'a', 'e', 'i', 'o', 'u':
		return true
	case 'y':
		return i > 0 && !s.isVowel(i-1)
	}
	return false
}

func (s stemmer) hasVowel() bool {
	for i := range s {
		if s.isVowel(i) {
			return true
		}
	}
	return false
}

// measure returns Porter's m: the number of times that a consonant follows a vowel.
func (s stemmer) measure() (m int) {
	previous := false
	for i := range s {
		current := s.isVowel(i)
		if previous && !current {
			m++
		}
		previous = current
	}
	return m
}

// endsCVC reports whether the word ends in consonant, vowel, consonant, where the last letter is
// not w, x or y.
func (s stemmer) endsCVC() bool {
	n := len(s)
	return n >= 3 && !s.isVowel(n-3) && s.isVowel(n-2) && !s.isVowel(n-1) && s[n-1] != 'w' && s[n-1] != 'x' && s[n-1] != 'y'
}

func (s stemmer) endsDoubleConsonant() bool {
	n := len(s)
	return n >= 2 && s[n-1] == s[n-2] && !s.isVowel(n-1)
}

func (s *stemmer) removePlural() {
	switch {
	case s.hasSuffix("sses"), s.hasSuffix("ies"):
		*s = (*s)[:len(*s)-2]
	case s.hasSuffix("s") && !s.hasSuffix("ss"):
		*s = (*s)[:len(*s)-1]
	}
}

func (s *stemmer) removeEdOrIng() {
	if s.hasSuffix("eed") {
		if (*s)[:len(*s)-3].measure() > 0 {
			*s = (*s)[:len(*s)-1]
		}
		return
	}
	for _, suffix := range [...]string{"ed", "ing"} {
		if !s.hasSuffix(suffix) {
			continue
		}
		if rest := (*s)[:len(*s)-len(suffix)]; rest.hasVowel() {
			*s = rest
			s.restoreEnding()
		}
		return
	}
}

// restoreEnding repairs a stem after "ed" or "ing" was removed: it restores a final e, or undoubles
// a consonant.
func (s *stemmer) restoreEnding() {
	switch {
	case s.hasSuffix("at"), s.hasSuffix("bl"), s.hasSuffix("iz"):
		*s = append(*s, 'e')
	case s.endsDoubleConsonant() && !s.hasSuffix("l") && !s.hasSuffix("s") && !s.hasSuffix("z"):
		*s = (*s)[:len(*s)-1]
	case s.measure() == 1 && s.endsCVC():
		*s = append(*s, 'e')
	}
}

// suffixRule is a suffix and its replacement.
type suffixRule struct{ from, to string }

// The rules of steps 2 to 4. Where two suffixes can both match, the longer one comes first.
var (
	step2Rules = []suffixRule{
		{"ational", "ate"},
		{"tional", "tion"},
		{"enci", "ence"},
		{"anci", "ance"},
		{"izer", "ize"},
		{"bli", "ble"},
		{"alli", "al"},
		{"entli", "ent"},
		{"eli", "e"},
		{"ousli", "ous"},
		{"ization", "ize"},
		{"ation", "ate"},
		{"ator", "ate"},
		{"alism", "al"},
		{"iveness", "ive"},
		{"fulness", "ful"},
		{"ousness", "ous"},
		{"aliti", "al"},
		{"iviti", "ive"},
		{"biliti", "ble"},
		{"logi", "log"},
	}
	step3Rules = []suffixRule{
		{"icate", "ic"}, {"ative", ""}, {"alize", "al"}, {"iciti", "ic"}, {"ical", "ic"}, {"ful", ""}, {"ness", ""},
	}
	step4Rules = []suffixRule{
		{"al", ""},
		{"ance", ""},
		{"ence", ""},
		{"er", ""},
		{"ic", ""},
		{"able", ""},
		{"ible", ""},
		{"ant", ""},
		{"ement", ""},
		{"ment", ""},
		{"ent", ""},
		{"sion", "s"},
		{"tion", "t"},
		{"ou", ""},
		{"ism", ""},
		{"ate", ""},
		{"iti", ""},
		{"ous", ""},
		{"ive", ""},
		{"ize", ""},
	}
)

// replaceSuffix finds the first rule whose suffix matches, and applies it if the measure of the
// remaining stem is greater than threshold.
func (s *stemmer) replaceSuffix(threshold int, rules []suffixRule) {
	for _, rule := range rules {
		if !s.hasSuffix(rule.from) {
			continue
		}
		kept := (*s)[:len(*s)-len(rule.from)]
		measured := kept
		if rule.from == "sion" || rule.from == "tion" { // The letter before "ion" belongs to the stem.
			measured = (*s)[:len(kept)+1]
		}
		if measured.measure() > threshold {
			*s = append(kept, rule.to...)
		}
		return
	}
}

// tidyEnding is step 5: it removes a silent final e, and reduces a final ll to l.
func (s *stemmer) tidyEnding() {
	if s.hasSuffix("e") {
		rest := (*s)[:len(*s)-1]
		if m := rest.measure(); m > 1 || m == 1 && !rest.endsCVC() {
			*s = rest
		}
	}
	if s.hasSuffix("ll") && s.measure() > 1 {
		*s = (*s)[:len(*s)-1]
	}
}
