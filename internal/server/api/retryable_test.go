package api_test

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
	"github.com/rookerydb/rookery/internal/server/api"
)

const (
	writeID  = "Rookery-Write-Id"
	addOne   = `{"Commands":[{"Type":"PATCH","Id":"a","Patch":{"Script":"this.N++"},"ReturnDocument":true}]}`
	numbered = docs + "?id=a"
)

func TestWriteID_AppliesAWriteOnce(t *testing.T) {
	n := startNode(t)
	n.want(http.StatusCreated, "PUT", numbered, `{"N":0}`)
	first := n.want(http.StatusCreated, "POST", bulk, addOne, writeID, "w/1")
	if again := n.want(http.StatusCreated, "POST", bulk, addOne, writeID, "w/1"); again.body != first.body {
		t.Errorf("the retry got %s, want %s", again.body, first.body)
	}
	n.want(http.StatusCreated, "POST", bulk, addOne, writeID, "w/2")
	n.want(http.StatusBadRequest, "POST", bulk, addOne, writeID, "w/1").wantError(t, "BadRequestException", "older than write 2")
	n.want(http.StatusOK, "GET", numbered, "", "Rookery-After", first.header.Get("Rookery-Position")).wantMember(t, 2.0, "Results", 0, "N")
	n.check()

	db, err := n.server.Database(t.Context(), "db1")
	if err != nil {
		t.Fatal(err)
	}
	for want, ahead := range []time.Duration{receipt.Retention / 2, 2 * receipt.Retention} {
		n.ahead.Store(int64(ahead))
		if removed, err := db.CleanReceipts(t.Context()); removed != want || err != nil {
			t.Errorf("after %v, %d receipts were removed, want %d; %v", ahead, removed, want, err)
		}
	}
	n.check()
}

func TestWriteID_Refusals(t *testing.T) {
	n := startNode(t)
	for _, id := range []string{"", "w", "w/x", "/1", strings.Repeat("w", receipt.WriterBytesMax+1) + "/1"} {
		n.want(http.StatusBadRequest, "POST", bulk, addOne, writeID, id).wantError(t, "BadRequestException", "a slash and a number")
	}
	n.want(http.StatusBadRequest, "GET", numbered, "", "Rookery-After", "soon").wantError(t, "BadRequestException", "Rookery-Position")
	n.want(http.StatusNotImplemented, "PUT", numbered, `{}`, writeID, "w/1").wantError(t, "NotSupportedException", "bulk_docs")
	n.want(http.StatusNotImplemented, "POST", bulk, `{"Commands":[],"TransactionMode":"ClusterWide"}`, writeID, "w/1").wantError(t, "NotSupportedException", "raft-request-id")
	for _, id := range []string{"", "users/", "users|"} {
		put := `{"Commands":[{"Type":"PUT","Id":"` + id + `","Document":{}}]}`
		n.want(http.StatusTooEarly, "POST", bulk, put, writeID, "w/1", "Rookery-Tried-Nodes", "a, b").wantError(t, "ReplicaBehindException", "node B, and it generates a document ID")
	}
	n.want(http.StatusOK, "GET", "/databases/db1/stats", "").wantMember(t, 0.0, "CountOfDocuments")

	n.want(http.StatusCreated, "PUT", numbered, `{"N":0,"Text":"`+strings.Repeat("x", receipt.ResponseBytesMax)+`"}`)
	n.want(http.StatusCreated, "POST", bulk, addOne, writeID, "w/1").wantMember(t, 1.0, "Results", 0, "ModifiedDocument", "N")
	n.want(http.StatusRequestEntityTooLarge, "POST", bulk, addOne, writeID, "w/1").wantError(t, "BadRequestException", "was applied earlier")
}

// A node that was paused reads a request whose client has long gone to another node.
func TestWriteID_AnAbandonedWriteIsRolledBack(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux is asked whether a connection is closed")
	}
	n := startNode(t)
	n.want(http.StatusCreated, "PUT", numbered, `{"N":0}`)
	req := httptest.NewRequestWithContext(withClosedConn(t), "POST", n.url+bulk, strings.NewReader(addOne))
	req.Header.Set(writeID, "w/1")
	w := httptest.NewRecorder()
	if n.handler.ServeHTTP(w, req); w.Code != http.StatusServiceUnavailable {
		t.Errorf("got %d %s, want 503", w.Code, w.Body)
	}
	n.want(http.StatusOK, "GET", numbered, "").wantMember(t, 0.0, "Results", 0, "N")
}

// withClosedConn returns the context of a request whose connection the other side has closed.
func withClosedConn(t *testing.T) context.Context {
	t.Helper()
	other := httptest.NewServer(nil)
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", other.Listener.Addr().String())
	if other.Close(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	_, _ = conn.Read(make([]byte, 1)) // returns when the close has arrived
	return api.WithConn(t.Context(), conn)
}
