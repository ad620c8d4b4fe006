package docapi_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const bulkInsertPath = "/databases/db1/bulk_insert"

// allDocumentIDs returns the IDs of all documents, sorted.
func allDocumentIDs(n *apitest.Node) []string {
	n.T.Helper()
	a := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?startsWith=&pageSize=100000&metadataOnly=true", "")
	list, _ := a.Get(n.T, "Results").([]any)
	var ids []string
	for i := range list {
		id, _ := a.Get(n.T, "Results", i, "@metadata", "@id").(string)
		ids = append(ids, id)
	}
	return ids
}

func insertPut(id string) string {
	return fmt.Sprintf(`{"Id":%q,"Type":"PUT","Document":{"name":%q,"@metadata":{"@collection":"Users"}}}`, id, id)
}

func TestBulkInsert_StoresDocuments(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	id := n.NextOperationID()
	a := n.Want(http.StatusNoContent, "POST", bulkInsertPath+"?id="+id, "["+insertPut("a")+insertPut("b")+`,{"Type":"HeartBeat"},`+
		` { "Type" : "put", "Document":{"x" : [1, 2]}, "Id": "c"} ]`)
	if a.Body != "" {
		t.Errorf("response body = %s, want none", a.Body)
	}
	if diff := cmp.Diff([]string{"a", "b", "c"}, allDocumentIDs(n)); diff != "" {
		t.Error(diff)
	}
	s := n.Want(http.StatusOK, "GET", "/databases/db1/operations/state?id="+id, "")
	s.WantField(t, "Completed", "Status")
	s.WantField(t, 3.0, "Result", "DocumentsProcessed")
	s.WantField(t, "c", "Progress", "LastProcessedId")
	n.CheckStorage()
}

// The commands before a rejected command are stored. Both the response and the operation's state
// identify the rejected command.
func TestBulkInsert_ErrorIdentifiesCommand(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	f := func(status int, class, body, want string, stored ...string) {
		t.Helper()
		id := n.NextOperationID()
		a := n.Want(status, "POST", bulkInsertPath+"?id="+id, body)
		a.WantError(t, class, want)
		s := n.Want(http.StatusOK, "GET", "/databases/db1/operations/state?id="+id, "")
		s.WantField(t, "Faulted", "Status")
		s.WantField(t, a.Get(t, "Error"), "Result", "Error")
		if diff := cmp.Diff(stored, allDocumentIDs(n)); diff != "" {
			t.Errorf("%s: stored IDs (-want +got): %s", body, diff)
		}
		for _, id := range stored {
			n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id="+id, "")
		}
	}
	two := "[" + insertPut("a") + "," + insertPut("b") + ","
	f(400, "DocumentParseException", two+`{"Id":"c","Type":"PUT","Document":{"x":}}]`, `command 3 of the stream, byte 1`, "a", "b")
	f(400, "BadRequestException", two+`{"Id":"c","Type":"PUT","Document":7}]`, `command 3 of the stream (PUT of "c", byte 1`, "a", "b")
	f(400, "BadRequestException", two+`{"Id":"c","Type":"DELETE"}]`, `"DELETE"`, "a", "b")
	f(500, "DocumentDoesNotExistException",
		two+`{"Id":"c","Type":"Counters","Counters":{"DocumentId":"c","Operations":[{"Type":"Increment","CounterName":"n","Delta":1}]}}]`,
		`commands stored before the error: 2`, "a", "b")
	f(400, "BadRequestException", two+insertPut("c"), `closing bracket`, "a", "b", "c")
	f(400, "BadRequestException", `{}`, `begins with a bracket`)
}

// The response is sent when the array ends, even though the client keeps its request open.
func TestBulkInsert_RespondsAtEndOfArray(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	n := apitest.Start(t)
	f := func(status int, body string) *apitest.RawConn {
		t.Helper()
		c := n.Dial(t)
		c.Send("POST " + bulkInsertPath + "?id=" + n.NextOperationID() + " HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n")
		c.Send(fmt.Sprintf("%x\r\n%s\r\n", len(body), body))
		c.Want(status, "POST")
		return c
	}
	idle := f(204, "["+insertPut("a")+"]")
	f(400, "["+insertPut("a")+",7")
	f(400, "["+insertPut("b")+`,{"Id":"b","Type":"PUT","Document":{"@metadata":{"@collection":"Others"}}}`+strings.Repeat(" ", 1000))
	if _, err := idle.Reader.ReadByte(); err != io.EOF { // blocks until the server closes the idle connection
		t.Errorf("the connection of an idle client was not closed: %v", err)
	}
}

