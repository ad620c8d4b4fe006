package e2e_test

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/security/acme/acmetest"
)

// awaitTrustedCertificate waits until a client that trusts only the ACME CA accepts the server's
// certificate for name.
func awaitTrustedCertificate(t *testing.T, pebble *acmetest.Pebble, s *server, name string) {
	t.Helper()
	roots := pebble.Roots()
	acmetest.Await(t, "a certificate for "+name, func() bool {
		conn, err := tls.Dial("tcp", strings.TrimPrefix(s.URL, "https://"), &tls.Config{ServerName: name, RootCAs: roots})
		return err == nil && conn.Close() == nil
	})
}

// The test runs "rookery cert acme" four times. Without a way to prove control of the name, the
// command fails and prints a DNS record to create. With --http, it obtains a certificate. The third
// run orders nothing, because that certificate is still valid. The fourth obtains a wildcard
// certificate through a DNS hook, a program that creates the DNS record, and the running server
// loads the new file. Only the user may have access to the files that the command writes.
//
// Pebble is Let's Encrypt's ACME test CA, not the storage engine of that name.
func TestPebble_CertCommandWritesCertificateThatServerLoads(t *testing.T) {
	pebble, dir := acmetest.Start(t), filepath.Join(t.TempDir(), "public")
	runCertCommand := func(wantCode int, want string, extraArgs ...string) {
		t.Helper()
		code, out := runBinary(t, append([]string{"cert", "acme", dir, "--acme-url", pebble.Directory, "--acme-ca", pebble.CAPath, "--resolver", pebble.Resolver}, extraArgs...)...)
		if code != wantCode || !strings.Contains(out, want) {
			t.Fatalf("cert acme: exit code %d, want %d and output with %q: %s", code, wantCode, want, out)
		}
	}
	runCertCommand(2, `_validation-persist.db.test. IN TXT "pebble.test; accounturi=`, "db.test")
	runCertCommand(0, "is valid until", "db.test", "--http", pebble.HTTPAddress)
	runCertCommand(0, "is valid until", "db.test")
	if pebble.Orders() != 1 {
		t.Errorf("the CA received %d certificate orders, want 1", pebble.Orders())
	}
	s := startServer(t, t.TempDir(), "--ServerUrl=https://127.0.0.1:0", "--Security.Certificate.Path="+filepath.Join(dir, "certificate.pem"))
	awaitTrustedCertificate(t, pebble, s, "db.test")
	runCertCommand(0, "is valid until", "*.db.test", "--dns-hook", pebble.Hook.Path, "--dns-hook-args", pebble.Hook.Arguments)
	awaitTrustedCertificate(t, pebble, s, "a.db.test")
	files, _ := filepath.Glob(filepath.Join(dir, "*.*"))
	for _, file := range append(files, dir) {
		if info, err := os.Stat(file); err != nil || info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s is missing or open to other users, want permissions for its owner only", file)
		}
	}
}

// The server orders its own certificate, with the HTTP challenge instead of the DNS hook. After a
// kill, it uses the same certificate and does not order another.
func TestPebble_ServerReusesCertificateAfterRestart(t *testing.T) {
	pebble, dir := acmetest.Start(t), t.TempDir()
	args := append(pebble.Arguments("db.test"), "--ServerUrl=https://127.0.0.1:0", "--Security.Certificate.Dns.Exec=",
		"--Security.Certificate.LetsEncrypt.HttpAddress="+pebble.HTTPAddress)
	for range 2 {
		s := startServer(t, dir, args...)
		awaitTrustedCertificate(t, pebble, s, "db.test")
		if code, out := runBinary(t, "cert", "server", s.URL, "--cert", filepath.Join(dir, "certificates", "admin.pfx")); code != 0 || !strings.Contains(out, "Acme") {
			t.Errorf("cert server: exit code %d, want 0 and output that mentions Acme: %s", code, out)
		}
		s.Kill()
	}
	if pebble.Orders() != 1 {
		t.Errorf("the CA received %d certificate orders, want 1", pebble.Orders())
	}
}
