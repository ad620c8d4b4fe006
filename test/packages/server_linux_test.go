package packages

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/rookerydb/rookery/client"
)

// serve starts a server, and waits until it is available. stop sends SIGTERM to the server and to
// any wrapper process. It checks that the exit code is 0, and that the server has logged neither an
// error nor a warning about one of its settings ("msg=setting"). stop also runs when the test ends.
func serve(t *testing.T, cmd *exec.Cmd) (stop func()) {
	t.Helper()
	var log strings.Builder
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.Stderr, cmd.SysProcAttr.Setpgid = &log, true
	out, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	stop = sync.OnceFunc(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) // if it has already exited, Wait reports that
		_, _ = io.Copy(io.Discard, out)
		if err := cmd.Wait(); err != nil || strings.Contains(log.String(), "level=ERROR") || strings.Contains(log.String(), "msg=setting") {
			t.Errorf("the server exited with %v, want a clean exit and no logged problems:\n%s", err, &log)
		}
	})
	t.Cleanup(stop)
	if line, _ := bufio.NewReader(out).ReadString('\n'); !strings.HasPrefix(line, "Server available on: ") {
		t.Fatalf("the server printed %q, want the line that announces its URL", line)
	}
	return stop
}

// apiUser is an HTTP client of the server at url.
type apiUser struct {
	url  string
	http *http.Client
}

// plainUser connects to the default address without TLS.
var plainUser = apiUser{"http://localhost:8080", &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}}

// newTLSUser returns a client that trusts the server whose data is in dataDir. If admin is set, it
// presents the administrator's certificate, and otherwise none.
func newTLSUser(t *testing.T, dataDir string, admin bool) apiUser {
	t.Helper()
	authority, err := os.ReadFile(filepath.Join(dataDir, "certificates/ca.pem"))
	must(t, err)
	settings := &tls.Config{RootCAs: x509.NewCertPool()}
	settings.RootCAs.AppendCertsFromPEM(authority)
	if name := filepath.Join(dataDir, "certificates/admin.pem"); admin {
		pair, err := tls.LoadX509KeyPair(name, name)
		must(t, err)
		settings.Certificates = []tls.Certificate{pair}
	}
	return apiUser{"https://localhost:8080", &http.Client{Transport: &http.Transport{TLSClientConfig: settings, DisableKeepAlives: true}}}
}

// wantStatus sends a request, checks the response status, and returns the body.
func (u apiUser) wantStatus(t *testing.T, status int, method, path, body string) string {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, u.url+path, strings.NewReader(body))
	must(t, err)
	resp, err := u.http.Do(req)
	must(t, err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != status {
		t.Fatalf("%s %s: got %s %s (%v), want %d", method, path, resp.Status, text, err, status)
	}
	return string(text)
}

// exercise creates the database Shop from the given database record, and fills it with the sample
// data. It then uses the features that need the most from the operating system: indexes, scripts,
// time zones, a backup and a compaction.
func (u apiUser) exercise(t *testing.T, record string) {
	t.Helper()
	ctx := t.Context()
	u.wantStatus(t, http.StatusCreated, "PUT", "/admin/databases?name=Shop", record)
	u.wantStatus(t, http.StatusNoContent, "POST", "/databases/Shop/studio/sample-data", "")
	store, err := client.Open(ctx, client.Config{URLs: []string{u.url}, Database: "Shop", HTTPClient: u.http})
	must(t, err)
	defer store.Close(ctx)
	_, err = client.All(client.Query[map[string]any](ctx, store.Session(),
		"from Orders as o where o.Freight > 100 select { Twice: o.Freight * 2 }", client.WaitForNonStale(time.Minute)))
	must(t, err)
	wait := func(operation *client.Operation, err error) {
		t.Helper()
		must(t, err)
		_, err = operation.Wait(ctx)
		must(t, err)
	}
	folder := client.Backup{Folder: "nightly"}
	wait(store.Backups().Create(ctx, folder))
	_, err = store.Backups().Schedule(ctx, client.BackupSchedule{
		Folder: "yearly", Name: "yearly", Full: "0 2 1 1 *", TimeZone: "Asia/Tokyo",
	})
	must(t, err)
	wait(store.Compact(ctx, "Shop"))
	wantContains(t, u.wantStatus(t, http.StatusOK, "GET", "/studio/", ""), "<title>")
	u.wantStatus(t, http.StatusOK, "GET", "/admin/debug/memory/stats", "")
}

// wantShopData checks that the data stored by exercise still exists.
func (u apiUser) wantShopData(t *testing.T) {
	t.Helper()
	wantContains(t, u.wantStatus(t, http.StatusOK, "GET", "/databases/Shop/docs?id=orders/1-A", ""), `"Freight"`)
}

// plainShop and encryptedShop are database records for apiUser.exercise.
const plainShop, encryptedShop = `{"DatabaseName":"Shop"}`, `{"DatabaseName":"Shop","Encrypted":true}`
