package text

import (
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/collate"
	"golang.org/x/text/language"

	"github.com/rookerydb/rookery/internal/base/scalar"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// Collation is the alphabetical order of a language. It is immutable.
type Collation struct {
	tag         language.Tag
	turkishCase bool // I is the capital of ı, and İ is the capital of i
}

// culturePattern splits the name of a culture, in lower case and without separators, into its
// language, script and region.
var culturePattern = regexp.MustCompile(`^([a-z]{2,3})([a-z]{4})?([a-z]{2}|\d{3})?$`)

// cultureAliases maps the names of .NET cultures that are not language tags to their equivalents.
var cultureAliases = map[string]string{
	"": "und", "iv": "und", "invariant": "und", "zhchs": "zhhans", "zhcht": "zhhant",
}

// FindCollation returns the collation analyzer with the given name, which consists of a culture and
// "CollationAnalyzer", as in SvCollationAnalyzer and PtBrCollationAnalyzer. A .NET namespace and
// assembly are ignored. The analyzer turns a whole text into one term in lower case. It has no
// equivalent Recipe.
func FindCollation(name string) (a *Analyzer, ok bool) {
	name, _, _ = strings.Cut(name, ",")
	name = strings.TrimSpace(name[strings.LastIndexByte(name, '.')+1:])
	culture, ok := strings.CutSuffix(strings.TrimSuffix(unicode15.ToLower(name), "analyzer"), "collation")
	if !ok {
		return nil, false
	}
	collation, ok := parseCulture(culture)
	if !ok {
		return nil, false
	}
	return &Analyzer{name: name, nextToken: keywordToken, singleTerm: true, lowercase: true, collation: collation}, true
}

// parseCulture returns the collation of a culture, whose name must be in lower case.
func parseCulture(culture string) (c *Collation, ok bool) {
	culture = strings.NewReplacer("-", "", "_", "").Replace(culture)
	if alias, ok := cultureAliases[culture]; ok {
		culture = alias
	}
	match := culturePattern.FindStringSubmatch(culture)
	if match == nil {
		return nil, false
	}
	subtags := slices.DeleteFunc(match[1:], func(s string) bool { return s == "" })
	// Package collate has the rules of these alphabets only under the name of a related language.
	switch name := subtags[0]; {
	case name == "no", name == "nb":
		subtags = []string{"nn"}
	case name == "sr" && slices.Contains(subtags, "latn"), name == "bs" && !slices.Contains(subtags, "cyrl"):
		subtags = []string{"hr"}
	case name == "gl":
		subtags = []string{"es"}
	}
	tag, err := language.Parse(strings.Join(subtags, "-"))
	if err != nil {
		return nil, false
	}
	return &Collation{tag: tag, turkishCase: subtags[0] == "tr" || subtags[0] == "az"}, true
}

// Collation returns the order of the terms of a, or nil if they are ordered by their bytes.
func (a *Analyzer) Collation() *Collation { return a.collation }

func (c *Collation) foldRune(r rune) rune {
	if c.turkishCase {
		r = toTurkishLower(r)
	}
	return scalar.FoldRune(r)
}

// Collator computes the sort keys of a Collation. It is not safe for concurrent use.
type Collator struct {
	collator *collate.Collator
	buf      collate.Buffer
}

// NewCollator returns a collator for c. If numeric is set, runs of digits sort as integers.
func (c *Collation) NewCollator(numeric bool) *Collator {
	if numeric {
		return &Collator{collator: collate.New(c.tag, collate.Numeric)}
	}
	return &Collator{collator: collate.New(c.tag)}
}

// Key returns a key whose bytewise order is the order of the collation. It is valid until the next
// call. Keys change with the Unicode tables, so they must not be stored.
func (c *Collator) Key(text []byte) []byte {
	c.buf.Reset()
	return c.collator.Key(&c.buf, text)
}
