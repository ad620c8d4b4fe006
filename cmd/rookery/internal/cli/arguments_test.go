package cli

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
)

func TestWriteAtomically_ChangesOnlyTheNamedFileOnSuccess(t *testing.T) {
	t.Parallel()
	name := filepath.Join(t.TempDir(), "export")
	write := func(name, content string, failure error) {
		t.Helper()
		err := WriteAtomically(name, func(w io.Writer) error {
			_, err := io.WriteString(w, content)
			return errors.Join(err, failure)
		})
		if !errors.Is(err, failure) {
			t.Fatalf("error = %v, want %v", err, failure)
		}
	}
	write(name+".new", "unrelated", nil)
	write(name, "complete", nil)
	write(name, "partial", io.ErrUnexpectedEOF)
	want := map[string]string{name: "complete", name + ".new": "unrelated"}
	files, _ := filepath.Glob(name + "*")
	for _, file := range append(files, name, name+".new") {
		if got, _ := os.ReadFile(file); string(got) != want[file] {
			t.Errorf("%s contains %q, want %q", file, got, want[file])
		}
	}
}
