package docrow_test

import (
	"bytes"
	"testing"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
)

// FuzzDecodeFlags checks that decoding a flags field never panics, and that a valid field ends with
// its origin if and only if it has the HasOrigin flag. It also checks that the seeds decode to the
// values that were encoded.
func FuzzDecodeFlags(f *testing.F) {
	origin := docrow.Origin{Vector: "A:1-0123456789012345678901", Ticks: 7, Tentative: true}
	for _, lists := range []docrow.Extensions{{}, {Counters: []byte(`["likes"]`)}} {
		field := docrow.WithOrigin(docrow.AppendFlags(nil, docrow.Resolved, lists), origin)
		flags, got, ok := docrow.DecodeFlags(field)
		if !ok || flags != docrow.Resolved|lists.Flags() || !bytes.Equal(got.Counters, lists.Counters) {
			f.Errorf("DecodeFlags = flags %v, counters %s, ok %v; want the encoded values and true", flags, got.Counters, ok)
		}
		if got := docrow.ReadOrigin(field); got != origin {
			f.Errorf("got origin %v, want %v", got, origin)
		}
		f.Add(field)
		f.Add(field[:len(field)-len(origin.Vector)])
	}
	f.Fuzz(func(t *testing.T, field []byte) {
		_, _, ok := docrow.DecodeFlags(field)
		origin := docrow.ReadOrigin(field)
		if !ok {
			return
		}
		if origin.IsZero() == docrow.HasAnyFlag(field, docrow.HasOrigin) || !bytes.HasSuffix(field, docrow.AppendOrigin(nil, origin)) {
			t.Errorf("field %x has the origin %v; want an origin if and only if HasOrigin is set, encoded at the end of the field", field, origin)
		}
	})
}
