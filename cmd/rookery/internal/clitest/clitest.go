package clitest

import (
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/cmd/rookery/internal/launch"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/logbuffer"
	"github.com/rookerydb/rookery/internal/server/node"
)

// Must fails the test immediately if err is not nil.
func Must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// TempFile writes text to a temporary file and returns its name.
func TempFile(t *testing.T, text string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "file.json")
	Must(t, os.WriteFile(name, []byte(text), 0o600))
	return name
}

// StartSecured starts a secured server in dir. It returns an https URL, an http URL that accepts
// API keys, and a function that kills the server early. Otherwise the server is killed when the
// test ends.
func StartSecured(t *testing.T, dir string) (httpsURL, httpURL string, stop func()) {
	t.Helper()
	cfg, _, err := config.Parse([]string{
		"--DataDir=" + dir, "--ServerUrl=https://127.0.0.1:0;http://127.0.0.1:0", "--Security.ApiKeys.AllowHttp=true",
	},
		nil, nil)
	Must(t, err)
	n, err := launch.Start(launch.Options{
		Config:    cfg,
		Logs:      launch.NewLogs(io.Discard, cfg),
		Customize: func(o *node.Options) { httpURL = "http://" + o.Listeners[1].Addr().String() },
	})
	Must(t, err)
	httpsURL = n.URL
	stop = sync.OnceFunc(func() { _ = n.Kill() })
	t.Cleanup(stop)
	return httpsURL, httpURL, stop
}

// StartSample starts an in-memory server with the database "shop", and returns the URL of that
// database as a user would type it: http://HOST:PORT/shop. The database has these documents in the
// collection Herons:
//
//	ID        Name                Weight  Seen
//	herons/1  Ash                 1.5     ["Bern"]
//	herons/2  Birch, the younger  2
//	herons/3  Cedar               null
func StartSample(t *testing.T) string {
	t.Helper()
	cfg, _, err := config.Parse([]string{"--ServerUrl=http://127.0.0.1:0", "--DataDir=" + t.TempDir(), "--RunInMemory=true"},
		nil, os.ReadFile)
	if err != nil {
		t.Fatal(err)
	}
	n, err := launch.Start(launch.Options{Config: cfg, Logs: logbuffer.New(slog.DiscardHandler, slog.LevelError)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := n.Stop(); err != nil {
			t.Error(err)
		}
	})
	put := func(path, body string) {
		t.Helper()
		if _, err := cli.Call(t.Context(), http.MethodPut, n.URL+path, body); err != nil {
			t.Fatal(err)
		}
	}
	put("/admin/databases?name=shop", `{"DatabaseName":"shop"}`)
	// The order matters: subscriptions deliver the documents in the order of these writes. The loop
	// completes each body with its metadata and its closing brace.
	for i, body := range []string{
		`{"Name":"Ash","Weight":1.5,"Seen":["Bern"]`,
		`{"Name":"Birch, the younger","Weight":2`,
		`{"Name":"Cedar","Weight":null`,
	} {
		put(fmt.Sprint("/databases/shop/docs?id=herons/", i+1), body+`,"@metadata":{"@collection":"Herons"}}`)
	}
	return n.URL + "/shop"
}
