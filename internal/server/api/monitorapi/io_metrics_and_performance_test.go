package monitorapi_test

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
)

// ioRecorder returns the I/O recorder of db1's documents environment.
func ioRecorder(n *apitest.Node) *iometrics.Recorder {
	n.T.Helper()
	db, err := n.Server.Database(n.T.Context(), "db1")
	if err != nil {
		n.T.Fatal(err)
	}
	return db.Environments()[0].IO
}

// TestIOMetrics_MatchRecorder checks that a put appears as a journal write, both in the totals and
// in the events of the journal file. The put's journal record takes 4096 bytes, and SlowAfter is in
// milliseconds. The other events, at least 20 in all, come from creating the database. pageSize=1
// must return only the newest event.
func TestIOMetrics_MatchRecorder(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", "/databases/db1/docs?id=a", `{}`)
	resp := n.Want(http.StatusOK, "GET", "/databases/db1/debug/io-metrics", "")
	// The recorder may get more events after this, because the next journal is created in the
	// background.
	last, _ := resp.Get(t, "Environments", 0, "LastSequence").(float64)
	resp.WantField(t, "db1", "Database")
	resp.WantField(t, "A", "Node")
	resp.WantField(t, "documents", "Environments", 0, "Name")
	resp.WantField(t, "Documents", "Environments", 0, "Type")
	resp.WantField(t, "data/Databases/db1", "Environments", 0, "Path")
	resp.WantField(t, "JournalWrite", "Environments", 0, "Totals", 0, "Type")
	resp.WantField(t, 1.0, "Environments", 0, "Totals", 0, "Count")
	resp.WantField(t, 4096.0, "Environments", 0, "Totals", 0, "Size")
	resp.WantField(t, "JournalWrite", "Environments", 0, "History", 0, "Type")
	resp.WantField(t, 1000.0, "Environments", 0, "SlowAfter")
	listed := 0
	var journalEventType any
	files, _ := resp.Get(t, "Environments", 0, "Files").([]any)
	for i := range files {
		recent, _ := resp.Get(t, "Environments", 0, "Files", i, "Recent").([]any)
		listed += len(recent)
		if name, _ := resp.Get(t, "Environments", 0, "Files", i, "File").(string); strings.HasSuffix(name, ".journal") {
			journalEventType = recent[0].(map[string]any)["Type"]
		}
	}
	if listed < int(last) || last < 20 || journalEventType != "JournalWrite" {
		t.Errorf("%d of %v events are listed and the journal's event has type %v, want all of at least 20 events and JournalWrite: %s", listed, last, journalEventType, resp.Body)
	}
	newestOnly := n.Want(http.StatusOK, "GET", "/databases/db1/debug/io-metrics?pageSize=1", "")
	if got, _ := newestOnly.Get(t, "Environments", 0, "Files", 0, "Recent", 0, "Sequence").(float64); got < last || len(newestOnly.Body) > len(resp.Body)-1000 {
		t.Errorf("the newest event is %v, want at least %v and a shorter response: %s", got, last, newestOnly.Body)
	}
	n.Want(http.StatusBadRequest, "GET", "/databases/db1/debug/io-metrics?format=png", "").WantError(t, "BadRequestException", "json or file")
	n.Want(http.StatusBadRequest, "GET", "/databases/db1/debug/io-metrics?pageSize=x", "")
	n.Want(http.StatusServiceUnavailable, "GET", "/databases/none/debug/io-metrics", "")
}

// TestIOMetrics_ExportRoundTrips checks that an export contains exactly the recorder's events, with
// nanosecond precision.
func TestIOMetrics_ExportRoundTrips(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for range 2000 { // enough to exceed the response buffer, so the response is streamed
		ioRecorder(n).Begin(iometrics.Sync, "a file with a \"long\" name, to make the answer long", 12345).Done(errors.New("full"))
	}
	resp := n.Want(http.StatusOK, "GET", "/databases/db1/debug/io-metrics?format=file", "")
	if d := resp.Header.Get("Content-Disposition"); !strings.HasPrefix(d, `attachment; filename="io-metrics-20`) {
		t.Errorf("Content-Disposition = %s, want an attachment named io-metrics-<time>", d)
	}
	got, err := iometrics.ReadExport(strings.NewReader(resp.Body))
	if err != nil {
		t.Fatal(err)
	}
	events, lost := ioRecorder(n).Since(0, iometrics.EventsMax, nil)
	if n := len(got.Environments[0].Events); n >= 2000 && n <= len(events) {
		events = events[:n] // Ignore events after the export, such as the creation of the next journal.
	}
	want := []iometrics.Environment{{Name: "documents", Type: "Documents", Path: "data/Databases/db1", Lost: lost, Events: events}}
	if diff := cmp.Diff(want, got.Environments); diff != "" || got.Database != "db1" || got.Node != "A" {
		t.Errorf("export of database %s on node %s, want db1 on A; environments (-want +got): %s", got.Database, got.Node, diff)
	}
}

