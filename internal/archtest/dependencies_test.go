package archtest_test

import (
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

// directRequire matches the direct requirements in go.mod, and captures the module path. An
// indirect requirement does not match, because its line ends in a comment instead of the version.
var directRequire = regexp.MustCompile(`(?m)^(?:require )?\s*([\w./-]+\.[\w./-]+) v\S+$`)

// documentedModule matches the rows of docs/internals/dependencies.md, and captures the module
// path.
var documentedModule = regexp.MustCompile("(?m)^\\| `([\\w.-]+\\.[a-z]+/[\\w./-]+)`")

// The dependencies page lists exactly the modules that go.mod requires directly.
func TestDependencies_AreDocumented(t *testing.T) {
	read := func(name string) string {
		t.Helper()
		text, err := os.ReadFile(path.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	page := read("docs/internals/dependencies.md")
	required := map[string]bool{}
	for _, match := range directRequire.FindAllStringSubmatch(read("go.mod"), -1) {
		required[match[1]] = true
		if !strings.Contains(page, "| `"+match[1]+"`") {
			t.Errorf("go.mod requires %s, but docs/internals/dependencies.md does not list it: add a row with its purpose and alternatives", match[1])
		}
	}
	for _, match := range documentedModule.FindAllStringSubmatch(page, -1) {
		if !required[match[1]] {
			t.Errorf("docs/internals/dependencies.md lists %s, but go.mod does not require it directly: remove the row", match[1])
		}
	}
}
