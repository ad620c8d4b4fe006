package docapi_test

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/documents/receipt"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

const (
	writeIDHeader      = "Rookery-Write-Id"
	incrementBatch     = `{"Commands":[{"Type":"PATCH","Id":"a","Patch":{"Script":"this.N++"},"ReturnDocument":true}]}`
	incrementedDocPath = apitest.DocsPath + "?id=a"
)

// A retry with the same write ID gets the stored response and changes nothing. The write ID "w/1"
// is write 1 of the client w. Only a client's last write has a receipt, so write 1 is rejected
// after write 2. A read that sends a write's header Rookery-Position as Rookery-After is served
// once the node has that write.
func TestWriteID_AppliesAWriteOnce(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", incrementedDocPath, `{"N":0}`)
	first := n.Want(http.StatusCreated, "POST", apitest.BulkDocsPath, incrementBatch, writeIDHeader, "w/1")
	if retried := n.Want(http.StatusCreated, "POST", apitest.BulkDocsPath, incrementBatch, writeIDHeader, "w/1"); retried.Body != first.Body {
		t.Errorf("the retry got %s, want %s", retried.Body, first.Body)
	}
	n.Want(http.StatusCreated, "POST", apitest.BulkDocsPath, incrementBatch, writeIDHeader, "w/2")
	n.Want(http.StatusBadRequest, "POST", apitest.BulkDocsPath, incrementBatch, writeIDHeader, "w/1").WantError(t, "BadRequestException", "older than write 2")
	n.Want(http.StatusOK, "GET", incrementedDocPath, "", "Rookery-After", first.Header.Get("Rookery-Position")).WantField(t, 2.0, "Results", 0, "N")
	n.CheckStorage()

	db, err := n.Server.Database(t.Context(), "db1")
	if err != nil {
		t.Fatal(err)
	}
	// CleanReceipts removes 0 receipts within receipt.Retention, and 1 (client w's) after it.
	for wantRemoved, clockOffset := range []time.Duration{receipt.Retention / 2, 2 * receipt.Retention} {
		n.ClockOffset.Store(int64(clockOffset))
		if removed, err := db.CleanReceipts(t.Context()); removed != wantRemoved || err != nil {
			t.Errorf("after %v, %d receipts were removed, want %d; %v", clockOffset, removed, wantRemoved, err)
		}
	}
	n.CheckStorage()
}

func TestWriteID_RetriesPatchOfMissingDocument(t *testing.T) {
	t.Parallel()
	apitest.Start(t).Want(http.StatusCreated, "POST", apitest.BulkDocsPath, incrementBatch,
		writeIDHeader, "w/1", "Rookery-Tried-Nodes", "a, b").WantField(t, "DocumentDoesNotExist", "Results", 0, "PatchStatus")
}

// Besides malformed headers and routes without write IDs, this test covers two retries that cannot
// be served. A put that generates its document ID is refused with 425 if another node (b) may have
// run it, because a second run would create a second document. A retry is refused with 413 if the
// first response was too large to store.
func TestWriteID_RejectsInvalidAndUnsupportedUses(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for _, id := range []string{"", "w", "w/x", "/1", strings.Repeat("w", receipt.WriterBytesMax+1) + "/1"} {
		n.Want(http.StatusBadRequest, "POST", apitest.BulkDocsPath, incrementBatch, writeIDHeader, id).WantError(t, "BadRequestException", "a slash and a number")
	}
	n.Want(http.StatusBadRequest, "GET", incrementedDocPath, "", "Rookery-After", "soon").WantError(t, "BadRequestException", "Rookery-Position")
	n.Want(http.StatusNotImplemented, "PUT", incrementedDocPath, `{}`, writeIDHeader, "w/1").WantError(t, "NotSupportedException", "bulk_docs")
	n.Want(http.StatusNotImplemented, "POST", apitest.BulkDocsPath, `{"Commands":[],"TransactionMode":"ClusterWide"}`,
		writeIDHeader, "w/1").WantError(t, "NotSupportedException", "raft-request-id")
	for _, id := range []string{"", "users/", "users|"} {
		put := `{"Commands":[{"Type":"PUT","Id":"` + id + `","Document":{}}]}`
		n.Want(http.StatusTooEarly, "POST", apitest.BulkDocsPath, put, writeIDHeader, "w/1", "Rookery-Tried-Nodes",
			"a, b").WantError(t, "ReplicaBehindException", "node B, and it generates a document ID")
	}
	n.Want(http.StatusOK, "GET", "/databases/db1/stats", "").WantField(t, 0.0, "CountOfDocuments")

	n.Want(http.StatusCreated, "PUT", incrementedDocPath, `{"N":0,"Text":"`+strings.Repeat("x", receipt.ResponseBytesMax)+`"}`)
	n.Want(http.StatusCreated, "POST", apitest.BulkDocsPath, incrementBatch, writeIDHeader, "w/1").WantField(t, 1.0, "Results", 0, "ModifiedDocument", "N")
	n.Want(http.StatusRequestEntityTooLarge, "POST", apitest.BulkDocsPath, incrementBatch, writeIDHeader, "w/1").WantError(t, "BadRequestException", "was applied earlier")
}

// The test simulates a node that resumes after a pause, and reads a request whose client has long
// since failed over.
func TestWriteID_AnAbandonedWriteIsRolledBack(t *testing.T) {
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("closed connections are detected only on Linux")
	}
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", incrementedDocPath, `{"N":0}`)
	req := httptest.NewRequestWithContext(withClosedConn(t), "POST", n.URL+apitest.BulkDocsPath, strings.NewReader(incrementBatch))
	req.Header.Set(writeIDHeader, "w/1")
	w := httptest.NewRecorder()
	if n.Handler.ServeHTTP(w, req); w.Code != http.StatusServiceUnavailable {
		t.Errorf("got %d %s, want 503", w.Code, w.Body)
	}
	n.Want(http.StatusOK, "GET", incrementedDocPath, "").WantField(t, 0.0, "Results", 0, "N")
}

// withClosedConn returns a request context whose connection the peer has closed.
func withClosedConn(t *testing.T) context.Context {
	t.Helper()
	peer := httptest.NewServer(nil)
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", peer.Listener.Addr().String())
	if peer.Close(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	_, _ = conn.Read(make([]byte, 1)) // blocks until the peer's close arrives
	return web.WithConn(t.Context(), conn)
}
