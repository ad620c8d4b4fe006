package storage_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// put sets one key of the tree named "tree", in its own transaction.
func put(env *storage.Env, key, value string) error {
	return env.Update(func(tx *storage.WriteTx) error {
		tree, err := tx.WriteTree("tree")
		if err != nil {
			return err
		}
		return tree.Put([]byte(key), []byte(value))
	})
}

// get returns the value of key in the tree that put writes to, or "(none)" if the key does not
// exist.
func get(t testing.TB, tx storage.Tx, key string) string {
	t.Helper()
	tree, _ := tx.Tree("tree")
	value, found, err := tree.Get([]byte(key))
	must(t, err)
	if !found {
		return "(none)"
	}
	return string(value)
}

func TestRead_SeesTheStateAtItsStart(t *testing.T) {
	env := storagetest.Open(t, memfs.New())
	must(t, put(env, "a", "1"))
	old, err := env.Read()
	must(t, err)
	defer old.Close()
	for i := range 20 {
		must(t, put(env, "a", fmt.Sprint(i+2)))
		must(t, put(env, fmt.Sprint("other ", i), string(make([]byte, 3000))))
		must(t, env.Flush())
		must(t, env.Sync())
		if got := get(t, old, "a"); got != "1" {
			t.Fatalf("after %d updates of the key, the old reader sees %q, want 1", i+1, got)
		}
	}
	must(t, env.View(func(tx *storage.ReadTx) error {
		if got := get(t, tx, "a"); got != "21" {
			t.Errorf("a new reader sees %q, want 21", got)
		}
		return nil
	}))
}

func TestRollback_DiscardsAllChanges(t *testing.T) {
	env := storagetest.Open(t, memfs.New())
	must(t, put(env, "a", "1"))
	errRollback := errors.New("refused")
	for range 3 {
		err := env.Update(func(tx *storage.WriteTx) error {
			tree, err := tx.WriteTree("tree")
			must(t, err)
			for i := range 500 {
				must(t, tree.Put(fmt.Append(nil, i), make([]byte, 200)))
			}
			must(t, tx.Drop("tree"))
			if _, err := tx.WriteTree("other"); err != nil {
				return err
			}
			return errRollback
		})
		if !errors.Is(err, errRollback) {
			t.Fatalf("Update = %v, want the callback's error", err)
		}
	}
	must(t, put(env, "b", "2"))
	must(t, env.View(func(tx *storage.ReadTx) error {
		if a, b := get(t, tx, "a"), get(t, tx, "b"); a != "1" || b != "2" {
			t.Errorf("a = %q, b = %q, want 1 and 2", a, b)
		}
		if _, found := tx.Tree("other"); found {
			t.Error("a tree created by a rolled-back transaction exists")
		}
		return nil
	}))
	if held, unflushed := env.Stats().HeldBytes, env.Stats().UnflushedBytes; held != unflushed {
		t.Errorf("HeldBytes = %d, want UnflushedBytes (%d)", held, unflushed)
	}
}

// A long-running reader blocks flushes but not writes, until page versions reach their memory
// limit.
func TestWrite_FailsWhenOldReaderExhaustsMemoryLimit(t *testing.T) {
	opts := storagetest.Options(memfs.New(memfs.WithoutCrashTracking()))
	opts.MaxUnflushedBytes = 2 << 20
	now := time.Unix(1_700_000_000, 0)
	opts.Now = func() time.Time { now = now.Add(time.Second); return now }
	env := storagetest.OpenWith(t, opts)
	must(t, put(env, "a", "1"))
	old, err := env.Read()
	must(t, err)
	for i := range 300 { // rewriting a few pages retains only a few versions, however old the reader is
		must(t, put(env, "a", fmt.Sprint(i)))
	}
	if s := env.Stats(); s.HeldBytes > 1<<20 || s.OldestReaderAge < 300*time.Second || s.Readers != 1 {
		t.Errorf("HeldBytes = %d, OldestReaderAge = %v, Readers = %d, want at most 1 MiB, at least 5m, 1", s.HeldBytes, s.OldestReaderAge, s.Readers)
	}
	for i := 0; err == nil && i < 2000; i++ {
		err = put(env, fmt.Sprint("key ", i), string(make([]byte, 1900)))
	}
	var tooOld *storage.ReaderTooOldError
	if !errors.As(err, &tooOld) || fault.Of(err) != fault.Unavailable || tooOld.Age == 0 {
		t.Fatalf("got %v, want *ReaderTooOldError", err)
	}
	if got := get(t, old, "a"); got != "1" {
		t.Errorf("the old reader sees %q, want 1", got)
	}
	old.Close()
	must(t, put(env, "a", "again"))
}

