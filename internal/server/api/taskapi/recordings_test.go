package taskapi_test

import (
	"bytes"
	"fmt"
	"mime/multipart"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const transactionsPath = "/databases/db1/admin/transactions"

// TestRecordings_ReplayIntoAnotherDatabase checks that replaying a recording produces the same
// documents in another database, whether the recording is sent as the body or in a multipart form.
// Of the three recorded commands, the replay skips the put that was rejected for its wrong change
// vector.
func TestRecordings_ReplayIntoAnotherDatabase(t *testing.T) {
	t.Parallel()
	disk := memfs.New(memfs.WithoutCrashTracking())
	n := apitest.StartOn(t, disk)
	n.Want(http.StatusNoContent, "POST", transactionsPath+"/start-recording", `{"File":"monday.rec"}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":1}`)
	n.Want(http.StatusConflict, "PUT", apitest.DocsPath+"?id=a", `{"v":2}`, "If-Match", `"A:99-x"`)
	n.Want(http.StatusCreated, "POST", "/databases/db1/bulk_docs",
		`{"Commands":[{"Id":"b","Type":"PUT","Document":{"v":2}},{"Id":"a","Type":"DELETE"}]}`)
	n.Want(http.StatusNoContent, "POST", transactionsPath+"/stop-recording", "")
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=c", `{}`)
	file, err := vfs.ReadFile(disk, "data/Databases/db1/recordings/monday.rec")
	if err != nil {
		t.Fatal(err)
	}
	var form bytes.Buffer
	w := multipart.NewWriter(&form)
	_ = w.WriteField("comment", "not the file")
	part, err := w.CreateFormFile("file", "monday.rec")
	if err != nil {
		t.Fatal(err)
	}
	_, _ = part.Write(file)
	_ = w.Close()
	for i, body := range []struct{ content, contentType string }{{string(file), "application/octet-stream"}, {form.String(), w.FormDataContentType()}} {
		name := fmt.Sprint("other", i)
		n.Want(http.StatusCreated, "PUT", "/admin/databases?name="+name, fmt.Sprintf(`{"DatabaseName":%q}`, name))
		resp := n.Want(http.StatusOK, "POST", "/databases/"+name+"/transactions/replay?operationId=7", body.content, "Content-Type", body.contentType)
		resp.WantField(t, 2.0, "ExecutedCommands")
		resp.WantField(t, 2.0, "Transactions")
		resp.WantField(t, 1.0, "SkippedCommands")
		resp.WantField(t, false, "CutShort")
		n.Want(http.StatusNotFound, "GET", "/databases/"+name+"/docs?id=a", "")
		n.Want(http.StatusNotFound, "GET", "/databases/"+name+"/docs?id=c", "")
		n.Want(http.StatusOK, "GET", "/databases/"+name+"/docs?id=b", "").WantField(t, 2.0, "Results", 0, "v")
	}
}

func TestRecordings_RejectInvalidRequests(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	wantRejected := func(path, body, message string, header ...string) {
		t.Helper()
		n.Want(http.StatusBadRequest, "POST", path, body, header...).WantError(t, "BadRequestException", message)
	}
	wantRejected(transactionsPath+"/stop-recording", "", "nothing is being recorded")
	wantRejected(transactionsPath+"/start-recording", `{}`, "file name")
	wantRejected(transactionsPath+"/start-recording", `{"File":"../../System/data"}`, "file name")
	n.Want(http.StatusNoContent, "POST", transactionsPath+"/start-recording", `{"File":"a"}`)
	wantRejected(transactionsPath+"/start-recording", `{"File":"b"}`, "another recording")
	wantRejected("/databases/db1/transactions/replay", "", "shorter than the header")
	wantRejected("/databases/db1/transactions/replay", strings.Repeat("x", 100), "does not start")
	wantRejected("/databases/db1/transactions/replay", "--x--\r\n", "with a file", "Content-Type", "multipart/form-data; boundary=x")
	wantRejected("/databases/db1/transactions/replay?operationId=x", "", "operationId")
}
