package text_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/query/text"
)

func mustFind(t testing.TB, name string) *text.Analyzer {
	t.Helper()
	a, ok := text.Find(name)
	if !ok {
		t.Fatalf("no analyzer %s", name)
	}
	return a
}

// joinedTerms returns the terms of s, joined by "|".
func joinedTerms(a *text.Analyzer, s string) string {
	var all []string
	for t := range a.Terms([]byte(s)) {
		all = append(all, string(t.Text))
	}
	return strings.Join(all, "|")
}

func TestTerms_BuiltInAnalyzers(t *testing.T) {
	wantTerms := func(name, want string) {
		t.Helper()
		if got := joinedTerms(mustFind(t, name), "The Herons, seen at dawn: Ana@mail.example 40719."); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
	wantTerms("StandardAnalyzer", "herons|seen|dawn|ana@mail.example|40719")
	wantTerms("RavenStandardAnalyzer", "herons|seen|dawn|ana@mail.example|40719")
	wantTerms("StopAnalyzer", "herons|seen|dawn|ana|mail|example")
	wantTerms("SimpleAnalyzer", "the|herons|seen|at|dawn|ana|mail|example")
	wantTerms("WhitespaceAnalyzer", "The|Herons,|seen|at|dawn:|Ana@mail.example|40719.")
	wantTerms("LowerCaseWhitespaceAnalyzer", "the|herons,|seen|at|dawn:|ana@mail.example|40719.")
	wantTerms("KeywordAnalyzer", "The Herons, seen at dawn: Ana@mail.example 40719.")
	wantTerms("LowerCaseKeywordAnalyzer", "the herons, seen at dawn: ana@mail.example 40719.")
}

func TestTerms_StandardFollowsClassicTokenizer(t *testing.T) {
	wantTerms := func(in, want string) {
		t.Helper()
		if got := joinedTerms(text.Default(), in); got != want {
			t.Errorf("%s: got %s, want %s", in, got, want)
		}
	}
	wantTerms("", "")
	wantTerms(" . - ' ", "")
	wantTerms("a nest of the owl", "nest|owl")
	wantTerms("O'Neil’s Ana's dogs' l’été", "o'neil|ana|dogs|l'été")
	wantTerms("U.S.A. u.s.a i.b.m.-like", "usa|usa|ibm|like")
	wantTerms("AT&T Excite@Home R&D&X", "at&t|excite@home|r&d|x")
	wantTerms("half-baked mother-in-law XY-42/7b_x9", "half|baked|mother|law|xy-42/7b_x9")
	wantTerms("1,000.5 10.0.0.1 2024-03-08", "1,000.5|10.0.0.1|2024-03-08")
	wantTerms("1-a-2-b-c", "1-a-2-b|c")
	wantTerms("www.Example.com/path end.Next one. Two", "www.example.com|path|end.next|one|two")
	wantTerms("jo.do-re_mi@mail.co.example!", "jo.do-re_mi@mail.co.example")
	wantTerms("x@y x@y.z", "x@y|x@y.z")
	// In lower case, the last two letters grow from two bytes to three.
	wantTerms("ÄRGER Straße İzmir ȺȾ", "ärger|straße|izmir|ⱥⱦ")
	wantTerms("cafe\u0301 東京タワー 서울 ไทย", "cafe\u0301|東|京|タ|ワ|ー|서울|ไทย")
	wantTerms("bad\xffbytes", "bad|bytes")
	// A word longer than TermBytesMax (255) is truncated, here to 127 two-byte letters.
	wantTerms(strings.Repeat("ä", 200), strings.Repeat("ä", 127))
	// An overlong token of several runs is split after the last run that fits.
	wantTerms(strings.Repeat("1.", 200), strings.Repeat("1.", 126)+"1|"+strings.Repeat("1.", 72)+"1")
}

func TestTerms_SplitsTokensIntoNGrams(t *testing.T) {
	if got, want := joinedTerms(text.NGram(2, 3), "Örtl the x"), "ör|ört|rt|rtl|tl"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got, want := joinedTerms(mustFind(t, "NGram"), "heron2"), "he|her|hero|heron|heron2|er|ero|eron|eron2|ro|ron|ron2|on|on2|n2"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	// Both invalid bounds are clamped to 32, so a word of 33 letters has two n-grams.
	if got, want := joinedTerms(text.NGram(40, -1), strings.Repeat("a", 33)), strings.Repeat("a", 32)+"|"+strings.Repeat("a", 32); got != want {
		t.Errorf("bounds out of order: got %s, want %s", got, want)
	}
}

// Each term is formatted as term@position=source, where source is the text between its offsets. The
// stop words at positions 0 and 2 are dropped.
func TestTerms_ReportPositionsAndOffsets(t *testing.T) {
	const in = "The Öl, of Ana's U.S. mill"
	var got []string
	for term := range text.Default().Terms([]byte(in)) {
		got = append(got, fmt.Sprintf("%s@%d=%s", term.Text, term.Position, in[term.Start:term.End]))
	}
	want := "öl@1=Öl ana@3=Ana's us@4=U.S mill@5=mill"
	if strings.Join(got, " ") != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// An empty expected name means that Find must fail.
func TestFind_AcceptsAllNameForms(t *testing.T) {
	wantAnalyzer := func(name, want string) {
		t.Helper()
		a, ok := text.Find(name)
		if got := ""; ok != (want != "") || ok && a.Name() != want {
			t.Errorf("Find(%s): got %q, analyzer %v, found %v; want the analyzer named %q, or none if that name is empty", name, got, a, ok, want)
		}
	}
	wantAnalyzer("StandardAnalyzer", "Standard")
	wantAnalyzer("standard", "Standard")
	wantAnalyzer("Lucene.Net.Analysis.Standard.StandardAnalyzer", "Standard")
	wantAnalyzer("Lucene.Net.Analysis.StandardAnalyzer", "Standard")
	wantAnalyzer("Lucene.Net.Analysis.Standard.StandardAnalyzer, Lucene.Net, Version=3.0.3.0", "Standard")
	wantAnalyzer("Lucene.Net.Analysis.KeywordAnalyzer", "Keyword")
	wantAnalyzer("NGramAnalyzer", "NGram")
	wantAnalyzer("lowercasekeywordanalyzer", "LowerCaseKeyword")
	wantAnalyzer("Lucene.Net.Analysis.Standard.KeywordAnalyzer", "")
	wantAnalyzer("My.StandardAnalyzer", "")
	wantAnalyzer("", "")
}

func TestTerms_AllocatesOneBufferPerText(t *testing.T) {
	if tiertest.Race {
		t.Skip("the race build does not inline iterators, so they allocate")
	}
	in := []byte(strings.Repeat("The Herons, seen AT dawn: Ana@mail.example 40719. ", 20))
	for _, name := range []string{"Standard", "Simple", "Whitespace", "LowerCaseWhitespace", "NGram"} {
		a := mustFind(t, name)
		n := 0
		allocs := testing.AllocsPerRun(10, func() {
			for t := range a.Terms(in) {
				n += len(t.Text)
			}
		})
		if allocs > 4 { // The buffer may grow a few times.
			t.Errorf("%s: %v allocations, want at most 4", name, allocs)
		}
	}
}

func BenchmarkTerms(b *testing.B) {
	in := []byte(strings.Repeat("The herons, seen at dawn: Ana wrote to the mill of O'Neil on 2024-03-08. ", 14))
	for _, name := range []string{"Standard", "Simple", "LowerCaseWhitespace"} {
		b.Run("analyzer="+name, func(b *testing.B) {
			a := mustFind(b, name)
			b.ReportAllocs()
			b.SetBytes(int64(len(in)))
			n := 0
			for b.Loop() {
				for t := range a.Terms(in) {
					n += len(t.Text)
				}
			}
		})
	}
}