// TestEnv_ConcurrentReadersSeeWholeCommits transfers amounts between accounts while flushes, syncs
// and old readers run concurrently. The sum must be the same in every snapshot.
func TestEnv_ConcurrentReadersSeeWholeCommits(t *testing.T) {
	const accounts, initialBalance, transfersMin, transfersMax = 400, 1000, 1500, 200_000
	opts := storagetest.Options(memfs.New(memfs.WithoutCrashTracking()))
	opts.ManualFlush = false
	opts.FlushAboveBytes, opts.SyncAboveBytes = 64<<10, 256<<10
	opts.FlushEvery, opts.SyncEvery = time.Millisecond, 3*time.Millisecond
	env := storagetest.OpenWith(t, opts)
	must(t, env.Update(func(tx *storage.WriteTx) error {
		tree, err := tx.WriteFixedTree("accounts", 48)
		for i := range uint64(accounts) {
			if err == nil {
				err = tree.Put(i, encodeBalance(initialBalance))
			}
		}
		return err
	}))

	var stop atomic.Bool
	var readers sync.WaitGroup
	for i := range 4 {
		readers.Go(func() {
			for n := 0; !stop.Load(); n++ {
				tx, err := env.Read()
				if err != nil {
					t.Error(err)
					return
				}
				for range 1 + i*2 { // some readers stay open for several scans
					if got := sumAccounts(tx); got != accounts*initialBalance {
						t.Errorf("reader %d, transaction %d: sum %d, want %d", i, n, got, accounts*initialBalance)
						stop.Store(true)
					}
				}
				tx.Close()
			}
		})
	}
	random := rand.New(rand.NewPCG(21, 22))
	hasEnoughActivity := func() bool { s := env.Stats(); return s.Flushes >= 10 && s.Syncs >= 5 }
	for i := 0; !stop.Load() && i < transfersMax && (i < transfersMin || !hasEnoughActivity()); i++ {
		must(t, transfer(env, random))
	}
	stop.Store(true)
	readers.Wait()
	if !hasEnoughActivity() {
		t.Errorf("stats = %+v, want at least 10 flushes and 5 syncs during the reads", env.Stats())
	}
}

// encodeBalance returns the 48-byte value of an account: 40 bytes of padding, then the balance.
func encodeBalance(n uint64) []byte { return binary.BigEndian.AppendUint64(make([]byte, 40, 48), n) }

// transfer moves 1 between two random accounts in one transaction.
func transfer(env *storage.Env, random *rand.Rand) error {
	return env.Update(func(tx *storage.WriteTx) error {
		tree, err := tx.WriteFixedTree("accounts", 48)
		if err != nil {
			return err
		}
		from, to := uint64(random.IntN(400)), uint64(random.IntN(400))
		if from == to {
			return nil
		}
		// Adding ^uint64(0) subtracts 1.
		for key, change := range map[uint64]uint64{from: ^uint64(0), to: 1} {
			value, _, err := tree.Get(key)
			if err != nil {
				return err
			}
			if err := tree.Put(key, encodeBalance(binary.BigEndian.Uint64(value[40:])+change)); err != nil {
				return err
			}
		}
		return nil
	})
}

func sumAccounts(tx storage.Tx) (total uint64) {
	tree, _ := tx.FixedTree("accounts")
	c := tree.Cursor()
	for ok := c.First(); ok; ok = c.Next() {
		total += binary.BigEndian.Uint64(c.Value()[40:])
	}
	return total
}

// The writer caches which parts of the file have no free pages (freespace.Hints). A rollback must
// discard these hints, because the pages that the transaction allocated are free again.
func TestRollback_RestoresFreePages(t *testing.T) {
	env := storagetest.Open(t, memfs.New(memfs.WithoutCrashTracking()))
	errRollback := errors.New("refused")
	change := func(valueBytes int, result error) error {
		return env.Update(func(tx *storage.WriteTx) error {
			tree, err := tx.WriteTree("tree")
			must(t, err)
			for i := range 200 {
				must(t, tree.Put(fmt.Append(nil, i), make([]byte, valueBytes)))
			}
			return result
		})
	}
	must(t, change(20_000, nil))
	must(t, change(10, nil)) // frees most of the pages
	used := env.Stats().UsedPages
	for range 3 {
		if err := change(20_000, errRollback); !errors.Is(err, errRollback) {
			t.Fatal(err)
		}
	}
	must(t, change(20_000, nil))
	if got := env.Stats().UsedPages; got > used {
		t.Errorf("%d pages are used, want at most %d: the pages of the rolled-back transactions were not reused", got, used)
	}
}

// A clone reads the snapshot of the original transaction, even after the original is closed. The
// original reads nothing itself, so it keeps the snapshot alive without keeping the encryption keys
// in memory.
func TestClone_ReadsSameSnapshot(t *testing.T) {
	for _, opts := range []storage.Options{storagetest.Options(memfs.New()), encryptedOptions(memfs.New(), crypt.AESGCM)} {
		env := storagetest.OpenWith(t, opts)
		must(t, put(env, "a", "1"))
		must(t, env.Flush())
		original, err := env.Read()
		must(t, err)
		must(t, put(env, "a", "2"))
		must(t, env.Flush())
		for range 2 {
			reader := original.Clone()
			if got := get(t, reader, "a"); got != "1" {
				t.Errorf("read %q, want 1", got)
			}
			reader.Close()
			if opts.Encryption != nil && env.KeysOpen() {
				t.Error("keys are in memory although no transaction is reading")
			}
		}
		last := original.Clone()
		original.Close()
		must(t, put(env, "a", "3"))
		if got := get(t, last, "a"); got != "1" {
			t.Errorf("read %q after the original was closed, want 1", got)
		}
		last.Close()
		if n := env.Stats().Readers; n != 0 {
			t.Errorf("Readers = %d, want 0", n)
		}
	}
}
