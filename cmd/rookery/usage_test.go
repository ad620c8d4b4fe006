package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
)

func TestUsage_ErrorsExitWithCode2(t *testing.T) {
	root := newRootCommand()
	root.SetOut(io.Discard)
	root.SetErr(io.Discard)
	for _, cmd := range allCommands(root) {
		f := func(args ...string) {
			t.Helper()
			root.SetArgs(append(strings.Fields(cli.CommandPath(cmd)), args...))
			if err := root.ExecuteContext(t.Context()); err == nil || cli.ExitCode(err) != cli.ExitUsage {
				t.Errorf("%s %q: got %v, want a usage error", cmd.CommandPath(), args, err)
			}
		}
		f("--no-such-flag")
		required := strings.Fields(cmd.Use)[1:]
		required = slices.DeleteFunc(required, func(word string) bool { return word[0] == '[' })
		if len(required) > 0 && !cmd.DisableFlagParsing {
			f()
		}
		if cmd != root && (cli.IsGroup(cmd) || !strings.Contains(cmd.Use, "…") && !strings.Contains(cmd.Use, "...")) {
			f(slices.Repeat([]string{"no-such-word"}, 9)...)
		}
		if form := cli.URLArgument(cmd); form != "" {
			f(slices.Repeat([]string{"ftp://127.0.0.1:1/shop"}, max(len(required), 1))...)
		}
	}
}

func TestUsage_SuggestsCorrections(t *testing.T) {
	f := func(text string, args ...string) {
		t.Helper()
		program.Expect(t, cli.ExitUsage, text, args...)
	}
	// Released versions exit with 1 here.
	program.Expect(t, cli.ExitFailure, `did you mean "database"?`, "databse", "list", "-o", "json")
	f(`did you mean "delete"?`, "database", "drop")
	f("needs a command before the URL", "logs", "127.0.0.1:1")
	f("expected URL/DATABASE ID FILE, got 1", "document", "put", "127.0.0.1:1/shop")
	// The route would treat an empty name as all indexes.
	f("argument 2 is empty", "index", "pause", "127.0.0.1:1/shop", "")
	f(`did you mean "--collection"?`, "export", "--colection", "x")
	f("the first argument says where the server is", "query", "--port", "1")
	f("expected an integer of 0 or more", "document", "list", "--limit", "many")
	f("not an output format", "database", "list", "127.0.0.1:1", "-o", "xml")
	f("--ServerUrl=http://127.0.0.1:9090", "serve", "--port", "9090")
	f("--ServerUrl=", "serve", "-p", "9090")
	f("--DataDir=DIR", "key", "rotate", "--data-dir", "x")
	f("rookery database compact", "compact", "http://127.0.0.1:1/shop")
	f("is for the whole server", "cluster", "remove", "127.0.0.1:1/databases/shop", "B")
}

func TestFailure_NeverPrintsRawResponseBody(t *testing.T) {
	t.Parallel()
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch first, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path[1:], "databases/"), "/"); first {
		case "page":
			_, _ = io.WriteString(w, "<html>Welcome</html>")
		case "gateway":
			http.Error(w, "<h1>Bad gateway</h1>", http.StatusBadGateway)
		case "json":
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(http.StatusTeapot)
			_, _ = io.WriteString(w, `{"error":1}`)
		case "proxy": // a Rookery server behind a path prefix
			_, _ = io.WriteString(w, `{"FullVersion":"5","Databases":[{"Name":"behind"}]}`)
		}
	}))
	defer other.Close()
	for _, name := range []string{"page", "gateway", "json"} {
		for _, command := range []string{"healthcheck", "index list", "inspect io"} {
			if code, got := program.Outcome(t, "", append(strings.Fields(command), other.URL+"/"+name)...); code != cli.ExitFailure || strings.ContainsAny(got, "<{") {
				t.Errorf("%s against the %s response: exit code %d, output %q, want code 1 and no raw HTML or JSON", command, name, code, got)
			}
		}
	}
	program.Expect(t, 0, "behind", "database", "list", other.URL+"/proxy")
}
