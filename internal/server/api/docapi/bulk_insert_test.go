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
	resp := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?startsWith=&pageSize=100000&metadataOnly=true", "")
	list, _ := resp.Get(n.T, "Results").([]any)
	var ids []string
	for i := range list {
		id, _ := resp.Get(n.T, "Results", i, "@metadata", "@id").(string)
		ids = append(ids, id)
	}
	return ids
}

func putCommandJSON(id string) string {
	return fmt.Sprintf(`{"Id":%q,"Type":"PUT","Document":{"name":%q,"@metadata":{"@collection":"Users"}}}`, id, id)
}

// The stream has variations that must be accepted: no comma between the first two commands, a
// heartbeat, and a put with white space, a lower-case type and its properties in another order.
func TestBulkInsert_StoresDocuments(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	id := n.NextOperationID()
	resp := n.Want(http.StatusNoContent, "POST", bulkInsertPath+"?id="+id, "["+putCommandJSON("a")+putCommandJSON("b")+`,{"Type":"HeartBeat"},`+
		` { "Type" : "put", "Document":{"x" : [1, 2]}, "Id": "c"} ]`)
	if resp.Body != "" {
		t.Errorf("response body = %s, want none", resp.Body)
	}
	if diff := cmp.Diff([]string{"a", "b", "c"}, allDocumentIDs(n)); diff != "" {
		t.Error(diff)
	}
	state := n.Want(http.StatusOK, "GET", "/databases/db1/operations/state?id="+id, "")
	state.WantField(t, "Completed", "Status")
	state.WantField(t, 3.0, "Result", "DocumentsProcessed")
	state.WantField(t, "c", "Progress", "LastProcessedId")
	n.CheckStorage()
}

// The commands before a rejected command are stored. Both the response and the operation's state
// identify the rejected command. The last arguments of wantFailure are a substring of the error and
// the IDs that must be stored.
func TestBulkInsert_ErrorIdentifiesCommand(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	wantFailure := func(status int, class, body, want string, stored ...string) {
		t.Helper()
		id := n.NextOperationID()
		resp := n.Want(status, "POST", bulkInsertPath+"?id="+id, body)
		resp.WantError(t, class, want)
		state := n.Want(http.StatusOK, "GET", "/databases/db1/operations/state?id="+id, "")
		state.WantField(t, "Faulted", "Status")
		state.WantField(t, resp.Get(t, "Error"), "Result", "Error")
		if diff := cmp.Diff(stored, allDocumentIDs(n)); diff != "" {
			t.Errorf("%s: stored IDs (-want +got): %s", body, diff)
		}
		for _, id := range stored {
			n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id="+id, "")
		}
	}
	twoValidPuts := "[" + putCommandJSON("a") + "," + putCommandJSON("b") + ","
	// "byte 1" matches only the first digit of the offset.
	wantFailure(400, "DocumentParseException", twoValidPuts+`{"Id":"c","Type":"PUT","Document":{"x":}}]`, `command 3 of the stream, byte 1`, "a", "b")
	wantFailure(400, "BadRequestException", twoValidPuts+`{"Id":"c","Type":"PUT","Document":7}]`, `command 3 of the stream (PUT of "c", byte 1`, "a", "b")
	wantFailure(400, "BadRequestException", twoValidPuts+`{"Id":"c","Type":"DELETE"}]`, `"DELETE"`, "a", "b")
	wantFailure(500, "DocumentDoesNotExistException",
		twoValidPuts+`{"Id":"c","Type":"Counters","Counters":{"DocumentId":"c","Operations":[{"Type":"Increment","CounterName":"n","Delta":1}]}}]`,
		`commands stored before the error: 2`, "a", "b")
	wantFailure(400, "BadRequestException", twoValidPuts+putCommandJSON("c"), `closing bracket`, "a", "b", "c")
	wantFailure(400, "BadRequestException", `{}`, `must begin with a bracket`)
}

