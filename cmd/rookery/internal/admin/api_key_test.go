package admin

import (
	"bytes"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
	"github.com/rookerydb/rookery/internal/server/errcode"
)

// The test creates an API key with the clearance Operator, uses it, edits it and revokes it. It
// also makes likely mistakes: it tries to overwrite a key file, names a file that holds no key, and
// passes the key itself in place of a file name or an ID. No error message may repeat the key.
func TestAPIKey_AuthenticatesFromCreationUntilRevocation(t *testing.T) {
	dir := t.TempDir()
	httpsURL, httpURL, stop := clitest.StartSecured(t, dir)
	keyFile := filepath.Join(dir, "shop.key")
	asAdmin, withKey := "--cert="+filepath.Join(dir, "certificates", "admin.pem"), "--key-file="+keyFile
	t.Setenv("ROOKERY_CA", filepath.Join(dir, "certificates", "ca.pem"))
	// runAPIKey runs a subcommand of "api-key", whose output or error must contain want; an empty
	// want requires that there is no output.
	runAPIKey := func(want string, args ...string) string {
		t.Helper()
		var out bytes.Buffer
		root := program()
		root.SetArgs(append([]string{"api-key"}, args...))
		root.SetOut(&out)
		root.SetErr(io.Discard)
		if err := root.ExecuteContext(t.Context()); err != nil {
			out.WriteString("error: " + err.Error())
		}
		if got := out.String(); !strings.Contains(got, want) || want == "" && got != "" {
			t.Fatalf("api-key %v printed %q, want it to contain %q", args, got, want)
		}
		return strings.TrimSpace(out.String())
	}
	// wantStatus sends a request over plain HTTP. Its X-Forwarded headers falsely claim a local TLS
	// client, and the server must ignore them. The status is 403 without a token, with the token of
	// a revoked key, and for /admin/cluster/reelect, which needs the clearance ClusterAdmin.
	wantStatus := func(want int, method, address, token string) {
		t.Helper()
		req, _ := http.NewRequestWithContext(t.Context(), method, address, nil)
		req.Header.Set("X-Forwarded-Proto", "https")
		req.Header.Set("X-Forwarded-For", "127.0.0.1")
		if token != "" {
			req.Header.Set("Authorization", "Bearer "+token)
		}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		if resp.StatusCode != want {
			t.Errorf("%s %s: status %d, want %d", method, address, resp.StatusCode, want)
		}
	}

	runAPIKey("", "create", httpsURL, "shop", "--clearance=Operator", "--days=1", "--out="+keyFile, asAdmin)
	runAPIKey("exists", "create", httpsURL, "shop", "--out="+keyFile, asAdmin)
	text, _ := os.ReadFile(keyFile)
	key := strings.TrimSpace(string(text))
	id := strings.Split(key, "-")[1]
	runAPIKey(id, "list", httpsURL, withKey)
	runAPIKey("needs an API key", "token", httpsURL)
	runAPIKey(errcode.KeyMalformed.Code, "list", httpsURL, "--key-file="+os.Getenv("ROOKERY_CA"))
	runAPIKey(`{"Id":"`+id+`"`, "list", httpsURL, asAdmin, "-o", "ndjson")
	if got := runAPIKey("not the key", "list", httpsURL, "--key-file="+key) + runAPIKey("32 hexadecimal", "revoke", httpsURL, key, asAdmin); strings.Contains(got, id) {
		t.Errorf("an error message leaks the key: %s", got)
	}

	runAPIKey(errcode.NoBearer.Code, "list", httpURL)
	t.Setenv("ROOKERY_API_KEY", key)
	runAPIKey(id, "list", httpURL)
	runAPIKey("https address", "create", httpURL, "other")
	token := runAPIKey("rkt1.", "token", httpURL)
	wantStatus(200, "GET", httpURL+"/admin/stats", token)
	wantStatus(403, "POST", httpURL+"/admin/cluster/reelect", token)
	wantStatus(403, "GET", httpURL+"/databases", "")
	wantStatus(403, "POST", httpURL+"/studio-session", "")

	// A token stays valid after a restart: it does not depend on the in-memory state of the node
	// that issued it.
	stop()
	httpsURL, httpURL, _ = clitest.StartSecured(t, dir)
	wantStatus(200, "GET", httpURL+"/admin/stats", token)

	runAPIKey("", "edit", httpsURL, id, "--name=renamed", "--access=Shop=Read")
	runAPIKey("Operator   Shop=Read", "list", httpsURL)
	runAPIKey("", "revoke", httpsURL, id, asAdmin)
	runAPIKey(errcode.KeyRefused.Code, "token", httpsURL)
	wantStatus(403, "GET", httpURL+"/databases", token)
}
