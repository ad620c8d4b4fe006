package storage_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// history is one run of a workload on a disk that records its operations.
type history struct {
	disk    *memfs.FS
	digests []uint64 // digests[n] is the state after n commits
	began   []int    // for each commit, the number of disk operations before it began
	acked   []int    // for each commit, the number of disk operations by the time it returned
	stats   storage.Stats
	depth   int // final depth of the tree
}

// recordHistory runs commits with flushes, syncs and reopens in between, all determined by seed.
func recordHistory(t *testing.T, seed uint64, commits int) *history {
	t.Helper()
	h := &history{disk: memfs.New(memfs.Record())}
	random := rand.New(rand.NewPCG(seed, 1))
	opts := storagetest.Options(h.disk)
	env, err := storage.Open(opts)
	must(t, err)
	w := storagetest.NewWorkload(seed)
	h.digests = append(h.digests, w.Digest())
	// The unconfirmed commit, if any. An empty commit leaves it nil, but still counts as a commit.
	var pending *storage.PendingCommit
	confirm := func() {
		if len(h.acked) < len(h.digests)-1 {
			must(t, pending.Wait())
			h.acked = append(h.acked, h.disk.OpCount())
			pending = nil
		}
	}
	for range commits {
		h.began = append(h.began, h.disk.OpCount())
		next, err := w.CommitAsync(env)
		must(t, err)
		confirm()
		h.digests = append(h.digests, w.Digest())
		if pending = next; random.IntN(2) == 0 {
			confirm() // otherwise the next commit is pipelined
		}
		switch n := random.IntN(40); {
		case n < 6:
			must(t, env.Flush())
		case n < 9:
			must(t, env.Flush())
			must(t, env.Sync())
		case n == 9:
			must(t, env.Sync())
		case n == 10:
			h.addStats(env)
			must(t, env.Close())
			confirm()
			env, err = storage.Open(opts)
			must(t, err)
		}
	}
	confirm()
	h.addStats(env)
	must(t, env.View(func(tx *storage.ReadTx) error {
		tree, _ := tx.Tree("tree")
		h.depth = int(tree.State().Depth)
		return nil
	}))
	must(t, env.Close())
	return h
}

func (h *history) addStats(env *storage.Env) {
	s := env.Stats()
	h.stats.Journals.Recycled += s.Journals.Recycled
	h.stats.Journals.Rotations += s.Journals.Rotations
	h.stats.FileGrowthCount += s.FileGrowthCount
	h.stats.Syncs += s.Syncs
	h.stats.Flushes += s.Flushes
	h.stats.PipelinedCommits += s.PipelinedCommits
}

// allowedDigests returns the states that recovery may find after a power cut at operation op: the
// last confirmed state, and the next one if its commit had begun.
func (h *history) allowedDigests(op int) []uint64 {
	confirmed, _ := slices.BinarySearchFunc(h.acked, op, func(at, op int) int {
		if at <= op {
			return -1
		}
		return 1
	})
	digests := h.digests[confirmed : confirmed+1]
	if confirmed < len(h.began) && h.began[confirmed] <= op {
		digests = h.digests[confirmed : confirmed+2]
	}
	return digests
}

// crashCoverage counts the rare events that a run must exercise in order to be meaningful.
type crashCoverage struct {
	storage.Stats
	depth int

	inFlightKept, inFlightLost, replayed, crashedInRecovery, spilled int
}

// TestCommit_SurvivesPowerCut records the file operations of seeded workloads, and recovers from
// crash images: states of the disk as a power cut at one of these operations would leave it.
// Recovery must find every confirmed commit, and the commit in flight either completely or not at
// all. ROOKERY_CRASH_IMAGES sets the number of images, and ROOKERY_CRASH_SEED the first seed.
func TestCommit_SurvivesPowerCut(t *testing.T) {
	tiertest.SkipUnderRace(t)
	images := 2000
	if testing.Short() {
		images = 300
	}
	if n, err := strconv.Atoi(os.Getenv("ROOKERY_CRASH_IMAGES")); err == nil {
		images = n
	}
	seed := uint64(1)
	if n, err := strconv.ParseUint(os.Getenv("ROOKERY_CRASH_SEED"), 10, 64); err == nil {
		seed = n
	}
	const commits = 200
	var coverage crashCoverage // totals over all histories
	var mu sync.Mutex
	var done atomic.Int64
	t.Run("history", func(t *testing.T) {
		for scheduled := 0; scheduled < images; seed++ {
			seed, n := seed, min(images-scheduled, 5000)
			scheduled += n
			t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
				t.Parallel()
				h := recordHistory(t, seed, commits)
				local := crashCoverage{Stats: h.stats, depth: h.depth}
				done.Add(int64(h.checkCrashImages(t, seed, n, &local)))
				mu.Lock()
				defer mu.Unlock()
				coverage.add(&local)
			})
		}
	})
	t.Logf("%d crash images, last seed %d", done.Load(), seed-1)
	coverage.wantAllCovered(t)
}

func (c *crashCoverage) add(other *crashCoverage) {
	c.Journals.Recycled += other.Journals.Recycled
	c.Journals.Rotations += other.Journals.Rotations
	c.FileGrowthCount += other.FileGrowthCount
	c.Syncs += other.Syncs
	c.PipelinedCommits += other.PipelinedCommits
	c.depth = max(c.depth, other.depth)
	c.inFlightKept += other.inFlightKept
	c.inFlightLost += other.inFlightLost
	c.replayed += other.replayed
	c.crashedInRecovery += other.crashedInRecovery
	c.spilled += other.spilled
}

