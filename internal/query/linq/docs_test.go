package linq_test

import (
	"os"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/query/linq"
)

// The manual page on index definitions must mention every function and method that is called
// without a class name.
func TestDocs_MentionAllFunctions(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/index-definitions.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range linq.BuiltinNames() {
		if !strings.Contains(string(page), "`"+name+"`") && !strings.Contains(string(page), "`."+name+"`") {
			t.Errorf("docs/reference/index-definitions.md does not mention %s", name)
		}
	}
}
