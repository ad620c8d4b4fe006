package api_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Handlers must read with Request.View. A handler that called DB.View directly would ignore the
// snapshot that the request selects, so this test searches the source files for such calls.
func TestHandlers_ReadThroughTheRequest(t *testing.T) {
	t.Parallel()
	subpackageFiles, _ := filepath.Glob("*/*.go") // the pattern is valid
	packageFiles, _ := filepath.Glob("*.go")
	for _, name := range slices.Concat(packageFiles, subpackageFiles) {
		name = filepath.ToSlash(name)
		// render.DocumentOrNull may call DB.View: it reads a backup, for which a request cannot
		// select a snapshot.
		if strings.HasSuffix(name, "_test.go") || strings.HasPrefix(name, "apitest/") || name == "render/documents.go" {
			continue
		}
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(strings.ToLower(string(text)), "db.view(") {
			t.Errorf("%s calls DB.View: call Request.View, which reads the snapshot that the request names", name)
		}
	}
}