// The response is sent when the array ends or a command fails, even though the client keeps its
// request open. The second stream fails on invalid syntax, and the third on a put that would move a
// document to another collection. The server later closes the connection if the client stays idle.
func TestBulkInsert_RespondsWhileRequestIsStillOpen(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	n := apitest.Start(t)
	sendWithoutClosing := func(status int, body string) *apitest.RawConn {
		t.Helper()
		conn := n.Dial(t)
		conn.Send("POST " + bulkInsertPath + "?id=" + n.NextOperationID() + " HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n")
		conn.Send(fmt.Sprintf("%x\r\n%s\r\n", len(body), body))
		conn.Want(status, "POST")
		return conn
	}
	idle := sendWithoutClosing(204, "["+putCommandJSON("a")+"]")
	sendWithoutClosing(400, "["+putCommandJSON("a")+",7")
	sendWithoutClosing(400, "["+putCommandJSON("b")+`,{"Id":"b","Type":"PUT","Document":{"@metadata":{"@collection":"Others"}}}`+strings.Repeat(" ", 1000))
	if _, err := idle.Reader.ReadByte(); err != io.EOF { // blocks until the server closes the idle connection
		t.Errorf("the connection of an idle client was not closed: %v", err)
	}
}

// A client that keeps sending after the response is not blocked, and can reuse the connection.
func TestBulkInsert_DrainsBodyAfterResponse(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	conn, _ := openInsert(t, n, "")
	body := "[" + putCommandJSON("a") + ",7"
	conn.Send(fmt.Sprintf("%x\r\n%s\r\n", len(body), body))
	conn.Want(http.StatusBadRequest, "POST")
	chunk := fmt.Sprintf("%x\r\n%s\r\n", 1<<20, strings.Repeat("x", 1<<20))
	for range 30 { // more than the socket buffers can hold
		conn.Send(chunk)
	}
	conn.Send("0\r\n\r\nGET /build/version HTTP/1.1\r\nHost: h\r\n\r\n")
	conn.Want(http.StatusOK, "GET")
}

// openInsert starts a bulk insert whose body stays open. It returns the connection and the
// operation ID.
func openInsert(t *testing.T, n *apitest.Node, query string) (conn *apitest.RawConn, id string) {
	t.Helper()
	conn, id = n.Dial(t), n.NextOperationID()
	conn.Send("POST " + bulkInsertPath + "?id=" + id + query + " HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n")
	return conn, id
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
	parts := []string{"[", putCommandJSON("a") + ",", `{"Type":"HeartBeat"}`, putCommandJSON("b"), "," + putCommandJSON("c"), "]"}
	stream := strings.Join(parts, "")
	ends := map[string]int{ // the offset at which each command ends
		"a": len(parts[0]+parts[1]) - 1, "b": len(strings.Join(parts[:4], "")), "c": len(stream) - 1,
	}
	for length := range len(stream) {
		conn, id := openInsert(t, n, "")
		if length > 0 {
			conn.SendChunk(stream[:length])
		}
		_ = conn.Conn.Close()
		if state := n.AwaitOperation("/databases/db1/operations", mustParseFloat(t, id)); state.Get(t, "Status") != "Faulted" {
			t.Fatalf("stream truncated at byte %d: operation state = %s, want Faulted", length, state.Body)
		}
		var want []string
		for _, id := range []string{"a", "b", "c"} {
			if ends[id] <= length {
				want = append(want, id)
			}
		}
		if diff := cmp.Diff(want, allDocumentIDs(n)); diff != "" {
			t.Fatalf("stream truncated at byte %d: stored IDs (-want +got):\n%s", length, diff)
		}
		for _, id := range want {
			n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id="+id, "")
		}
	}
	n.CheckStorage()
}

func mustParseFloat(t *testing.T, text string) float64 {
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
	conn, id := openInsert(t, n, "")
	conn.SendChunk("[" + putCommandJSON("a") + `,{"Id":"half`)
	awaitDocument(n, "a")
	state := n.Want(http.StatusOK, "GET", "/databases/db1/operations/state?id="+id, "")
	state.WantField(t, "InProgress", "Status")
	n.Want(http.StatusNoContent, "POST", "/databases/db1/operations/kill?id="+id, "")
	conn.Want(http.StatusInternalServerError, "POST").WantError(t, "BulkInsertAbortedException", "commands stored: 1")
	n.Want(http.StatusOK, "GET", "/databases/db1/operations/state?id="+id, "").WantField(t, "Canceled", "Status")
	if diff := cmp.Diff([]string{"a"}, allDocumentIDs(n)); diff != "" {
		t.Error(diff)
	}
}

