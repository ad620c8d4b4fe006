package chunking

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/net/html"

	"github.com/rookerydb/rookery/internal/base/fault"
)

const (
	// runesPerToken estimates tokens, because each model has its own tokenizer. It holds for English;
	// see runeWeight.
	runesPerToken = 4
	defaultTokens = 512
	tokensMax     = 1 << 17 // the largest context of embedding models
	defaultMethod = "PlainTextSplit"
	htmlMethod    = "HtmlStrip"
)

// Options specifies how text is split, using the names that clients send. The zero value is valid.
type Options struct {
	ChunkingMethod    string
	MaxTokensPerChunk int    // includes ContextPrefix
	OverlapTokens     int    // repeated from the end of the previous chunk
	ContextPrefix     string // precedes each chunk, followed by a space
}

// separators lists for each method where a chunk may end, the best kind of place first. A chunk ends
// after the first character of a separator.
var separators = func() map[string][][]string {
	words := [][]string{{" ", "\n", "\t"}}
	lines := append([][]string{{"\n"}, {". ", "? ", "! ", "。"}, {"; ", ": ", ", ", "，"}}, words...)
	paragraphs := append([][]string{{"\n\n", "\n\r\n"}}, lines...)
	headings := [][]string{{"\n# ", "\n## ", "\n### ", "\n#### "}}
	return map[string][][]string{
		defaultMethod:              words,
		"PlainTextSplitLines":      lines,
		"PlainTextSplitParagraphs": paragraphs,
		"MarkDownSplitLines":       slices.Concat(headings, lines),
		"MarkDownSplitParagraphs":  slices.Concat(headings, paragraphs),
		htmlMethod:                 lines,
	}
}()

func (o Options) method() string { return cmp.Or(o.ChunkingMethod, defaultMethod) }

func (o Options) prefix() string {
	if prefix := strings.TrimSpace(o.ContextPrefix); prefix != "" {
		return prefix + " "
	}
	return ""
}

// newRunesMax returns the length of a chunk without its prefix and overlap.
func (o Options) newRunesMax() int {
	return (cmp.Or(o.MaxTokensPerChunk, defaultTokens)-o.OverlapTokens)*runesPerToken - utf8.RuneCountInString(o.prefix())
}

// runeWeight returns for how many letters of English a character counts. Tokenizers need about two tokens
// for four digits or Cyrillic letters, one for a Chinese character, and two for an emoji.
func runeWeight(r rune) int {
	if '0' <= r && r <= '9' {
		return 2
	}
	return 1 << (utf8.RuneLen(r) - 1)
}

// weightMax is like newRunesMax in units of runeWeight, less a margin of an eighth for the estimate.
func (o Options) weightMax() int {
	weight := o.newRunesMax() - cmp.Or(o.MaxTokensPerChunk, defaultTokens)/8*runesPerToken
	for _, r := range o.prefix() {
		weight -= runeWeight(r) - 1
	}
	return max(weight, o.newRunesMax()/2, 1)
}

// Halve splits a chunk in two, each with the context prefix. It returns false if the chunk has less than
// bytesMin bytes after its prefix.
func (o Options) Halve(chunk string, bytesMin int) (first, second string, ok bool) {
	text := strings.TrimPrefix(chunk, o.prefix())
	if len(text) < bytesMin {
		return "", "", false
	}
	weight := 0
	for _, r := range text {
		weight += runeWeight(r)
	}
	end := findEnd(text, weight/2, separators[defaultMethod])
	return o.prefix() + strings.TrimSpace(text[:end]), o.prefix() + strings.TrimSpace(text[end:]), true
}

// Check returns an error if the options are invalid.
func (o Options) Check() error {
	var reason string
	switch {
	case separators[o.method()] == nil:
		reason = fmt.Sprintf("ChunkingMethod is %.40q; it can be %s", o.ChunkingMethod, strings.Join(slices.Sorted(maps.Keys(separators)), ", "))
	case min(o.MaxTokensPerChunk, o.OverlapTokens) < 0 || max(o.MaxTokensPerChunk, o.OverlapTokens) > tokensMax:
		reason = fmt.Sprint("MaxTokensPerChunk and OverlapTokens must be from 0 to ", tokensMax)
	case o.OverlapTokens > 0 && !strings.HasSuffix(o.method(), "Paragraphs"):
		reason = "only PlainTextSplitParagraphs and MarkDownSplitParagraphs support OverlapTokens"
	case o.newRunesMax() < 1:
		reason = "OverlapTokens and ContextPrefix leave no space for text in MaxTokensPerChunk"
	default:
		return nil
	}
	return fault.Errorf(fault.Invalid, "%s", reason)
}

// Split yields the chunks of text, of which none is blank. The options must be valid.
func (o Options) Split(text string) iter.Seq[string] {
	if o.method() == htmlMethod {
		text = stripHTML(text)
	}
	text = strings.TrimSpace(text)
	return func(yield func(string) bool) {
		for start := 0; start < len(text); {
			end := start + findEnd(text[start:], o.weightMax(), separators[o.method()])
			chunk := text[findOverlap(text[:start], o.OverlapTokens*runesPerToken):end]
			if strings.TrimSpace(text[start:end]) != "" && !yield(o.prefix()+strings.TrimSpace(chunk)) {
				return
			}
			start = end
		}
	}
}

// findEnd returns the length of the first chunk of text. It ignores separators in the first eighth,
// which would leave a chunk with little meaning.
func findEnd(text string, weightMax int, kinds [][]string) int {
	limit := 0
	for limit < len(text) {
		r, size := utf8.DecodeRuneInString(text[limit:])
		if weightMax -= runeWeight(r); weightMax < 0 && limit > 0 {
			break
		}
		limit += size
	}
	if limit == len(text) {
		return limit
	}
	for _, kind := range kinds {
		end := 0
		for _, separator := range kind {
			if i := strings.LastIndex(text[:limit], separator); i > limit/8 {
				_, size := utf8.DecodeRuneInString(separator)
				end = max(end, i+size)
			}
		}
		if end > 0 {
			return end
		}
	}
	return limit
}

// findOverlap returns the offset of the last words of text that fit into weightMax.
func findOverlap(text string, weightMax int) int {
	start := len(text)
	for weightMax > 0 && start > 0 {
		r, size := utf8.DecodeLastRuneInString(text[:start])
		weightMax -= runeWeight(r)
		start -= size
	}
	if start == 0 {
		return 0
	}
	return start + max(0, strings.IndexAny(text[start-1:], " \n"))
}

// inlineElements do not separate words.
var inlineElements = strings.Fields("a abbr b code em i mark s small span strong sub sup u")

// stripHTML returns the visible text of a page, with single spaces between its words.
func stripHTML(page string) string {
	var text strings.Builder
	tokenizer, isHidden := html.NewTokenizer(strings.NewReader(page)), false
	for kind := tokenizer.Next(); kind != html.ErrorToken; kind = tokenizer.Next() {
		if kind == html.TextToken {
			if !isHidden {
				text.Write(tokenizer.Text())
			}
			continue
		}
		name, _ := tokenizer.TagName()
		isHidden = kind == html.StartTagToken && (string(name) == "script" || string(name) == "style")
		if !slices.Contains(inlineElements, string(name)) {
			text.WriteByte(' ')
		}
	}
	return strings.Join(strings.Fields(text.String()), " ")
}
