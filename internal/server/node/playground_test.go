package node_test

import (
	"archive/zip"
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"
	"github.com/klauspost/compress/zstd"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/node"
	"github.com/rookerydb/rookery/internal/server/playground"
)

const (
	northwind   = "/databases/Northwind"
	noRateLimit = "--Playground.MaxRequestsPerSec=100000 "
	denied      = "not allowed in the playground"
)

// testPlayground is a playground without sockets, so that it can run in virtual time.
type testPlayground struct {
	*node.Node
	t      *testing.T
	pipe   *node.Pipe
	fs     vfs.FS
	header http.Header // sent with each request
}

func openPlayground(t *testing.T, fsys vfs.FS, settings string) (*testPlayground, error) {
	t.Helper()
	args := "--Playground.Enabled --DataDir=/data --Cluster.ElectionTimeoutInMs=600000 " + settings
	cfg, _, err := config.Parse(strings.Fields(args), nil, nil)
	if err != nil {
		return nil, err
	}
	p := &testPlayground{t: t, pipe: node.NewPipe(), fs: fsys, header: http.Header{}}
	p.Node, err = node.Start(node.Options{
		Config: cfg, FS: fsys, Logger: slog.New(slog.DiscardHandler), Listeners: []net.Listener{p.pipe},
		ListenNodes: func(string) (net.Listener, string, error) { return nil, "", errors.New("the TCP port was opened") },
	})
	return p, err
}

func withPlayground(t *testing.T, settings string, test func(*testing.T, *testPlayground)) {
	t.Helper()
	tiertest.Medium(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p, err := openPlayground(t, memfs.New(memfs.WithoutCrashTracking()), settings)
		if err != nil {
			t.Fatal(err)
		}
		defer p.stop()
		test(t, p)
	})
}

func (p *testPlayground) stop() {
	if err := p.Stop(); err != nil {
		p.t.Error(err)
	}
}

// do calls the handler directly. The request appears to come from 192.0.2.1.
func (p *testPlayground) do(method, path, body string) (status int, response string) {
	r := httptest.NewRequest(method, "http://localhost"+path, strings.NewReader(body))
	r.Header = p.header.Clone()
	w := httptest.NewRecorder()
	p.Handler().ServeHTTP(w, r)
	return w.Code, w.Body.String()
}

func (p *testPlayground) want(method, path, body string, wantStatus int, wantText string) {
	p.t.Helper()
	if status, text := p.do(method, path, body); status != wantStatus || !strings.Contains(text, wantText) {
		p.t.Errorf("%s %s = %d %.600s, want %d with %q", method, path, status, text, wantStatus, wantText)
	}
}

func gzipText(text string) string {
	var b bytes.Buffer
	w, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed)
	_, _ = io.WriteString(w, text)
	w.Close()
	return b.String()
}

