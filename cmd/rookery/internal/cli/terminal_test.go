package cli

import (
	"bytes"
	"cmp"
	"io"
	"testing"
)

func TestEscapingWriter_EscapesControlCharacters(t *testing.T) {
	const text, want = "é\x1b[2J\u009b\u202e\r\t\n", `é\u001b[2J\u009b\u202e\u000d` + "\t\n"
	for i := range len(text) { // Split at every byte, including inside of multi-byte characters.
		var b bytes.Buffer
		w := &escapingWriter{w: &b}
		_, firstErr := io.WriteString(w, text[:i])
		_, secondErr := io.WriteString(w, text[i:])
		if err := cmp.Or(firstErr, secondErr); err != nil || b.String() != want {
			t.Errorf("split at %d: got %q, %v; want %q", i, b.String(), err, want)
		}
	}
}
