package storage_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// A variant is a combination of options, none of which may affect the results.
type variant struct {
	storage.Options                 // FS is not set
	algorithm       crypt.Algorithm // 0 if not encrypted
	async           bool            // whether commits are pipelined
}

// String describes the variant's options.
func (v *variant) String() string {
	return fmt.Sprintf("journals of %d to %d KiB, compress above %d, flush above %d KiB, sync above %d KiB, unflushed at most %d KiB, "+
		"pulse %d, cache %d KiB, no mapping %v, encryption %d, manual %v, async %v", v.JournalBytesMin>>10, v.JournalBytesMax>>10,
		v.CompressAboveBytes, v.FlushAboveBytes>>10, v.SyncAboveBytes>>10, v.MaxUnflushedBytes>>10, v.RenewSnapshotBytes,
		v.TxCacheBytes>>10, v.NoMmap, v.algorithm, v.ManualFlush, v.async)
}

// randomVariant returns the variant with the given number. The way of reading pages cycles with the
// number; the other options are pseudo-random.
func randomVariant(number uint64) *variant {
	random := rand.New(rand.NewPCG(number, 21))
	v := &variant{Options: storagetest.Options(nil), async: random.IntN(2) == 0}
	v.Encryption = nil
	v.JournalBytesMin = oneOf[int64](random, 4<<10, 8<<10, 256<<10)
	v.JournalBytesMax = oneOf(random, v.JournalBytesMin, 64<<10, 4<<20)
	v.CompressAboveBytes = oneOf(random, -1, 1, 4<<10)
	v.FlushAboveBytes = oneOf[int64](random, 1, 64<<10, 64<<20)
	v.SyncAboveBytes = oneOf[int64](random, 16<<10, 256<<10, 128<<20)
	// The smallest of these limits barely fits the workload's largest transaction.
	v.MaxUnflushedBytes = oneOf[int64](random, 448<<10, 1<<20, 1<<30)
	v.RenewSnapshotBytes = oneOf[int64](random, 1, 16<<10, 16<<20)
	v.TxCacheBytes = oneOf[int64](random, 8<<10, 64<<10, 1<<20)
	v.FlushEvery = oneOf(random, time.Millisecond, time.Hour)
	v.SyncEvery = oneOf(random, 2*time.Millisecond, time.Hour)
	v.ManualFlush = random.IntN(3) > 0
	switch number % 4 {
	case 1:
		v.NoMmap = true
	case 2:
		v.algorithm = crypt.AESGCM
	case 3:
		v.algorithm = crypt.ChaCha20Poly1305
	}
	if v.algorithm != 0 {
		// Every reopen of the environment reuses this value and its random generator, so that
		// nonces do not repeat.
		v.Encryption = storagetest.Encryption(v.algorithm, byte(number))
	}
	return v
}

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// variantCoverage counts the events that the runs must exercise in order to be meaningful.
// wantAllCovered names the event of each counter.
type variantCoverage struct {
	pipelined, rolledBack, refusedWrites, reopened, powerCuts, compacted, oldSnapshotReads, renewed, flushed, synced, recycled, replayed, recoverySpills atomic.Int64
}

func (c *variantCoverage) wantAllCovered(t *testing.T) {
	t.Helper()
	for name, n := range map[string]*atomic.Int64{
		"pipelined commit": &c.pipelined, "transaction rolled back": &c.rolledBack, "write refused because of a reader": &c.refusedWrites,
		"reopened": &c.reopened, "power cut": &c.powerCuts, "compacted": &c.compacted, "old state read": &c.oldSnapshotReads, "reader renewed": &c.renewed,
		"flushed": &c.flushed, "synced": &c.synced, "journal recycled": &c.recycled, "records replayed": &c.replayed,
		"recovery spilled pages": &c.recoverySpills,
	} {
		t.Logf("%s: %d", name, n.Load())
		if n.Load() == 0 {
			t.Errorf("%s: never happened", name)
		}
	}
}

// TestOptions_GiveTheSameAnswer checks that options do not affect results. A history is a random
// sequence of steps, such as commits, rollbacks, flushes, power cuts and compactions, that is
// determined by a seed. The test runs each history under several variants of the options. After the
// same number of commits, all variants must have the same digest, which is a hash of the
// environment's contents.
//
// ROOKERY_SAME_ANSWER_RUNS sets the total number of runs, each of which is one history under one
// variant. ROOKERY_SAME_ANSWER_SEED sets the seed of the first history.
func TestOptions_GiveTheSameAnswer(t *testing.T) {
	tiertest.Medium(t)
	tiertest.SkipUnderRace(t)
	const variants = 8 // option variants per history
	runs, steps := envInt("ROOKERY_SAME_ANSWER_RUNS", 40), 2000
	if testing.Short() {
		runs, steps = 16, 300
	}
	seed := uint64(envInt("ROOKERY_SAME_ANSWER_SEED", 1))
	var coverage variantCoverage
	t.Run("history", func(t *testing.T) {
		for i := range uint64(max(1, runs/variants)) {
			t.Run(fmt.Sprint("seed=", seed+i), func(t *testing.T) {
				t.Parallel()
				digests := map[int]uint64{}
				for number := range uint64(variants) {
					v := randomVariant((seed+i)*variants + number)
					r := &variantRun{variant: v, t: t, seed: seed + i, digests: digests, coverage: &coverage}
					r.run(steps)
				}
			})
		}
	})
	coverage.wantAllCovered(t)
}

