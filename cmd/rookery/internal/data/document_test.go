package data

import (
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

func TestDocument_IsStoredAsWritten(t *testing.T) {
	t.Parallel()
	f := program.ExpectAt(t, clitest.StartSample(t))
	f(0, `"owls/1" saved`, "document put", "owls|", clitest.TempFile(t, "\uFEFF"+`{"Z":9007199254740993,"A":1.50}`), "--collection", "Owls")
	f(0, "\"Z\": 9007199254740993,\n  \"A\": 1.50,\n  \"@metadata\": {\n    \"@collection\": \"Owls\"", "document get", "owls/1")
	f(1, "concurrency", "document put", "owls/1", clitest.TempFile(t, `{}`), "--collection", "Owls", "--new")
	f(2, "line 2", "document put", "owls/2", clitest.TempFile(t, "{\n'a': 1}"))
	f(0, `"A": 2`, "document patch", "owls/1", "this.A = args.n", "-p", "n=2", "--dry-run")
	f(0, `"A": 1.50`, "document get", "owls/1")
	f(0, "saved", "document attachment put", "owls/1", clitest.TempFile(t, "<html>"), "--name", "a.html")
	// An HTML attachment must not be mistaken for a web page of another server.
	f(0, "<html>", "document attachment get", "owls/1", "a.html")
	f(0, "Showing the first 1", "document list", "--collection", "Herons", "--limit", "1")
}
