package jsondoc_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// findPartially returns the text of the value at path, as a PartialReader finds it.
func findPartially(doc []byte, path []string) (text []byte, ok bool, err error) {
	r, err := jsondoc.NewPartialReader(bytes.NewReader(doc), len(doc))
	if err != nil {
		return nil, false, err
	}
	start, end, ok, err := r.Find(path)
	if !ok {
		return nil, false, err
	}
	return doc[start:end], true, err
}

// wrapInObject returns an object with the field "it", whose value is text, between other fields. 200
// of them need sorted names, 300 a long count, and 4,000 wider offsets.
func wrapInObject(text []byte, otherFields int) []byte {
	var fields []string
	for i := range otherFields {
		fields = append(fields, fmt.Sprintf(`"i%d":{"y":%d}`, i, i))
	}
	fields = append(fields, `"it":`+string(text), `"it\"":[]`)
	return []byte("{" + strings.Join(fields, ",") + "}")
}

func TestPartialReader_MatchesField(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		text := drawText(t)
		if n := rapid.SampledFrom([]int{-1, -1, 0, 3, 126, 127, 200, 300, 4000}).Draw(t, "fields"); n >= 0 {
			text = wrapInObject(text, n)
		}
		doc, err := jsondoc.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		var path []string
		for want, exists := doc.Root(), true; exists; {
			name := rapid.SampledFrom([]string{"it", `it"`, "i", "i1", "0", "", "zzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzz"}).Draw(t, "name")
			if want.Kind() == jsondoc.Object && want.Len() > 0 && rapid.Bool().Draw(t, "existing") {
				key, _ := want.Entry(rapid.IntRange(0, want.Len()-1).Draw(t, "entry"))
				name = key.Str()
			}
			path = append(path, name)
			want, exists = want.Field(name)
			if got, ok, err := findPartially(doc, path); ok != exists || err != nil || !bytes.Equal(got, want.Raw()) {
				t.Fatalf("Find(%q) = %.80q, %t, %v, want %.80q, %t", path, got, ok, err, want.Raw(), exists)
			}
		}
	})
}

func TestPartialReader_SurvivesCorruptByte(t *testing.T) {
	t.Parallel()
	for _, otherFields := range []int{2, 130} {
		doc, err := jsondoc.Parse(wrapInObject([]byte(`{"a":1}`), otherFields))
		if err != nil {
			t.Fatal(err)
		}
		for i := range doc {
			for _, mask := range []byte{1, 0x80, 0xFF} {
				doc[i] ^= mask
				_, _, _ = findPartially(doc, []string{"it", "a"}) // Only a panic is a failure.
				doc[i] ^= mask
			}
		}
	}
}

func FuzzPartialReader(f *testing.F) {
	doc, err := jsondoc.Parse(wrapInObject([]byte(`{"a":1}`), 2))
	if err != nil {
		f.Fatal(err)
	}
	f.Add([]byte(doc))
	f.Add([]byte{})
	f.Fuzz(func(_ *testing.T, doc []byte) { _, _, _ = findPartially(doc, []string{"it", "a"}) })
}
