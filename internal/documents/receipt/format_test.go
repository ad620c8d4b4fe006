package receipt_test

import (
	"bytes"
	"testing"

	"github.com/rookerydb/rookery/internal/documents/receipt"
)

const position = "A:7-000000000000000000000A"

func FuzzDecode(f *testing.F) {
	f.Add("w", position, []byte("\x00\x00\x00\x00\x00\x00\x00\x05{}"))
	f.Add("w", position, []byte("short"))
	f.Add("", "A:7", []byte("12345678"))
	f.Fuzz(func(t *testing.T, writer, position string, outcome []byte) {
		r, ok := receipt.Decode(writer, position, outcome)
		if got := r.AppendOutcome(nil); ok && len(r.Response) <= receipt.ResponseBytesMax && !bytes.Equal(got, outcome) {
			t.Errorf("outcome %q is encoded again as %q, want the same bytes", outcome, got)
		}
	})
}

func TestOutcome_OmitsLargeResponse(t *testing.T) {
	for size, want := range map[int]int{receipt.ResponseBytesMax: receipt.ResponseBytesMax, receipt.ResponseBytesMax + 1: 0} {
		r := receipt.Receipt{Writer: "w", Number: 5, Response: make([]byte, size)}
		got, ok := receipt.Decode("w", position, r.AppendOutcome(nil))
		if !ok || got.ID != r.ID || len(got.Response) != want {
			t.Errorf("response of %d bytes: Decode() = %v with a response of %d bytes, want %d", size, got.ID, len(got.Response), want)
		}
	}
}
