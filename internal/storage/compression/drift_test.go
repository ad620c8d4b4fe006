package compression_test

import (
	"fmt"
	"maps"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage/compression"
	"github.com/rookerydb/rookery/internal/storage/compression/compressiontest"
)

// Data drifts when new values stop resembling the ones that the dictionary was trained on. The
// dictionary's ratio then drops, and retraining restores it. Everything is seeded, so the ratios
// are reproducible; the margins only allow for other zstd versions.
func TestDrift_RatioRecoversAfterRetraining(t *testing.T) {
	s := newStore(t)
	orders := compressiontest.NewOrders(1)
	all := s.putMany(t, "Orders", "first", orders, 300)
	ratioWithoutDictionary := s.nameStats(t, "Orders").Ratio
	s.train(t, 1)
	write := func(prefix string) float64 {
		t.Helper()
		maps.Copy(all, s.putMany(t, "Orders", prefix, orders, 600))
		return s.nameStats(t, "Orders").Ratio
	}
	fitting := write("fitting")
	s.train(t, 0) // the dictionary fits, so nothing is trained
	orders.Era = 1
	drifted := fitting
	for n := 0; s.nameStats(t, "Orders").Dictionary == 1; n++ {
		if n == 30 {
			t.Fatal("no new dictionary for data that the old one does not fit")
		}
		maps.Copy(all, s.putMany(t, "Orders", "drifted"+string(rune('a'+n)), orders, 64))
		drifted = min(drifted, s.nameStats(t, "Orders").Ratio)
		if _, err := s.svc.Train(); err != nil {
			t.Fatal(err)
		}
	}
	recovered := write("recovered")
	t.Logf("ratio %.2f without a dictionary, %.2f with one, %.2f after the data changed, %.2f after retraining",
		ratioWithoutDictionary, fitting, drifted, recovered)
	if fitting < 2*ratioWithoutDictionary || drifted > 0.6*fitting || recovered < 0.85*fitting {
		t.Errorf("ratios: %.2f without a dictionary, %.2f with one, %.2f after drift, %.2f after retraining; want it to double, drop to 0.6 of that, and recover to 0.85 of it", ratioWithoutDictionary, fitting, drifted, recovered)
	}
	s.wantValues(t, all)
	if first, last := s.dictionaryID(t, "fittinga0"), s.dictionaryID(t, "recovereda0"); first != 1 || last != 2 {
		t.Errorf("values need dictionaries %d and %d, want 1 and 2", first, last)
	}
	s.reopen(t)
	s.wantValues(t, all)
}

// Training on incompressible data gains nothing, and must not be repeated constantly. The only
// training with a gain is the one in trainedStore.
func TestDrift_BacksOffAfterTrainingWithoutGain(t *testing.T) {
	s, orders, all := trainedStore(t)
	for n := range 30 {
		s.update(t, func(w *writeTx) {
			for i := range 128 {
				key := "noise" + string(rune('a'+n)) + string(rune('0'+i))
				all[key] = orders.Noise(300)
				w.put(t, "Orders", key, all[key])
			}
		})
		s.train(t, 0)
	}
	stats := s.svc.Stats()
	if stats.NoGain == 0 || stats.NoGain > 3 || stats.Trainings != stats.NoGain+1 {
		t.Errorf("%d trainings, %d of them without gain, for 3840 values of noise; want 1 to 3 without gain and one with", stats.Trainings, stats.NoGain)
	}
	s.wantValues(t, all)
}

// Values of transactions that were rolled back are not sampled.
func TestDrift_LearnsFromCommittedValuesOnly(t *testing.T) {
	s := newStore(t)
	orders := compressiontest.NewOrders(1)
	for range 5 {
		w := s.begin(t)
		for range 100 {
			if _, err := w.session.Compress(nil, "Orders", orders.Next()); err != nil {
				t.Fatal(err)
			}
		}
		w.rollback()
	}
	// The same holds if the caller wrongly reports a rolled back transaction as committed.
	w := s.begin(t)
	for range 300 {
		if _, err := w.session.Compress(nil, "Orders", orders.Next()); err != nil {
			t.Fatal(err)
		}
	}
	w.tx.Rollback()
	w.session.Committed()
	s.train(t, 0)
	if stats := s.svc.Stats(); stats.Values != 0 || stats.Trainings != 0 {
		t.Errorf("Stats counts %d values and %d trainings from rolled back transactions, want 0 and 0", stats.Values, stats.Trainings)
	}
}

// A name has at most eight dictionaries (dictionariesPerNameMax). While values still need all of
// them, further trainings are postponed.
func TestDrift_DictionariesOfANameAreBounded(t *testing.T) {
	s := openStore(t, memfs.New(memfs.WithoutCrashTracking()), compression.Options{TrainAfterValues: 64})
	defer s.close(t)
	orders := compressiontest.NewOrders(1)
	all := map[string][]byte{}
	// trainOnEra writes orders of the given era for up to the given number of rounds, and reports
	// whether a dictionary was trained.
	trainOnEra := func(era, rounds int) bool {
		t.Helper()
		orders.Era = era
		for n := range rounds {
			maps.Copy(all, s.putMany(t, "Orders", fmt.Sprintf("era%c%c", 'a'+era, 'a'+n), orders, 64))
			trained, err := s.svc.Train()
			if err != nil {
				t.Fatal(err)
			}
			if trained > 0 {
				maps.Copy(all, s.putMany(t, "Orders", fmt.Sprintf("era%c/new", 'a'+era), orders, 8))
				return true
			}
		}
		return false
	}
	for era := range 8 {
		if !trainOnEra(era, 20) {
			t.Fatalf("no dictionary for era %d", era)
		}
	}
	if trainOnEra(8, 20) || s.nameStats(t, "Orders").Dictionary != 8 || s.svc.Stats().Postponed == 0 {
		t.Errorf("Stats = %+v, want the ninth training postponed while values need all eight dictionaries", s.svc.Stats())
	}
	s.wantValues(t, all)
	// Deleting the values of the early dictionaries makes space for another one. key[3] is the
	// letter of the era, so this deletes eras 0 to 6.
	s.update(t, func(w *writeTx) {
		for key := range all {
			if key[3] < 'h' {
				w.delete(t, key)
				delete(all, key)
			}
		}
	})
	if !trainOnEra(9, 25) {
		t.Error("no ninth dictionary was trained, although the first dictionaries are unused")
	}
	s.wantValues(t, all)
	s.check(t)
}

// Only 16 names (collectorsMax) may collect samples at the same time. With more names than that,
// each must still get its turn, and a dictionary.
func TestDrift_NamesShareCollectorSlots(t *testing.T) {
	s := openStore(t, memfs.New(memfs.WithoutCrashTracking()), compression.Options{TrainAfterValues: 64})
	defer s.close(t)
	orders := compressiontest.NewOrders(1)
	name := func(i int) string { return "name" + string(rune('a'+i)) }
	const names = 24
	for range 12 {
		for i := range names {
			s.update(t, func(w *writeTx) {
				for range 16 {
					w.put(t, name(i), "key"+name(i), orders.Next())
				}
			})
		}
		if _, err := s.svc.Train(); err != nil {
			t.Fatal(err)
		}
	}
	collecting, trained := 0, 0
	for _, n := range s.svc.Stats().Names {
		if n.Dictionary != 0 {
			trained++
		}
		if n.Collecting {
			collecting++
		}
	}
	if trained != names || collecting > 16 {
		t.Errorf("%d of %d names have a dictionary and %d collect samples, want all and at most 16", trained, names, collecting)
	}
	s.check(t)
}
