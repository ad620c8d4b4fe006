package compression_test

import (
	"errors"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression"
	"github.com/rookerydb/rookery/internal/storage/compression/compressiontest"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

func newSeededRand() *rand.Rand { return rand.New(rand.NewPCG(1, 2)) }

// The test fails each file operation that writes the copies, one per iteration. The new dictionary
// must then not be used, existing values must be unaffected, and a later training must succeed.
func TestTrain_RetriesAfterDiskError(t *testing.T) {
	errDisk := errors.New("injected disk error")
	injectedFailures := 0
	for i := 0; ; i++ {
		disk := errorfs.New(memfs.New(memfs.WithoutCrashTracking()))
		s := openStore(t, disk, compression.Options{TrainAfterValues: 64})
		orders := compressiontest.NewOrders(1)
		all := s.putMany(t, "Orders", "old", orders, 70)
		opsBeforeFailure := i
		disk.Fail(func(op errorfs.Op) error {
			if !strings.Contains(op.Name, "dictionaries.") && !op.HasKind(errorfs.SyncDir) {
				return nil
			}
			if opsBeforeFailure--; opsBeforeFailure == -1 {
				return errDisk
			}
			return nil
		})
		n, err := s.svc.Train()
		disk.Fail(nil)
		if err == nil && n == 1 && opsBeforeFailure >= 0 {
			s.close(t)
			break // Training performs fewer than i+1 operations, so each of them has failed once.
		}
		if !errors.Is(err, errDisk) || n != 0 {
			t.Fatalf("operation %d failed: Train = %d, %v, want 0 and the injected error", i, n, err)
		}
		injectedFailures++
		maps.Copy(all, s.putMany(t, "Orders", "more", orders, 30))
		if s.dictionaryID(t, "morea0") != 0 {
			t.Fatalf("operation %d failed: the dictionary is used though no copy of it is durable", i)
		}
		for n := 0; s.nameStats(t, "Orders").Dictionary == 0; n++ { // the name retries after a backoff
			if n == 40 {
				t.Fatalf("operation %d failed: no later training produced a dictionary", i)
			}
			maps.Copy(all, s.putMany(t, "Orders", "again", orders, 100))
			if _, err := s.svc.Train(); err != nil {
				t.Fatal(err)
			}
		}
		s.wantValues(t, all)
		s.check(t)
		s.close(t)
	}
	if injectedFailures < 6 {
		t.Errorf("%d operations were made to fail, want at least the 6 that write the two files", injectedFailures)
	}
}

// If the transaction that registers a dictionary fails to commit, the next one registers it.
func TestCommit_FullDiskLosesNoDictionary(t *testing.T) {
	disk := memfs.New(memfs.WithoutCrashTracking())
	s := openStore(t, disk, compression.Options{})
	defer s.close(t)
	orders := compressiontest.NewOrders(1)
	all := s.putMany(t, "Orders", "old", orders, 300)
	s.train(t, 1)
	w := s.begin(t)
	for i := range 500 { // more than fits into the current journal
		w.put(t, "Orders", "big"+string(rune(i)), orders.Noise(4000))
	}
	w.put(t, "Orders", "lost", orders.Next())
	disk.SetSizeBytesMax(1)
	var full *storage.DiskFullError
	if err := w.tx.Commit(); !errors.As(err, &full) {
		t.Fatalf("commit on a full disk = %v, want *DiskFullError", err)
	}
	w.session.Discard()
	disk.SetSizeBytesMax(0)
	maps.Copy(all, s.putMany(t, "Orders", "new", orders, 20))
	if s.dictionaryID(t, "newa0") != 1 {
		t.Errorf("dictionary %d, want 1", s.dictionaryID(t, "newa0"))
	}
	s.wantValues(t, all)
	s.check(t)
}

// xorSealer is a fake for the environment's encryption. While err is set, Seal and Unseal return
// it, as if the key were unavailable.
type xorSealer struct{ err error }

func (s *xorSealer) Seal(dst, plain, _ []byte) ([]byte, error) {
	for _, b := range plain {
		dst = append(dst, b^0x5a)
	}
	return dst, s.err
}

func (s *xorSealer) Unseal(dst, sealed, _ []byte) ([]byte, error) { return s.Seal(dst, sealed, nil) }

// A dictionary contains fragments of the values, such as the "companies/" in every order, so the
// copies must be encrypted. While the Sealer fails, training fails too, and succeeds again later.
func TestSealer_CopiesAreEncrypted(t *testing.T) {
	disk, sealer := memfs.New(memfs.WithoutCrashTracking()), &xorSealer{}
	s := openStore(t, disk, compression.Options{Sealer: sealer, Wipe: true})
	orders := compressiontest.NewOrders(1)
	all := s.putMany(t, "Orders", "old", orders, 300)
	sealer.err = errors.New("no key")
	if _, err := s.svc.Train(); !errors.Is(err, sealer.err) {
		t.Errorf("Train without a key = %v, want the sealer's error", err)
	}
	sealer.err = nil
	for n := 0; s.nameStats(t, "Orders").Dictionary == 0; n++ {
		if n == 40 {
			t.Fatal("no dictionary was trained after the key became available")
		}
		maps.Copy(all, s.putMany(t, "Orders", "again", orders, 200))
		if _, err := s.svc.Train(); err != nil {
			t.Fatal(err)
		}
	}
	s.wantValues(t, all)
	s.check(t)
	for _, name := range zdict.CopyNames() {
		file, err := vfs.ReadFile(disk, storagetest.Dir+"/"+name)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(file), "companies/") {
			t.Errorf("%s contains plaintext fragments of values", name)
		}
	}
	s.reopen(t)
	s.wantValues(t, all)
	s.close(t)

	// Without the key, Open must fail, because the service would write the dictionaries
	// unencrypted.
	env, err := storage.Open(storagetest.Options(disk))
	if err != nil {
		t.Fatal(err)
	}
	defer env.Close()
	_, err = compression.Open(compression.Options{Env: env, FS: disk, Dir: storagetest.Dir, Now: storagetest.Options(disk).Now, Rand: newSeededRand()})
	if _, ok := errors.AsType[*zdict.SealedError](err); !ok || fault.Of(err) != fault.Forbidden {
		t.Errorf("Open without the key = %v, want *SealedError", err)
	}
}

// A value cannot need a dictionary that was registered after the value's snapshot. If it claims to,
// it is corrupt.
func TestDecompress_RejectsDictionaryNewerThanSnapshot(t *testing.T) {
	s, orders, all := trainedStore(t)
	oldSnapshot, err := s.env.Read()
	if err != nil {
		t.Fatal(err)
	}
	defer oldSnapshot.Close()
	orders.Era = 1
	s.retrain(t, orders, all)
	var newerValue []byte
	s.view(t, func(tx *storage.ReadTx) { newerValue = storedValue(t, tx, "aftera0") })
	var unknown *zdict.UnknownDictionaryError
	if _, err := s.svc.Decompress(oldSnapshot, nil, newerValue); !errors.As(err, &unknown) || unknown.ID != 2 {
		t.Errorf("Decompress in an older snapshot, dictionary not cached: got %v, want *UnknownDictionaryError", err)
	}
	s.wantValues(t, all) // loads the dictionary into the cache
	var corrupt *compression.CorruptError
	if _, err := s.svc.Decompress(oldSnapshot, nil, newerValue); !errors.As(err, &corrupt) || corrupt.Dictionary != 2 {
		t.Errorf("Decompress in an older snapshot, dictionary cached: got %v, want *CorruptError", err)
	}
}