// A client that keeps sending after the response is not blocked, and can reuse the connection.
func TestBulkInsert_DrainsBodyAfterResponse(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	c, _ := openInsert(t, n, "")
	body := "[" + insertPut("a") + ",7"
	c.Send(fmt.Sprintf("%x\r\n%s\r\n", len(body), body))
	c.Want(http.StatusBadRequest, "POST")
	chunk := fmt.Sprintf("%x\r\n%s\r\n", 1<<20, strings.Repeat("x", 1<<20))
	for range 30 { // more than the socket buffers can hold
		c.Send(chunk)
	}
	c.Send("0\r\n\r\nGET /build/version HTTP/1.1\r\nHost: h\r\n\r\n")
	c.Want(http.StatusOK, "GET")
}

// openInsert starts a bulk insert whose body stays open. It returns the connection and the
// operation ID.
func openInsert(t *testing.T, n *apitest.Node, query string) (c *apitest.RawConn, id string) {
	t.Helper()
	c, id = n.Dial(t), n.NextOperationID()
	c.Send("POST " + bulkInsertPath + "?id=" + id + query + " HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n")
	return c, id
}

// awaitDocument polls until the document exists.
func awaitDocument(n *apitest.Node, id string) {
	n.T.Helper()
	for n.Do("GET", apitest.DocsPath+"?id="+id, "").Status != http.StatusOK {
		if err := n.T.Context().Err(); err != nil {
			n.T.Fatal(err)
		}
	}
}

// If the connection breaks at any byte, all complete commands are stored, and nothing of the
// incomplete command.
func TestBulkInsert_TruncatedStreamKeepsCompleteCommands(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	n := apitest.Start(t)
	parts := []string{"[", insertPut("a") + ",", `{"Type":"HeartBeat"}`, insertPut("b"), "," + insertPut("c"), "]"}
	stream := strings.Join(parts, "")
	ends := map[string]int{ // the offset at which each command ends
		"a": len(parts[0]+parts[1]) - 1, "b": len(strings.Join(parts[:4], "")), "c": len(stream) - 1,
	}
	for cut := range len(stream) {
		c, id := openInsert(t, n, "")
		if cut > 0 {
			c.SendChunk(stream[:cut])
		}
		_ = c.Conn.Close()
		if s := n.AwaitOperation("/databases/db1/operations", mustFloat(t, id)); s.Get(t, "Status") != "Faulted" {
			t.Fatalf("stream truncated at byte %d: operation state = %s, want Faulted", cut, s.Body)
		}
		var want []string
		for _, id := range []string{"a", "b", "c"} {
			if ends[id] <= cut {
				want = append(want, id)
			}
		}
		if diff := cmp.Diff(want, allDocumentIDs(n)); diff != "" {
			t.Fatalf("stream truncated at byte %d: stored IDs (-want +got):\n%s", cut, diff)
		}
		for _, id := range want {
			n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id="+id, "")
		}
	}
	n.CheckStorage()
}

