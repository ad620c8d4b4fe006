package text

import (
	"bytes"
	"embed"
	"slices"
	"strings"
	"sync"

	"github.com/blevesearch/snowballstem"
	"github.com/blevesearch/snowballstem/arabic"
	"github.com/blevesearch/snowballstem/danish"
	"github.com/blevesearch/snowballstem/dutch"
	"github.com/blevesearch/snowballstem/english"
	"github.com/blevesearch/snowballstem/finnish"
	"github.com/blevesearch/snowballstem/french"
	"github.com/blevesearch/snowballstem/german"
	"github.com/blevesearch/snowballstem/hungarian"
	"github.com/blevesearch/snowballstem/irish"
	"github.com/blevesearch/snowballstem/italian"
	"github.com/blevesearch/snowballstem/norwegian"
	"github.com/blevesearch/snowballstem/portuguese"
	"github.com/blevesearch/snowballstem/romanian"
	"github.com/blevesearch/snowballstem/russian"
	"github.com/blevesearch/snowballstem/spanish"
	"github.com/blevesearch/snowballstem/swedish"
	"github.com/blevesearch/snowballstem/tamil"
	"github.com/blevesearch/snowballstem/turkish"
	"golang.org/x/text/unicode/norm"
)

//go:embed stopwords/*.txt
var stopWordFiles embed.FS

// stemmedLanguage describes the analyzer for one language.
type stemmedLanguage struct {
	name   string
	stem   func(*snowballstem.Env) bool
	elided string // the words that an apostrophe joins to the next one, as in l'avion
}

var languages = []stemmedLanguage{
	{name: "Arabic", stem: arabic.Stem},
	{name: "Danish", stem: danish.Stem},
	{name: "Dutch", stem: dutch.Stem},
	{name: "English", stem: english.Stem},
	{name: "Finnish", stem: finnish.Stem},
	{name: "French", stem: french.Stem, elided: "l m t qu n s j d c jusqu quoiqu lorsqu puisqu"},
	{name: "German", stem: german.Stem},
	{name: "Hungarian", stem: hungarian.Stem},
	{name: "Irish", stem: irish.Stem, elided: "d m b"},
	{name: "Italian", stem: italian.Stem, elided: "c l all dall dell nell sull coll gl agl dagl degl negl sugl un m t s v d"},
	{name: "Norwegian", stem: norwegian.Stem},
	{name: "Portuguese", stem: portuguese.Stem},
	{name: "Romanian", stem: romanian.Stem},
	{name: "Russian", stem: russian.Stem},
	{name: "Spanish", stem: spanish.Stem},
	{name: "Swedish", stem: swedish.Stem},
	{name: "Tamil", stem: tamil.Stem},
	{name: "Turkish", stem: turkish.Stem},
}

var languageAnalyzers = sync.OnceValue(func() (list []*Analyzer) {
	for i := range languages {
		list = append(list, languages[i].analyzer())
	}
	return list
})

// Languages returns the names of the analyzers for languages.
func Languages() (names []string) {
	for i := range languages {
		names = append(names, languages[i].name)
	}
	return names
}

// FindLanguage returns the analyzer with a name such as "German", "GermanAnalyzer" or
// "Lucene.Net.Analysis.De.GermanAnalyzer". It drops stop words, stems, and folds accents.
func FindLanguage(name string) (a *Analyzer, ok bool) {
	name, _, _ = strings.Cut(name, ",")
	if rest := cutPrefixFold(name, "Lucene.Net.Analysis."); rest != name {
		name = rest[strings.LastIndexByte(rest, '.')+1:]
	}
	for i := range languages {
		if l := &languages[i]; strings.EqualFold(name, l.name) || strings.EqualFold(name, l.name+"Analyzer") {
			return languageAnalyzers()[i], true
		}
	}
	return nil, false
}

