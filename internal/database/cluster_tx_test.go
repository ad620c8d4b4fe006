package database_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// clusterTxID is the ID of cluster-wide transactions in change vectors. Any 22 characters of base64
// will do.
const clusterTxID = "decisionsdecisionsdeci"

// newClusterTx returns the transaction with the given Raft log index. Each write is "id=document",
// or "id=" for a delete.
func newClusterTx(t testing.TB, index int64, writes ...string) *database.ApplyClusterTx {
	t.Helper()
	c := &database.ApplyClusterTx{Tx: docstore.ClusterTx{Index: index, ID: clusterTxID, At: time.Unix(1_800_000_000, 0).UTC()}}
	for _, text := range writes {
		id, document, _ := strings.Cut(text, "=")
		w := database.ClusterTxWrite{ID: id}
		if document != "" {
			var err error
			w.Data, err = jsondoc.Parse([]byte(document))
			must(t, err)
		}
		c.Writes = append(c.Writes, w)
	}
	return c
}

// describeDocuments returns a line for each document, in ID order: ID [flags] [change vector] body.
// In change vectors, it abbreviates clusterTxID as "c" and databaseID as "db". It also runs the
// store's consistency check.
func describeDocuments(t testing.TB, db *database.DB) string {
	t.Helper()
	var b strings.Builder
	must(t, db.View(func(tx *storage.ReadTx) error {
		for err := range db.Store().Check(tx) {
			t.Errorf("check: %v", err)
		}
		for d, err := range db.Store().ByPrefix(tx, docstore.PrefixQuery{}) {
			if err != nil {
				return err
			}
			vector := strings.NewReplacer(clusterTxID, "c", databaseID, "db").Replace(d.ChangeVector)
			fmt.Fprintf(&b, "%s [%s] [%s] %s\n", d.ID, d.Flags, vector, d.Data.Text())
		}
		return nil
	}))
	return b.String()
}

// In the expected change vectors, RAFT:7 is the log index of the transaction. Each document after
// the first also has a TRXN entry, which is that index times 65,536 plus the document's position:
// 458753 for the second document of transaction 7.
func TestApplyClusterTx_IsIdempotentAndDeterministic(t *testing.T) {
	t.Parallel()
	db, err := database.Open(smallOptions(memfs.New()))
	must(t, err)
	defer func() { must(t, db.Close()) }()
	mustDo := func(cmd database.Command) {
		t.Helper()
		must(t, db.Do(context.Background(), cmd))
	}
	wantDocuments := func(want string) {
		t.Helper()
		if got := describeDocuments(t, db); got != want {
			t.Errorf("got\n%swant\n%s", got, want)
		}
	}
	// An ordinary put would append a generated number to the ID "b/". A cluster-wide transaction
	// does not.
	mustDo(newClusterTx(t, 7, `a={"n":1}`, `b/={"n":2}`))
	wantDocuments("a [FromClusterTransaction] [RAFT:7-c] {\"n\":1}\nb/ [FromClusterTransaction] [RAFT:7-c, TRXN:458753-c] {\"n\":2}\n")
	mustDo(newClusterTx(t, 7, `a={"n":3}`))
	mustDo(newClusterTx(t, 6, `a={"n":4}`))
	wantDocuments("a [FromClusterTransaction] [RAFT:7-c] {\"n\":1}\nb/ [FromClusterTransaction] [RAFT:7-c, TRXN:458753-c] {\"n\":2}\n")

	// An ordinary write keeps the RAFT entry of the change vector, which orders it after the
	// transaction.
	data, err := jsondoc.Parse([]byte(`{"n":5,"@metadata":{"@collection":"Users"}}`))
	must(t, err)
	mustDo(&database.Delete{ID: "a"})
	mustDo(&database.Put{In: docstore.Put{ID: "a", Data: data}})
	wantDocuments("a [] [A:4-db, RAFT:7-c] {\"n\":5,\"@metadata\":{\"@collection\":\"Users\"}}\nb/ [FromClusterTransaction] [RAFT:7-c, TRXN:458753-c] {\"n\":2}\n")

	// A transaction replaces that document, although it is in another collection.
	mustDo(&database.Batch{Commands: []database.Command{newClusterTx(t, 8, `a={"n":6}`), newClusterTx(t, 9, `b/=`, `c=`)}})
	wantDocuments("a [FromClusterTransaction] [A:4-db, RAFT:8-c] {\"n\":6}\n")
	if last, err := db.LastClusterTx(clusterTxID); last != 9 || err != nil {
		t.Errorf("LastClusterTx() = %d, %v, want 9", last, err)
	}

	// The last applied Raft index is kept for each ClusterTx.ID. A transaction with another ID, as
	// from another cluster, is therefore applied although its index is below 9.
	other := newClusterTx(t, 2, `a={"n":7}`)
	other.Tx.ID = databaseID
	mustDo(other)
	wantDocuments("a [FromClusterTransaction] [A:4-db, RAFT:2-db, RAFT:8-c] {\"n\":7}\n")
}

func TestApplyClusterTx_SerialWriteKeepsNewerArchivedFlag(t *testing.T) {
	t.Parallel()
	db, err := database.Open(smallOptions(memfs.New()))
	must(t, err)
	defer func() { must(t, db.Close()) }()
	empty, err := jsondoc.Parse([]byte("{}"))
	must(t, err)
	var index int64
	f := func(stored version.ArchiveChange, proposedFlags, base string, isSerial, want bool) {
		t.Helper()
		must(t, db.Do(t.Context(), &database.Put{In: docstore.Put{ID: "a", Data: empty, Source: version.Metadata, Archive: stored}}))
		index++
		cmd := newClusterTx(t, index, `a={"@metadata":{"@flags":"`+proposedFlags+`"}}`)
		cmd.Writes[0].Base = &base
		cmd.Writes[0].Serial = isSerial
		must(t, db.Do(t.Context(), cmd))
		if got := describeDocuments(t, db); strings.Contains(got, "Archived") != want || strings.Contains(got, "@archived") != want {
			t.Errorf("got %s, want archived = %t", got, want)
		}
	}
	f(version.ClearArchived, "Archived", "A:99-"+databaseID, true, true) // the replica is behind the proposer
	f(version.ClearArchived, "Archived", "", true, false)
	f(version.SetArchived, "", "", true, true)
	f(version.ClearArchived, "Archived", "", false, true)
}
