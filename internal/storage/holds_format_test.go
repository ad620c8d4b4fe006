package storage

import (
	"bytes"
	"encoding/binary"
	"testing"

	"github.com/zeebo/xxh3"
)

// FuzzDecodeHolds checks that every file that decodeHolds accepts encodes to the same bytes. The
// input is the file without its checksum, which is appended here so that the fuzzer gets past it.
func FuzzDecodeHolds(f *testing.F) {
	encoded := appendHolds(nil, holdsFile{last: 9, starts: []exportStart{{7, 8}}, holds: []savedHold{{"12/s3", 5}}})
	f.Add(encoded[:len(encoded)-8])
	f.Fuzz(func(t *testing.T, body []byte) {
		b := binary.LittleEndian.AppendUint64(bytes.Clone(body), xxh3.Hash(body))
		if file, err := decodeHolds(b); err == nil && !bytes.Equal(appendHolds(nil, file), b) {
			t.Errorf("%x decodes to %+v, which encodes differently", b, file)
		}
	})
}
