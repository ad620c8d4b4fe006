package data

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

func TestByQuery_ShowsHintsOnStandardError(t *testing.T) {
	t.Parallel()
	db := clitest.StartSample(t)
	const (
		text  = "from Herons where Weight > '9'"
		patch = text + " update { this.Weight = 1 }"
	)
	f := func(wantOut, wantErr string, args ...string) {
		t.Helper()
		out, stderr, err := program.Run(t, "", args...)
		if err != nil {
			stderr += err.Error()
		}
		showsHintOnce := strings.Count(stderr, "hint:") == 1 && strings.Contains(stderr, "try: from Herons where Weight > 9")
		if out != wantOut || !showsHintOnce || (err == nil) != (wantErr == "") || !strings.Contains(stderr, wantErr) {
			t.Errorf("rookery %q: stdout %q, stderr %q; want %q, one hint and the error %q", args, out, stderr, wantOut, wantErr)
		}
	}
	f("", "", "query", db, text)
	f("", "(now 0)", "document", "delete-by-query", db, text)
	f("", "(now 0)", "document", "patch-by-query", db, patch)
	f("Matching documents: 0. Nothing was deleted.\n", "", "document", "delete-by-query", db, text, "--dry-run")
	f("", "", "document", "patch-by-query", db, patch, "--dry-run")
	f("Documents deleted: 0.\n", "", "document", "delete-by-query", db, text, "--yes")
	f("Documents patched: 0.\n", "", "document", "patch-by-query", db, patch, "--yes")

	settingsURL := strings.Replace(db, "/shop", "/databases/shop/admin/configuration/settings", 1)
	_, err := cli.Call(t.Context(), http.MethodPut, settingsURL, `{"Query.FailOnHints":"true"}`)
	clitest.Must(t, err)
	f("", "Query.FailOnHints", "document", "delete-by-query", db, text)
	program.Expect(t, 2, "Query.FailOnHints", "document", "delete-by-query", db, text, "--yes")
}

func TestDeleteByQuery_CountsOnServerWithoutDryRun(t *testing.T) {
	t.Parallel()
	db, err := url.Parse(clitest.StartSample(t))
	clitest.Must(t, err)
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: db.Scheme, Host: db.Host})
	older := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodDelete && strings.HasSuffix(r.URL.Path, "/queries/test") {
			r.Method = http.MethodPut // gets the response for a method that the route lacks
		}
		proxy.ServeHTTP(w, r)
	}))
	defer older.Close()
	program.Expect(t, 2, "(now 3)", "document", "delete-by-query", older.URL+db.Path, "from Herons")
	program.Expect(t, 0, "Documents deleted: 3.", "document", "delete-by-query", older.URL+db.Path, "from Herons", "--yes")
}
