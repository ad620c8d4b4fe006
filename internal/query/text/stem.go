package text

import (
	"bytes"
	"slices"
)

// stem returns the stem of a lower-case English word. It implements M. F. Porter, "An algorithm for
// suffix stripping", Program 14 (1980) (https://tartarus.org/martin/PorterStemmer/def.txt), with
// the three departures of the author's own implementations. A word that contains anything but the
// letters a to z is returned unchanged.
func stem(w []byte) []byte {
	if len(w) <= 2 || slices.ContainsFunc(w, func(c byte) bool { return c < 'a' || c > 'z' }) {
		return w
	}
	s := stemmer(bytes.Clone(w))
	s.plural()
	s.past()
	if s.ends("y") && s[:len(s)-1].hasVowel() {
		s[len(s)-1] = 'i'
	}
	s.swap(0, secondEndings)
	s.swap(0, thirdEndings)
	s.swap(1, fourthEndings)
	s.last()
	return s
}

// stemmer is a word that is being stemmed.
type stemmer []byte

func (s stemmer) ends(suffix string) bool { return bytes.HasSuffix(s, []byte(suffix)) }

// isVowel reports whether the letter at i is a vowel. The letter y is a vowel if it follows a
// consonant.
func (s stemmer) vowel(i int) bool {
	switch s[i] {
	case 'a', 'e', 'i', 'o', 'u':
		return true
	case 'y':
		return i > 0 && !s.vowel(i-1)
	}
	return false
}

func (s stemmer) hasVowel() bool {
	for i := range s {
		if s.vowel(i) {
			return true
		}
	}
	return false
}

// measure returns Porter's m: the number of times that a consonant follows a vowel.
func (s stemmer) measure() (m int) {
	before := false
	for i := range s {
		now := s.vowel(i)
		if before && !now {
			m++
		}
		before = now
	}
	return m
}

// endsCVC reports whether the word ends in consonant, vowel, consonant, where the last letter is
// not w, x or y.
func (s stemmer) short() bool {
	n := len(s)
	return n >= 3 && !s.vowel(n-3) && s.vowel(n-2) && !s.vowel(n-1) && s[n-1] != 'w' && s[n-1] != 'x' && s[n-1] != 'y'
}

func (s stemmer) doubled() bool {
	n := len(s)
	return n >= 2 && s[n-1] == s[n-2] && !s.vowel(n-1)
}

func (s *stemmer) plural() {
	switch {
	case s.ends("sses"), s.ends("ies"):
		*s = (*s)[:len(*s)-2]
	case s.ends("s") && !s.ends("ss"):
		*s = (*s)[:len(*s)-1]
	}
}

func (s *stemmer) past() {
	if s.ends("eed") {
		if (*s)[:len(*s)-3].measure() > 0 {
			*s = (*s)[:len(*s)-1]
		}
		return
	}
	for _, suffix := range [...]string{"ed", "ing"} {
		if !s.ends(suffix) {
			continue
		}
		if rest := (*s)[:len(*s)-len(suffix)]; rest.hasVowel() {
			*s = rest
			s.mendEnd()
		}
		return
	}
}

// restoreEnding repairs a stem after "ed" or "ing" was removed: it restores a final e, or undoubles
// a consonant.
func (s *stemmer) mendEnd() {
	switch {
	case s.ends("at"), s.ends("bl"), s.ends("iz"):
		*s = append(*s, 'e')
	case s.doubled() && !s.ends("l") && !s.ends("s") && !s.ends("z"):
		*s = (*s)[:len(*s)-1]
	case s.measure() == 1 && s.short():
		*s = append(*s, 'e')
	}
}

// suffixRule is a suffix and its replacement.
type ending struct{ from, to string }

// The rules of steps 2 to 4. Where two suffixes can both match, the longer one comes first.
var (
	secondEndings = []ending{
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
	thirdEndings = []ending{
		{"icate", "ic"}, {"ative", ""}, {"alize", "al"}, {"iciti", "ic"}, {"ical", "ic"}, {"ful", ""}, {"ness", ""},
	}
	fourthEndings = []ending{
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
// remaining stem is greater than measure.
func (s *stemmer) swap(measure int, endings []ending) {
	for _, e := range endings {
		if !s.ends(e.from) {
			continue
		}
		kept := (*s)[:len(*s)-len(e.from)]
		before := kept
		if e.from == "sion" || e.from == "tion" { // The letter before "ion" belongs to the stem.
			before = (*s)[:len(kept)+1]
		}
		if before.measure() > measure {
			*s = append(kept, e.to...)
		}
		return
	}
}

// tidyEnding is step 5: it removes a silent final e, and reduces a final ll to l.
func (s *stemmer) last() {
	if s.ends("e") {
		rest := (*s)[:len(*s)-1]
		if m := rest.measure(); m > 1 || m == 1 && !rest.short() {
			*s = rest
		}
	}
	if s.ends("ll") && s.measure() > 1 {
		*s = (*s)[:len(*s)-1]
	}
}
