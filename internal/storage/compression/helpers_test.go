package compression_test

import (
	"bytes"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression"
	"github.com/rookerydb/rookery/internal/storage/compression/compressiontest"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// valuesTree is the tree in which the tests map keys to stored values.
const valuesTree = "test.values"

// tester is the subset of testing.TB that *rapid.T implements too.
type tester interface {
	Helper()
	Fatal(args ...any)
	Fatalf(format string, args ...any)
	Errorf(format string, args ...any)
	Logf(format string, args ...any)
}

// testStore is an environment that compresses its values the way a document store would.
type testStore struct {
	disk vfs.FS
	env  *storage.Env
	svc  *compression.Service
	opts compression.Options // the test's options, completed by testStore.open

	writing *writeTx // the open transaction, if any; a failed test must roll it back, or Close would block
}

// openStore opens a store on disk. The caller must close it.
func openStore(t tester, disk vfs.FS, opts compression.Options) *testStore {
	t.Helper()
	s := &testStore{disk: disk, opts: opts}
	s.open(t)
	return s
}

// newStore opens a store on a new in-memory disk. When the test ends, it checks and closes the
// store.
func newStore(t testing.TB) *testStore {
	t.Helper()
	s := openStore(t, memfs.New(memfs.WithoutCrashTracking()), compression.Options{})
	t.Cleanup(func() { s.check(t); s.close(t) })
	return s
}

// open opens the environment and the service. Dictionaries are trained only when the test calls
// Train, and after 256 values unless s.opts sets another number.
func (s *testStore) open(t tester) {
	t.Helper()
	env, err := storage.Open(storagetest.Options(s.disk))
	if err != nil {
		t.Fatal(err)
	}
	opts := s.opts
	opts.Env, opts.FS, opts.Dir = env, s.disk, storagetest.Dir
	opts.Now = func() time.Time { return time.Unix(1_700_000_000, 0) }
	opts.Rand = rand.New(rand.NewPCG(7, 8))
	opts.ManualTraining = true
	if opts.TrainAfterValues == 0 {
		opts.TrainAfterValues = 256
	}
	svc, err := compression.Open(opts)
	if err != nil {
		t.Fatal(err)
	}
	s.env, s.svc = env, svc
}

func (s *testStore) close(t tester) {
	t.Helper()
	if s.writing != nil {
		s.writing.rollback()
	}
	if err := errors.Join(s.svc.Close(), s.env.Close()); err != nil {
		t.Fatal(err)
	}
}

func (s *testStore) reopen(t tester) {
	t.Helper()
	s.close(t)
	s.open(t)
}

// writeTx is a write transaction of a testStore.
type writeTx struct {
	*testStore
	tx      *storage.WriteTx
	session *compression.Session
}

func (s *testStore) begin(t tester) *writeTx {
	t.Helper()
	tx, err := s.env.Write()
	if err != nil {
		t.Fatal(err)
	}
	s.writing = &writeTx{testStore: s, tx: tx, session: s.svc.Begin(tx)}
	return s.writing
}

func (w *writeTx) commit(t tester) {
	t.Helper()
	if err := w.tx.Commit(); err != nil {
		t.Fatal(err)
	}
	w.session.Committed()
	w.writing = nil
}

func (w *writeTx) rollback() {
	w.writing = nil
	w.session.Discard()
	w.tx.Rollback()
}

// put compresses value under name and stores it under key. It releases the dictionary of the value
// that it replaces.
func (w *writeTx) put(t tester, name, key string, value []byte) {
	t.Helper()
	w.release(t, key)
	stored, err := w.session.Compress(nil, name, value)
	if err != nil {
		t.Fatal(err)
	}
	w.putStored(t, key, stored)
}

// putStored stores bytes that are already in stored form under key, without changing any reference
// count.
func (w *writeTx) putStored(t tester, key string, stored []byte) {
	t.Helper()
	tree, err := w.tx.WriteTree(valuesTree)
	if err == nil {
		err = tree.Put([]byte(key), stored)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// deleteWithoutRelease deletes key without releasing its dictionary.
func (w *writeTx) deleteWithoutRelease(t tester, key string) {
	t.Helper()
	tree, err := w.tx.WriteTree(valuesTree)
	if err == nil {
		_, err = tree.Delete([]byte(key))
	}
	if err != nil {
		t.Fatal(err)
	}
}

func (w *writeTx) delete(t tester, key string) {
	t.Helper()
	w.release(t, key)
	w.deleteWithoutRelease(t, key)
}

// release removes the reference that the value of key holds on its dictionary, if key exists. It
// does not delete the value.
func (w *writeTx) release(t tester, key string) {
	t.Helper()
	if old := storedValue(t, w.tx, key); old != nil {
		h, _, err := zdict.DecodeHeader(old)
		if err == nil {
			err = w.session.Release(h.Dictionary)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// storedValue returns a copy of the stored value of key, or nil if there is none.
func storedValue(t tester, tx storage.Tx, key string) []byte {
	t.Helper()
	tree, found := tx.Tree(valuesTree)
	if !found {
		return nil
	}
	value, found, err := tree.Get([]byte(key))
	if err != nil {
		t.Fatal(err)
	}
	if !found {
		return nil
	}
	return bytes.Clone(value)
}

// update runs fn in a transaction and commits it.
func (s *testStore) update(t tester, fn func(w *writeTx)) {
	t.Helper()
	w := s.begin(t)
	fn(w)
	w.commit(t)
}

// view runs fn on a snapshot.
func (s *testStore) view(t tester, fn func(tx *storage.ReadTx)) {
	t.Helper()
	if err := s.env.View(func(tx *storage.ReadTx) error { fn(tx); return nil }); err != nil {
		t.Fatal(err)
	}
}

// putMany commits n orders, 64 per transaction, and returns them by key. Each key is prefix
// followed by two characters that count the orders: "a0", "b0" and so on up to "z0", then "a1".
func (s *testStore) putMany(t tester, name, prefix string, orders *compressiontest.Orders, n int) map[string][]byte {
	t.Helper()
	written := map[string][]byte{}
	for len(written) < n {
		s.update(t, func(w *writeTx) {
			for range min(64, n-len(written)) {
				key := prefix + string(rune('a'+len(written)%26)) + string(rune('0'+len(written)/26))
				written[key] = orders.Next()
				w.put(t, name, key, written[key])
			}
		})
	}
	return written
}

// train runs the trainings that are due, and fails the test unless they produce the expected number
// of dictionaries.
func (s *testStore) train(t tester, want int) {
	t.Helper()
	got, err := s.svc.Train()
	if err != nil || got != want {
		t.Fatalf("trained %d dictionaries, %v, want %d", got, err, want)
	}
}

// wantValues checks that the store holds exactly the values in want.
func (s *testStore) wantValues(t tester, want map[string][]byte) {
	t.Helper()
	s.view(t, func(tx *storage.ReadTx) { s.wantValuesInTx(t, tx, want) })
}

func (s *testStore) wantValuesInTx(t tester, tx storage.Tx, want map[string][]byte) {
	t.Helper()
	found := 0
	tree, ok := tx.Tree(valuesTree)
	if ok {
		found = int(tree.Entries())
	}
	if found != len(want) {
		t.Fatalf("%d values, want %d", found, len(want))
	}
	var got []byte
	for _, key := range slices.Sorted(maps.Keys(want)) {
		var err error
		if got, err = s.svc.Decompress(tx, got[:0], storedValue(t, tx, key)); err != nil {
			t.Fatalf("read %q: %v", key, err)
		}
		if !bytes.Equal(got, want[key]) {
			t.Fatalf("%q is %q, want %q", key, got, want[key])
		}
	}
}

// check reports all problems with the registry, the reference counts and the copies.
func (s *testStore) check(t tester) {
	t.Helper()
	s.view(t, func(tx *storage.ReadTx) {
		for err := range storage.Check(tx) {
			t.Errorf("check of the environment: %v", err)
		}
		for err := range compression.Check(tx) {
			t.Errorf("check of the registry: %v", err)
		}
		counted := map[uint32]uint64{}
		if tree, found := tx.Tree(valuesTree); found {
			c := tree.Cursor()
			for ok := c.First(); ok; ok = c.Next() {
				h, _, err := zdict.DecodeHeader(c.Value())
				if err != nil {
					t.Errorf("decode the header of %q: %v", c.Key(), err)
				}
				if h.Dictionary != 0 {
					counted[h.Dictionary]++
				}
			}
		}
		for err := range compression.CheckCounts(tx, counted) {
			t.Errorf("check of the counts: %v", err)
		}
		s.checkCopies(t, counted)
	})
}

// checkCopies checks that each file of copies contains all needed dictionaries.
func (s *testStore) checkCopies(t tester, needed map[uint32]uint64) {
	t.Helper()
	if len(needed) == 0 {
		return
	}
	for _, name := range zdict.CopyNames() {
		file, err := vfs.ReadFile(s.disk, storagetest.Dir+"/"+name)
		if err != nil {
			t.Errorf("read dictionary copies: %v", err)
			continue
		}
		c, err := zdict.DecodeCopies(file, s.opts.Sealer)
		if err != nil {
			t.Errorf("read dictionary copies: %v", err)
		}
		known := map[uint32]bool{}
		for _, d := range c.Dictionaries {
			known[d.ID] = true
		}
		for id := range needed {
			if !known[id] {
				t.Errorf("%s lacks dictionary %d, which %d values need", name, id, needed[id])
			}
		}
	}
}

// dictionaryID returns the ID of the dictionary that the value of key was compressed with.
func (s *testStore) dictionaryID(t tester, key string) (id uint32) {
	t.Helper()
	s.view(t, func(tx *storage.ReadTx) {
		h, _, err := zdict.DecodeHeader(storedValue(t, tx, key))
		if err != nil {
			t.Fatal(err)
		}
		id = h.Dictionary
	})
	return id
}

// nameStats returns the service's statistics for name.
func (s *testStore) nameStats(t tester, name string) compression.NameStats {
	t.Helper()
	for _, n := range s.svc.Stats().Names {
		if n.Name == name {
			return n
		}
	}
	t.Fatalf("no statistics for %q", name)
	return compression.NameStats{}
}
