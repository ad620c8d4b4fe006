package clusterapi_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/operation"
)

// startOperation starts an operation of database, or of the server if database is empty, and
// returns its ID.
func startOperation(n *apitest.Node, database string, work operation.Work) string {
	n.T.Helper()
	id, err := n.Server.Operations().Start(operation.Spec{Database: database, Kind: "Test", Description: "of a test"}, work)
	if err != nil {
		n.T.Fatal(err)
	}
	return fmt.Sprint(int64(id))
}

func TestCompact_ShrinksDatabaseAndKeepsDocuments(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for i := range 50 {
		n.Want(http.StatusCreated, "PUT", fmt.Sprint(apitest.DocsPath, "?id=users/", i), `{"pad":"`+strings.Repeat("x", 5000)+`"}`)
	}
	before := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=users/7", "")
	resp := n.Want(http.StatusAccepted, "POST", "/admin/compact", `{"DatabaseName":"DB1","Documents":true,"Indexes":[],"SkipOptimizeIndexes":false}`)
	resp.WantField(t, "A", "OperationNodeTag")
	finalState := n.AwaitOperation("/operations", resp.Get(t, "OperationId"))
	finalState.WantField(t, "Completed", "Status")
	sizeAfter, _ := finalState.Get(t, "Result", "BytesAfter").(float64)
	if sizeBefore, _ := finalState.Get(t, "Result", "BytesBefore").(float64); sizeAfter <= 0 || sizeAfter >= sizeBefore {
		t.Errorf("size went from %v to %v, want a smaller positive size: %s", sizeBefore, sizeAfter, finalState.Body)
	}
	finalState.WantField(t, "putting the copy in place", "Progress", "Message")
	if after := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=users/7", ""); after.Body != before.Body ||
		after.Header.Get("ETag") != before.Header.Get("ETag") {
		t.Errorf("compaction changed the document or its ETag: before %s, after %s", before.Body, after.Body)
	}
	n.CheckStorage()
	n.Want(http.StatusOK, "GET", "/admin/operations", "").WantField(t, "DatabaseCompact", "Results", 0, "Kind")
	for _, bad := range []string{
		`{}`, `{"DatabaseName":"db1"}`, `{"DatabaseName":"db1","Documents":false,"Indexes":[]}`,
		`{"DatabaseName":7,"Documents":true}`, `{"DatabaseName":"db1","Documents":true,"Indexes":"all"}`,
	} {
		n.Want(http.StatusBadRequest, "POST", "/admin/compact", bad).WantError(t, "BadRequestException", "")
	}
	n.Want(http.StatusServiceUnavailable, "POST", "/admin/compact", `{"DatabaseName":"nope","Documents":true}`).WantError(t, "DatabaseDoesNotExistException", "nope")
}

func TestCompact_RebuildsIndexesSideBySide(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/1", `{"pad":"x"}`)
	n.Want(http.StatusCreated, "PUT", "/databases/db1/admin/indexes", `{"Indexes":[{"Name":"ByPad","Maps":["from d in docs select new { d.pad }"]}]}`)
	// Stop indexing, so that the replacement index is not swapped in yet.
	n.Want(http.StatusNoContent, "POST", "/databases/db1/admin/indexes/stop", "")
	resp := n.Want(http.StatusAccepted, "POST", "/admin/compact", `{"DatabaseName":"db1","Documents":false,"Indexes":["bypad"]}`)
	n.AwaitOperation("/operations", resp.Get(t, "OperationId")).WantField(t, "Completed", "Status")
	n.Want(http.StatusOK, "GET", "/databases/db1/indexes?namesOnly=true", "").WantField(t, "ReplacementOf/ByPad", "Results", 1)
	n.Want(http.StatusBadRequest, "POST", "/admin/compact", `{"DatabaseName":"db1","Documents":true,"Indexes":["ByTotal"]}`).
		WantError(t, "IndexDoesNotExistException", "ByTotal")
}

