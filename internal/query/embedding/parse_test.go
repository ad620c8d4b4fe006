package embedding_test

import (
	"bytes"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/embedding"
)

func TestEncode_UsesLayoutsOfClients(t *testing.T) {
	for typ, want := range map[embedding.Type]string{
		embedding.Single: "\x00\x00\x00\x3F\x00\x00\x00\xC0\x00\x00\x00\x00",
		embedding.Int8:   "\x20\x81\x00\x00\x00\x00\x40",
		embedding.Binary: "\xA0",
	} {
		if got := embedding.Encode([]float32{0.5, -2, 0}, typ).Data; string(got) != want {
			t.Errorf("%s: got %x, want %x", typ, got, want)
		}
	}
}

// Each parsed vector must be a valid vector of its type.
func FuzzParse(f *testing.F) {
	for i, text := range []string{`[1,-2.5]`, `"AACAPwAAAMA="`, `[[1,2,0,0,0,64],null]`, `{"@vector":[255],"@quantization":"Binary"}`} {
		f.Add(text, uint8(i), uint8(3-i))
	}
	f.Fuzz(func(t *testing.T, text string, source, destination uint8) {
		doc, err := jsondoc.Parse([]byte(text))
		if err != nil {
			return
		}
		vectors, err := embedding.Options{Source: embedding.Type(source % 4), Destination: embedding.Type(destination % 4)}.Parse(nil, doc.Root())
		if err != nil {
			return
		}
		for _, v := range vectors {
			got, err := embedding.Options{Source: v.Type, Dimensions: v.Dimensions}.FromBytes(v.Data)
			if err != nil || !bytes.Equal(got.Data, v.Data) {
				t.Errorf("%v decodes as %v, %v", v, got, err)
			}
		}
	})
}