func envInt(name string, fallback int) int {
	if n, err := strconv.Atoi(os.Getenv(name)); err == nil {
		return n
	}
	return fallback
}

// variantRun runs one history under one variant.
type variantRun struct {
	*variant
	t        *testing.T
	seed     uint64
	step     int
	disk     *memfs.FS
	env      *storage.Env
	workload *storagetest.Workload
	pending  []*storage.PendingCommit // commits that have not been waited for
	readers  []oldReader
	digests  map[int]uint64 // expected digest after each number of commits, shared by all variants of the history
	coverage *variantCoverage
}

// oldReader is a long-running read transaction and the digest that it first saw.
type oldReader struct {
	tx     *storage.ReadTx
	digest uint64
}

func (r *variantRun) run(steps int) {
	r.t.Helper()
	r.disk, r.workload = memfs.New(), storagetest.NewWorkload(r.seed)
	r.open()
	for r.step = range steps {
		// Each step has its own generator, so that its choices do not depend on how many random
		// numbers earlier steps consumed under this variant.
		random := rand.New(rand.NewPCG(r.seed, uint64(r.step)))
		r.runStep(random.IntN(1000), random)
		if r.t.Failed() {
			r.fail("the consistency check failed")
		}
	}
	r.closeAll()
	r.open()
	r.verify()
	if r.digests[r.workload.Commits()] != r.workload.Digest() {
		r.fail("the final state differs from the workload's model")
	}
	r.closeAll()
	if r.algorithm != 0 {
		r.Encryption.Memory.Close()
	}
}

// runStep performs the action that n, from 0 to 999, selects. The ranges of n give the actions'
// probabilities. It then verifies the state, except after most commits, which must be able to stay
// pending. From 988 on, the step only verifies.
func (r *variantRun) runStep(n int, random *rand.Rand) {
	switch {
	case n < 640:
		r.commit(random)
		if n%8 == 0 {
			r.verify()
		}
	case n < 700:
		r.write(func() error { return r.workload.RollBack(r.env, random.Uint64()) })
		r.coverage.rolledBack.Add(1)
	case n < 780:
		r.must(r.env.Flush())
	case n < 840:
		r.must(errors.Join(r.env.Flush(), r.env.Sync()))
	case n < 860:
		r.must(r.env.Sync())
	case n < 900:
		r.beginReader(random)
	case n < 960:
		r.recheckReaders(random)
	case n < 975:
		r.reopen()
	case n < 985:
		r.powerCut(random)
	case n < 988:
		r.compact()
	}
	if n >= 640 {
		r.verify()
	}
}

func (r *variantRun) options() storage.Options {
	opts := r.Options
	opts.FS = r.disk
	return opts
}

func (r *variantRun) open() { r.openWith(r.options()) }

func (r *variantRun) openWith(opts storage.Options) {
	env, err := storage.Open(opts)
	r.must(err)
	r.env = env
	if env.Stats().RecoveredRecords > 0 {
		r.coverage.replayed.Add(1)
	}
	r.coverage.recoverySpills.Add(int64(env.Stats().RecoverySpills))
}

func (r *variantRun) commit(random *rand.Rand) {
	r.write(func() error {
		p, err := r.workload.CommitAsync(r.env)
		if err == nil {
			r.pending = append(r.pending, p)
		}
		return err
	})
	if _, known := r.digests[r.workload.Commits()]; !known {
		r.digests[r.workload.Commits()] = r.workload.Digest()
	}
	if !r.async || random.IntN(2) == 0 {
		r.waitPending()
	}
}

// write calls op, which needs a write transaction. If old readers block it, write closes them and
// retries.
func (r *variantRun) write(op func() error) {
	err := op()
	if _, tooOld := errors.AsType[*storage.ReaderTooOldError](err); tooOld {
		r.coverage.refusedWrites.Add(1)
		r.closeReaders()
		err = op()
	}
	r.must(err)
}

func (r *variantRun) waitPending() {
	for _, p := range r.pending {
		r.must(p.Wait())
	}
	r.pending = nil
}

