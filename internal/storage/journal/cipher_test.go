package journal_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/storage/journal"
)

// xorCipher is a fake cipher. It changes every byte, and uses the nonce as its tag.
type xorCipher struct{}

func (xorCipher) Algorithm() uint8 { return 1 }

func (xorCipher) Nonce() ([journal.NonceBytes]byte, error) {
	return [journal.NonceBytes]byte{1, 2, 3}, nil
}

func (xorCipher) SealRecord(payload []byte, tag *[journal.TagBytes]byte, nonce [journal.NonceBytes]byte, _ uint64, _ []byte) {
	for i := range payload {
		payload[i] ^= 0x55
	}
	copy(tag[:], nonce[:])
}

func (c xorCipher) OpenRecord(payload []byte, tag [journal.TagBytes]byte, nonce [journal.NonceBytes]byte, tx uint64, associated []byte) error {
	c.SealRecord(payload, &tag, nonce, tx, associated)
	return nil
}

// A decoder with a cipher rejects plaintext records, and a decoder without one rejects encrypted
// records.
func TestDecoder_RejectsMismatchedEncryption(t *testing.T) {
	payload := []byte("a payload")
	plain, _, _ := journal.AppendRecord(nil, sampleHeader, payload, neverCompress, nil)
	sealed, _, err := journal.AppendRecord(nil, sampleHeader, payload, neverCompress, xorCipher{})
	if err != nil {
		t.Fatal(err)
	}
	check := func(c journal.Cipher, record []byte, wantOK bool) {
		t.Helper()
		d := journal.Decoder{Cipher: c}
		got, err := d.Decode(record)
		if (err == nil) != wantOK || (wantOK && string(got.Payload) != string(payload)) {
			t.Errorf("got %q, %v, want accepted %v", got.Payload, err, wantOK)
		}
	}
	check(nil, plain, true)
	check(xorCipher{}, sealed, true)
	check(xorCipher{}, plain, false)
	check(nil, sealed, false)
}
