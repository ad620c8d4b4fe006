package seed

import (
	"bytes"
	"testing"
)

func TestSecret_ProofDependsOnKeyRoleAndConnection(t *testing.T) {
	seen := map[string]bool{}
	for range 2 {
		s := Secret{key: GenerateSecret()}
		for _, role := range []string{"client", "server"} {
			seen[string(s.proof(role, []byte{1}))] = true
			seen[string(s.proof(role, []byte{2}))] = true
		}
	}
	if len(seen) != 8 {
		t.Errorf("got %d distinct proofs, want 8", len(seen))
	}
}

func TestParseSecret_TrimsOnlyText(t *testing.T) {
	f := func(part string, count, wantBytes int) {
		t.Helper()
		s, err := ParseSecret(append(bytes.Repeat([]byte(part), count), '\n'), "file")
		if (err != nil) != (wantBytes == 0) || err == nil && len(s.key) != wantBytes {
			t.Errorf("%d times %q: error %v, want a key of %d bytes", count, part, err, wantBytes)
		}
	}
	f("a", 32, 32)
	f("\xff", 31, 32)
	f("a", 31, 0)
	f(" ", 64, 0)
	f("a", SecretBytesMax, 0)
}
