package monitorapi_test

import (
	"archive/zip"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
)

func TestCPU_ValidatesDuration(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusOK, "GET", "/admin/debug/cpu?seconds=0.1", "")
	for _, seconds := range []string{"0", "-1", "61", "NaN", "x"} {
		n.Want(http.StatusBadRequest, "GET", "/admin/debug/cpu?seconds="+seconds, "")
	}
}

func TestClusterInfoPackage_OmitsQueryValues(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Put("users/1", "Users")
	const query = `{"Query":"from Users where id() = 'Confidential'"}`
	n.Want(http.StatusOK, "POST", "/databases/db1/queries", query)
	n.AwaitStartedOperation(n.Want(http.StatusAccepted, "DELETE", "/databases/db1/queries", query))
	n.Want(http.StatusCreated, "PUT", "/databases/db1/subscriptions", `{"Name":"mail","Query":"from Users where Name = 'Confidential'"}`)
	files := n.GetArchive("/admin/debug/cluster-info-package")
	if got := files["nodes/A/databases/db1/subscriptions.json"]; !strings.Contains(got, `"mail"`) {
		t.Errorf("subscriptions.json = %s, want the subscription", got)
	}
	for name, text := range files {
		if strings.Contains(text, "Confidential") {
			t.Errorf("%s has a value from a query: %s", name, text)
		}
	}
}

// startWithFailures returns a node whose database V has an index, a task, a patch and a hint that
// quote the word Confidential, and a function that sends a request to that node.
func startWithFailures(t *testing.T, record string) (*nodetest.Node, func(status int, method, path, body string) string) {
	t.Helper()
	n, err := nodetest.TryStart(t, t.TempDir(), nodetest.RetainLog,
		"--Security.DoNotConsiderMemoryLockFailureAsCatastrophicError=true", "--Monitoring.SlowQueryInMs=0",
		"--PerformanceHints.Documents.HugeDocumentSizeInMb=1", "--Monitoring.Alerts.TaskFailing.HoldInSec=0",
		"--Outgoing.AllowLoopback=true")
	if err != nil {
		t.Fatal(err)
	}
	send := func(status int, method, path, body string) string {
		t.Helper()
		return n.WantStatus(n.Admin, status, method, path, body)
	}
	await := func(path, text string) {
		t.Helper()
		n.Await(text, func() bool {
			n.Server.Monitor().Sampler().SampleNow(t.Context())
			return strings.Contains(send(200, "GET", path, ""), text)
		})
	}
	if strings.Contains(record, "Encrypted") {
		send(201, "POST", "/admin/secrets?name=V", send(200, "GET", "/admin/secrets/generate", ""))
	}
	send(201, "PUT", "/admin/databases?name=V", record)
	send(201, "PUT", "/databases/V/docs?id=Confidential/1", `{"Name":"Confidential","@metadata":{"@collection":"U"}}`)
	send(201, "PUT", "/databases/V/docs?id=Confidential/2", fmt.Sprintf(`{"A":%q}`, strings.Repeat("x", 2<<20)))
	send(201, "PUT", "/databases/V/admin/indexes",
		`{"Indexes":[{"Name":"I","Maps":["from u in docs.U select new {a=int.Parse(u.Name)}"]}]}`)
	send(202, "PATCH", "/databases/V/queries", `{"Query":{"Query":"from U update { this.P='Confidential'; this.a.b=1 }"}}`)
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "Confidential", http.StatusServiceUnavailable)
	}))
	t.Cleanup(hook.Close)
	send(201, "PUT", "/databases/V/subscriptions", fmt.Sprintf(`{"Name":"S","Query":"from U","Webhook":{"Url":%q}}`, hook.URL))
	await("/databases/V/indexes/errors", "Confidential")
	await("/databases/V/operations", "Faulted")
	await("/admin/cluster/events", "Index I")
	await("/admin/alerts", "TaskFailing")
	return n, send
}

// filesWith returns the paths of the files that contain text, separated by spaces.
func filesWith(t *testing.T, files fs.FS, text string) string {
	t.Helper()
	var paths []string
	err := fs.WalkDir(files, ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		content, err := fs.ReadFile(files, path)
		if strings.Contains(string(content), text) {
			paths = append(paths, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(paths, " ")
}

func openZip(t *testing.T, content string) fs.FS {
	t.Helper()
	archive, err := zip.NewReader(strings.NewReader(content), int64(len(content)))
	if err != nil {
		t.Fatal(err)
	}
	return archive
}

func TestDiagnostics_WithholdEncryptedContent(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	n, send := startWithFailures(t, `{"Encrypted":true}`)
	archive := openZip(t, send(200, "GET", "/admin/debug/cluster-info-package", ""))
	if got := filesWith(t, archive, "Confidential"); got != "" {
		t.Errorf("the package has content in %s", got)
	}
	if got := filesWith(t, archive, "from U update { script"); !strings.Contains(got, "query-shapes.json") {
		t.Errorf("the shape is in %q, want query-shapes.json", got)
	}
	if got := filesWith(t, archive, "from U update { script"); !strings.Contains(got, "slow-queries.json") {
		t.Errorf("the slow queries are in %q, want slow-queries.json", got)
	}
	for _, name := range []string{"index_errors_total", "task_state"} {
		if got := send(200, "GET", "/admin/metrics/history?name="+name, ""); strings.Contains(got, "Confidential") {
			t.Errorf("a note has content: %s", got)
		}
	}
	n.Close()
	if got := filesWith(t, os.DirFS(n.Dir), "Confidential"); got != "" {
		t.Errorf("the data directory has content in %s", got)
	}
}

func TestDiagnostics_KeepErrorsOfUnencryptedDatabase(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	_, send := startWithFailures(t, `{}`)
	got := filesWith(t, openZip(t, send(200, "GET", "/admin/debug/info-package", "")), "Confidential")
	for _, want := range []string{"log.txt", "alerts.json", "events.json", "index-errors.json", "operations.json", "tasks.json"} {
		if !strings.Contains(got, want) {
			t.Errorf("the errors are in %q, want %s too", got, want)
		}
	}
}

func TestIndexState_IsDisabledAfterErrors(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	n, send := startWithFailures(t, `{}`)
	send(204, "POST", "/databases/V/admin/indexes/disable?name=I", "")
	n.Await("the state Disabled", func() bool {
		n.Server.Monitor().Sampler().SampleNow(t.Context())
		return strings.Contains(send(200, "GET", "/admin/metrics/history?name=index_state", ""), `"Disabled"`)
	})
}
