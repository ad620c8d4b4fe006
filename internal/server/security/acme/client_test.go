package acme_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/acme"
)

func wantErrorCode(t *testing.T, err error, want *errcode.Descriptor) {
	t.Helper()
	if got, ok := errors.AsType[*errcode.Error](err); !ok || got.Descriptor != want {
		t.Fatalf("got error %v, want code %s", err, want.Code)
	}
}

func TestNew_RejectsInvalidNamesAndURL(t *testing.T) {
	for _, name := range []string{
		"", "localhost", "192.0.2.1", "::1", "*", "a.*.test", "*a.test", "a..test", "-a.test", "bücher.test", "a.test:443", strings.Repeat("a.", 130) + "test",
	} {
		_, err := acme.New(acme.Options{Directory: "https://ca.test", Names: []string{name}})
		wantErrorCode(t, err, errcode.ACMEInvalidName)
	}
	_, err := acme.New(acme.Options{Directory: "http://ca.test", Names: []string{"a.test"}})
	wantErrorCode(t, err, errcode.ACMEUnreachable)
}

// The test covers three mistakes: the URL of the CA leads to an ordinary web server, the CA is on a
// loopback address that the egress policy forbids, and other users can read the file with the
// account key.
func TestObtain_ReportsMisconfiguration(t *testing.T) {
	web := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<html>") }))
	defer web.Close()
	store := acme.Dir{FS: vfs.OS(), Path: t.TempDir()}
	obtain := func(transport http.RoundTripper) error {
		c, err := acme.New(acme.Options{
			Directory: web.URL, Names: []string{"a.test"}, Resolvers: []string{web.Listener.Addr().String()},
			Transport: transport, Now: time.Now, Logger: slog.New(slog.DiscardHandler),
		})
		if err == nil {
			_, err = c.Obtain(t.Context(), store)
		}
		return err
	}
	wantErrorCode(t, obtain(web.Client().Transport), errcode.ACMEUnreachable)

	noLoopback, err := acme.NewTransport(egress.Policy{Connect: func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("dialed") }},
		vfs.OS(), "")
	if err != nil {
		t.Fatal(err)
	}
	err = obtain(noLoopback)
	if wantErrorCode(t, err, errcode.ACMEUnreachable); !strings.Contains(err.Error(), "Outgoing.AllowLoopback") {
		t.Error(err)
	}

	files, _ := filepath.Glob(filepath.Join(store.Path, "account-*"))
	if runtime.GOOS != "windows" && os.Chmod(files[0], 0o644) == nil {
		wantErrorCode(t, obtain(noLoopback), errcode.FilePermissions)
	}
}
