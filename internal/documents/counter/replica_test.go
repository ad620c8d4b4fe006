package counter_test

import (
	"fmt"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// replica is one replica of a database, reduced to a storage environment with a counter store.
type replica struct {
	*storagetest.Env
	id       string
	store    *counter.Store
	lastEtag int64
}

func newReplica(t rapid.TB, id string) *replica {
	t.Helper()
	return &replica{Env: storagetest.NewEnv(t), id: id, store: counter.New(id)}
}

func (r *replica) reopen(t rapid.TB) {
	t.Helper()
	r.check(t)
	r.Reopen(t)
	r.store = counter.New(r.id)
}

// close checks the store's consistency and closes the environment.
func (r *replica) close(t rapid.TB) {
	t.Helper()
	r.check(t)
	r.MustClose(t)
}

func (r *replica) check(t rapid.TB) {
	t.Helper()
	r.MustView(t, func(tx storage.Tx) {
		for err := range r.store.Check(tx, r.lastEtag) {
			t.Error(err)
		}
	})
}

// stamp is the counter.Stamp of the replica. It makes up a change vector from the replica's ID and
// the next etag.
func (r *replica) stamp() (int64, []byte, error) {
	r.lastEtag++
	return r.lastEtag, fmt.Appendf(nil, "%s:%d", r.id, r.lastEtag), nil
}

// do runs op in its own transaction, which is rolled back if op is rejected. It fails the test if a
// rejected op has written anything.
func (r *replica) do(t rapid.TB, document string, op counter.Op) (out counter.Outcome, err error) {
	t.Helper()
	rejectedCleanly := false
	updateErr := r.Update(func(tx *storage.WriteTx) error {
		before := tx.ChangeCount()
		out, err = r.store.Do(tx, []byte(document), op, r.stamp)
		rejectedCleanly = err != nil && tx.ChangeCount() == before
		return err
	})
	if updateErr != nil && !rejectedCleanly {
		t.Fatalf("%+v failed with %v after writing, want no writes before an error", op, updateErr)
	}
	return out, err
}

func (r *replica) mustDo(t rapid.TB, document string, op counter.Op) counter.Outcome {
	t.Helper()
	out, err := r.do(t, document, op)
	if err != nil {
		t.Fatalf("%+v: %v", op, err)
	}
	return out
}

// allWithDeleted returns the counters of a document, including deleted ones.
func (r *replica) allWithDeleted(t rapid.TB, document string) (list []counter.Counter) {
	t.Helper()
	r.MustView(t, func(tx storage.Tx) {
		for c, err := range r.store.AllWithDeleted(tx, []byte(document)) {
			if err != nil {
				t.Fatal(err)
			}
			list = append(list, c)
		}
	})
	return list
}
