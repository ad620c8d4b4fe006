package main

import (
	"bytes"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/mistake"
	"github.com/rookerydb/rookery/internal/server/node"
)

// startWithKeysOverHTTP starts a secured node whose http address takes API keys.
func startWithKeysOverHTTP(t *testing.T, dir string) (secure, plain string, stop func()) {
	t.Helper()
	cfg, _, err := config.Parse([]string{"--DataDir=" + dir, "--ServerUrl=https://127.0.0.1:0;http://127.0.0.1:0", "--Security.ApiKeys.AllowHttp=true"}, nil, nil)
	var listeners []net.Listener
	if err == nil {
		listeners, err = listenAll(cfg, slog.New(slog.DiscardHandler))
	}
	if err != nil {
		t.Fatal(err)
	}
	secure, plain = "https://"+listeners[0].Addr().String(), "http://"+listeners[1].Addr().String()
	n, err := node.Start(node.Options{Config: cfg, Logger: slog.New(slog.DiscardHandler), URL: secure, Listeners: listeners, Hosts: certificateHosts(cfg)})
	if err != nil {
		t.Fatal(err)
	}
	stop = sync.OnceFunc(func() { _ = n.Kill() })
	t.Cleanup(stop)
	return secure, plain, stop
}

func TestAPIKey_FromCreationToRevocation(t *testing.T) {
	dir := t.TempDir()
	secure, plain, stop := startWithKeysOverHTTP(t, dir)
	keyFile := filepath.Join(dir, "shop.key")
	asAdmin, withKey := "--cert="+filepath.Join(dir, "certificates", "admin.pem"), "--key-file="+keyFile
	t.Setenv("ROOKERY_CA", filepath.Join(dir, "certificates", "ca.pem"))
	f := func(want string, args ...string) string {
		t.Helper()
		var out bytes.Buffer
		root := newRootCommand()
		root.SetArgs(append([]string{"api-key"}, args...))
		root.SetOut(&out)
		root.SetErr(io.Discard)
		if err := root.ExecuteContext(t.Context()); err != nil {
			out.WriteString("error: " + err.Error())
		}
		if got := out.String(); !strings.Contains(got, want) || want == "" && got != "" {
			t.Fatalf("%v: got %q, want %q", args, got, want)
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
	f(mistake.KeyFormat.Code, "list", secure, "--key-file="+os.Getenv("ROOKERY_CA"))
	if got := f("not the key", "list", secure, "--key-file="+key) + f("32 hexadecimal", "revoke", secure, key, asAdmin); strings.Contains(got, id) {
		t.Errorf("an error repeats the key: %s", got)
	}

	f(mistake.NoBearer.Code, "list", plain)
	t.Setenv("ROOKERY_API_KEY", key)
	f(id, "list", plain)
	f("https address", "create", plain, "other")
	token := f("rkt1.", "token", plain)
	send(200, "GET", plain+"/admin/stats", token)
	send(403, "POST", plain+"/admin/cluster/reelect", token)
	send(403, "GET", plain+"/databases", "")
	send(403, "POST", plain+"/studio-session", "")

	// A token needs nothing from the memory of the node that issued it.
	stop()
	secure, plain, _ = startWithKeysOverHTTP(t, dir)
	send(200, "GET", plain+"/admin/stats", token)

	f("", "edit", secure, id, "--name=renamed", "--access=Shop=Read")
	f("Operator   Shop=Read", "list", secure)
	f("", "revoke", secure, id, asAdmin)
	f(mistake.KeyRefused.Code, "token", secure)
	send(403, "GET", plain+"/databases", token)
}
