package compression

import (
	"os"
	"strings"
	"testing"
)

// TestFormat_MatchesDocumentedEncoding pins the encoding of the registry, and checks that the
// documentation describes it.
func TestFormat_MatchesDocumentedEncoding(t *testing.T) {
	wantEncoding := func(what string, got []byte, want string) {
		t.Helper()
		if string(got) != want {
			t.Errorf("%s = %q, want %q", what, got, want)
		}
	}
	wantEncoding("key of a dictionary", appendDictionaryKey(nil, 0x01020304), "d\x01\x02\x03\x04")
	wantEncoding("key of a name", appendNameKey(nil, "Orders"), "nOrders")
	wantEncoding("state", appendState(nil, 0x01020304), "\x01\x01\x02\x03\x04")
	wantEncoding("usage", appendUsage(nil, usage{refCount: 5, registeredTx: 258}), "\x00\x00\x00\x00\x00\x00\x00\x05\x00\x00\x00\x00\x00\x00\x01\x02")
	if got := decodeUsage(appendUsage(nil, usage{refCount: 5, registeredTx: 258})); got.refCount != 5 || got.registeredTx != 258 {
		t.Errorf("decodeUsage = %+v, want 5 references and transaction 258", got)
	}
	text, err := os.ReadFile("../../../docs/internals/format/compression.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, phrase := range []string{
		"| `" + registryTree + "` | `d`, then the id (4 bytes) |", "| `n`, then a name |", "| `" + stateKey + "` | version, 1 (1 byte)",
		"| `" + usageTree + "`, fixed-size, 16 bytes | id |",
	} {
		if !strings.Contains(string(text), phrase) {
			t.Errorf("docs/internals/format/compression.md does not contain %q", phrase)
		}
	}
}

// FuzzDecodeRegistry checks that decodeState and decodeID never panic, and that every input they
// accept encodes to the same bytes.
func FuzzDecodeRegistry(f *testing.F) {
	f.Add([]byte("\x01\x01\x02\x03\x04"))
	f.Add([]byte("\x01\x02\x03\x04"))
	f.Fuzz(func(t *testing.T, b []byte) {
		if next, err := decodeState(b); err == nil && string(appendState(nil, next)) != string(b) {
			t.Errorf("state %q decodes to %d, which encodes to different bytes", b, next)
		}
		if id, err := decodeID(b); err == nil && string(appendDictionaryKey(nil, id)[1:]) != string(b) {
			t.Errorf("ID %q decodes to %d, which encodes to different bytes", b, id)
		}
	})
}
