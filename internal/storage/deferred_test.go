package storage_test

import (
	"math/rand/v2"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// deferredRun runs series of deferred commits beside readers, flushes and rollbacks.
type deferredRun struct {
	t        *testing.T
	env      *storage.Env
	workload *storagetest.Workload
	random   *rand.Rand
	readers  map[*storage.ReadTx]uint64 // with the digest that each must find
}

// step makes one deferred commit, and then possibly something that must not make it durable.
func (r *deferredRun) step() {
	t := r.t
	must(t, r.workload.CommitDeferred(r.env))
	if got, want := envDigest(t, r.env), r.workload.Digest(); got != want {
		t.Fatalf("digest after a deferred commit = %#x, want %#x", got, want)
	}
	switch r.random.IntN(12) {
	case 0:
		tx, err := r.env.Read()
		must(t, err)
		r.readers[tx] = r.workload.Digest()
	case 1, 2:
		r.closeReaders()
	case 3, 4:
		must(t, r.env.FlushWithoutPersist())
	case 5:
		must(t, r.env.FlushWithoutPersist())
		must(t, r.env.Sync())
	case 6:
		must(t, r.workload.RollBack(r.env, r.random.Uint64()))
	}
}

func (r *deferredRun) closeReaders() {
	for tx, want := range r.readers {
		if got, err := storagetest.ReadDigest(tx); got != want || err != nil {
			r.t.Fatalf("digest of an old reader = %#x, %v, want %#x", got, err, want)
		}
		tx.Close()
	}
	clear(r.readers)
}

// recordDeferredHistory returns a history in which each commit consists of several deferred ones.
func recordDeferredHistory(t *testing.T, seed uint64, series int) *history {
	t.Helper()
	h := &history{disk: memfs.New(memfs.Record())}
	opts := storagetest.Options(h.disk)
	env, err := storage.Open(opts)
	must(t, err)
	r := deferredRun{t, env, storagetest.NewWorkload(seed), rand.New(rand.NewPCG(seed, 1)), map[*storage.ReadTx]uint64{}}
	h.digests = append(h.digests, r.workload.Digest())
	for range series {
		for range 1 + r.random.IntN(6) {
			r.step()
		}
		h.began = append(h.began, h.disk.OpCount())
		switch n := r.random.IntN(16); {
		case n == 0:
			r.closeReaders()
			must(t, r.env.Close())
			if held := r.env.Stats().HeldBytes; held != 0 {
				t.Fatalf("Close left %d bytes of page versions", held)
			}
			r.env, err = storage.Open(opts)
			must(t, err)
		case n == 1:
			must(t, r.env.Flush())
		case n < 8:
			must(t, r.env.Persist())
		default:
			must(t, r.workload.Commit(r.env))
		}
		h.acked = append(h.acked, h.disk.OpCount())
		h.digests = append(h.digests, r.workload.Digest())
	}
	r.closeReaders()
	must(t, r.env.Close())
	return h
}

func TestCommitDeferred_RecoversAllOfASeriesOrNothing(t *testing.T) {
	tiertest.SkipUnderRace(t)
	seeds, images := uint64(3), 400
	if testing.Short() {
		seeds, images = 1, 120
	}
	for seed := range seeds {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			t.Parallel()
			recordDeferredHistory(t, seed, 50).checkCrashImages(t, seed, images, &crashCoverage{})
		})
	}
}

func putDeferred(t *testing.T, env *storage.Env, key string, valueBytes int) {
	t.Helper()
	tx, err := env.Write()
	must(t, err)
	tree, err := tx.WriteTree("values")
	must(t, err)
	must(t, tree.Put([]byte(key), make([]byte, valueBytes)))
	must(t, tx.CommitDeferred())
}

func TestCommitDeferred_WritesOneRecordForASeries(t *testing.T) {
	t.Parallel()
	env := storagetest.Open(t, memfs.New())
	before := env.Stats().Commits
	for i := range 100 {
		putDeferred(t, env, strconv.Itoa(i), 10)
	}
	if got := env.Stats().Commits - before; got != 0 {
		t.Errorf("deferred commits wrote %d records, want 0", got)
	}
	must(t, env.Persist())
	must(t, env.Persist())
	if got := env.Stats().Commits - before; got != 1 {
		t.Errorf("Persist wrote %d records, want 1", got)
	}
}

func TestCommitDeferred_LimitsTheDeferredChanges(t *testing.T) {
	t.Parallel()
	opts := storagetest.Options(memfs.New())
	opts.FlushAboveBytes = 1 << 20
	env := storagetest.OpenWith(t, opts)
	before := env.Stats().Commits
	for i := range 12 {
		putDeferred(t, env, strconv.Itoa(i), 100<<10)
	}
	if got := env.Stats().Commits - before; got != 2 {
		t.Errorf("1.2 MiB of changes wrote %d records, want one for each 0.5 MiB", got)
	}
}

// If every reader has a deferred snapshot, flushes must still advance.
func TestFlush_WritesTheDurableBaseOfADeferredReader(t *testing.T) {
	t.Parallel()
	env := storagetest.Open(t, memfs.New())
	putDeferred(t, env, "a", 10)
	must(t, env.Persist())
	putDeferred(t, env, "b", 10)
	reader, err := env.Read()
	must(t, err)
	defer reader.Close()
	before := env.Stats().Flushes
	must(t, env.Flush())
	if got := env.Stats().Flushes - before; got != 1 {
		t.Errorf("got %d flushes, want 1", got)
	}
}

// Without the frees, recovery would write the old pages over the value that has replaced them.
func TestPersist_RecordsPagesThatDeferredCommitsFreed(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	env := storagetest.Open(t, disk)
	for i := range 200 {
		putDeferred(t, env, strconv.Itoa(i), 1000)
	}
	must(t, env.Persist())
	tx, err := env.Write()
	must(t, err)
	must(t, tx.Drop("values"))
	must(t, tx.CommitDeferred())
	putDeferred(t, env, "large", 100<<10)
	must(t, env.Persist())
	storagetest.Check(t, storagetest.Open(t, disk.AfterCrash(memfs.SyncedOnly, 0)))
}

func TestExport_EndsAtTheLastDurableCommit(t *testing.T) {
	t.Parallel()
	for name, configure := range pageModes {
		b := newBackupFixture(t, 1, memfs.New(), configure)
		b.write(10)
		x, err := b.env.Export()
		must(t, err)
		b.write(3)
		want := b.env.LastCommit()
		for range 5 {
			must(t, b.workload.CommitDeferred(b.env))
		}
		b.noCommitsDuringExport = true
		b.readExport(x)
		x.Close()
		if b.shipped.Tx != want.Tx {
			t.Errorf("%s: the export ends at transaction %d, want %d", name, b.shipped.Tx, want.Tx)
		}
		b.checkRestore(len(b.log))
	}
}

func TestFlusher_LeavesPagesWhileCommitsAreDeferred(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opts := storagetest.Options(memfs.New())
		opts.ManualFlush = false
		env := storagetest.OpenWith(t, opts)
		before := env.Stats().Flushes
		for i := range 100 {
			putDeferred(t, env, "key", i)
			if i%25 == 0 {
				must(t, env.Persist())
			}
			<-time.After(100 * time.Millisecond)
		}
		if got := env.Stats().Flushes - before; got != 0 {
			t.Errorf("a busy environment was flushed %d times", got)
		}
	})
}
