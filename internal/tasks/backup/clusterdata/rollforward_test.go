package clusterdata_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
	"github.com/rookerydb/rookery/internal/tasks/backup/clusterdata"
)

// recordChanges makes the following captures list changes. The nth change is recorded as applied
// after commit n, at Unix time n.
func (f *fixture) recordChanges() {
	var tx storage.TxID
	f.Changes = f.Cluster.RecordValueChanges(findRecord(f.t, f.Cluster, "shop").ID, func() values.CommitPoint {
		tx++
		return values.CommitPoint{Tx: tx, Time: time.Unix(int64(tx), 0).UTC()}
	})
	f.t.Cleanup(f.Changes.Close)
}

// signUp commits a transaction that writes the documents users/n and orders/n and the value
// emails/n. It returns the transaction's Raft log index.
func (f *fixture) signUp(n int) uint64 {
	f.t.Helper()
	body := json.RawMessage(`{}`)
	return backuptest.Propose(f.t, f.Cluster, values.Transaction{
		Name:      "shop",
		Exchanges: []values.ExchangeWrite{{Key: fmt.Sprint("emails/", n), Value: json.RawMessage(`{"Object":1}`)}},
		Documents: []values.DocumentWrite{{ID: fmt.Sprint("users/", n), Document: body}, {ID: fmt.Sprint("orders/", n), Document: body}},
	}).Index
}

// openWithReplicatedUser returns a database that contains only the document users/n of the
// transaction with the given Raft log index, as if replication had delivered it.
func (f *fixture) openWithReplicatedUser(n int, index uint64) *database.DB {
	f.t.Helper()
	db := openCopy(f.t)
	data, err := jsondoc.Parse([]byte(`{}`))
	must(f.t, err)
	vector := fmt.Sprintf("RAFT:%d-%s", index, findRecord(f.t, f.Cluster, "shop").Topology.ClusterTransactionID)
	item := bundle.Item{ID: fmt.Sprint("users/", n), ChangeVector: vector, Flags: docstore.FromClusterTransaction, Data: data}
	must(f.t, db.Do(f.t.Context(), &database.ReplicationBatch{Source: "B", Items: []bundle.Item{item}}))
	return db
}

// restoreAndRollForward restores the first capture, and rolls it forward with the other captures.
// It returns the keys of all values and atomic guards, separated by spaces. The key of a guard is
// "rvn-atomic/" followed by the document ID.
func (f *fixture) restoreAndRollForward(options clusterdata.ApplyOptions) (keys string, notes []string) {
	f.t.Helper()
	data, err := readCaptures(f.captures[0])
	must(f.t, err)
	for _, file := range f.captures[1:] {
		must(f.t, data.AddLaterCapture(bytes.NewReader(file)))
	}
	c := backuptest.Cluster(f.t)
	backuptest.Propose(f.t, c, state.CreateDatabase{Name: "copy"})
	options.Cluster = clusterdata.ForDatabase(c, "copy")
	notes, err = data.Apply(f.t.Context(), options)
	must(f.t, err)
	must(f.t, c.ViewValues("copy", func(v *values.View) error {
		for value, err := range v.List("") {
			must(f.t, err)
			keys += " " + value.Key
		}
		return nil
	}))
	return strings.TrimSpace(keys), notes
}

// See recordChanges for the commit and time of each change.
func TestApply_RollsForwardToThePoint(t *testing.T) {
	f := newFixture(t)
	f.recordChanges()
	f.capture()
	index := f.signUp(1)                                                                 // change 1
	f.propose(values.DeleteCompareExchange{Name: "shop", Key: "emails/1", Index: index}) // change 2
	f.capture()
	const guards = "rvn-atomic/orders/1 rvn-atomic/users/1"
	check := func(point clusterdata.Point, want string, wantDocuments int) {
		t.Helper()
		db := openCopy(t)
		got, _ := f.restoreAndRollForward(clusterdata.ApplyOptions{DB: db, Point: point})
		if documents := backuptest.Digest(t, db); got != want || len(documents) != wantDocuments {
			t.Errorf("%+v: got %q and %v, want %q and %d documents", point, got, documents, want, wantDocuments)
		}
	}
	// These points select no change, change 1 by commit, change 1 by time, and both changes.
	check(clusterdata.Point{BeforeTx: 1}, "", 0)
	check(clusterdata.Point{BeforeTx: 2}, "emails/1 "+guards, 2)
	check(clusterdata.Point{BeforeTx: 9, Time: time.Unix(1, 0)}, "emails/1 "+guards, 2)
	check(clusterdata.Point{BeforeTx: 9}, guards, 2)
}

func TestApply_CompletesTransactionThatReplicationDeliveredEarly(t *testing.T) {
	f := newFixture(t)
	f.recordChanges()
	f.capture()
	db := f.openWithReplicatedUser(1, f.signUp(1))
	f.signUp(2)
	f.capture()
	got, notes := f.restoreAndRollForward(clusterdata.ApplyOptions{DB: db})
	if want := "emails/1 rvn-atomic/orders/1 rvn-atomic/users/1"; got != want || len(notes) > 0 {
		t.Errorf("restored keys = %q, notes = %q; want %q and no notes", got, notes, want)
	}
	if documents := backuptest.Digest(t, db); len(documents) != 2 {
		t.Errorf("got %v, want users/1 and orders/1", documents)
	}
}

// A crash loses the recorded changes, so the next capture contains only the resulting values. The
// test simulates a restart by dropping the mark, and by starting to record only after the
// transactions.
func TestApply_BridgesAndReportsUnlistedChanges(t *testing.T) {
	f := newFixture(t)
	f.capture()
	db := f.openWithReplicatedUser(1, f.signUp(1))
	f.signUp(2)
	f.mark = nil
	f.recordChanges()
	f.capture()
	got, notes := f.restoreAndRollForward(clusterdata.ApplyOptions{DB: db})
	if want := "emails/1 rvn-atomic/users/1"; got != want || !strings.Contains(fmt.Sprint(notes), "may be missing") {
		t.Errorf("got %q with notes %q, want %q and a warning", got, notes, want)
	}
}

// The capture is at Raft log index 20, and the document was written by the transaction at index 10.
// The capture is therefore not behind the document, and there is nothing to warn about.
func TestApply_DerivesGuardsThatAnOlderBackupLacks(t *testing.T) {
	f := newFixture(t)
	f.captures = [][]byte{clusterdata.CaptureWithoutGuards(findRecord(t, f.Cluster, "shop").Topology.ClusterTransactionID, 20)}
	if got, notes := f.restoreAndRollForward(clusterdata.ApplyOptions{DB: f.openWithReplicatedUser(1, 10)}); got != "rvn-atomic/users/1" || len(notes) > 0 {
		t.Errorf("restored keys = %q, notes = %q; want the guard of users/1 and no notes", got, notes)
	}
}
