package data

import (
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

// The first document would change if the command decoded and re-encoded it: Z precedes A, the value
// of Z does not fit a float64, and 1.50 has a trailing zero. Its file begins with a byte order
// mark, and the server completes its ID "owls|" to "owls/1". The later steps check --new, a syntax
// error, --dry-run, an attachment and --limit.
func TestDocumentCommands_PreserveContentAndHonorFlags(t *testing.T) {
	t.Parallel()
	expect := program.ExpectAt(t, clitest.StartSample(t))
	expect(0, `"owls/1" saved`, "document put", "owls|", clitest.TempFile(t, "\uFEFF"+`{"Z":9007199254740993,"A":1.50}`), "--collection", "Owls")
	expect(0, "\"Z\": 9007199254740993,\n  \"A\": 1.50,\n  \"@metadata\": {\n    \"@collection\": \"Owls\"", "document get", "owls/1")
	expect(1, "concurrency", "document put", "owls/1", clitest.TempFile(t, `{}`), "--collection", "Owls", "--new")
	expect(2, "line 2", "document put", "owls/2", clitest.TempFile(t, "{\n'a': 1}"))
	expect(0, `"A": 2`, "document patch", "owls/1", "this.A = args.n", "-p", "n=2", "--dry-run")
	expect(0, `"A": 1.50`, "document get", "owls/1")
	expect(0, "saved", "document attachment put", "owls/1", clitest.TempFile(t, "<html>"), "--name", "a.html")
	// Commands normally take an HTML response as a sign that the URL is not a Rookery server. An
	// HTML attachment must not trigger that error.
	expect(0, "<html>", "document attachment get", "owls/1", "a.html")
	expect(0, "Showing the first 1", "document list", "--collection", "Herons", "--limit", "1")
}