// verify waits for pending commits, and compares the environment's digest with the expected one,
// which the first variant to reach this number of commits recorded. At every fourth step it also
// checks the environment's consistency.
func (r *variantRun) verify() {
	r.waitPending()
	if envDigest(r.t, r.env) != r.digestAfter(r.workload.Commits()) {
		r.fail("the state differs from the expected one for this number of commits")
	}
	if r.step%4 == 0 {
		storagetest.Check(r.t, r.env)
	}
}

func (r *variantRun) digestAfter(commits int) uint64 {
	if commits == 0 {
		return storagetest.NewWorkload(r.seed).Digest()
	}
	return r.digests[commits]
}

// beginReader opens a reader, which must see the last commit that has been waited for, or one of
// the pending commits. It sometimes renews the reader at once. If three readers are already open,
// it first closes the oldest.
func (r *variantRun) beginReader(random *rand.Rand) {
	if len(r.readers) >= 3 {
		r.readers[0].tx.Close()
		r.readers = slices.Delete(r.readers, 0, 1)
	}
	waiting := len(r.pending)
	tx, err := r.env.Read()
	r.must(err)
	digest := r.txDigest(tx)
	for commits := r.workload.Commits() - waiting; digest != r.digestAfter(commits); commits++ {
		if commits == r.workload.Commits() {
			r.fail("a new reader sees an unknown or outdated state")
		}
	}
	if random.IntN(8) == 0 {
		r.waitPending()
		r.must(tx.Renew())
		digest = r.digestAfter(r.workload.Commits())
		r.coverage.renewed.Add(1)
	}
	r.readers = append(r.readers, oldReader{tx, digest})
}

// recheckReaders checks that the snapshots of open readers have not changed, and sometimes closes a
// reader.
func (r *variantRun) recheckReaders(random *rand.Rand) {
	for _, old := range r.readers {
		if r.txDigest(old.tx) != old.digest {
			r.fail("the snapshot of an open reader has changed")
		}
		if old.digest != r.digestAfter(r.workload.Commits()) {
			r.coverage.oldSnapshotReads.Add(1)
		}
	}
	if len(r.readers) > 0 && random.IntN(2) == 0 {
		i := random.IntN(len(r.readers))
		r.readers[i].tx.Close()
		r.readers = slices.Delete(r.readers, i, i+1)
	}
}

func (r *variantRun) txDigest(tx *storage.ReadTx) uint64 {
	digest, err := storagetest.ReadDigest(tx)
	r.must(err)
	tx.ReleasePages()
	return digest
}

func (r *variantRun) closeReaders() {
	for _, old := range r.readers {
		old.tx.Close()
	}
	r.readers = nil
}

// closeAll waits for pending commits, closes the readers and the environment, and adds the
// environment's statistics to r.coverage.
func (r *variantRun) closeAll() {
	r.waitPending()
	r.closeReaders()
	s := r.env.Stats()
	r.coverage.pipelined.Add(int64(s.PipelinedCommits))
	r.coverage.flushed.Add(int64(s.Flushes))
	r.coverage.synced.Add(int64(s.Syncs))
	r.coverage.recycled.Add(int64(s.Journals.Recycled))
	r.must(r.env.Close())
}

func (r *variantRun) reopen() {
	r.closeAll()
	r.open()
	r.coverage.reopened.Add(1)
}

// powerCut waits for all commits, cuts the power, and continues on the resulting disk. Half of the
// recoveries run with little memory.
func (r *variantRun) powerCut(random *rand.Rand) {
	r.waitPending()
	crashed := r.disk.AfterCrash(oneOf(random, memfs.CrashModes()...), random.Uint64())
	r.closeAll()
	r.disk = crashed
	if random.IntN(2) == 0 {
		opts := r.options()
		opts.MaxUnflushedBytes = 64 << 10
		r.openWith(opts)
		r.verify()
		r.must(r.env.Close())
	}
	r.open()
	r.coverage.powerCuts.Add(1)
}

func (r *variantRun) compact() {
	r.closeAll()
	opts := r.options()
	opts.MaxUnflushedBytes = max(opts.MaxUnflushedBytes, 16<<20)
	_, err := compact(opts, storagetest.Parts())
	r.must(err)
	r.open()
	r.must(r.workload.ReloadRowIDs(r.env))
	r.coverage.compacted.Add(1)
}

func (r *variantRun) must(err error) {
	r.t.Helper()
	if err != nil {
		r.fail(err.Error())
	}
}

func (r *variantRun) fail(reason string) {
	r.t.Helper()
	r.t.Fatalf("ROOKERY_SAME_ANSWER_SEED=%d, step %d, under %v: %s", r.seed, r.step, r.variant, reason)
}