func (c *crashCoverage) wantAllCovered(t *testing.T) {
	t.Helper()
	for name, n := range map[string]int{
		"journal recycled": int(c.Journals.Recycled), "journal rotated": int(c.Journals.Rotations),
		"pipelined commit": int(c.PipelinedCommits),
		"data file grown":  int(c.FileGrowthCount), "header written": int(c.Syncs), "root split": c.depth - 1,
		"transaction in flight kept": c.inFlightKept, "transaction in flight lost": c.inFlightLost, "records replayed": c.replayed,
		"power cut in recovery": c.crashedInRecovery, "recovery spilled pages": c.spilled,
	} {
		t.Logf("%s: %d", name, n)
		if n == 0 {
			t.Errorf("%s: never happened", name)
		}
	}
}

// checkCrashImages recovers from the given number of crash images, spread evenly over the
// operations and crash modes, and returns that number. For one image in eight, it also cuts the
// power during recovery.
func (h *history) checkCrashImages(t *testing.T, seed uint64, images int, coverage *crashCoverage) int {
	t.Helper()
	random := rand.New(rand.NewPCG(seed, 2))
	ops, modes := h.disk.OpCount()+1, memfs.CrashModes()
	for i := range images {
		op := i * ops / images
		mode := modes[i%len(modes)]
		crashSeed := random.Uint64()
		name := fmt.Sprintf("seed %d, operation %d, crash mode %v, crash seed %#x", seed, op, mode, crashSeed)
		crashed := h.disk.CrashAt(op, mode, crashSeed)
		if i%8 == 3 {
			crashed = h.crashDuringRecovery(t, name, crashed, random, coverage)
		}
		h.checkRecovery(t, name, crashed, op, coverage)
		if t.Failed() {
			t.FailNow()
		}
	}
	return images
}

// crashDuringRecovery cuts the power during recovery, and returns the resulting disk. It first
// recovers a copy of the image without interruption, to count the operations at which it can cut.
func (h *history) crashDuringRecovery(t *testing.T, name string, crashed *memfs.FS, random *rand.Rand, coverage *crashCoverage) *memfs.FS {
	t.Helper()
	uninterrupted := crashed.AfterCrash(memfs.AllWritten, 0)
	env, err := storage.Open(storagetest.Options(uninterrupted))
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	ops := uninterrupted.OpCount()
	must(t, env.Close())
	interrupted := crashed.AfterCrash(memfs.AllWritten, 0, memfs.DieAtOp(random.IntN(ops)))
	if _, err := storage.Open(recoveryOptions(interrupted, random.IntN(3))); err == nil {
		t.Fatalf("%s: recovery succeeded despite the power cut", name)
	}
	coverage.crashedInRecovery++
	modes := memfs.CrashModes()
	return interrupted.AfterCrash(modes[random.IntN(len(modes))], random.Uint64())
}

// checkRecovery opens the image twice. Both times, the environment must be in an allowed state and
// pass Check.
func (h *history) checkRecovery(t *testing.T, name string, crashed *memfs.FS, op int, coverage *crashCoverage) {
	t.Helper()
	allowed := h.allowedDigests(op)
	var first uint64
	for i := range 2 {
		env, err := storage.Open(recoveryOptions(crashed, op))
		if err != nil {
			t.Fatalf("%s: open %d: %v", name, i, err)
		}
		digest := envDigest(t, env)
		if !slices.Contains(allowed, digest) {
			t.Fatalf("%s: open %d found the state after %d commits (-1: an unknown state), want the state after %d commits or up to %d more", name, i,
				slices.Index(h.digests, digest), slices.Index(h.digests, allowed[0]), len(allowed)-1)
		}
		if i == 0 {
			first = digest
			coverage.countRecovery(env, allowed, digest)
		} else if digest != first {
			t.Fatalf("%s: the second recovery found another state", name)
		}
		storagetest.Check(t, env)
		if i == 0 && op%2 == 0 {
			crashed = crashed.AfterCrash(memfs.SyncedOnly, 0) // crash instead of closing
			continue
		}
		if err := env.Close(); err != nil {
			t.Fatalf("%s: close %d: %v", name, i, err)
		}
	}
}

// recoveryOptions returns the options for opening crashed. If n is a multiple of 3, they allow so
// little memory that recovery has to spill pages to the data file.
func recoveryOptions(crashed *memfs.FS, n int) storage.Options {
	opts := storagetest.Options(crashed)
	if n%3 == 0 {
		opts.MaxUnflushedBytes = 128 << 10
	}
	return opts
}

func (c *crashCoverage) countRecovery(env *storage.Env, allowed []uint64, digest uint64) {
	if env.Stats().RecoveredRecords > 0 {
		c.replayed++
	}
	if env.Stats().RecoverySpills > 0 {
		c.spilled++
	}
	switch {
	case len(allowed) == 2 && digest == allowed[1]:
		c.inFlightKept++
	case len(allowed) == 2:
		c.inFlightLost++
	}
}

func envDigest(t testing.TB, env *storage.Env) (digest uint64) {
	t.Helper()
	must(t, env.View(func(tx *storage.ReadTx) (err error) {
		digest, err = storagetest.ReadDigest(tx)
		return err
	}))
	return digest
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
