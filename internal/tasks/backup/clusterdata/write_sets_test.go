package clusterdata_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/database/writeset"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
	"github.com/rookerydb/rookery/internal/tasks/backup/clusterdata"
)

// startStrict makes the database strict. Each call of the result appends a write set with a new
// document and, unless key is empty, a transaction that creates that value.
func (f *fixture) startStrict() (write func(key string)) {
	f.propose(state.PutSettings{Name: "shop", Settings: json.RawMessage(`{"Consistency.Mode":"Strict"}`)})
	d := findRecord(f.t, f.Cluster, "shop")
	proposer := values.StrictProposer{Name: d.Name, DatabaseID: d.ID, Tag: f.Cluster.Tag(), Generation: d.StrictSince}
	f.propose(values.EnterStrictMode{StrictProposer: proposer})
	db := backuptest.Open(f.t, memfs.New(memfs.WithoutCrashTracking()), "shop")
	data, err := jsondoc.Parse([]byte(`{}`))
	must(f.t, err)
	set := values.AppendWriteSet{StrictProposer: proposer}
	return func(key string) {
		set.Sequence++
		put := &database.Put{In: docstore.Put{ID: fmt.Sprint("users/", set.Sequence), Data: data}}
		must(f.t, db.Do(f.t.Context(), put))
		must(f.t, db.Env().Update(func(tx *storage.WriteTx) (err error) {
			changes := writeset.Builder{Store: db.Store(), BytesMax: 1 << 20}
			must(f.t, changes.Add(tx, put.Out.Etag-1))
			set.Changes, err = changes.Finish(tx)
			return err
		}))
		set.Known, set.Written = set.Written, put.Out.ChangeVector
		set.Transactions = nil
		if key != "" {
			value := values.ExchangeWrite{Key: key, Value: json.RawMessage(`{"Object":1}`)}
			set.Transactions = []values.StrictTransaction{{Exchanges: []values.ExchangeWrite{value}}}
		}
		set.After = backuptest.Propose(f.t, f.Cluster, set).Index
	}
}

func TestApply_KeepsTransactionsInWriteSetsAtomic(t *testing.T) {
	f := newFixture(t)
	write := f.startStrict()
	f.recordChanges()
	write("")
	write("captured")
	write("")
	f.capture()
	write("later")
	f.capture()

	db := openCopy(t)
	got, notes := f.restoreAndRollForward(clusterdata.ApplyOptions{DB: db, Point: clusterdata.Point{BeforeTx: 9}})
	if documents := backuptest.Digest(t, db); got != "captured" || len(documents) != 2 || len(notes) > 0 {
		t.Errorf("got the values %q, the documents %v and the notes %q, want the first two write sets", got, documents, notes)
	}
}
