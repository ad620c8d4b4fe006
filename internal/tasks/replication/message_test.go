package replication

import (
	"bytes"
	"testing"

	"github.com/rookerydb/rookery/internal/documents/bundle"
)

// Batches within a group skip the validation that FuzzForeignBatch covers.
func FuzzDecodeBatch(f *testing.F) {
	f.Add(EncodeBatch())
	for kind := range bundle.Kind(10) {
		f.Add(EncodeBatch(bundle.Item{Kind: kind}))
	}
	f.Fuzz(func(t *testing.T, message []byte) {
		_, items, err := decodeBatch(message)
		if err != nil {
			return
		}
		want := EncodeBatch(items...)
		_, items, err = decodeBatch(want)
		if got := EncodeBatch(items...); err != nil || !bytes.Equal(got, want) {
			t.Errorf("got %x, %v after a round trip, want %x", got, err, want)
		}
	})
}
