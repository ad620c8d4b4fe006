package main

import (
	"bytes"
	"cmp"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// outcome runs the program, and returns its exit code and all that it says.
func outcome(t *testing.T, in string, args ...string) (int, string) {
	t.Helper()
	out, notes, err := run(t, in, args...)
	if err != nil {
		return exitCode(err), out + notes + err.Error()
	}
	return 0, out + notes
}

// wantOutcome checks the exit code of a call, and that it says something.
func wantOutcome(t *testing.T, code int, text string, args ...string) {
	t.Helper()
	if gotCode, got := outcome(t, "", args...); gotCode != code || !strings.Contains(got, text) {
		t.Errorf("%q: got %d and %q, want %d and %q", args, gotCode, got, code, text)
	}
}

func TestUsage_MistakesEndWith2(t *testing.T) {
	root := newRootCommand()
	root.SetOut(io.Discard)
	root.SetErr(io.Discard)
	for _, cmd := range allCommands(root) {
		f := func(args ...string) {
			t.Helper()
			root.SetArgs(append(strings.Fields(pathOf(cmd)), args...))
			if err := root.ExecuteContext(t.Context()); err == nil || exitCode(err) != exitUsage {
				t.Errorf("%s %q: got %v, want a usage error", cmd.CommandPath(), args, err)
			}
		}
		f("--no-such-flag")
		needed := strings.Fields(cmd.Use)[1:]
		needed = slices.DeleteFunc(needed, func(word string) bool { return word[0] == '[' })
		if len(needed) > 0 && !cmd.DisableFlagParsing {
			f()
		}
		if cmd != root && (isGroup(cmd) || !strings.Contains(cmd.Use, "…") && !strings.Contains(cmd.Use, "...")) {
			f(slices.Repeat([]string{"no-such-word"}, 9)...)
		}
		if form := urlArgument(cmd); form != "" {
			f(slices.Repeat([]string{"ftp://127.0.0.1:1/shop"}, max(len(needed), 1))...)
		}
	}
}

func TestUsage_SaysWhatWasMeant(t *testing.T) {
	f := func(text string, args ...string) {
		t.Helper()
		wantOutcome(t, exitUsage, text, args...)
	}
	wantOutcome(t, exitFailure, `did you mean "database"?`, "databse", "list", "-o", "json") // as released
	f(`did you mean "delete"?`, "database", "drop")
	f("needs a command before the URL", "logs", "127.0.0.1:1")
	f("expected URL/DATABASE ID FILE, got 1", "document", "put", "127.0.0.1:1/shop")
	f("argument 2 is empty", "index", "pause", "127.0.0.1:1/shop", "") // which the route takes for all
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

func TestParseAddress(t *testing.T) {
	f := func(text, want string) {
		t.Helper()
		at, err := parseServerOrDatabase(text)
		if err != nil {
			at.base = ""
		}
		if at.base != want || err != nil && !isUsage(err) {
			t.Errorf("%s: got %q, %v; want %q", text, at.base, err, want)
		}
	}
	f("http://h:1/", "http://h:1")
	f("h:1/shop/", "http://h:1/databases/shop")
	f("[::1]:1/shop", "http://[::1]:1/databases/shop")
	f("HTTPS://h/databases/shop/docs?id=a", "https://h/databases/shop")
	f("http://h/studio/#/db/my%20shop/documents?collection=a/b", "http://h/databases/my%20shop")
	f("http://h/studio/index.html#/cluster", "http://h")
	f("http://h/studio", "http://h/databases/studio")
	f("http://h/databases", "http://h/databases/databases")
	f("shop", "") // no host is asked for a word in the wrong place
	f("orders.json", "")
	f("h:99999", "")
	f("http://h/shop/orders", "")
}

func FuzzParseAddress(f *testing.F) {
	f.Add("h:1/studio/#/db/a%2Fb/documents")
	f.Fuzz(func(t *testing.T, text string) {
		at, err := parseServerOrDatabase(text)
		if err != nil {
			return
		}
		if again, err := parseServerOrDatabase(at.base); err != nil || again != at { // commands read what spellOutAddress wrote
			t.Errorf("%q is %v, and then %v, %v", text, at, again, err)
		}
	})
}

func TestFailure_IsNeverRawContent(t *testing.T) {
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
		case "proxy": // a server under a path
			_, _ = io.WriteString(w, `{"FullVersion":"5","Databases":[{"Name":"behind"}]}`)
		}
	}))
	defer other.Close()
	for _, name := range []string{"page", "gateway", "json"} {
		for _, command := range []string{"healthcheck", "index list", "inspect io"} {
			if code, got := outcome(t, "", append(strings.Fields(command), other.URL+"/"+name)...); code != exitFailure || strings.ContainsAny(got, "<{") {
				t.Errorf("%s with %s: got %d and %q", command, name, code, got)
			}
		}
	}
	wantOutcome(t, 0, "behind", "database", "list", other.URL+"/proxy")
}

func TestOffline_SaysWhatToDoWhileAServerRuns(t *testing.T) {
	dir := filepath.ToSlash(t.TempDir())
	must(t, vfs.WriteFileDurable(vfs.OS(), dir+"/data", []byte("x")))
	lock, err := vfs.OS().Lock(dir + "/lock")
	must(t, err)
	defer lock.Close()
	for _, command := range []string{"check", "compact", "inspect", "inspect storage"} {
		wantOutcome(t, exitFailure, "stop it, and run this command again.\n"+whileRunning[command], append(strings.Fields(command), dir)...)
	}
}

func TestEscapingWriter_LetsNoControlCharacterAct(t *testing.T) {
	const text, want = "é\x1b[2J\u009b\u202e\r\t\n", `é\u001b[2J\u009b\u202e\u000d` + "\t\n"
	for i := range len(text) { // also when a character is split between two writes
		var b bytes.Buffer
		w := &escapingWriter{w: &b}
		_, first := io.WriteString(w, text[:i])
		_, second := io.WriteString(w, text[i:])
		if err := cmp.Or(first, second); err != nil || b.String() != want {
			t.Errorf("split at %d: got %q, %v; want %q", i, b.String(), err, want)
		}
	}
}
