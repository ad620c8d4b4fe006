package mask

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// TestFormat_MatchesDocumentation checks docs/internals/format/masked-id.md against the code.
func TestFormat_MatchesDocumentation(t *testing.T) {
	page, err := os.ReadFile("../../docs/internals/format/masked-id.md")
	if err != nil {
		t.Fatal(err)
	}
	secret := make([]byte, SecretBytes)
	for i := range secret {
		secret[i] = byte(i)
	}
	r, err := NewRing(Key{Version: 1, Secret: secret})
	if err != nil {
		t.Fatal(err)
	}
	example, err := r.Mask("users/1-A")
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{
		fmt.Sprintf("| %d | %d | synthetic IV", tagOffset, idOffset-tagOffset),
		fmt.Sprintf("| %d | %d·n | the id, the byte %#x, zeros up to a multiple of %d", idOffset, padBlockBytes, padMarker, padBlockBytes),
		fmt.Sprintf("| %d to %d bytes | %d | %d |", 1, padBlockBytes-1, idOffset+padBlockBytes, encodedLen(idOffset+padBlockBytes)),
		fmt.Sprintf("| %d to %d bytes | %d | %d |", padBlockBytes, 2*padBlockBytes-1, idOffset+2*padBlockBytes, encodedLen(idOffset+2*padBlockBytes)),
		fmt.Sprintf("| %d to %d bytes | %d | %d |", 2*padBlockBytes, 3*padBlockBytes-1, idOffset+3*padBlockBytes, encodedLen(idOffset+3*padBlockBytes)),
		fmt.Sprintf("| %d bytes, the longest | %d | %d |", idBytesMax, maskedBytesMax, encodedLen(maskedBytesMax)),
		"`" + base58Alphabet + "`", "`" + example + "`",
	} {
		if !strings.Contains(string(page), line) {
			t.Errorf("docs/internals/format/masked-id.md lacks %q", line)
		}
	}
}
