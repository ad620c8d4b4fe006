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

// Every command is run with four kinds of mistakes: an unknown flag, missing arguments, too many
// arguments (or an unknown subcommand), and a URL that is not HTTP. A kind is skipped if the
// command's usage line (Use) shows that it cannot occur: optional arguments are in brackets, and an
// ellipsis allows any number of arguments.
func TestUsage_ErrorsExitWithCode2(t *testing.T) {
	root := newRootCommand()
	root.SetOut(io.Discard)
	root.SetErr(io.Discard)
	for _, cmd := range allCommands(root) {
		wantUsageError := func(args ...string) {
			t.Helper()
			root.SetArgs(append(strings.Fields(cli.CommandPath(cmd)), args...))
			if err := root.ExecuteContext(t.Context()); err == nil || cli.ExitCode(err) != cli.ExitUsage {
				t.Errorf("%s %q: got %v, want a usage error", cmd.CommandPath(), args, err)
			}
		}
		wantUsageError("--no-such-flag")
		required := strings.Fields(cmd.Use)[1:]
		required = slices.DeleteFunc(required, func(word string) bool { return word[0] == '[' })
		if len(required) > 0 && !cmd.DisableFlagParsing {
			wantUsageError()
		}
		if cmd != root && (cli.IsGroup(cmd) || !strings.Contains(cmd.Use, "…") && !strings.Contains(cmd.Use, "...")) {
			wantUsageError(slices.Repeat([]string{"no-such-word"}, 9)...)
		}
		if form := cli.URLArgument(cmd); form != "" {
			wantUsageError(slices.Repeat([]string{"ftp://127.0.0.1:1/shop"}, max(len(required), 1))...)
		}
	}
}

func TestUsage_SuggestsCorrections(t *testing.T) {
	wantUsageError := func(text string, args ...string) {
		t.Helper()
		program.Expect(t, cli.ExitUsage, text, args...)
	}
	// An unknown top-level command is the exception: it exits with 1, as it does in released
	// versions.
	program.Expect(t, cli.ExitFailure, `did you mean "database"?`, "databse", "list", "-o", "json")
	wantUsageError(`did you mean "delete"?`, "database", "drop")
	wantUsageError("needs a command before the URL", "logs", "127.0.0.1:1")
	wantUsageError("expected URL/DATABASE ID FILE, got 1", "document", "put", "127.0.0.1:1/shop")
	// The route would treat an empty name as all indexes.
	wantUsageError("argument 2 is empty", "index", "pause", "127.0.0.1:1/shop", "")
	wantUsageError(`did you mean "--collection"?`, "export", "--colection", "x")
	wantUsageError("the first argument says where the server is", "query", "--port", "1")
	wantUsageError("expected an integer of 0 or more", "document", "list", "--limit", "many")
	wantUsageError("not an output format", "database", "list", "127.0.0.1:1", "-o", "xml")
	wantUsageError("--ServerUrl=http://127.0.0.1:9090", "serve", "--port", "9090")
	wantUsageError("--ServerUrl=", "serve", "-p", "9090")
	wantUsageError("--DataDir=DIR", "key", "rotate", "--data-dir", "x")
	wantUsageError("rookery database compact", "compact", "http://127.0.0.1:1/shop")
	wantUsageError("is for the whole server", "cluster", "remove", "127.0.0.1:1/databases/shop", "B")
}

// The URL leads to a server that is not Rookery, and that responds with a web page, a gateway error
// or unknown JSON. The error message must not include that body. Under the path prefix /proxy, the
// same server responds as Rookery would, and the command must succeed.
func TestFailure_NeverPrintsRawResponseBody(t *testing.T) {
	t.Parallel()
	foreignServer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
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
	defer foreignServer.Close()
	for _, name := range []string{"page", "gateway", "json"} {
		for _, command := range []string{"healthcheck", "index list", "inspect io"} {
			if code, got := program.RunCombined(t, "", append(strings.Fields(command), foreignServer.URL+"/"+name)...); code != cli.ExitFailure || strings.ContainsAny(got, "<{") {
				t.Errorf("%s against the %s response: exit code %d, output %q, want code 1 and no raw HTML or JSON", command, name, code, got)
			}
		}
	}
	program.Expect(t, 0, "behind", "database", "list", foreignServer.URL+"/proxy")
}