// TestPerfMetrics_CountTransactionsAndBatches checks that two puts, one after the other, count as
// two transactions and two batches (group commits). Each transaction writes a journal record of
// 4096 bytes.
func TestPerfMetrics_CountTransactionsAndBatches(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for range 2 {
		n.Want(http.StatusCreated, "PUT", "/databases/db1/docs?id=a", `{}`)
	}
	resp := n.Want(http.StatusOK, "GET", "/databases/db1/debug/perf-metrics", "")
	resp.WantField(t, 2.0, "Transactions", "Count")
	resp.WantField(t, 8192.0, "Transactions", "Size")
	resp.WantField(t, 2.0, "Batches", "Count")
	resp.WantField(t, 2.0, "Batches", "Commands")
	resp.WantField(t, 0.0, "Batches", "Refused")
	resp.WantField(t, 1.0, "Batches", "LargestBatch")
	resp.WantField(t, 1.0, "Batches", "Recent", 1, "Commands")
	resp.WantField(t, 0.0, "Queue", "Waiting")
}

// TestTransactionInfo_ListsOpenTransactions checks that an open read transaction is listed with the
// ID of its snapshot.
func TestTransactionInfo_ListsOpenTransactions(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusOK, "GET", "/databases/db1/debug/txinfo", "").WantField(t, "documents", "Environments", 0, "Name")
	db, err := n.Server.Database(t.Context(), "db1")
	if err != nil {
		t.Fatal(err)
	}
	err = db.View(func(tx *storage.ReadTx) error {
		n.Want(http.StatusCreated, "PUT", "/databases/db1/docs?id=a", `{}`)
		resp := n.Want(http.StatusOK, "GET", "/databases/db1/debug/txinfo", "")
		resp.WantField(t, "Read", "Environments", 0, "Transactions", 0, "Kind")
		resp.WantField(t, float64(tx.ID()), "Environments", 0, "Transactions", 0, "Id")
		// Background work of the new database may read the same snapshot.
		if count, _ := resp.Get(t, "Environments", 0, "Transactions", 0, "Count").(float64); count < 1 {
			t.Errorf("Count of the read transaction = %v, want at least 1", count)
		}
		if age, _ := resp.Get(t, "Environments", 0, "Transactions", 0, "Age").(float64); age <= 0 {
			t.Errorf("Age of the read transaction = %v, want more than 0", age)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestPerformanceHints_ReportSlowIO checks that there are no hints at first, and that a slow disk
// operation produces a hint and is counted in the statistics. An operation is slow if it takes a
// second or more, so the test advances the node's clock by two seconds while one is running.
func TestPerformanceHints_ReportSlowIO(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusOK, "GET", "/databases/db1/debug/performance-hints", "").WantField(t, 0.0, "TotalResults")
	n.Want(http.StatusOK, "GET", "/databases/db1/stats", "").WantField(t, 0.0, "Storage", "SlowIO")
	op := ioRecorder(n).Begin(iometrics.Sync, "data", 0)
	n.ClockOffset.Store(int64(2 * time.Second))
	op.Done(nil)
	resp := n.Want(http.StatusOK, "GET", "/databases/db1/debug/performance-hints", "")
	resp.WantField(t, 1.0, "TotalResults")
	resp.WantField(t, "SlowIO", "Results", 0, "Type")
	resp.WantField(t, "db1", "Results", 0, "Database")
	resp.WantField(t, "documents", "Results", 0, "Environment")
	resp.WantField(t, "Sync", "Results", 0, "Recent", 0, "Type")
	n.Want(http.StatusOK, "GET", "/databases/db1/stats", "").WantField(t, 1.0, "Storage", "SlowIO")
}
