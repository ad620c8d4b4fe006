package compression_test

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression"
	"github.com/rookerydb/rookery/internal/storage/compression/compressiontest"
)

// TestService_MatchesMap runs random sequences of puts, moves, deletes, rollbacks, restarts,
// trainings and drift (a change of the orders' vocabulary) against a map. All committed values must
// be readable, the reference counts and copies must be correct, and old snapshots must not change.
func TestService_MatchesMap(t *testing.T) {
	tiertest.Medium(t)
	var coverage struct{ trained, registered, rolledBack, dropped, snapshotChecks int }
	rapid.Check(t, func(t *rapid.T) {
		m := newModel(t)
		defer m.finish(t)
		t.Repeat(map[string]func(*rapid.T){
			"put":    m.put,
			"delete": m.delete,
			"move":   m.move,
			"commit": func(t *rapid.T) {
				if m.write != nil {
					m.commit(t)
				}
			},
			"roll back": func(t *rapid.T) {
				if m.write == nil {
					t.Skip("no transaction")
				}
				m.rollback()
				coverage.rolledBack++
			},
			"restart": func(t *rapid.T) {
				m.closeAll(t)
				m.store.reopen(t)
			},
			"write and train": func(t *rapid.T) {
				m.put(t)
				if rapid.IntRange(0, 4).Draw(t, "commit") > 0 {
					m.commit(t)
				}
				n, err := m.store.svc.Train()
				if err != nil {
					t.Fatal(err)
				}
				coverage.trained += n
			},
			"drift": func(t *rapid.T) {
				m.orders.Era = rapid.IntRange(0, 3).Draw(t, "era")
				if rapid.IntRange(0, 3).Draw(t, "long drift") == 0 {
					coverage.trained += m.writeAndTrain(t, 9)
				}
			},
			"drop unused": func(t *rapid.T) {
				n, err := m.begin(t).session.DropUnused()
				if err != nil {
					t.Fatal(err)
				}
				coverage.dropped += n
			},
			"snapshot": m.takeSnapshot,
			"check": func(t *rapid.T) {
				m.store.wantValues(t, m.committed)
				m.store.check(t)
				for _, s := range m.snapshots {
					m.store.wantValuesInTx(t, s.tx, s.values)
					coverage.snapshotChecks++
				}
			},
		})
		for _, n := range m.store.svc.Stats().Names {
			if n.Dictionary != 0 {
				coverage.registered++
			}
		}
	})
	t.Logf("%+v", coverage)
	if coverage.trained == 0 || coverage.registered == 0 || coverage.rolledBack == 0 {
		t.Errorf("the random histories covered too little: %+v, want trainings, registrations and rollbacks", coverage)
	}
}

// model pairs a store with the values that it is expected to hold.
type model struct {
	store     *testStore
	orders    *compressiontest.Orders
	write     *writeTx // nil if no transaction is open
	committed map[string][]byte
	pending   map[string][]byte // the values that the open transaction sees, including its own changes
	snapshots []snapshot
}

// A snapshot is an open read transaction and the values that it must keep seeing.
type snapshot struct {
	tx     *storage.ReadTx
	values map[string][]byte
}

func newModel(t *rapid.T) *model {
	t.Helper()
	m := &model{
		store:     openStore(t, memfs.New(memfs.WithoutCrashTracking()), compression.Options{TrainAfterValues: 64}),
		orders:    compressiontest.NewOrders(rapid.Uint64().Draw(t, "seed")),
		committed: map[string][]byte{},
	}
	if rapid.IntRange(0, 3).Draw(t, "trained") > 0 {
		m.writeAndTrain(t, 2)
	}
	return m
}

// writeAndTrain runs the given number of rounds, each of which writes 90 orders and trains. It
// returns the number of dictionaries trained.
func (m *model) writeAndTrain(t *rapid.T, rounds int) (trained int) {
	t.Helper()
	for range rounds {
		w := m.begin(t)
		for i := range 90 {
			key := fmt.Sprintf("Orders/%d", i%60)
			m.pending[key] = m.orders.Next()
			w.put(t, "Orders", key, m.pending[key])
		}
		m.commit(t)
		n, err := m.store.svc.Train()
		if err != nil {
			t.Fatal(err)
		}
		trained += n
	}
	return trained
}

func (m *model) finish(t *rapid.T) {
	t.Helper()
	m.closeAll(t)
	m.store.reopen(t)
	m.store.wantValues(t, m.committed)
	m.store.check(t)
	m.store.close(t)
}

// closeAll closes the snapshots and rolls back the open transaction, as a crash would, so that the
// environment can close.
func (m *model) closeAll(t *rapid.T) {
	t.Helper()
	m.rollback()
	for _, s := range m.snapshots {
		s.tx.Close()
	}
	m.snapshots = nil
}

// begin returns the open transaction, starting one if necessary.
func (m *model) begin(t *rapid.T) *writeTx {
	t.Helper()
	if m.write == nil {
		m.write, m.pending = m.store.begin(t), maps.Clone(m.committed)
	}
	return m.write
}

func (m *model) commit(t *rapid.T) {
	t.Helper()
	m.write.commit(t)
	m.write, m.committed = nil, m.pending
}

func (m *model) rollback() {
	if m.write != nil {
		m.write.rollback()
		m.write = nil
	}
}

// put writes up to 150 values, which is enough to trigger training.
func (m *model) put(t *rapid.T) {
	name := rapid.SampledFrom([]string{"Orders", "Users"}).Draw(t, "name")
	n, first := rapid.IntRange(1, 150).Draw(t, "count"), rapid.IntRange(0, 60).Draw(t, "first")
	w := m.begin(t)
	for i := range n {
		key := fmt.Sprintf("%s/%d", name, (first+i)%60)
		m.pending[key] = m.orders.Next()
		w.put(t, name, key, m.pending[key])
		if got := m.store.read(t, w.tx, key); !bytes.Equal(got, m.pending[key]) {
			t.Fatalf("%q reads as %q in its own transaction, want the value that was put", key, got)
		}
	}
}

func (m *model) delete(t *rapid.T) {
	w := m.begin(t)
	for range min(len(m.pending), rapid.IntRange(1, 60).Draw(t, "count")) {
		key := m.drawKey(t)
		w.delete(t, key)
		delete(m.pending, key)
	}
}

// move moves a stored value to another key without compressing it again. The value keeps its
// reference to its dictionary; only a value that it overwrites is released.
func (m *model) move(t *rapid.T) {
	w := m.begin(t)
	if len(m.pending) == 0 {
		t.Skip("nothing to move")
	}
	from := m.drawKey(t)
	to := "moved/" + from
	stored := storedValue(t, w.tx, from)
	w.release(t, to)
	w.deleteWithoutRelease(t, from)
	w.putStored(t, to, stored)
	m.pending[to] = m.pending[from]
	delete(m.pending, from)
}

func (m *model) drawKey(t *rapid.T) string {
	t.Helper()
	return rapid.SampledFrom(slices.Sorted(maps.Keys(m.pending))).Draw(t, "key")
}

func (m *model) takeSnapshot(t *rapid.T) {
	if len(m.snapshots) == 3 {
		m.snapshots[0].tx.Close()
		m.snapshots = m.snapshots[1:]
	}
	tx, err := m.store.env.Read()
	if err != nil {
		t.Fatal(err)
	}
	m.snapshots = append(m.snapshots, snapshot{tx, m.committed})
}
