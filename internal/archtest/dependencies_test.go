package archtest_test

import (
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

// directRequire matches the direct requirements in go.mod, and captures the module path.
var directRequire = regexp.MustCompile(`(?m)^(?:require )?\s*([\w./-]+\.[\w./-]+) v\S+$`)

// documentedModule matches the rows of docs/dependencies.md, and captures the module path.
var documented = regexp.MustCompile("(?m)^\\| `([\\w.-]+\\.[a-z]+/[\\w./-]+)`")

// The dependencies page lists exactly the modules that the code imports.
func TestDependencies_AreDocumented(t *testing.T) {
	read := func(name string) string {
		t.Helper()
		text, err := os.ReadFile(path.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	explained := read("docs/dependencies.md")
	required := map[string]bool{}
	for _, found := range directRequire.FindAllStringSubmatch(read("go.mod"), -1) {
		required[found[1]] = true
		if !strings.Contains(explained, "| `"+found[1]+"`") {
			t.Errorf("go.mod requires %s, but docs/dependencies.md does not list it: add a row with its purpose and alternatives", found[1])
		}
	}
	for _, found := range documented.FindAllStringSubmatch(explained, -1) {
		if !required[found[1]] {
			t.Errorf("docs/dependencies.md lists %s, but go.mod does not require it directly: remove the row", found[1])
		}
	}
}
