package server_test

import (
	"encoding/json"
	"errors"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/clustertx"
	"github.com/rookerydb/rookery/internal/storage"
)

// saveX writes document x in a cluster-wide transaction, as a client does after it has loaded x.
// seenVector is the change vector that the client loaded, or "" if it found no document. An empty
// body deletes the document.
func saveX(t *testing.T, s *server.Server, seenVector, body string) error {
	t.Helper()
	w := values.DocumentWrite{ID: "x"}
	if body != "" {
		w.Document = json.RawMessage(body)
	}
	_, _, err := s.ClusterTx().Transact(t.Context(), "", values.Transaction{Name: "db", Documents: []values.DocumentWrite{w}}, []string{seenVector})
	return err
}

// An atomic guard is a compare-exchange value that records which cluster-wide transaction last
// wrote a document. Older versions restored databases without their atomic guards. A restored
// database can therefore have a document without a guard, whose change vector names a cluster-wide
// transaction of the original database: here, the one at Raft index 9000 under originalID.
// Conflicts on such a document must still be detected.
func TestTransact_GuardsDocumentsOfAnotherDatabase(t *testing.T) {
	t.Parallel()
	const originalID = "OOOOOOOOOOOOOOOOOOOOOA"
	const seenVector = "RAFT:9000-" + originalID
	s := mustOpen(t, testOptions(memfs.New(memfs.WithoutCrashTracking())))
	db := mustCreate(t, s, "db")
	data, err := jsondoc.Parse([]byte(`{"v":1}`))
	if err == nil {
		err = db.Do(t.Context(), &database.ApplyClusterTx{
			Tx:     docstore.ClusterTx{Index: 9000, ID: originalID},
			Writes: []database.ClusterTxWrite{{ID: "x", Data: data}},
		})
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := saveX(t, s, "", `{"v":2}`); fault.Of(err) != fault.Conflict {
		t.Errorf("create over an existing document: got %v, want a conflict", err)
	}
	if err := saveX(t, s, seenVector, ""); err != nil {
		t.Errorf("delete with the loaded change vector: got %v, want success", err)
	}
	if err := saveX(t, s, seenVector, `{"v":3}`); fault.Of(err) != fault.Conflict {
		t.Errorf("save over a deleted version: got %v, want a conflict", err)
	}
}

// The database has a document from a cluster-wide transaction at Raft index 9000, far beyond the
// end of this cluster's log.
func TestTransact_RefusesWhenTheDatabaseIsAheadOfTheLog(t *testing.T) {
	t.Parallel()
	s := mustOpen(t, testOptions(memfs.New(memfs.WithoutCrashTracking())))
	db := mustCreate(t, s, "db")
	err := db.Do(t.Context(), newWriteCommand(db.Store(), func(tx *storage.WriteTx) error {
		return replicateX(s, db, tx, 9000, json.RawMessage(`{"v":1}`))
	}))
	if err != nil {
		t.Fatal(err)
	}
	if err := saveX(t, s, "", `{"v":2}`); !errors.As(err, new(*clustertx.LogBehindError)) {
		t.Errorf("got %v and documents %v, want a LogBehindError", err, documentBodies(t, db))
	}
}

// ApplyPending normally removes an applied transaction from the cluster's storage. A backup calls
// HoldTransactions to make the cluster retain the transactions; they are still applied. The first
// call of ApplyPending therefore keeps the transaction, and the second, after the hold is released,
// removes it.
func TestApplyPending_KeepsTransactionsWhileABackupHoldsThem(t *testing.T) {
	t.Parallel()
	s := mustOpen(t, testOptions(memfs.New(memfs.WithoutCrashTracking())))
	db := mustCreate(t, s, "db")
	release := s.Cluster().HoldTransactions(db.GroupID())
	if err := saveX(t, s, "", `{}`); err != nil {
		t.Fatal(err)
	}
	for _, want := range []int{1, 0} {
		s.ClusterTx().ApplyPending(t.Context())
		if got, err := s.Cluster().DatabasesWithTransactions(); err != nil || len(got) != want {
			t.Errorf("got %v, %v, want stored transactions of %d databases", got, err, want)
		}
		release()
	}
}

// A client retries a save that got no response, and the retry is refused because of an ordinary
// write. The first attempt, which had passed that check, reaches the log only afterwards.
func TestTransact_RefusalAlsoAbortsAnAttemptInFlight(t *testing.T) {
	t.Parallel()
	s := mustOpen(t, testOptions(memfs.New(memfs.WithoutCrashTracking())))
	db := mustCreate(t, s, "db")
	data, err := jsondoc.Parse([]byte(`{"v":1}`))
	if err != nil {
		t.Fatal(err)
	}
	var vectors []string
	for range 2 {
		put := &database.Put{In: docstore.Put{ID: "x", Data: data}}
		if err := db.Do(t.Context(), put); err != nil {
			t.Fatal(err)
		}
		vectors = append(vectors, put.Out.ChangeVector)
	}
	newSave := func() values.Transaction {
		return values.Transaction{Name: "db", Documents: []values.DocumentWrite{{ID: "x", Document: json.RawMessage(`{"v":2}`)}}}
	}

	_, _, err = s.ClusterTx().Transact(t.Context(), "request", newSave(), vectors[:1])
	wantError[*clustertx.StaleDocumentError](t, err, fault.Conflict)
	if _, err := s.ProposeValues(t.Context(), "request", newSave()); fault.Of(err) != fault.Conflict {
		t.Errorf("delayed first attempt: got %v, want a conflict", err)
	}
	// Another retry reaches a node on which the document is not stale.
	_, _, err = s.ClusterTx().Transact(t.Context(), "request", newSave(), vectors[1:])
	wantError[*clustertx.StaleDocumentError](t, err, fault.Conflict)
	wantSnapshotDocuments(t, s, `{"v":1}`, "")
}