// Closing a database does not wait for a client that could keep its stream open forever.
func TestBulkInsert_EndsWhenDatabaseCloses(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	conn, _ := openInsert(t, n, "")
	conn.SendChunk("[" + putCommandJSON("a"))
	awaitDocument(n, "a")
	n.Want(http.StatusOK, "POST", "/admin/databases/disable", `{"DatabaseNames":["db1"]}`)
	conn.Want(http.StatusServiceUnavailable, "POST").WantError(t, "DatabaseLoadFailureException", "closed")
}

// Each bulk insert sends the same two documents. The database's last etag advances by 2 if they are
// written, and stays the same if they are skipped.
func TestBulkInsert_SkipsUnchangedDocuments(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	insertAndWantEtag := func(query string, etag float64) {
		t.Helper()
		n.Want(http.StatusNoContent, "POST", bulkInsertPath+"?id="+n.NextOperationID()+query, "["+putCommandJSON("a")+","+putCommandJSON("b")+"]")
		n.Want(http.StatusOK, "GET", "/databases/db1/stats", "").WantField(t, etag, "LastDocEtag")
	}
	insertAndWantEtag("&skipOverwriteIfUnchanged=true", 2)
	insertAndWantEtag("&skipOverwriteIfUnchanged=true", 2)
	insertAndWantEtag("&skipOverwriteIfUnchanged=false", 4)
	insertAndWantEtag("", 6)
}

// A gzip body is decompressed. A body that only claims to be gzip is rejected, and so is another
// encoding.
func TestBulkInsert_AcceptsGzipBody(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	var body bytes.Buffer
	w := gzip.NewWriter(&body)
	if _, err := io.WriteString(w, "["+putCommandJSON("a")+"]"); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	n.Want(http.StatusNoContent, "POST", bulkInsertPath, body.String(), "Content-Encoding", "gzip")
	n.Want(http.StatusBadRequest, "POST", bulkInsertPath, "[]", "Content-Encoding", "gzip")
	n.Want(http.StatusNotImplemented, "POST", bulkInsertPath, "[]", "Content-Encoding", "br").WantError(t, "NotSupportedException", "encoding br")
	// Operation ID 7 was never reserved.
	n.Want(http.StatusConflict, "POST", bulkInsertPath+"?id=7", "[]")
	if diff := cmp.Diff([]string{"a"}, allDocumentIDs(n)); diff != "" {
		t.Error(diff)
	}
}

// Attachments, counters and time series can be sent in the same stream. Attachment contents follow
// their command as raw bytes; here they consist of JSON punctuation, which must not be parsed. The
// commas between commands are optional, because clients omit some of them.
func TestBulkInsert_StoresDocumentExtensions(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	long := strings.Repeat(`]},{"`, 100_000)
	n.Want(http.StatusNoContent, "POST", bulkInsertPath, "["+putCommandJSON("a")+","+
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
	resp := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "")
	resp.WantField(t, "likes", "Results", 0, "@metadata", "@counters", 0)
	resp.WantField(t, "HR", "Results", 0, "@metadata", "@timeseries", 0)
	series := n.Want(http.StatusOK, "GET", "/databases/db1/timeseries?docId=a&name=HR", "")
	series.WantField(t, "tag", "Entries", 0, "Tag")
	series.WantField(t, 5.0, "Entries", 1, "Values", 0)
	n.CheckStorage()
	n.Want(http.StatusBadRequest, "POST", bulkInsertPath, `[{"Id":"a","Type":"AttachmentPUT","Name":"x","ContentLength":9}abc]`).
		WantError(t, "BadRequestException",
			`command 1 of the stream ("a", byte 1): the stream ends in the content after the command, of which 5 bytes are missing`)
	for _, invalid := range []string{
		`{"Id":"a","Type":"AttachmentPUT","Name":"x","ContentLength":-1}`,
		`{"Id":"a","Type":"TimeSeriesBulkInsert","TimeSeries":{"Name":"HR","Appends":[[0,2,1]]}}`, `{"Id":"a","Type":"Counters"}`,
	} {
		n.Want(http.StatusBadRequest, "POST", bulkInsertPath, "["+invalid+"]").WantError(t, "BadRequestException", "command 1 of the stream")
	}
}
