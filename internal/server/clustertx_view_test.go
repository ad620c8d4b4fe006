package server_test

import (
	"encoding/json"
	"maps"
	"runtime"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/clustertx"
	"github.com/rookerydb/rookery/internal/storage"
)

// writeFunc adapts a function to database.Command. S is the type of the store, which is inferred so
// that this package need not import it.
type writeFunc[S any] func(tx *storage.WriteTx) error

func (f writeFunc[S]) Run(tx *storage.WriteTx, _ S) error { return f(tx) }
func (writeFunc[S]) SizeBytes() int                       { return 0 }

func (writeFunc[S]) Traits() database.Traits { return database.Ordinary }

func newWriteCommand[S any](_ S, f func(tx *storage.WriteTx) error) writeFunc[S] { return f }

// commitXY commits a cluster-wide transaction that writes body to x and y, or deletes them if body
// is nil, and returns its Raft index. It does not apply the transaction to the database.
func commitXY(t *testing.T, s *server.Server, body json.RawMessage) uint64 {
	t.Helper()
	result, err := s.ProposeValues(t.Context(), "", values.Transaction{Name: "db", Documents: []values.DocumentWrite{
		{ID: "x", Document: body, AnyGuard: true}, {ID: "y", Document: body, AnyGuard: true},
	}})
	if err != nil {
		t.Error(err)
	}
	return result.Index
}

// replicateX writes only x, as replication does when it delivers part of the cluster-wide
// transaction with the given Raft index.
func replicateX(s *server.Server, db *database.DB, tx *storage.WriteTx, index uint64, body json.RawMessage) error {
	d, _ := s.Cluster().State().Database("db")
	clusterTx := docstore.ClusterTx{Index: int64(index), ID: d.Topology.ClusterTransactionID, At: d.Topology.Stamp.At}
	if body == nil {
		return db.Store().ApplyClusterWrite(tx, &docstore.ClusterWrite{Tx: clusterTx, ID: "x"})
	}
	data, err := jsondoc.Parse(body)
	if err == nil {
		err = db.Store().ApplyClusterWrite(tx, &docstore.ClusterWrite{Tx: clusterTx, ID: "x", Data: data})
	}
	return err
}

// withReplicationAhead runs request while the database has only part of a cluster-wide transaction.
// It blocks the database's write queue, by staying inside a write of its own, until the request has
// read the atomic guards of its documents and is waiting to apply an earlier transaction. It then
// commits another transaction that writes body to x and y, and writes only x to the database, as
// replication might.
func withReplicationAhead(t *testing.T, body json.RawMessage, request func(s *server.Server)) {
	t.Helper()
	s := mustOpen(t, testOptions(memfs.New(memfs.WithoutCrashTracking())))
	db := mustCreate(t, s, "db")
	if _, err := s.ClusterTx().DatabaseAt(t.Context(), "db", commitXY(t, s, json.RawMessage(`{"v":1}`))); err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	defer running.Wait()
	err := db.Do(t.Context(), newWriteCommand(db.Store(), func(tx *storage.WriteTx) error {
		commitXY(t, s, json.RawMessage(`{"v":2}`))
		running.Go(func() { request(s) })
		// wait until the request is queued to apply the transaction above
		for db.WritesQueued() == 0 && !t.Failed() {
			runtime.Gosched()
		}
		return replicateX(s, db, tx, commitXY(t, s, body), body)
	}))
	if err != nil {
		t.Error(err)
	}
}

// wantSnapshotDocuments checks the contents of the documents x and y in a cluster-wide snapshot. An
// empty string means that the document must not exist.
func wantSnapshotDocuments(t *testing.T, s *server.Server, x, y string) {
	t.Helper()
	got, ids := map[string]string{"x": "", "y": ""}, []string{"x", "y"}
	err := s.ClusterTx().View(t.Context(), "db", ids, new(database.SnapshotHold), func(v clustertx.Snapshot) error {
		for _, id := range ids {
			if doc, ok, err := v.DB.Store().Get(v.Tx, id); err != nil {
				return err
			} else if ok {
				got[id] = string(doc.Data.Text())
			}
		}
		return nil
	})
	if want := map[string]string{"x": x, "y": y}; err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}

func TestView_ShowsWholeTransactionsWhenReplicationIsAhead(t *testing.T) {
	t.Parallel()
	for _, body := range []json.RawMessage{json.RawMessage(`{"v":3}`), nil} {
		withReplicationAhead(t, body, func(s *server.Server) { wantSnapshotDocuments(t, s, string(body), string(body)) })
	}
}

// After a cluster recovery, a database may contain documents of transactions that the Raft log has
// lost. Here the lost transaction has the index 1000, which is beyond the end of the log.
func TestView_DoesNotWaitForALostTransaction(t *testing.T) {
	t.Parallel()
	s := mustOpen(t, testOptions(memfs.New(memfs.WithoutCrashTracking())))
	db := mustCreate(t, s, "db")
	lost := newWriteCommand(db.Store(), func(tx *storage.WriteTx) error { return replicateX(s, db, tx, 1000, json.RawMessage(`{"v":1}`)) })
	if err := db.Do(t.Context(), lost); err != nil {
		t.Fatal(err)
	}
	wantSnapshotDocuments(t, s, `{"v":1}`, "")
}

// Replication delivers the deletion of x before this node has applied the cluster-wide transaction
// that deletes it. A request that expects x not to exist must succeed.
func TestTransact_CreatesADocumentWhoseDeletionIsAheadOfTheLog(t *testing.T) {
	t.Parallel()
	withReplicationAhead(t, nil, func(s *server.Server) {
		cmd := values.Transaction{Name: "db", Documents: []values.DocumentWrite{{ID: "x", Document: json.RawMessage(`{}`)}}}
		if _, _, err := s.ClusterTx().Transact(t.Context(), "", cmd, []string{""}); err != nil {
			t.Error(err)
		}
	})
}
