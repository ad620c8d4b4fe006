package e2e_test

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/acme/acmetest"
)

// awaitTrustedCertificate waits until a client that trusts only the ACME authority accepts the
// server's certificate for name.
func awaitTrustedCertificate(t *testing.T, p *acmetest.Pebble, s *server, name string) {
	t.Helper()
	roots := p.Roots()
	acmetest.Await(t, "a certificate for "+name, func() bool {
		conn, err := tls.Dial("tcp", strings.TrimPrefix(s.url, "https://"), &tls.Config{ServerName: name, RootCAs: roots})
		return err == nil && conn.Close() == nil
	})
}

func TestPebble_CommandWritesAFileForTheServer(t *testing.T) {
	p, dir := acmetest.Start(t), filepath.Join(t.TempDir(), "public")
	order := func(wantCode int, want string, more ...string) {
		t.Helper()
		code, out := runToEnd(t, append([]string{"cert", "acme", dir, "--acme-url", p.Directory, "--acme-ca", p.CAPath, "--resolver", p.Resolver}, more...)...)
		if code != wantCode || !strings.Contains(out, want) {
			t.Fatalf("cert acme: exit code %d, want %d and output with %q: %s", code, wantCode, want, out)
		}
	}
	order(2, `_validation-persist.db.test. IN TXT "pebble.test; accounturi=`, "db.test")
	order(0, "is valid until", "db.test", "--http", p.HTTPAddress)
	order(0, "is valid until", "db.test")
	if p.Orders() != 1 {
		t.Errorf("%d orders, want 1", p.Orders())
	}
	s := startServer(t, t.TempDir(), "--ServerUrl=https://127.0.0.1:0", "--Security.Certificate.Path="+filepath.Join(dir, "certificate.pem"))
	awaitTrustedCertificate(t, p, s, "db.test")
	order(0, "is valid until", "*.db.test", "--dns-hook", p.Hook.Path, "--dns-hook-args", p.Hook.Arguments)
	awaitTrustedCertificate(t, p, s, "a.db.test")
	files, _ := filepath.Glob(filepath.Join(dir, "*.*"))
	for _, file := range append(files, dir) {
		if info, err := os.Stat(file); err != nil || info.Mode().Perm()&0o077 != 0 {
			t.Errorf("others can read %s", file)
		}
	}
}

func TestPebble_ServerOrdersOnce(t *testing.T) {
	p, dir := acmetest.Start(t), t.TempDir()
	args := append(p.Arguments("db.test"), "--ServerUrl=https://127.0.0.1:0", "--Security.Certificate.Dns.Exec=",
		"--Security.Certificate.LetsEncrypt.HttpAddress="+p.HTTPAddress)
	for range 2 {
		s := startServer(t, dir, args...)
		awaitTrustedCertificate(t, p, s, "db.test")
		if code, out := runToEnd(t, "cert", "server", s.url, "--cert", filepath.Join(dir, "certificates", "admin.pfx")); code != 0 || !strings.Contains(out, "Acme") {
			t.Errorf("cert server: exit code %d, want 0 and output that mentions Acme: %s", code, out)
		}
		_ = s.cmd.Process.Kill()
		<-s.exited
	}
	if p.Orders() != 1 {
		t.Errorf("%d orders, want 1", p.Orders())
	}
}
