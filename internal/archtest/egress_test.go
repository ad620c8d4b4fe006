package archtest_test

import (
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

// directDial matches the standard library's ways of opening a connection or sending an HTTP request
// directly.
var directDial = regexp.MustCompile(`\b(net\.Dial|tls\.Dial|http\.(Default(Client|Transport)|Get\(|Head\(|Post(Form)?\(|Transport\{))`)

// Tasks connect to addresses that users supply, so they must not bypass egress.Policy, which
// decides which addresses the server may connect to.
func TestTasks_DialThroughEgressPolicy(t *testing.T) {
	for _, name := range repositoryFiles(t) {
		if !strings.HasPrefix(name, "internal/tasks/") || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			continue
		}
		// Ignore the error: git also lists files that have been deleted from the working tree.
		text, _ := os.ReadFile(path.Join(root, name))
		if found := directDial.Find(text); found != nil {
			t.Errorf("%s uses %s: connect with Dial or Transport of egress.Policy", name, found)
		}
	}
}
