package doublewrite

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestFormat_MatchesDocumentedOffsets(t *testing.T) {
	text, err := os.ReadFile("../../../docs/internals/format/images.md")
	if err != nil {
		t.Fatal(err)
	}
	fields := []struct {
		off, bytes int
		firstWord  string // the first word of the field's description
	}{
		{magicOff, 8, "magic"},
		{hashOff, 8, "hash"},
		{envOff, 16, "id"},
		{txOff, 8, "transaction"},
		{prevOff, 8, "before"},
		{bytesOff, 8, "bytes"},
		{countOff, 4, "count"},
	}
	for _, field := range fields {
		if row := fmt.Sprintf("| %d | %d | %s", field.off, field.bytes, field.firstWord); !strings.Contains(string(text), row) {
			t.Errorf("images.md has no row that begins with %q", row)
		}
	}
}
