package unicode15_test

import (
	"fmt"
	"hash/crc32"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

func listRanges(table *unicode.RangeTable) (ranges []unicode15.Range) {
	add := func(low, high, stride rune) {
		if stride == 1 {
			ranges = append(ranges, unicode15.Range{Low: low, High: high})
			return
		}
		for r := low; r <= high; r += stride {
			ranges = append(ranges, unicode15.Range{Low: r, High: r})
		}
	}
	for _, r := range table.R16 {
		add(rune(r.Lo), rune(r.Hi), rune(r.Stride))
	}
	for _, r := range table.R32 {
		add(rune(r.Lo), rune(r.Hi), rune(r.Stride))
	}
	return ranges
}

// The checksums are those of the tables of package unicode in Go 1.26.
func TestClass_HasCharactersOfUnicode15(t *testing.T) {
	tiertest.Medium(t)
	f := func(kind string, tables map[string]*unicode.RangeTable, want uint32) {
		t.Helper()
		sum := crc32.NewIEEE()
		for _, name := range slices.Sorted(maps.Keys(tables)) {
			isMember := func(r rune) bool { return unicode.Is(tables[name], r) }
			for _, span := range unicode15.Class(listRanges(tables[name])) {
				for r := span.Low; r <= span.High; r++ {
					fmt.Fprintf(sum, "%s %x\n", name, r)
					if !unicode15.MatchRune(isMember, r) {
						t.Fatalf("%U is in the class %s, but MatchRune denies it", r, name)
					}
				}
			}
		}
		if got := sum.Sum32(); got != want {
			t.Errorf("the %s have the checksum %#x, want %#x", kind, got, want)
		}
	}
	f("categories", unicode.Categories, 0x4b5a063e)
	f("scripts", unicode.Scripts, 0xf0b0d7b)
}

func TestCompileRegexp_UsesClassesOfUnicode15(t *testing.T) {
	f := func(pattern, matching, other string) {
		t.Helper()
		re, err := unicode15.CompileRegexp(pattern)
		if err != nil {
			t.Fatalf("%s: %v", pattern, err)
		}
		if !re.MatchString(matching) || re.MatchString(other) {
			t.Errorf("%s must match %q, and not %q", pattern, matching, other)
		}
	}
	const newEmoji, newLetter = "\U0001fae9", "\U00010d4a"
	f(`^\p{Ll}+$`, "aʕ", "aA")
	f(`^\P{So}+$`, newEmoji, "\U0001f600")
	f(`^[^\p{So}x]$`, newEmoji, "x")
	f(`^[\p{^L}x]$`, newLetter, "y")
	f(`(?i)^\pL$`, "ʕ", newLetter)
	f(`^\p{Mn}$`, "\U0001171e", "a")
	f(`^\p{Cn}$`, newLetter, "a")
	f(`^(\p{Garay}|a)$`, "a", newLetter)
	f(`^\Q\pL\E\\pL$`, `\pL\pL`, `a\a`)
}

// Expanding the classes must change neither the errors nor the matches among unchanged characters.
func TestCompileRegexp_AgreesWithPackageRegexp(t *testing.T) {
	tokens := strings.Fields(`\pL \PL \p{Lu} \P{Lu} \p{^Ll} \p{Any} \P{Any} \p{Tea} [ [ [^ ] ] ^ - - a A z \\ \] \d \W \n
		[:alpha:] [: A- \x41 \x{5a} \101 ( ( ) ) (?i) (?-i) (?i: (?s-i: (?: (?P<i> \Q \E | * {2} $`)
	rapid.Check(t, func(t *rapid.T) {
		for range 10 {
			pattern := strings.Join(rapid.SliceOfN(rapid.SampledFrom(tokens), 1, 7).Draw(t, "pattern"), "")
			compareWithRegexp(t, pattern)
			compareWithRegexp(t, "["+pattern+`\pN]`)
		}
	})
}

func FuzzCompileRegexp(f *testing.F) {
	for _, pattern := range []string{
		`(?i)[^\P{Lu}-z]`, `((?i)a)\p{Lu}`, `(?i:\p{Lu}(?-i)\p{Lu})`, `[]\pN]`, `[^^\pL]`, `[a\pN-z]`, `[]-a\pN]`,
		`[[:alpha:]\pN]`, `[[:\pN]`, `\Q[\E\pL]`, `^\P{Any}`, `[\\pL]`, `(?P<i>\p{Lu})`,
		`[A-[:alpha:](\pL])`, `[A-\x{5a}-[:alpha:]\pL]`, `[]-a-[:alpha:]\pN]`, `[\d-[:alpha:]\p{Pd}]`,
	} {
		f.Add(pattern)
	}
	f.Fuzz(func(t *testing.T, pattern string) { compareWithRegexp(t, pattern) })
}

// compareWithRegexp compares the matches in each suffix of a text.
func compareWithRegexp(t rapid.TB, pattern string) {
	const text = "aAä-Ä]^z1\n\\pL[:b\ufffd"
	got, err := unicode15.CompileRegexp(pattern)
	want, wantErr := regexp.Compile(pattern)
	if fmt.Sprint(err) != fmt.Sprint(wantErr) {
		t.Fatalf("%s: got the error %v, want %v", pattern, err, wantErr)
	}
	if err != nil {
		return
	}
	for i := range text {
		if g, w := got.FindStringSubmatchIndex(text[i:]), want.FindStringSubmatchIndex(text[i:]); !slices.Equal(g, w) {
			t.Fatalf("%s in %q: got %v, want %v", pattern, text[i:], g, w)
		}
	}
}
