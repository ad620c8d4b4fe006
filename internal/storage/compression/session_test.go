package compression_test

import (
	"bytes"
	"errors"
	"maps"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression"
	"github.com/rookerydb/rookery/internal/storage/compression/compressiontest"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// trainedStore returns a store with dictionary 1 for "Orders", the generator of its orders, and its
// values by key. The 300 values whose keys start with "old" were written before the training and
// use no dictionary. The 20 whose keys start with "new" use dictionary 1.
func trainedStore(t testing.TB) (*testStore, *compressiontest.Orders, map[string][]byte) {
	t.Helper()
	s := newStore(t)
	orders := compressiontest.NewOrders(1)
	all := s.putMany(t, "Orders", "old", orders, 300)
	s.train(t, 1)
	maps.Copy(all, s.putMany(t, "Orders", "new", orders, 20))
	if s.dictionaryID(t, "olda0") != 0 || s.dictionaryID(t, "newa0") != 1 {
		t.Fatalf("dictionaries %d and %d, want 0 before the training and 1 after it", s.dictionaryID(t, "olda0"), s.dictionaryID(t, "newa0"))
	}
	return s, orders, all
}

func TestCompress_UsesTrainedDictionary(t *testing.T) {
	s, _, all := trainedStore(t)
	s.wantValues(t, all)
	s.reopen(t)
	s.wantValues(t, all)
	s.view(t, func(tx *storage.ReadTx) {
		noDictionaryBytes, dictionaryBytes := len(storedValue(t, tx, "olda0")), len(storedValue(t, tx, "newa0"))
		if dictionaryBytes*2 > noDictionaryBytes {
			t.Errorf("%d bytes with the dictionary, %d without, want at most half", dictionaryBytes, noDictionaryBytes)
		}
		var dump strings.Builder
		if err := compression.Dump(&dump, tx); err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{`dictionary 1 of "Orders", for new values`, "needed by 20\n", "trained 2023-11-14T22:13:20.000Z"} {
			if !strings.Contains(dump.String(), want) {
				t.Errorf("dump lacks %q:\n%s", want, dump.String())
			}
		}
	})
}

// This guards against a bug known from other databases: the dictionary of a rolled back transaction
// stays in memory, and values written later become unreadable.
func TestCompress_DiscardsRolledBackRegistration(t *testing.T) {
	s := newStore(t)
	orders := compressiontest.NewOrders(1)
	all := s.putMany(t, "Orders", "old", orders, 300)
	s.train(t, 1)

	w := s.begin(t)
	w.put(t, "Orders", "dropped", orders.Next())
	if h, _, err := zdict.DecodeHeader(storedValue(t, w.tx, "dropped")); err != nil || h.Dictionary == 0 {
		t.Fatalf("the transaction registered no dictionary: %+v, %v", h, err)
	}
	s.wantValuesInTx(t, w.tx, withValue(all, "dropped", s.read(t, w.tx, "dropped")))
	w.rollback()

	s.check(t) // no trace of the registration may remain
	maps.Copy(all, s.putMany(t, "Orders", "later", orders, 20))
	s.wantValues(t, all)
	s.reopen(t)
	s.wantValues(t, all)
	s.check(t)
	if s.dictionaryID(t, "latera0") == 0 {
		t.Error("the trained dictionary was lost with the rolled back transaction")
	}
}

// This is the scenario of TestCompress_DiscardsRolledBackRegistration, with a restart after the
// rollback. IDs that appear in the copies must not be assigned to other dictionaries.
func TestCompress_NeverReusesDictionaryID(t *testing.T) {
	s := newStore(t)
	orders := compressiontest.NewOrders(1)
	all := s.putMany(t, "Orders", "old", orders, 300)
	s.train(t, 1)
	w := s.begin(t)
	w.put(t, "Orders", "dropped", orders.Next())
	w.rollback()
	s.reopen(t)
	orders.Era = 1 // so that the next dictionary differs
	maps.Copy(all, s.putMany(t, "Orders", "more", orders, 300))
	s.train(t, 1)
	maps.Copy(all, s.putMany(t, "Orders", "new", orders, 20))
	if id := s.dictionaryID(t, "newa0"); id != 2 {
		t.Errorf("dictionary %d, want 2: ID 1 was already used", id)
	}
	s.reopen(t)
	s.wantValues(t, all)
}

func (s *testStore) read(t tester, tx storage.Tx, key string) []byte {
	t.Helper()
	value, err := s.svc.Decompress(tx, nil, storedValue(t, tx, key))
	if err != nil {
		t.Fatal(err)
	}
	return value
}

func withValue(all map[string][]byte, key string, value []byte) map[string][]byte {
	all = maps.Clone(all)
	all[key] = value
	return all
}

// A value is compressed only once; moving it just copies its bytes.
func TestCompress_MovedValuesKeepTheirBytes(t *testing.T) {
	s, _, all := trainedStore(t)
	moved := map[string][]byte{}
	s.update(t, func(w *writeTx) {
		for key, value := range all {
			stored := storedValue(t, w.tx, key)
			w.deleteWithoutRelease(t, key)
			w.putStored(t, "moved/"+key, stored)
			if got := storedValue(t, w.tx, "moved/"+key); !bytes.Equal(got, stored) {
				t.Errorf("the stored bytes of %q changed when it was moved", key)
			}
			moved["moved/"+key] = value
		}
	})
	s.wantValues(t, moved)
	s.check(t)
}

// The value "edge" has the greatest length at which a dictionary is used, and "over" is slightly
// longer. "noise" is incompressible, so it needs no dictionary either.
func TestCompress_AcceptsValuesOfAnyLength(t *testing.T) {
	s, orders, all := trainedStore(t)
	values := map[string][]byte{
		"empty": {}, "one": {1}, "noise": orders.Noise(2000), "long": bytes.Repeat(orders.Next(), 100),
		"edge": bytes.Repeat([]byte("edge"), zdict.DictionaryValueBytesMax/4),
		"over": bytes.Repeat([]byte("edge"), zdict.DictionaryValueBytesMax/4+1),
	}
	s.update(t, func(w *writeTx) {
		for key, value := range values {
			w.put(t, "Orders", key, value)
		}
	})
	for key, want := range map[string]uint32{"edge": 1, "over": 0, "long": 0, "noise": 0} {
		if got := s.dictionaryID(t, key); got != want {
			t.Errorf("%q needs dictionary %d, want %d", key, got, want)
		}
	}
	maps.Copy(all, values)
	s.wantValues(t, all)
}

// Compression is turned off by not calling Compress. Existing values stay readable and are released
// as usual.
func TestCompress_OldValuesAreReadableWhenCompressionIsOff(t *testing.T) {
	s, orders, all := trainedStore(t)
	s.reopen(t)
	s.update(t, func(w *writeTx) {
		all["plain"] = orders.Next()
		w.putStored(t, "plain", zdict.AppendPlain(nil, all["plain"]))
		w.delete(t, "newa0")
		delete(all, "newa0")
	})
	s.wantValues(t, all)
	s.check(t)
}

func TestCompress_RejectsInvalidNames(t *testing.T) {
	s := newStore(t)
	w := s.begin(t)
	defer w.rollback()
	for _, name := range []string{"", strings.Repeat("n", zdict.NameBytesMax+1)} {
		var nameErr *compression.NameError
		dst, err := w.session.Compress([]byte("before"), name, []byte("value"))
		if !errors.As(err, &nameErr) || nameErr.Bytes != len(name) || fault.Of(err) != fault.Invalid || string(dst) != "before" {
			t.Errorf("name of %d bytes: got %q, %v, want dst unchanged and a *NameError", len(name), dst, err)
		}
	}
	if _, err := w.session.Compress(nil, strings.Repeat("n", zdict.NameBytesMax), []byte("value")); err != nil {
		t.Error(err)
	}
}

func TestRelease_DecrementsReferenceCount(t *testing.T) {
	s, _, all := trainedStore(t)
	s.update(t, func(w *writeTx) {
		for key := range all {
			if strings.HasPrefix(key, "new") {
				w.delete(t, key)
				delete(all, key)
			}
		}
	})
	s.check(t)
	s.wantValues(t, all)

	w := s.begin(t)
	defer w.rollback()
	var corrupt *compression.CorruptError
	if err := w.session.Release(1); !errors.As(err, &corrupt) || corrupt.Dictionary != 1 || fault.Of(err) != fault.Corrupt {
		t.Errorf("Release with a zero reference count = %v, want *CorruptError", err)
	}
	var unknown *zdict.UnknownDictionaryError
	if err := w.session.Release(99); !errors.As(err, &unknown) || unknown.ID != 99 {
		t.Errorf("Release(99) = %v, want *UnknownDictionaryError", err)
	}
	if err := w.session.Release(0); err != nil {
		t.Errorf("Release(0) = %v, want nil", err)
	}
}

// A value that is stored twice holds two references to its dictionary.
func TestAddReference_IncrementsReferenceCount(t *testing.T) {
	s, _, all := trainedStore(t)
	s.update(t, func(w *writeTx) {
		for key := range all {
			stored := storedValue(t, w.tx, key)
			h, _, err := zdict.DecodeHeader(stored)
			if err == nil {
				err = w.session.AddReference(h.Dictionary)
			}
			if err != nil {
				t.Fatal(err)
			}
			w.putStored(t, "copy of "+key, stored)
		}
	})
	s.check(t)
}

// A dictionary is dropped only when no value needs it and it is no longer current.
func TestDropUnused_KeepsReferencedDictionaries(t *testing.T) {
	s, orders, all := trainedStore(t)
	wantDropped := func(want int) {
		t.Helper()
		s.update(t, func(w *writeTx) {
			if got, err := w.session.DropUnused(); err != nil || got != want {
				t.Errorf("dropped %d, %v, want %d", got, err, want)
			}
		})
		s.check(t)
		s.wantValues(t, all)
	}
	wantDropped(0)
	orders.Era = 1
	s.retrain(t, orders, all)
	wantDropped(0) // 20 values still need the first dictionary
	before, err := s.env.Read()
	if err != nil {
		t.Fatal(err)
	}
	snapshotValues := maps.Clone(all)
	s.update(t, func(w *writeTx) {
		for key := range all {
			if h, _, _ := zdict.DecodeHeader(storedValue(t, w.tx, key)); h.Dictionary == 1 {
				w.delete(t, key)
				delete(all, key)
			}
		}
	})
	wantDropped(1)
	wantDropped(0)
	s.wantValuesInTx(t, before, snapshotValues) // an older snapshot still contains the dropped dictionary
	before.Close()
	s.reopen(t)
	s.wantValues(t, all)
}

// retrain writes orders until a new dictionary is trained, and then 20 orders that use it, under
// keys that start with "after". It records every order that it writes in the given map. The
// caller must first change orders.Era, so that the current dictionary no longer fits.
func (s *testStore) retrain(t tester, orders *compressiontest.Orders, expected map[string][]byte) {
	t.Helper()
	trained := 0
	for n := 0; trained == 0; n++ {
		if n == 40 {
			t.Fatal("no new dictionary for data that the old one does not fit")
		}
		maps.Copy(expected, s.putMany(t, "Orders", "drift"+string(rune('a'+n)), orders, 64))
		var err error
		if trained, err = s.svc.Train(); err != nil {
			t.Fatal(err)
		}
	}
	maps.Copy(expected, s.putMany(t, "Orders", "after", orders, 20))
}
