package compression_test

import (
	"bytes"
	"fmt"
	"maps"
	"runtime"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression"
	"github.com/rookerydb/rookery/internal/storage/compression/compressiontest"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// Readers run while values are written and dictionaries are trained in the background and
// registered. No goroutine may outlive Close.
func TestService_ReadsDuringBackgroundTraining(t *testing.T) {
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	disk := memfs.New(memfs.WithoutCrashTracking())
	env, err := storage.Open(storagetest.Options(disk))
	if err != nil {
		t.Fatal(err)
	}
	svc, err := compression.Open(compression.Options{
		Env: env, FS: disk, Dir: storagetest.Dir, Rand: newSeededRand(), TrainAfterValues: 64,
		Now: func() time.Time { return time.Unix(0, 0) }, Wipe: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	s := &testStore{disk: disk, env: env, svc: svc}
	stop := make(chan struct{})
	var readers sync.WaitGroup
	for range 3 {
		readers.Go(func() {
			for n := 0; ; n++ {
				select {
				case <-stop:
					return
				default:
				}
				if err := s.readOneOrder(n); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	orders := compressiontest.NewOrders(1)
	// The orders of each era have their own vocabulary, and need a new dictionary. Write until
	// background training has produced it: dictionary 1 for era 0, and dictionary 2 for era 1.
	for era := range 2 {
		orders.Era = era
		for n := 0; s.highestDictionary() <= era; n++ {
			if n == 50_000 {
				t.Fatalf("background training produced no dictionary for era %d", era)
			}
			s.update(t, func(w *writeTx) {
				for i := range 32 {
					w.put(t, "Orders", fmt.Sprintf("orders/%d", i), orders.Next())
				}
			})
			runtime.Gosched()
		}
	}
	close(stop)
	readers.Wait()
	s.check(t)
	s.close(t)
	if err := svc.Close(); err != nil {
		t.Errorf("second Close = %v, want nil", err)
	}
}

// highestDictionary returns the highest ID of any current dictionary.
func (s *testStore) highestDictionary() int {
	highest := 0
	for _, n := range s.svc.Stats().Names {
		highest = max(highest, int(n.Dictionary))
	}
	return highest
}

func (s *testStore) readOneOrder(n int) error {
	return s.env.View(func(tx *storage.ReadTx) error {
		tree, found := tx.Tree(valuesTree)
		if !found {
			return nil
		}
		stored, found, err := tree.Get([]byte(fmt.Sprintf("orders/%d", n%32)))
		if err != nil || !found {
			return err
		}
		got, err := s.svc.Decompress(tx, nil, stored)
		if err == nil && !bytes.HasPrefix(got, []byte(`{"`)) {
			err = fmt.Errorf("Decompress returned %q, expected a JSON object", got)
		}
		return err
	})
}

// A transaction may begin before the previous one is durable, and then uses the dictionary that the
// previous one registered.
func TestSession_UsesDictionaryOfPendingCommit(t *testing.T) {
	s := newStore(t)
	orders := compressiontest.NewOrders(1)
	all := map[string][]byte{}
	finishPrevious := func() {}
	for round := range 20 {
		w := s.begin(t)
		for i := range 64 {
			key := fmt.Sprintf("orders/%d/%d", round, i)
			all[key] = orders.Next()
			w.put(t, "Orders", key, all[key])
			if got := s.read(t, w.tx, key); !bytes.Equal(got, all[key]) {
				t.Fatalf("%q reads as %q in its own transaction, want the value that was put", key, got)
			}
		}
		finishPrevious()
		pending, err := w.tx.CommitAsync()
		if err != nil {
			t.Fatal(err)
		}
		finishPrevious = func() {
			if err := pending.Wait(); err != nil {
				t.Fatal(err)
			}
			w.session.Committed()
		}
		if _, err := s.svc.Train(); err != nil {
			t.Fatal(err)
		}
	}
	finishPrevious()
	if s.nameStats(t, "Orders").Dictionary != 1 {
		t.Errorf("dictionary %d, want 1", s.nameStats(t, "Orders").Dictionary)
	}
	s.wantValues(t, all)
}

// If a commit fails while another transaction already builds on it, both are lost. So is the
// registration of the dictionary that the first one added and the second one used. A later
// transaction must register that dictionary again.
func TestSession_IsLostWhenPendingCommitFails(t *testing.T) {
	disk := memfs.New(memfs.WithoutCrashTracking())
	s := openStore(t, disk, compression.Options{})
	defer s.close(t)
	orders := compressiontest.NewOrders(1)
	all := s.putMany(t, "Orders", "old", orders, 300)
	s.train(t, 1)

	first := s.begin(t)
	for i := range 500 { // more than fits into the current journal
		first.put(t, "Orders", fmt.Sprintf("big/%d", i), orders.Noise(4000))
	}
	first.put(t, "Orders", "first", orders.Next())
	pending, err := first.tx.CommitAsync()
	if err != nil {
		t.Fatal(err)
	}
	second := s.begin(t)
	second.put(t, "Orders", "second", orders.Next())
	for _, key := range []string{"first", "second"} {
		if h, _, err := zdict.DecodeHeader(storedValue(t, second.tx, key)); err != nil || h.Dictionary != 1 {
			t.Fatalf("%q: %+v, %v, want dictionary 1", key, h, err)
		}
		s.read(t, second.tx, key)
	}
	disk.SetSizeBytesMax(1)
	if err := pending.Wait(); fault.Of(err) != fault.Unavailable {
		t.Fatalf("commit on a full disk = %v, want an error of kind Unavailable", err)
	}
	if err := second.tx.Commit(); err == nil {
		t.Fatal("the second commit succeeded although the commit that it builds on failed")
	}
	first.session.Discard()
	second.session.Discard()
	disk.SetSizeBytesMax(0)

	s.check(t)
	maps.Copy(all, s.putMany(t, "Orders", "new", orders, 20))
	if s.dictionaryID(t, "newa0") != 1 {
		t.Errorf("dictionary %d, want 1", s.dictionaryID(t, "newa0"))
	}
	s.wantValues(t, all)
	s.reopen(t)
	s.wantValues(t, all)
	s.check(t)
}

// With more names than cached encoders and decoders, each name still gets its dictionary, and
// memory stays bounded. The decoder for values without a dictionary is cached in addition to
// DecodersCachedMax others.
func TestService_BoundsCachedEncodersAndDecoders(t *testing.T) {
	tiertest.Medium(t)
	s := openStore(t, memfs.New(memfs.WithoutCrashTracking()), compression.Options{TrainAfterValues: 64})
	defer s.close(t)
	orders := compressiontest.NewOrders(1)
	all := map[string][]byte{}
	const names = compression.DecodersCachedMax + 6
	put := func(i, n int) {
		t.Helper()
		s.update(t, func(w *writeTx) {
			for k := range n {
				key := fmt.Sprintf("%d/%d", i, k)
				all[key] = orders.Next()
				w.put(t, fmt.Sprintf("name%d", i), key, all[key])
			}
		})
	}
	for i := range names {
		put(i, 65)
		s.train(t, 1)
		put(i, 2)
	}
	for range 2 {
		s.wantValues(t, all)
	}
	s.update(t, func(w *writeTx) { // all names in one transaction
		for i := range names {
			key := fmt.Sprintf("%d/last", i)
			all[key] = orders.Next()
			w.put(t, fmt.Sprintf("name%d", i), key, all[key])
		}
		if got := w.session.EncoderCount(); got > compression.EncodersMax {
			t.Errorf("the session holds %d encoders, want at most %d", got, compression.EncodersMax)
		}
	})
	s.wantValues(t, all)
	decoders, encoders := s.svc.CachedCoders()
	if decoders > compression.DecodersCachedMax+1 || encoders > compression.EncodersMax || decoders < 2 || encoders < 2 {
		t.Errorf("%d decoders and %d encoders are cached, want at least 2 of each and no more than the limits", decoders, encoders)
	}
	s.check(t)
}
