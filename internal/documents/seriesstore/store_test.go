package seriesstore_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/seriesstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// The content of series is tested together with their documents in package bundle, and policies are
// tested in package rollup.

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// testStore is a Store with its own environment and etag counter.
type testStore struct {
	*seriesstore.Store
	t    *testing.T
	env  *storagetest.Env
	etag int64
}

func newTestStore(t *testing.T) *testStore {
	t.Helper()
	s := &testStore{t: t, env: storagetest.NewEnv(t)}
	t.Cleanup(func() { s.env.MustClose(t) })
	s.Store = seriesstore.New(s.stamp)
	return s
}

func (s *testStore) stamp(*storage.WriteTx) (int64, []byte, error) {
	s.etag++
	return s.etag, []byte("A:1-x"), nil
}

func (s *testStore) update(fn func(tx *storage.WriteTx) error) {
	s.t.Helper()
	must(s.t, s.env.Update(fn))
}

// append appends an entry at each of the given minutes to the named series of users/1.
func (s *testStore) append(name string, minutes ...int) {
	s.t.Helper()
	s.update(func(tx *storage.WriteTx) error {
		var entries []timeseries.Entry
		for _, m := range minutes {
			entries = append(entries, timeseries.Entry{At: minute(m), Values: []float64{float64(m)}})
		}
		_, err := s.Append(tx, seriesID(name), entries)
		return err
	})
}

// delete deletes the entries of the named series between the minutes from and to, inclusive.
func (s *testStore) delete(name string, from, to int) {
	s.t.Helper()
	s.update(func(tx *storage.WriteTx) error {
		_, err := s.Delete(tx, seriesID(name), minute(from), minute(to))
		return err
	})
}

// findProblems runs Check, and returns the messages of the errors that it yields.
func (s *testStore) findProblems() (all []string) {
	s.t.Helper()
	must(s.t, s.env.View(func(tx *storage.ReadTx) error {
		for err := range s.Check(tx) {
			if fault.Of(err) != fault.Corrupt {
				s.t.Errorf("Check() yielded %v, want an error of kind fault.Corrupt", err)
			}
			all = append(all, err.Error())
		}
		return nil
	}))
	return all
}

func seriesID(name string) seriesstore.SeriesID {
	return seriesstore.SeriesID{Document: []byte("users/1"), Collection: "users", Name: name}
}

func minute(n int) timeseries.Instant { return timeseries.Instant(n) * 60_000 }

// Each delete stores one row, unless there was nothing to delete. A later range replaces the ranges
// that it covers. wantCounts takes the number of deleted ranges and the number of segments in the
// whole store.
func TestDelete_StoresDeletedRanges(t *testing.T) {
	s := newTestStore(t)
	wantCounts := func(ranges, segments int64) {
		t.Helper()
		must(t, s.env.View(func(tx *storage.ReadTx) error {
			if got := s.Stats(tx); got != (seriesstore.Stats{Segments: segments, DeletedRanges: ranges}) {
				t.Errorf("got %+v, want %d ranges and %d segments", got, ranges, segments)
			}
			return nil
		}))
	}
	s.append("HR", 0, 1, 2, 3, 4, 5, 6, 7, 8, 9)
	s.append("hr2", 0, 1)
	s.delete("HR", 100, 200)
	wantCounts(0, 2)
	s.delete("HR", 1, 2)
	s.delete("hr2", 1, 1)
	s.delete("HR", 5, 6)
	wantCounts(3, 2)
	s.delete("HR", 5, 8)
	wantCounts(3, 2)
	s.delete("HR", -5, 100)
	wantCounts(2, 1)
	s.update(func(tx *storage.WriteTx) error { return s.Drop(tx, []byte("users/1"), s.stamp) })
	wantCounts(3, 0) // the ranges remain like tombstones, and hr2 gets another one
	if problems := s.findProblems(); problems != nil {
		t.Error(problems)
	}
}

// Check detects missing, malformed and wrong records. The damaged bytes follow the record layout in
// format.go: byte 0 is the version, byte 8 ends the number of entries, byte 45 starts the length of
// the collection name, and the series' name comes last.
func TestCheck_DetectsInconsistencies(t *testing.T) {
	const key = "users/1\x00hr\x00"
	wantProblem := func(want string, damage func(tx *storage.WriteTx) error) {
		t.Helper()
		s := newTestStore(t)
		s.append("HR", 0, 1, 2)
		if problems := s.findProblems(); problems != nil {
			t.Fatal(problems)
		}
		s.update(damage)
		if got := strings.Join(s.findProblems(), "\n"); !strings.Contains(got, want) {
			t.Errorf("Check reported %q, want a problem that contains %q", got, want)
		}
	}
	corruptRecord := func(change func(value []byte) []byte) func(tx *storage.WriteTx) error {
		return func(tx *storage.WriteTx) error {
			tree, err := tx.WriteTree("timeseries-records")
			must(t, err)
			value, ok, err := tree.Get([]byte(key))
			if !ok {
				err = errors.Join(err, errors.New("no record"))
			}
			must(t, err)
			return tree.Put([]byte(key), change(append([]byte(nil), value...)))
		}
	}
	wantProblem("has no record", func(tx *storage.WriteTx) error {
		tree, err := tx.WriteTree("timeseries-records")
		must(t, err)
		_, err = tree.Delete([]byte(key))
		return err
	})
	wantProblem("the record has 4 entries", corruptRecord(func(v []byte) []byte { v[8]++; return v }))
	wantProblem("unknown version", corruptRecord(func(v []byte) []byte { v[0]++; return v }))
	wantProblem("unknown version, too short", corruptRecord(func(v []byte) []byte { return v[:20] }))
	wantProblem("is truncated", corruptRecord(func(v []byte) []byte { v[45] = 9; return v }))
	wantProblem("does not match the series key", corruptRecord(func(v []byte) []byte { v[len(v)-1]++; return v }))
}
