package text

import "unicode/utf8"

// The standard tokenizer follows the rules of Lucene's ClassicTokenizer
// (https://lucene.apache.org/core/9_0_0/analysis/common/org/apache/lucene/analysis/standard/ClassicTokenizer.html).
// A run of letters and digits is a token. Several runs form one token if they match one of these
// rules, and the longest match wins:
//
//	apostrophes  o'neil, ana's     letters around apostrophes; a final 's is dropped
//	acronym      u.s.a.            single letters separated by dots; the dots are dropped
//	company      at&t              letters around one & or @
//	email        ana@mail.example  runs joined by . - _, then @, then two or more runs
//	                               joined by . or -
//	host         www.example.com   runs joined by dots
//	serial       xy-42/7, 1,000.5  runs joined by _ - / . , where every second run has a digit
//
// Each ideograph is a token by itself.

// tokenForm specifies which characters are removed when a token is converted to a term.
type tokenForm uint8

const (
	plainForm      tokenForm = iota
	apostropheForm           // remove a final 's, and normalize apostrophes to '
	acronymForm              // remove the dots
)

// run is a sequence of letters and digits.
type run struct {
	start, end int
	classes    charClass // union of the classes of its characters
}

// runAt returns the run that begins at offset i, which is empty if there is no letter or digit
// there. It looks up each byte in asciiClasses, masked to stay inside that table, and replaces the
// result if the byte is not ASCII.
func runAt(text []byte, i int) run {
	r := run{start: i, end: i}
	for r.end < len(text) {
		c, size := asciiClasses[text[r.end]&(utf8.RuneSelf-1)], 1
		if text[r.end] >= utf8.RuneSelf {
			c, size = classAt(text, r.end)
		}
		if c&(letter|digit) == 0 {
			break
		}
		r.classes |= c
		r.end += size
	}
	return r
}

// onlyLetters reports whether the run consists of one or more letters and no digits.
func (r run) onlyLetters() bool { return r.classes == letter }

// hasDigit reports whether the run contains a digit.
func (r run) hasDigit() bool { return r.classes&digit != 0 }

func (r run) empty() bool { return r.start == r.end }

// standardToken returns the next token according to the rules above.
func standardToken(text []byte, from int) token {
	start := skipClasses(text, from, other|space)
	if first := runAt(text, start); !first.empty() {
		return longestToken(text, first)
	}
	if _, size := classAt(text, start); size > 0 {
		return token{start: start, end: start + size} // an ideograph
	}
	return token{}
}

// longestToken returns the longest token that begins with firstRun.
func longestToken(text []byte, firstRun run) token {
	longest := token{start: firstRun.start, end: firstRun.end}
	if firstRun.end == len(text) || !isJoiner(text[firstRun.end]) {
		return longest
	}
	window := text[:lookaheadEnd(text, firstRun)]
	consider := func(end int, f tokenForm) {
		if end > longest.end {
			longest.end, longest.form = end, f
		}
	}
	consider(matchApostrophes(window, firstRun), apostropheForm)
	consider(matchAcronym(window, firstRun), acronymForm)
	consider(matchCompany(window, firstRun), plainForm)
	consider(matchEmail(window, firstRun), plainForm)
	consider(matchHost(window, firstRun), plainForm)
	consider(matchSerial(window, firstRun), plainForm)
	return longest
}

// lookaheadEnd returns the offset up to which the rules may scan for a token that begins with
// firstRun: the end of the last run that fits in TermBytesMax. Without this limit, a text such as
// a-a-a-… would be scanned to its end from every a.
func lookaheadEnd(text []byte, firstRun run) int {
	end := firstRun.start + TermBytesMax
	if end >= len(text) {
		return len(text)
	}
	for end > firstRun.end && !isJoiner(text[end-1]) {
		end--
	}
	return max(end, firstRun.end)
}

// isJoiner reports whether b can join two runs of a token. 0xE2 is the first byte of the
// typographic apostrophe.
func isJoiner(b byte) bool {
	switch b {
	case '\'', '.', '&', '@', '-', '_', '/', ',', 0xE2:
		return true
	}
	return false
}

// apostropheAt returns the size in bytes of the apostrophe at offset i, or 0 if there is none.
func apostropheAt(text []byte, i int) int {
	switch {
	case i < len(text) && text[i] == '\'':
		return 1
	case i+3 <= len(text) && string(text[i:i+3]) == "’":
		return 3
	}
	return 0
}

// runAfter returns the run after the byte at offset i if that byte is one of joiners, and an empty
// run otherwise.
func runAfter(text []byte, i int, joiners string) run {
	if i < len(text) {
		for k := range len(joiners) {
			if text[i] == joiners[k] {
				return runAt(text, i+1)
			}
		}
	}
	return run{start: i, end: i}
}

// Each of the following functions implements the rule of the same name, as listed at the top of
// this file. It returns the end offset of the match, or first.end if the rule does not match.

func matchApostrophes(text []byte, first run) int {
	end := first.end
	for r := first; r.onlyLetters(); {
		end = r.end
		size := apostropheAt(text, end)
		if size == 0 {
			break
		}
		if r = runAt(text, end+size); r.empty() {
			break
		}
	}
	return end
}

func matchAcronym(text []byte, first run) int {
	r := first
	for utf8.RuneCount(text[r.start:r.end]) == 1 && r.onlyLetters() {
		next := runAfter(text, r.end, ".")
		if next.empty() {
			return r.end
		}
		r = next
	}
	return first.end
}

func matchCompany(text []byte, first run) int {
	if r := runAfter(text, first.end, "&@"); first.onlyLetters() && r.onlyLetters() && !r.empty() {
		return r.end
	}
	return first.end
}

func matchEmail(text []byte, first run) int {
	r := first
	for next := r; !next.empty(); next = runAfter(text, r.end, ".-_") {
		r = next
	}
	domain := runAfter(text, r.end, "@")
	if domain.empty() {
		return first.end
	}
	end := first.end
	for next := runAfter(text, domain.end, ".-"); !next.empty(); next = runAfter(text, end, ".-") {
		end = next.end
	}
	return end
}

func matchHost(text []byte, first run) int {
	end := first.end
	for r := runAfter(text, end, "."); !r.empty(); r = runAfter(text, end, ".") {
		end = r.end
	}
	return end
}

func matchSerial(text []byte, first run) int {
	end := first.end
	// The runs are numbered from 0. allHaveDigit[0] is true while all even-numbered runs have a
	// digit, and allHaveDigit[1] while all odd-numbered runs do.
	allHaveDigit := [2]bool{first.hasDigit(), true}
	for n, r := 1, runAfter(text, end, "_-/.,"); !r.empty(); n, r = n+1, runAfter(text, end, "_-/.,") {
		allHaveDigit[n%2] = allHaveDigit[n%2] && r.hasDigit()
		if !allHaveDigit[0] && !allHaveDigit[1] {
			break
		}
		end = r.end
	}
	return end
}