func mustFloat(t *testing.T, text string) float64 {
	t.Helper()
	f, err := strconv.ParseFloat(text, 64)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// Received commands are stored even if the client then goes idle. Canceling the operation sends the
// response immediately.
func TestBulkInsert_CancelEndsIdleStream(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	c, id := openInsert(t, n, "")
	c.SendChunk("[" + insertPut("a") + `,{"Id":"half`)
	awaitDocument(n, "a")
	s := n.Want(http.StatusOK, "GET", "/databases/db1/operations/state?id="+id, "")
	s.WantField(t, "InProgress", "Status")
	n.Want(http.StatusNoContent, "POST", "/databases/db1/operations/kill?id="+id, "")
	c.Want(http.StatusInternalServerError, "POST").WantError(t, "BulkInsertAbortedException", "commands stored: 1")
	n.Want(http.StatusOK, "GET", "/databases/db1/operations/state?id="+id, "").WantField(t, "Canceled", "Status")
	if diff := cmp.Diff([]string{"a"}, allDocumentIDs(n)); diff != "" {
		t.Error(diff)
	}
}

// Closing a database does not wait for a client that could keep its stream open forever.
func TestBulkInsert_EndsWhenDatabaseCloses(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	c, _ := openInsert(t, n, "")
	c.SendChunk("[" + insertPut("a"))
	awaitDocument(n, "a")
	n.Want(http.StatusOK, "POST", "/admin/databases/disable", `{"DatabaseNames":["db1"]}`)
	c.Want(http.StatusServiceUnavailable, "POST").WantError(t, "DatabaseLoadFailureException", "closed")
}

func TestBulkInsert_SkipsUnchangedDocuments(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	f := func(query string, etag float64) {
		t.Helper()
		n.Want(http.StatusNoContent, "POST", bulkInsertPath+"?id="+n.NextOperationID()+query, "["+insertPut("a")+","+insertPut("b")+"]")
		n.Want(http.StatusOK, "GET", "/databases/db1/stats", "").WantField(t, etag, "LastDocEtag")
	}
	f("&skipOverwriteIfUnchanged=true", 2)
	f("&skipOverwriteIfUnchanged=true", 2)
	f("&skipOverwriteIfUnchanged=false", 4)
	f("", 6)
}

func TestBulkInsert_Compressed(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	var body bytes.Buffer
	w := gzip.NewWriter(&body)
	if _, err := io.WriteString(w, "["+insertPut("a")+"]"); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	n.Want(http.StatusNoContent, "POST", bulkInsertPath, body.String(), "Content-Encoding", "gzip")
	n.Want(http.StatusBadRequest, "POST", bulkInsertPath, "[]", "Content-Encoding", "gzip")
	n.Want(http.StatusNotImplemented, "POST", bulkInsertPath, "[]", "Content-Encoding", "br").WantError(t, "NotSupportedException", "encoding br")
	n.Want(http.StatusConflict, "POST", bulkInsertPath+"?id=7", "[]")
	if diff := cmp.Diff([]string{"a"}, allDocumentIDs(n)); diff != "" {
		t.Error(diff)
	}
}

// Document extensions can be sent in the same stream. Attachment contents follow their command as
// raw bytes, and commas are optional where clients omit them.
func TestBulkInsert_StoresDocumentExtensions(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	long := strings.Repeat(`]},{"`, 100_000)
	n.Want(http.StatusNoContent, "POST", bulkInsertPath, "["+insertPut("a")+","+
		`{"Id":"a","Type":"AttachmentPUT","Name":"short","ContentType":"text/plain","ContentLength":5}]},{[`+
		fmt.Sprintf(`{"Id":"a","Type":"AttachmentPUT","Name":"long","ContentLength":%d}%s`, len(long), long)+
		`{"Id":"a","Type":"TimeSeriesBulkInsert","TimeSeries":{"Name":"HR","TimeFormat":"UnixTimeInMs","Appends":[[0,2,1,2,"tag"],[1000,1,5]]}}`+
		`{"Id":"a","Type":"Counters","Counters":{"DocumentId":"a","Operations":[{"Type":"Increment","CounterName":"likes","Delta":5}]}}]`)
	if got := n.Want(http.StatusOK, "GET", "/databases/db1/attachments?id=a&name=short", "").Body; got != "]},{[" {
		t.Errorf("short attachment = %q, want the 5 bytes that follow its command", got)
	}
	if got := n.Want(http.StatusOK, "GET", "/databases/db1/attachments?id=a&name=long", "").Body; got != long {
		t.Errorf("long attachment has %d bytes, want %d", len(got), len(long))
	}
	a := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "")
	a.WantField(t, "likes", "Results", 0, "@metadata", "@counters", 0)
	a.WantField(t, "HR", "Results", 0, "@metadata", "@timeseries", 0)
	s := n.Want(http.StatusOK, "GET", "/databases/db1/timeseries?docId=a&name=HR", "")
	s.WantField(t, "tag", "Entries", 0, "Tag")
	s.WantField(t, 5.0, "Entries", 1, "Values", 0)
	n.CheckStorage()
	n.Want(http.StatusBadRequest, "POST", bulkInsertPath, `[{"Id":"a","Type":"AttachmentPUT","Name":"x","ContentLength":9}abc]`).
		WantError(t, "BadRequestException",
			`command 1 of the stream ("a", byte 1): the stream ends in the content behind the command, of which 5 bytes are missing`)
	for _, invalid := range []string{
		`{"Id":"a","Type":"AttachmentPUT","Name":"x","ContentLength":-1}`,
		`{"Id":"a","Type":"TimeSeriesBulkInsert","TimeSeries":{"Name":"HR","Appends":[[0,2,1]]}}`, `{"Id":"a","Type":"Counters"}`,
	} {
		n.Want(http.StatusBadRequest, "POST", bulkInsertPath, "["+invalid+"]").WantError(t, "BadRequestException", "command 1 of the stream")
	}
}