func TestPlayground_DeniesRoutesAndConfiguration(t *testing.T) {
	withPlayground(t, noRateLimit, func(t *testing.T, p *testPlayground) {
		t.Helper()
		for _, rt := range api.Routes() {
			if playground.CheckRoute(rt.Method, rt.Path) != nil {
				p.want(rt.Method, strings.Replace(rt.Path, "{db}", "Northwind", 1), "", 403, denied)
			}
		}
		p.want("GET", "/info/tcp?tcp=health-check", "", 200, "")
		p.want("GET", "/Admin/Logs/Download/", "", 403, denied)
		p.want("POST", northwind+"/multi_get", `{"Requests":[{"Url":"/debug/storage/report"}]}`, 200, denied)
		p.want("POST", northwind+"/multi_get", `{"Requests":[{"Url":"/stats"}]}`, 200, `"StatusCode":200`)

		for _, record := range []string{
			`{"Settings":{"Patching.MaxTimeForScriptInMs":"30000"}}`, `{"lockmode":"PreventDeletesError"}`, `{"Encrypted":true}`,
			`{"SqlConnectionStrings":{"a":{}}}`, `{"PeriodicBackups":[{}]}`, `{"Topology":{"Members":["B"]}}`,
		} {
			p.want("PUT", "/admin/databases?name=Shop", record, 403, denied)
		}
		p.want("PUT", "/admin/databases?name=Shop",
			`{"DatabaseName":"Shop","Settings":{},"LockMode":"Unlock","Topology":{"ReplicationFactor":1}}`, 201, "")
		p.want("POST", "/databases/Shop/smuggler/import", `{"BuildVersion":54,"DatabaseRecord":{
			"Settings":[{"Patching.MaxTimeForScriptInMs":"30000"}],"Expiration":{"Disabled":false},
			"PeriodicBackups":[{"Name":"b","BackupType":"Backup","FullBackupFrequency":"0 0 * * *",
				"LocalSettings":{"FolderPath":"/data/backups"}}]},
			"Docs":[{"@metadata":{"@id":"a"}}],"Subscriptions":[{"SubscriptionName":"s","Query":"from Orders"}]}`,
			200, "PeriodicBackups of the database record was skipped")
		p.want("GET", "/databases/Shop/docs?id=a", "", 200, "")
		d, _ := p.Server.Cluster().State().Database("Shop")
		if len(d.Settings)+len(d.Backups)+len(d.Subscriptions) > 0 || d.Field("Expiration") == nil {
			t.Errorf("record after the import = %+v, want only Expiration", d)
		}
		p.header.Set("ETag", fmt.Sprint(d.Etag))
		p.want("PUT", "/admin/databases?name=Shop", `{"DatabaseName":"Shop"}`, 403, denied)
	})
}

func TestPlayground_MonitoringTokenOpensOnlyMetrics(t *testing.T) {
	token, file := strings.Repeat("t", 40), filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte(token), 0o600); err != nil {
		t.Fatal(err)
	}
	withPlayground(t, "--Monitoring.TokenFile="+file, func(_ *testing.T, p *testPlayground) {
		p.header.Set("Authorization", "Bearer x"+token)
		p.want("GET", "/metrics", "", 403, denied)
		p.header.Set("Authorization", "Bearer "+token)
		p.want("GET", "/metrics", "", 200, "")
		p.want("GET", "/admin/logs/download", "", 403, denied)
	})
}

func TestPlayground_LimitsBodiesOnEveryPath(t *testing.T) {
	withPlayground(t, "--Playground.MaxBodySizeInKb=1", func(_ *testing.T, p *testPlayground) {
		document := func(size int) string { return `{"a":"` + strings.Repeat("x", size-8) + `"}` }
		p.want("PUT", northwind+"/docs?id=a", document(1024), 201, "")
		p.want("PUT", northwind+"/docs?id=a", document(1025), 413, "1 KiB")
		commands := `[{"Id":"b","Type":"PUT","Document":` + document(1024) + `}]`
		for _, route := range []string{
			"PUT /docs?id=a", "PUT /attachments?id=a&name=n", "POST /bulk_docs", "POST /bulk_insert", "POST /smuggler/import",
		} {
			method, path, _ := strings.Cut(route, " ")
			p.header.Del("Content-Encoding")
			p.want(method, northwind+path, commands, 413, "1 KiB")
			p.header.Set("Content-Encoding", "gzip")
			p.want(method, northwind+path, gzipText(commands), 413, "1 KiB")
		}
		p.want("PUT", northwind+"/docs?id=a", gzipText(document(1024)), 201, "")
		p.header.Set("Content-Encoding", "gzip, gzip")
		p.want("PUT", northwind+"/docs?id=a", gzipText(gzipText("{}")), 403, denied)
		p.header.Del("Content-Encoding")
		p.want("POST", northwind+"/multi_get", `{"Requests":[{"Url":"/queries","Headers":{"content-encoding":"gzip"}}]}`, 403, denied)

		large := document(9 << 10)
		var archive bytes.Buffer
		w := zip.NewWriter(&archive)
		entry, _ := w.Create("xl/workbook.xml")
		_, _ = io.WriteString(entry, large)
		w.Close()
		encoder, _ := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1))
		const importPath = northwind + "/smuggler/import?collection=Things"
		for _, file := range []string{
			gzipText(large), string(encoder.EncodeAll([]byte(large), nil)), archive.String(), gzipText(archive.String()),
		} {
			p.want("POST", importPath, file, 413, "8 KiB after decompression")
		}
		p.want("POST", importPath, gzipText("["+document(4<<10)+"]"), 200, "Import completed")
	})
}

