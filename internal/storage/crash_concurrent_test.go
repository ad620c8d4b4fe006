package storage_test

import (
	"fmt"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// TestCommit_SurvivesPowerCutDuringFlushAndSync cuts the power while the background goroutines run.
// The file operations of commits, flushes and syncs then interleave in ways that
// TestCommit_SurvivesPowerCut, which runs them in one goroutine, never produces.
func TestCommit_SurvivesPowerCutDuringFlushAndSync(t *testing.T) {
	tiertest.SkipUnderRace(t)
	images := 400
	if testing.Short() {
		images = 60
	}
	disk := memfs.New()
	opts := storagetest.Options(disk)
	opts.ManualFlush = false
	opts.FlushAboveBytes, opts.SyncAboveBytes = 32<<10, 64<<10
	opts.FlushEvery, opts.SyncEvery = time.Millisecond, 2*time.Millisecond
	env, err := storage.Open(opts)
	must(t, err)

	w := storagetest.NewWorkload(77)
	// digests[n] is the state after n commits, and acked is the number of confirmed commits.
	// commitUntil appends a digest before it raises acked. digests is read only while no commit
	// runs.
	digests := []uint64{w.Digest()}
	var acked atomic.Int64
	var batch []crashImage
	for i := range images {
		env.SetExtraFlushBytes(int64(i/10%2) << 18)
		stop := make(chan struct{})
		done := make(chan error, 1)
		go func() { done <- commitUntil(stop, env, w, &digests, &acked) }()
		for target := acked.Load() + int64(1+i%3); acked.Load() < target && len(done) == 0; {
			runtime.Gosched()
		}
		c := crashImage{commitsMin: acked.Load(), name: fmt.Sprintf("image %d, %v", i, memfs.CrashModes()[i%4])}
		c.disk = disk.AfterCrash(memfs.CrashModes()[i%4], uint64(i))
		// one commit may be in flight, and a flush may have written the pipelined one after it
		c.commitsMax = acked.Load() + 2
		batch = append(batch, c)
		close(stop)
		must(t, <-done)
		if len(batch) == 20 || i == images-1 {
			for _, c := range batch {
				c.checkRecovery(t, digests)
			}
			batch = nil
		}
	}
	s := env.Stats()
	if s.Flushes < 5 || s.Syncs < 5 || s.Journals.Recycled == 0 {
		t.Errorf("stats = %+v, want at least 5 flushes, 5 syncs and a recycled journal during the commits", s)
	}
	must(t, env.Close())
}

// crashImage is the disk after a power cut, with the range of commits that may be the last one on
// it.
type crashImage struct {
	name                   string
	disk                   *memfs.FS
	commitsMin, commitsMax int64
}

// commitUntil makes pipelined commits until stop is closed.
func commitUntil(stop chan struct{}, env *storage.Env, w *storagetest.Workload, digests *[]uint64, acked *atomic.Int64) error {
	var prev *storage.PendingCommit
	for {
		p, err := w.CommitAsync(env)
		if err != nil {
			return err
		}
		*digests = append(*digests, w.Digest())
		if err := prev.Wait(); err != nil {
			return err
		}
		// All commits but the last are acknowledged. An empty commit has nothing to wait for, but
		// counts too.
		acked.Store(int64(len(*digests) - 2))
		select {
		case <-stop:
			err := p.Wait()
			acked.Store(int64(len(*digests) - 1))
			return err
		default:
		}
		prev = p
	}
}

func (c crashImage) checkRecovery(t *testing.T, digests []uint64) {
	t.Helper()
	env, err := storage.Open(storagetest.Options(c.disk))
	if err != nil {
		t.Fatalf("%s: %v", c.name, err)
	}
	defer env.Close()
	if found := envDigest(t, env); !slices.Contains(digests[c.commitsMin:min(c.commitsMax+1, int64(len(digests)))], found) {
		t.Fatalf("%s: recovered the state after %d commits, want %d to %d", c.name, slices.Index(digests, found), c.commitsMin, c.commitsMax)
	}
	storagetest.Check(t, env)
}
