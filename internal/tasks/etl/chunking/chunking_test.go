package chunking_test

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/tasks/etl/chunking"
)

func TestSplit_EndsChunksAtTheBestSeparator(t *testing.T) {
	f := func(method string, tokens, overlap int, text string, want ...string) {
		t.Helper()
		o := chunking.Options{ChunkingMethod: method, MaxTokensPerChunk: tokens, OverlapTokens: overlap}
		if got := slices.Collect(o.Split(text)); !slices.Equal(got, want) {
			t.Errorf("%+v gives %q, want %q", o, got, want)
		}
	}
	f("", 0, 0, " \n ")
	f("", 3, 0, "one\ntwo three four", "one\ntwo", "three four")
	f("", 4, 0, "日本語の文章", "日本語の", "文章")
	f("PlainTextSplitLines", 3, 0, "one\ntwo three", "one", "two three")
	f("PlainTextSplitParagraphs", 5, 1, "one two\n\nsix\nseven ten", "one two", "two\n\nsix\nseven ten")
	f("MarkDownSplitParagraphs", 5, 0, "# A\nx\n# B\n\nsome text", "# A\nx\n# B\n\nsome text")
	f("MarkDownSplitParagraphs", 4, 0, "# A\nx\n# B\n\nsome text", "# A\nx", "# B\n\nsome text")
	f("HtmlStrip", 0, 0, "<style>p{}</style><p>A<b>B</b> &amp;</p><p>C<script>1<2</script>", "AB & C")
}

func TestSplit_KeepsAllTextWithinTheLimit(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.StringOf(rapid.SampledFrom([]rune("ab \n.#。ä"))).Draw(t, "text")
		o := chunking.Options{ChunkingMethod: "MarkDownSplitParagraphs", MaxTokensPerChunk: rapid.IntRange(2, 6).Draw(t, "tokens"), ContextPrefix: "P"}
		o.OverlapTokens = rapid.IntRange(0, 1).Draw(t, "overlap")
		var words []string
		for chunk := range o.Split(text) {
			if utf8.RuneCountInString(chunk) > 4*o.MaxTokensPerChunk || !utf8.ValidString(chunk) || len(chunk) <= len("P ") {
				t.Fatalf("invalid chunk %q", chunk)
			}
			words = append(words, strings.Fields(chunk)[1:]...)
		}
		if got, want := strings.Join(words, ""), strings.Join(strings.Fields(text), ""); got != want && o.OverlapTokens == 0 {
			t.Fatalf("the chunks hold %q, want %q", got, want)
		}
	})
}
