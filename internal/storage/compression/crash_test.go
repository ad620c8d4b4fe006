package compression_test

import (
	"fmt"
	"maps"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression"
	"github.com/rookerydb/rookery/internal/storage/compression/compressiontest"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// history is a workload that was run on a disk that records its operations.
type history struct {
	disk             *memfs.FS
	states           []map[string][]byte // states[n] is the contents after n commits
	opsAtCommitStart []int               // for each commit, the number of disk operations before it began
	opsAtCommitEnd   []int               // for each commit, the number of disk operations by the time it returned
}

// recordHistory writes orders under a few keys, with trainings, rollbacks and dropped dictionaries
// in between. Halfway through, the orders change their vocabulary (compressiontest.Orders.Era), so
// that a second dictionary is trained.
func recordHistory(t *testing.T) *history {
	t.Helper()
	h := &history{disk: memfs.New(memfs.Record()), states: []map[string][]byte{{}}}
	s := openStore(t, h.disk, compression.Options{TrainAfterValues: 64})
	orders := compressiontest.NewOrders(3)
	for round := range 40 {
		orders.Era = round / 20
		state := maps.Clone(h.states[len(h.states)-1])
		w := s.begin(t)
		for i := range 40 {
			key := fmt.Sprintf("orders/%d", (round*7+i)%50)
			state[key] = orders.Next()
			w.put(t, "Orders", key, state[key])
		}
		if round%5 == 3 {
			w.rollback()
			continue
		}
		if _, err := w.session.DropUnused(); err != nil {
			t.Fatal(err)
		}
		h.opsAtCommitStart = append(h.opsAtCommitStart, h.disk.OpCount())
		w.commit(t)
		h.opsAtCommitEnd = append(h.opsAtCommitEnd, h.disk.OpCount())
		h.states = append(h.states, state)
		if _, err := s.svc.Train(); err != nil {
			t.Fatal(err)
		}
		if round%9 == 0 {
			if err := s.env.Flush(); err != nil {
				t.Fatal(err)
			}
			if err := s.env.Sync(); err != nil {
				t.Fatal(err)
			}
		}
	}
	if n := s.nameStats(t, "Orders").Dictionary; n < 2 {
		t.Fatalf("the history ends with dictionary %d, want two trainings", n)
	}
	s.close(t)
	return h
}

// recoverableRange returns the lowest and the highest number of commits that recovery may find
// after a power cut at operation op. All commits that had returned must survive, and a commit in
// progress may.
func (h *history) recoverableRange(op int) (from, to int) {
	for from < len(h.opsAtCommitEnd) && h.opsAtCommitEnd[from] <= op {
		from++
	}
	to = from
	if to < len(h.opsAtCommitStart) && h.opsAtCommitStart[to] <= op {
		to++
	}
	return from, to
}

// Whichever commit survives a power cut, all its values must be readable with the registry, and
// also with either file of copies as the crash left it.
func TestCommit_DictionariesSurvivePowerCut(t *testing.T) {
	tiertest.SkipUnderRace(t)
	h := recordHistory(t)
	crashes := 2000
	if testing.Short() {
		crashes = 250
	}
	for i := range crashes {
		op := h.disk.OpCount() * i / crashes
		mode := memfs.CrashModes()[i%4]
		from, to := h.recoverableRange(op)
		crashed := h.disk.CrashAt(op, mode, uint64(i))
		found := recoverAndMatchState(t, fmt.Sprintf("crash %d, operation %d, %v", i, op, mode), crashed, h.states[from:to+1])
		if t.Failed() {
			t.Fatalf("crash %d, operation %d, %v: %d commits had returned, and recovery found the state after %d", i, op, mode, from, from+found)
		}
	}
	t.Logf("%d crashes over %d operations", crashes, h.disk.OpCount())
}

// recoverAndMatchState recovers a disk, checks that it holds one of states, and returns the index
// of that state.
func recoverAndMatchState(t *testing.T, crashName string, disk *memfs.FS, states []map[string][]byte) int {
	t.Helper()
	env, err := storage.Open(storagetest.Options(disk))
	if err != nil {
		t.Fatalf("%s: %v", crashName, err)
	}
	checkCopiesBeforeRepair(t, disk, env)
	if err := env.Close(); err != nil {
		t.Fatal(err)
	}
	s := openStore(t, disk, compression.Options{})
	defer s.close(t)
	found := 0
	s.view(t, func(tx *storage.ReadTx) { found = findState(t, s, tx, states) })
	s.wantValues(t, states[found])
	s.check(t)
	return found
}

// checkCopiesBeforeRepair checks the copies as the crash left them, before Open can repair them.
func checkCopiesBeforeRepair(t *testing.T, disk *memfs.FS, env *storage.Env) {
	t.Helper()
	s := &testStore{disk: disk, env: env}
	s.view(t, func(tx *storage.ReadTx) {
		needed := map[uint32]uint64{}
		if tree, found := tx.Tree(valuesTree); found {
			c := tree.Cursor()
			for ok := c.First(); ok; ok = c.Next() {
				if h, _, _ := zdict.DecodeHeader(c.Value()); h.Dictionary != 0 {
					needed[h.Dictionary]++
				}
			}
		}
		s.checkCopies(t, needed)
	})
}

// findState returns the index of the first state whose values all match tx. The empty state would
// match any contents, so if there are other states it only counts when tx lacks orders/0, which the
// first commit writes.
func findState(t *testing.T, s *testStore, tx storage.Tx, states []map[string][]byte) int {
	t.Helper()
	for i, state := range states {
		same := true
		for key, want := range state {
			stored := storedValue(t, tx, key)
			if stored == nil || string(s.read(t, tx, key)) != string(want) {
				same = false
				break
			}
		}
		if same && (len(state) > 0 || len(states) == 1 || storedValue(t, tx, "orders/0") == nil) {
			return i
		}
	}
	t.Fatal("the recovered state matches no committed state")
	return 0
}