// FindLocalized returns the analyzer for a language or a collation. Unlike those of Find, their names are
// free for custom analyzers.
func FindLocalized(name string) (a *Analyzer, ok bool) {
	if a, ok := FindLanguage(name); ok {
		return a, true
	}
	return FindCollation(name)
}

// analyzer returns the analyzer of l. Stemmers need the accents, but people often search without them. A
// text therefore gets a second term for a word whose stem is another one without its accents.
func (l *stemmedLanguage) analyzer() *Analyzer {
	var stop Step // the English words
	if l.name != "English" {
		list, _ := stopWordFiles.ReadFile("stopwords/" + l.name + ".txt") // Tamil has none.
		stop.Words = []string{}
		for word := range bytes.FieldsSeq(list) {
			stop.Words = append(stop.Words, string(word), string(foldToASCII(word)))
		}
	}
	prepare, dropStopWords := mapFilter(l.prepare), stopFilter(stop)
	withFilters := func(filters ...tokenFilter) *Analyzer {
		return &Analyzer{name: l.name, nextToken: standardToken, filters: filters}
	}
	a := withFilters(prepare, dropStopWords, l.stemBothSpellings)
	a.searchAnalyzer = withFilters(prepare, dropStopWords, mapFilter(l.foldedStem))
	a.wildcardAnalyzer = withFilters(prepare, mapFilter(foldToASCII))
	a.wildcardAnalyzer.nextToken, a.wildcardAnalyzer.singleTerm = keywordToken, true
	return a
}

// prepare returns a word as the stop words and the stemmer expect it.
func (l *stemmedLanguage) prepare(w []byte) []byte {
	w = norm.NFC.Bytes(w)
	switch l.name {
	case "Turkish": // An apostrophe separates a name from its suffixes.
		w, _, _ = bytes.Cut(w, []byte("'"))
		return bytes.Map(toTurkishLower, w)
	case "English":
		return foldToASCII(lowerCase(w))
	case "Portuguese": // The stemmer does not join nasal plurals with their singulars.
		return replaceSuffix(lowerCase(w), "ões", "ão", "oes", "ao", "ãs", "ã")
	case "Spanish": // The stemmer knows these suffixes only with their accents.
		return replaceSuffix(lowerCase(w), "acion", "ación", "ucion", "ución")
	case "Russian":
		return bytes.ReplaceAll(lowerCase(w), []byte("ё"), []byte("е"))
	case "Romanian": // The stemmer knows only the older spelling with cedillas.
		return bytes.ReplaceAll(bytes.ReplaceAll(lowerCase(w), []byte("ș"), []byte("ş")), []byte("ț"), []byte("ţ"))
	}
	w = lowerCase(w)
	if first, rest, ok := bytes.Cut(w, []byte("'")); ok && slices.Contains(strings.Fields(l.elided), string(first)) {
		return rest
	}
	return w
}

// replaceSuffix applies the first of the pairs of an old and a new suffix that matches w.
func replaceSuffix(w []byte, pairs ...string) []byte {
	for pair := range slices.Chunk(pairs, 2) {
		if start, ok := bytes.CutSuffix(w, []byte(pair[0])); ok {
			return slices.Concat(start, []byte(pair[1]))
		}
	}
	return w
}

func (l *stemmedLanguage) foldedStem(w []byte) []byte {
	env := snowballstem.NewEnv(string(w))
	if l.stem(env); env.Current() == "" {
		return foldToASCII(w)
	}
	return foldToASCII([]byte(env.Current()))
}

func (l *stemmedLanguage) stemBothSpellings(t Term, next func(Term) bool) bool {
	word, stem := t.Text, l.foldedStem(t.Text)
	if t.Text = stem; !next(t) {
		return false
	}
	if folded := foldToASCII(word); !bytes.Equal(folded, word) {
		t.Text = l.foldedStem(folded)
	}
	return bytes.Equal(t.Text, stem) || next(t)
}
