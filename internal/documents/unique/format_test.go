package unique

import (
	"bytes"
	"testing"
)

func FuzzDecodeHeader(f *testing.F) {
	f.Add(append(appendHeader(nil, header{writtenEtag: 1, removedEtag: 2, duplicates: 3, isDeleting: true}), "{}"...))
	f.Add([]byte{0})
	f.Fuzz(func(t *testing.T, data []byte) {
		h, rest, err := decodeHeader(data)
		if got := append(appendHeader(nil, h), rest...); err == nil && !bytes.Equal(got, data) {
			t.Errorf("the header encodes as %x, want %x", got, data)
		}
	})
}
