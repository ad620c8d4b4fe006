package jsondoc_test

import (
	"bytes"
	"errors"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// TestCheck_DetectsBitFlips flips each bit of a document. Some flips only change a digit or a
// letter, and the result must then be the valid encoding of its new text. All other flips must be
// detected.
func TestCheck_DetectsBitFlips(t *testing.T) {
	doc := mustParse(t, `{"name":"Ada","tags":["a",[1,2.5,{}],true,null],"x":{"y":{"z":"\n"}}}`)
	detected := 0
	for i := range doc {
		for bit := range 8 {
			b := bytes.Clone(doc)
			b[i] ^= 1 << bit
			got, err := jsondoc.Check(b)
			if err != nil {
				detected++
				if fault.Of(err) != fault.Corrupt {
					t.Fatalf("byte %d, bit %d: got error kind %v, want corrupt", i, bit, fault.Of(err))
				}
				continue
			}
			wantDocument(t, got, got.Text())
		}
	}
	indexBytes := len(doc) - len(doc.Text())
	if detected < 8*indexBytes {
		t.Errorf("detected %d flips, want at least the %d outside the text", detected, 8*indexBytes)
	}
}

func TestCheck_DetectsTruncationAndTrailingByte(t *testing.T) {
	doc := mustParse(t, `{"name":"Ada","tags":["a",[1,2.5]]}`)
	for n := range doc {
		if _, err := jsondoc.Check(doc[:n]); err == nil {
			t.Errorf("Check accepted the first %d of %d bytes, want an error", n, len(doc))
		}
	}
	if _, err := jsondoc.Check(append(bytes.Clone(doc), 0)); err == nil {
		t.Error("Check accepted a trailing byte, want an error")
	}
}

// The byte slices are handmade documents (see format.go): the magic 0xD1, the width code, the text
// length in two or more bytes, and the text.
func TestCheck_ReportsOffset(t *testing.T) {
	wantError := func(b []byte, want string) {
		t.Helper()
		_, err := jsondoc.Check(b)
		var corrupt *jsondoc.CorruptError
		if !errors.As(err, &corrupt) || err.Error() != want {
			t.Errorf("Check(%x): got %v, want %s", b, err, want)
		}
	}
	wantError(nil, `stored document, byte 0: truncated header`)
	wantError([]byte(`{"a":1}`), `stored document, byte 0: invalid document header`)
	wantError([]byte{0xD1, 3, 1, 0, '1'}, `stored document, byte 1: invalid offset width`)
	wantError([]byte{0xD1, 2, 1, 0}, `stored document, byte 4: truncated header`)
	wantError([]byte{0xD1, 0, 2, 0, '1'}, `stored document, byte 2: text length exceeds the size of the data`)
	wantError([]byte{0xD1, 0, 0, 0}, `stored document, byte 4: the stored text is not valid JSON: line 1, column 1: the text is empty`)
	wantError([]byte{0xD1, 0, 2, 0, ' ', '1'}, `stored document, byte 2: the stored bytes do not match the encoding of the text`)
	wantError([]byte{0xD1, 1, 1, 0, 0, '1'}, `stored document, byte 1: the stored bytes do not match the encoding of the text`)
	wantError([]byte{0xD1, 0, 1, 0, '1', 0}, `stored document, byte 5: the stored bytes do not match the encoding of the text`)
}
