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
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
	"github.com/rookerydb/rookery/internal/tasks/backup/clusterdata"
)

// recordChanges makes the following captures list changes. The nth change is applied after commit
// n.
func (s *shop) record() {
	var tx storage.TxID
	s.Changes = s.Cluster.RecordValues(recordOf(s.t, s.Cluster, "shop").ID, func() values.CommitPoint {
		tx++
		return values.CommitPoint{Tx: tx, Time: time.Unix(int64(tx), 0).UTC()}
	})
	s.t.Cleanup(s.Changes.Close)
}

// signUp commits a transaction that writes the documents users/n and orders/n and the value
// emails/n.
func (s *shop) signUp(n int) uint64 {
	s.t.Helper()
	body := json.RawMessage(`{}`)
	return backuptest.Propose(s.t, s.Cluster, values.Transaction{
		Name:      "shop",
		Exchanges: []values.ExchangeWrite{{Key: fmt.Sprint("emails/", n), Value: json.RawMessage(`{"Object":1}`)}},
		Documents: []values.DocumentWrite{{ID: fmt.Sprint("users/", n), Document: body}, {ID: fmt.Sprint("orders/", n), Document: body}},
	}).Index
}

// openWithReplicatedUser returns a database that has only the document users/n of the transaction
// at index, as if replication had delivered it.
func (s *shop) withUser(n int, index uint64) *database.DB {
	s.t.Helper()
	db := openCopy(s.t)
	data, err := jsondoc.Parse([]byte(`{}`))
	must(s.t, err)
	at := docstore.ClusterTx{Index: int64(index), ID: recordOf(s.t, s.Cluster, "shop").Topology.ClusterTransactionID}
	must(s.t, db.Do(s.t.Context(), &database.Put{In: docstore.Put{ID: fmt.Sprint("users/", n), Data: data, ClusterTx: at}}))
	return db
}

// restoreAndRollForward restores the first capture, and rolls it forward with the other captures.
// It returns the keys of all values and guards.
func (s *shop) restoreFirst(into clusterdata.ApplyOptions) (keys string, notes []string) {
	s.t.Helper()
	data, err := read(s.files[0])
	must(s.t, err)
	for _, file := range s.files[1:] {
		must(s.t, data.AddLater(bytes.NewReader(file)))
	}
	c := backuptest.Cluster(s.t)
	backuptest.Propose(s.t, c, state.CreateDatabase{Name: "copy"})
	into.Cluster = clusterdata.ForDatabase(c, "copy")
	notes, err = data.Apply(s.t.Context(), into)
	must(s.t, err)
	must(s.t, c.ViewValues("copy", func(v *values.View) error {
		for value, err := range v.List("") {
			must(s.t, err)
			keys += " " + value.Key
		}
		return nil
	}))
	return strings.TrimSpace(keys), notes
}

func TestApply_RollsForwardToThePoint(t *testing.T) {
	s := newShop(t)
	s.record()
	s.capture()
	index := s.signUp(1)
	s.propose(values.DeleteCompareExchange{Name: "shop", Key: "emails/1", Index: index})
	s.capture()
	const guards = "rvn-atomic/orders/1 rvn-atomic/users/1"
	f := func(point clusterdata.Point, want string, wantDocuments int) {
		t.Helper()
		db := openCopy(t)
		got, _ := s.restoreFirst(clusterdata.ApplyOptions{DB: db, Point: point})
		if documents := backuptest.Digest(t, db); got != want || len(documents) != wantDocuments {
			t.Errorf("%+v: got %q and %v, want %q and %d documents", point, got, documents, want, wantDocuments)
		}
	}
	f(clusterdata.Point{BeforeTx: 1}, "", 0)
	f(clusterdata.Point{BeforeTx: 2}, "emails/1 "+guards, 2)
	f(clusterdata.Point{BeforeTx: 9, Time: time.Unix(1, 0)}, "emails/1 "+guards, 2)
	f(clusterdata.Point{BeforeTx: 9}, guards, 2)
}

func TestApply_CompletesTransactionThatReplicationDeliveredEarly(t *testing.T) {
	s := newShop(t)
	s.record()
	s.capture()
	db := s.withUser(1, s.signUp(1))
	s.signUp(2)
	s.capture()
	got, notes := s.restoreFirst(clusterdata.ApplyOptions{DB: db})
	if want := "emails/1 rvn-atomic/orders/1 rvn-atomic/users/1"; got != want || len(notes) > 0 {
		t.Errorf("got %q with notes %q, want %q", got, notes, want)
	}
	if documents := backuptest.Digest(t, db); len(documents) != 2 {
		t.Errorf("got %v, want users/1 and orders/1", documents)
	}
}

// A crash loses the recorded changes, so the next capture has only the resulting values.
func TestApply_BridgesAndReportsUnlistedChanges(t *testing.T) {
	s := newShop(t)
	s.capture()
	db := s.withUser(1, s.signUp(1))
	s.signUp(2)
	s.mark = nil
	s.record()
	s.capture()
	got, notes := s.restoreFirst(clusterdata.ApplyOptions{DB: db})
	if want := "emails/1 rvn-atomic/users/1"; got != want || !strings.Contains(fmt.Sprint(notes), "may be missing") {
		t.Errorf("got %q with notes %q, want %q and a warning", got, notes, want)
	}
}

func TestApply_DerivesGuardsThatAnOlderBackupLacks(t *testing.T) {
	s := newShop(t)
	s.files = [][]byte{clusterdata.CaptureWithoutGuards(recordOf(t, s.Cluster, "shop").Topology.ClusterTransactionID, 20)}
	if got, notes := s.restoreFirst(clusterdata.ApplyOptions{DB: s.withUser(1, 10)}); got != "rvn-atomic/users/1" || len(notes) > 0 {
		t.Errorf("restored keys = %q, notes = %q; want the guard of users/1 and no notes", got, notes)
	}
}