// Requests to a database that is being compacted are rejected with a Retry-After header. Other
// databases are not affected.
func TestCompact_ConcurrentRequestsGetRetryAfter(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{}`)
	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=db2", `{}`)
	release, outcome := startBlockedCompaction(n, "db1")
	resp := n.Want(http.StatusServiceUnavailable, "GET", apitest.DocsPath+"?id=a", "")
	resp.WantError(t, "DatabaseLoadFailureException", "compacted")
	if got := resp.Header.Get("Retry-After"); got != "5" {
		t.Errorf("Retry-After = %q, want 5", got)
	}
	n.Want(http.StatusCreated, "PUT", "/databases/db2/docs?id=a", `{}`)
	close(release)
	if err := <-outcome; err != nil {
		t.Error(err)
	}
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "")
}

// startBlockedCompaction starts a compaction that blocks until release is closed. Its result is
// then sent on outcome.
func startBlockedCompaction(n *apitest.Node, name string) (release chan struct{}, outcome chan error) {
	release, outcome = make(chan struct{}), make(chan error, 1)
	started := make(chan struct{})
	var once sync.Once
	go func() {
		_, err := n.Server.Compact(context.Background(), name, func(database.CompactionProgress) {
			once.Do(func() { close(started); <-release })
		})
		outcome <- err
	}()
	<-started
	return release, outcome
}

// A failed operation has the exception result that clients expect. A canceled one has the status
// "Canceled", which RavenDB's clients of version 4 need spelled "Cancelled". An ID that is only
// reserved counts as in progress, and an ID that was never issued, here 1, is not found. The routes
// for the server's operations do not find an operation of a database.
func TestOperations_ReportFinalStatesInClientFormat(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const path = "/databases/db1/operations"
	failedID := startOperation(n, "db1", func(context.Context, func(any)) (any, error) { return nil, errors.New("why") })
	wantFinalStatus(n, path, failedID, "Faulted")
	resp := n.Want(http.StatusOK, "GET", path+"/state?id="+failedID, "")
	resp.WantField(t, 500.0, "Result", "StatusCode")
	resp.WantField(t, "Raven.Client.Exceptions.RavenException: why", "Result", "Error")
	resp.WantField(t, "Raven.Client.Documents.Operations.OperationExceptionResult, Raven.Client", "Result", "$type")

	blockedID := startOperation(n, "db1", func(ctx context.Context, report func(any)) (any, error) {
		report(map[string]int{"Processed": 3, "Total": 10})
		<-ctx.Done()
		return nil, ctx.Err()
	})
	n.Want(http.StatusNotFound, "GET", "/operations/state?id="+blockedID, "")
	n.Want(http.StatusNotFound, "POST", "/admin/operations/kill?id="+blockedID, "")
	n.Want(http.StatusNoContent, "POST", path+"/kill?id="+blockedID, "")
	wantFinalStatus(n, path, blockedID, "Canceled")
	n.Want(http.StatusOK, "GET", path+"/state?id="+blockedID, "", "Raven-Client-Version", "4.2.103").WantField(t, "Cancelled", "Status")
	n.Want(http.StatusOK, "GET", path+"/state?id="+blockedID, "", "Raven-Client-Version", "5.4.3").WantField(t, 3.0, "Progress", "Processed")

	next := n.Want(http.StatusOK, "GET", path+"/next-operation-id", "")
	next.WantField(t, "A", "NodeTag")
	reservedID := fmt.Sprintf("%.0f", next.Get(t, "Id"))
	n.Want(http.StatusOK, "GET", path+"/state?id="+reservedID, "").WantField(t, "InProgress", "Status")
	n.Want(http.StatusOK, "GET", path, "").WantField(t, "of a test", "Results", 1, "Description")
	n.Want(http.StatusOK, "GET", "/admin/operations/next-operation-id", "").WantField(t, "A", "NodeTag")
	for _, bad := range []string{"", "x", "1.5"} {
		n.Want(http.StatusBadRequest, "GET", path+"/state?id="+bad, "")
	}
	n.Want(http.StatusNotFound, "GET", path+"/state?id=1", "")
}

// wantFinalStatus polls an operation until it has ended, and checks that its status is want.
func wantFinalStatus(n *apitest.Node, path, id, want string) {
	n.T.Helper()
	for {
		resp := n.Want(http.StatusOK, "GET", path+"/state?id="+id, "")
		if got := resp.Get(n.T, "Status"); got != "InProgress" {
			if got != want {
				n.T.Errorf("operation %s ended with status %v, want %s: %s", id, got, want, resp.Body)
			}
			return
		}
	}
}
