package tcpapi

import (
	"bytes"
	"encoding/json"
	"testing"
	"testing/iotest"
)

// The decoder finds the same objects as encoding/json, however the input is split into packets. For
// an object that is a valid header, negotiateVersion never offers a newer version than was
// requested.
func FuzzDecoder(f *testing.F) {
	f.Add([]byte(headerJSON(53_000) + "\r\n" + `{"SubscriptionName":"a}\"{\\"}{"Type":"Acknowledge"}`))
	f.Add([]byte(` {"a":[{}]} [1]`))
	f.Add([]byte(`{"a":"\`))
	f.Add([]byte(`{]}{}`))
	f.Fuzz(func(t *testing.T, input []byte) {
		dec, stdDec := newDecoder(iotest.OneByteReader(bytes.NewReader(input))), json.NewDecoder(bytes.NewReader(input))
		for {
			var got, want json.RawMessage
			err := dec.decode(&got)
			if len(dec.text) > messageBytesMax {
				t.Fatalf("the decoder buffered %d bytes, want at most messageBytesMax", len(dec.text))
			}
			if stdDec.Decode(&want) != nil || want[0] != '{' || len(want) > messageBytesMax {
				if err == nil {
					t.Fatalf("got %q, want an error", got)
				}
				return
			}
			if err != nil || !bytes.Equal(got, want) {
				t.Fatalf("got %q, %v, want %q", got, err, want)
			}
			var h header
			if newDecoder(bytes.NewReader(got)).decode(&h) == nil && negotiateVersion(h).Version > max(h.OperationVersion, versionNone) {
				t.Fatalf("header %+v was offered a newer version than it requested", h)
			}
		}
	})
}
