package seriesstore_test

import (
	"bytes"
	"testing"

	"github.com/rookerydb/rookery/internal/documents/seriesstore"
)

// FuzzDecodeRecord checks that any input is either rejected, or encodes back to the same bytes. The
// seeds are a valid record, a record that is one byte shorter than its header of 47 bytes, and a
// malformed series key.
func FuzzDecodeRecord(f *testing.F) {
	record := seriesstore.AppendRecord(nil, &seriesstore.Record{Name: "HR", Collection: "users", Entries: 3, Start: -5, End: 7})
	f.Add([]byte("users/1\x00hr\x00"), record)
	f.Add([]byte("users/1\x00hr\x00"), record[:46])
	f.Add([]byte("users/1"), []byte{1})
	f.Fuzz(func(t *testing.T, seriesKey, value []byte) {
		r, err := seriesstore.DecodeRecord(seriesKey, value)
		if err != nil {
			return
		}
		if got := seriesstore.AppendRecord(nil, &r); !bytes.Equal(got, value) {
			t.Errorf("decoded and encoded again as %x, want %x", got, value)
		}
	})
}
