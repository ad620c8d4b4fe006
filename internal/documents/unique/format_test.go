package unique

import "testing"

func FuzzDecodeHeader(f *testing.F) {
	definition := []byte(`{"Collection":"a"}`)
	f.Add(appendHeader(nil, header{writtenEtag: 1, removedEtag: 2, duplicates: 3, isObsolete: true}, definition))
	f.Add(appendHeader(nil, header{writtenEtag: 1}, definition))
	f.Add([]byte{0})
	f.Fuzz(func(t *testing.T, data []byte) {
		want, _, err := decodeHeader(data)
		if err != nil {
			return
		}
		if got, _, err := decodeHeader(appendHeader(nil, want, definition)); err != nil || got != want {
			t.Errorf("got %+v, %v, want %+v", got, err, want)
		}
	})
}
