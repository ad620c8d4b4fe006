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

func TestAPIKey_FromCreationToRevocation(t *testing.T) {
	dir := t.TempDir()
	secure, plain, stop := clitest.StartSecured(t, dir)
	keyFile := filepath.Join(dir, "shop.key")
	asAdmin, withKey := "--cert="+filepath.Join(dir, "certificates", "admin.pem"), "--key-file="+keyFile
	t.Setenv("ROOKERY_CA", filepath.Join(dir, "certificates", "ca.pem"))
	f := func(want string, args ...string) string {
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
	send := func(want int, method, address, token string) {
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

	f("", "create", secure, "shop", "--clearance=Operator", "--days=1", "--out="+keyFile, asAdmin)
	f("exists", "create", secure, "shop", "--out="+keyFile, asAdmin)
	text, _ := os.ReadFile(keyFile)
	key := strings.TrimSpace(string(text))
	id := strings.Split(key, "-")[1]
	f(id, "list", secure, withKey)
	f("needs an API key", "token", secure)
	f(errcode.KeyFormat.Code, "list", secure, "--key-file="+os.Getenv("ROOKERY_CA"))
	if got := f("not the key", "list", secure, "--key-file="+key) + f("32 hexadecimal", "revoke", secure, key, asAdmin); strings.Contains(got, id) {
		t.Errorf("an error message leaks the key: %s", got)
	}

	f(errcode.NoBearer.Code, "list", plain)
	t.Setenv("ROOKERY_API_KEY", key)
	f(id, "list", plain)
	f("https address", "create", plain, "other")
	token := f("rkt1.", "token", plain)
	send(200, "GET", plain+"/admin/stats", token)
	send(403, "POST", plain+"/admin/cluster/reelect", token)
	send(403, "GET", plain+"/databases", "")
	send(403, "POST", plain+"/studio-session", "")

	// A token stays valid after a restart: it does not depend on the in-memory state of the node
	// that issued it.
	stop()
	secure, plain, _ = clitest.StartSecured(t, dir)
	send(200, "GET", plain+"/admin/stats", token)

	f("", "edit", secure, id, "--name=renamed", "--access=Shop=Read")
	f("Operator   Shop=Read", "list", secure)
	f("", "revoke", secure, id, asAdmin)
	f(errcode.KeyRefused.Code, "token", secure)
	send(403, "GET", plain+"/databases", token)
}