func TestPlayground_BulkInsertRespondsBeforeItsBodyEnds(t *testing.T) {
	withPlayground(t, "", func(t *testing.T, p *testPlayground) {
		t.Helper()
		conn, err := p.pipe.Dial(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		const commands = `[{"Id":"b","Type":"PUT","Document":{}}]`
		fmt.Fprintf(conn, "POST %s/bulk_insert HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n",
			northwind, len(commands), commands)
		if line, err := bufio.NewReader(conn).ReadString('\n'); !strings.Contains(line, "204") {
			t.Errorf("status line = %q, %v, want 204", line, err)
		}
	})
}

func TestPlayground_LimitsDatabasesIndexesAndValues(t *testing.T) {
	withPlayground(t, noRateLimit+"--Playground.MaxDatabases=2", func(t *testing.T, p *testPlayground) {
		t.Helper()
		statuses := make([]int, 4)
		var creators sync.WaitGroup
		for i := range statuses {
			creators.Go(func() { statuses[i], _ = p.do("PUT", fmt.Sprint("/admin/databases?name=D", i), "") })
		}
		creators.Wait()
		name := fmt.Sprint("D", slices.Index(statuses, 201))
		if slices.Sort(statuses); !slices.Equal(statuses, []int{201, 413, 413, 413}) {
			t.Fatalf("concurrent creations = %v, want one success", statuses)
		}

		db := "/databases/" + name
		var indexes []string
		for i := range 33 {
			indexes = append(indexes, fmt.Sprintf(`{"Name":"I%d","Maps":["from d in docs.None select new { d.A }"]}`, i))
		}
		p.want("PUT", db+"/admin/indexes", `{"Indexes":[`+strings.Join(indexes, ",")+`]}`, 413, "32 indexes")
		p.want("PUT", db+"/admin/indexes", `{"Indexes":[`+strings.Join(indexes[1:], ",")+`]}`, 201, "")
		p.want("PUT", db+"/docs?id=a", `{"A":1,"@metadata":{"@collection":"Things"}}`, 201, "")
		p.want("POST", db+"/queries", `{"Query":"from Things where A = 1"}`, 413, "32 indexes")

		value := `{"Object":"` + strings.Repeat("x", 1_000_000) + `"}`
		for range 16 {
			p.do("PUT", db+"/cmpxchg?key=k&index=0", value)
		}
		p.want("PUT", db+"/cmpxchg?key=k&index=0", value, 413, "16 MiB")

		p.want("DELETE", "/admin/databases", `{"DatabaseNames":["`+name+`"],"HardDelete":false}`, 200, "")
		if left, err := p.fs.List("/data/rookery-playground.tmp/Databases"); err != nil || len(left) != 1 {
			t.Errorf("directories after a soft delete = %v, %v, want only Northwind", left, err)
		}
	})
}

func TestPlayground_LimitsDatabaseSize(t *testing.T) {
	withPlayground(t, "--Playground.MaxDatabaseSizeInMb=16 --Playground.ResetInSec=30", func(t *testing.T, p *testPlayground) {
		t.Helper()
		p.want("PUT", northwind+"/docs?id=a", "{}", 201, "")
		const grow = `{"Type":"PATCH","Id":"a","Patch":{"Script":"put('b/', {X: 'x'.repeat(1e6)})"}}`
		p.want("POST", northwind+"/bulk_docs", `{"Commands":[`+strings.Repeat(grow+",", 20)+grow+`]}`, 413, "more than 16 MiB")
		random := rand.NewChaCha8([32]byte{})
		content := make([]byte, 1<<20)
		for i := 0; ; i++ {
			_, _ = random.Read(content)
			status, text := p.do("PUT", fmt.Sprint(northwind, "/attachments?id=a&name=", i), string(content))
			if i > 0 && strings.Contains(text, "the playground allows 16 MiB") {
				break
			}
			if status != 201 || i == 16 {
				t.Fatalf("attachment %d = %d %s", i, status, text)
			}
		}
		p.want("GET", northwind+"/docs?id=a", "", 200, "")
		p.want("PUT", "/admin/databases?name=Other", "", 201, "")
		p.want("PUT", "/databases/Other/docs?id=a", "{}", 201, "")
		<-time.After(31 * time.Second)
		p.want("GET", northwind+"/docs?id=a", "", 404, "")
	})
}

func TestPlayground_LimitsEachAddress(t *testing.T) {
	withPlayground(t, "--Playground.TrustedProxies=192.0.2.0/24", func(t *testing.T, p *testPlayground) {
		t.Helper()
		for i := range 99 { // Neither a claimed address nor another one in the same /64 is a new client.
			p.header.Set("X-Forwarded-For", fmt.Sprintf("198.51.100.%d, 2001:db8::%d, 192.0.2.9", i, i))
			p.want("GET", "/databases", "", 200, "")
		}
		p.want("POST", northwind+"/multi_get", `{"Requests":[{"Url":"/stats"}]}`, 200, `"StatusCode":429`)
		p.want("GET", "/databases", "", 429, "20 requests per second")
		<-time.After(50 * time.Millisecond)
		p.want("GET", "/databases", "", 200, "")
		p.want("GET", "/databases", "", 429, "")
		p.header.Set("X-Forwarded-For", "198.51.100.1")
		p.want("GET", "/databases", "", 200, "")

		// The last connection is closed at once, and the silent others after the read timeout.
		conns := make([]net.Conn, 65)
		for i := range conns {
			conns[i], _ = p.pipe.Dial(t.Context())
		}
		start := time.Now()
		for i, want := range []time.Duration{0, 30 * time.Second} {
			if _, _ = io.ReadAll(conns[64-i]); time.Since(start) != want {
				t.Errorf("connection %d was closed after %v, want %v", 64-i, time.Since(start), want)
			}
		}
	})
}

func TestPlayground_StopsWorkAtTimeLimitAndReset(t *testing.T) {
	withPlayground(t, "--Playground.ResetInSec=8", func(t *testing.T, p *testPlayground) {
		t.Helper()
		client := p.pipe.HTTPClient()
		defer client.CloseIdleConnections()
		var sockets []context.Context
		for i := range 17 { // The pipe is no trusted proxy, so the header must not matter.
			o := &websocket.DialOptions{HTTPClient: client, HTTPHeader: http.Header{"X-Forwarded-For": {fmt.Sprint("198.51.100.", i)}}}
			conn, _, err := websocket.Dial(t.Context(), "ws://localhost"+northwind+"/changes", o) //nolint:bodyclose // Dial closes it
			if (err == nil) != (i < 16) {
				t.Fatalf("WebSocket %d: %v", i, err)
			}
			if err == nil {
				open, closed := context.WithCancel(context.Background())
				sockets = append(sockets, open)
				go func() {
					defer closed()
					defer func() { _ = conn.CloseNow() }()
					for err == nil {
						_, _, err = conn.Read(open)
					}
				}()
			}
		}
		p.want("PUT", "/admin/databases?name=Shop", "", 201, "")
		p.want("PUT", northwind+"/cmpxchg?key=k&index=0", `{"Object":1}`, 200, "")
		p.want("PUT", northwind+"/admin/indexes", `{"Indexes":[{"Name":"Paused","Maps":["from o in docs.Orders select new { o.A }"]}]}`, 201, "")
		p.want("POST", northwind+"/admin/indexes/stop", "", 204, "")
		p.want("PUT", northwind+"/docs?id=a", `{"@metadata":{"@collection":"Orders"}}`, 201, "")
		p.want("DELETE", northwind+"/queries?maxOpsPerSec=1", `{"Query":"from Orders"}`, 202, "")
		const waitingQuery = `{"Query":"from index Paused","WaitForNonStaleResults":true,"WaitForNonStaleResultsTimeout":"00:10:00"}`
		p.want("POST", northwind+"/queries", waitingQuery, 500, "stopped after 5s")
		<-time.After(time.Second)
		p.want("GET", northwind+"/operations", "", 200, "stopped after 5s")
		p.want("GET", "/certificates/whoami", "", 200, `"ResetInMs":2000`)
		if sockets[0].Err() != nil {
			t.Error("the time limit closed a WebSocket")
		}

		unread, err := client.Get("http://localhost" + northwind + "/streams/docs")
		if err != nil {
			t.Fatal(err)
		}
		defer unread.Body.Close()
		start := time.Now()
		p.want("POST", northwind+"/queries", waitingQuery, 503, "being reset")
		p.want("GET", northwind+"/docs?id=a", "", 404, "") // waits for the reset
		if took := time.Since(start); took > 5*time.Second {
			t.Errorf("a client that does not read delayed the reset to %v", took)
		}
		<-sockets[0].Done()
		p.want("GET", northwind+"/docs?id=orders/1-A", "", 200, "")
		p.want("GET", northwind+"/cmpxchg?key=k", "", 200, `"Results":[]`)
		p.want("GET", northwind+"/operations", "", 200, `"Results":[]`)
		p.want("GET", "/databases/Shop/stats", "", 503, "DatabaseDoesNotExist")
	})
}

func TestPlayground_ErasesOnlyItsOwnFiles(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		files      string // the last one is damaged data, as a crash may leave it
		wantErased bool
	}{
		{"notes.txt", false},
		{"rookery-playground.tmp/System/data", false},
		{"rookery-playground.lock System/data", false}, // an ordinary server has used the directory since
		{"rookery-playground.lock rookery-playground.tmp/System/header.one rookery-playground.tmp/Databases/Old/data", true},
	} {
		fsys := memfs.New(memfs.WithoutCrashTracking())
		var file string
		for name := range strings.FieldsSeq(c.files) {
			file = "/data/" + name
			if err := errors.Join(fsys.MkdirAll(path.Dir(file)), vfs.WriteFileDurable(fsys, file, []byte("x"))); err != nil {
				t.Fatal(err)
			}
		}
		p, err := openPlayground(t, fsys, "")
		if _, statErr := fsys.Stat(file); (err == nil) != c.wantErased || (statErr != nil) != c.wantErased {
			t.Fatalf("%s: start: %v; file: %v", c.files, err, statErr)
		}
		if err == nil {
			if _, err := openPlayground(t, fsys, ""); err == nil || !strings.Contains(err.Error(), "other playgrounds") {
				t.Errorf("second playground in one directory: %v", err)
			}
			p.want("GET", northwind+"/docs?id=orders/1-A", "", 200, "")
			p.stop()
		}
	}
}

func TestPlayground_RefusesContradictorySettings(t *testing.T) {
	for _, settings := range []string{
		"--Setup.Mode=Secured", "--Cluster.Join=http://a.invalid", "--ServerUrl.Tcp=1", "--Playground.TrustedProxies=proxy",
		"--Playground.Enabled=false --Playground.ResetInSec=5",
	} {
		_, _, err := config.Parse(strings.Fields(settings), []string{"ROOKERY_Playground_Enabled=true"}, nil)
		if err == nil || !strings.Contains(strings.ToLower(err.Error()), "playground") {
			t.Errorf("%s: %v, want a refusal", settings, err)
		}
	}
}
