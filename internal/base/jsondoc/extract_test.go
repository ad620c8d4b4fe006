package jsondoc_test

import (
	"bytes"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// checkExtraction fails the test unless extracting v, and each value inside it, gives the same
// document as parsing its text.
func checkExtraction(t rapid.TB, p *jsondoc.Parser, v jsondoc.Value) {
	t.Helper()
	want, err := jsondoc.Parse(v.Raw())
	if err != nil {
		t.Fatalf("%.60q: %v", v.Raw(), err)
	}
	if got := v.Doc(); !bytes.Equal(got, want) {
		t.Fatalf("%.60q: got the document %.200x, want %.200x", v.Raw(), got, want)
	}
	if got := p.AppendValue([]byte("before"), v); !bytes.Equal(got, append([]byte("before"), want...)) {
		t.Fatalf("%.60q: AppendValue appends %.200x, want %.200x", v.Raw(), got, want)
	}
	for item := range v.Items() {
		checkExtraction(t, p, item)
	}
}

func TestAppendValue_MatchesParse(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		doc, err := jsondoc.Parse(drawText(t))
		if err == nil { // the text may have a duplicate name
			checkExtraction(t, new(jsondoc.Parser), doc.Root())
		}
	})
}

// Each text is embedded in a document with a string of 1<<15 bytes, so that the extracted value may
// need narrower offsets than its source document. The text taken from seeds is an object with 140
// fields, which must keep the sorted order of its names.
func TestAppendValue_MatchesParseAtEveryOffsetWidth(t *testing.T) {
	var p jsondoc.Parser
	for _, text := range append(widthTexts(), seeds()[len(seeds())-3]) {
		doc := mustParse(t, `{"before":[1,{"a":2}],"part":`+text+`,"behind":"`+string(bytes.Repeat([]byte("x"), 1<<15))+`"}`)
		part, _ := doc.Root().Field("part")
		if got := p.AppendValue(nil, part); !bytes.Equal(got, mustParse(t, text)) {
			t.Errorf("AppendValue of %.20s... (%d bytes) differs from Parse of the same text, want equal bytes", text, len(text))
		}
	}
}

func TestAppendValue_ZeroValueGivesNilDoc(t *testing.T) {
	if got := (jsondoc.Value{}).Doc(); got != nil {
		t.Errorf("Value{}.Doc() = %x, want nil", got)
	}
}

func BenchmarkAppendValue(b *testing.B) {
	texts := orders(100)
	doc := mustParse(b, "["+string(bytes.Join(texts, []byte(",")))+"]")
	var p jsondoc.Parser
	var dst []byte
	b.SetBytes(totalBytes(texts))
	b.ReportAllocs()
	for b.Loop() {
		for item := range doc.Root().Items() {
			dst = p.AppendValue(dst[:0], item)
		}
	}
}
