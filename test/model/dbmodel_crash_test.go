package model_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// recordedRun is a history of random actions that has run on a disk which records its operations.
// The disk can reproduce its contents after a power cut at any of these operations.
type recordedRun struct {
	name string
	// options for reopening the database; checkRecovery replaces their FS with a crash image
	options database.Options
	disk    *memfs.FS
	states  []*dbModel // the expected state after each number of actions
	dumps   []string   // the dump of each element of states
	// for each action, the number of disk operations when it started and when it was acknowledged
	started, acked []int
	finalGenerator generator // the generator after the last action
}

// recordRun runs actionCount actions drawn from seed, with occasional flushes and syncs between
// them. Every second seed compresses all documents, every third uses encryption, and every fourth
// purges the revisions of a deleted document.
func recordRun(t *testing.T, seed uint64, actionCount int) *recordedRun {
	t.Helper()
	run := &recordedRun{name: fmt.Sprint("seed ", seed), disk: memfs.New(memfs.Record())}
	h := &harness{t: t, gen: newGenerator(rand.New(rand.NewPCG(seed, 1))), model: newDBModel(), options: modelOptions(run.disk)}
	keep := int64(2)
	h.model.defaultRevisionPolicy = &docpolicy.Revisions{Keep: &keep, PurgeOnDelete: seed%4 == 0}
	h.compression = docpolicy.Compression{All: seed%2 == 0, Revisions: true}
	if seed%3 == 0 {
		h.options.Encryption = storagetest.Encryption(0, 1)
	}
	run.options = h.options
	h.open()
	run.addState(h)
	for range actionCount {
		run.started = append(run.started, run.disk.OpCount())
		h.runAlone(h.gen.next())
		run.acked = append(run.acked, run.disk.OpCount())
		run.addState(h)
		h.db.WaitCleaned() // so that a seed always produces the same disk operations
		switch h.gen.IntN(10) {
		case 0:
			must(t, h.db.Env().Flush())
		case 1:
			must(t, h.db.Env().Flush())
			must(t, h.db.Env().Sync())
		}
	}
	must(t, h.db.Close())
	run.finalGenerator = *h.gen
	return run
}

func (r *recordedRun) addState(h *harness) {
	r.states, r.dumps = append(r.states, h.model), append(r.dumps, h.model.dump())
}

// After a power cut, all acknowledged writes of documents and extensions are present. Each batch is
// either complete or absent, all counts are correct, and no unreferenced attachment content remains
// once the database has cleaned up in the background.
//
// A crash image is the disk as one power cut leaves it. ROOKERY_CRASH_IMAGES is the number of
// images that the storage layer tests. This test uses a fiftieth of that number, if that is more
// than its default. ROOKERY_CRASH_SEED selects the first history.
func TestDatabase_SurvivesPowerCut(t *testing.T) {
	tiertest.SkipUnderRace(t)
	images := 300
	if testing.Short() {
		images = 100
	}
	images = max(images, int(envUint("ROOKERY_CRASH_IMAGES", 0))/50)
	seed := envUint("ROOKERY_CRASH_SEED", 1)
	for done := 0; done < images; seed++ {
		run := recordRun(t, seed, 80)
		n := min(images-done, 100)
		done += n
		random, modes, ops := rand.New(rand.NewPCG(seed, 2)), memfs.CrashModes(), run.disk.OpCount()+1
		for i := range n {
			run.checkRecovery(t, i*ops/n, modes[i%len(modes)], random)
		}
	}
}

// checkRecovery opens the disk image after a power cut at disk operation op, checks that it holds
// an allowed state, and continues the history on it. A state is allowed if it includes every action
// that was acknowledged before the power cut, and no action that had not started.
//
// For about one image in four, checkRecovery finally deletes all documents and revisions, and
// checks that nothing is left, such as attachment content that the power cut has leaked.
func (r *recordedRun) checkRecovery(t *testing.T, op int, mode memfs.CrashMode, random *rand.Rand) {
	t.Helper()
	crashSeed := random.Uint64()
	name := fmt.Sprintf("%s, operation %d, %v %#x", r.name, op, mode, crashSeed)
	h := &harness{t: t, gen: newGenerator(random), options: r.options}
	h.options.FS = r.disk.CrashAt(op, mode, crashSeed)
	acked, started := countAckedAndStarted(r.acked, r.started, op)
	h.model = r.states[acked]
	h.open()
	must(t, h.db.View(func(tx *storage.ReadTx) error {
		found, err := dumpDatabase(tx, h.db.Store(), false)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		offset := slices.Index(r.dumps[acked:started+1], found)
		if offset < 0 {
			t.Fatalf("%s: the recovered state is none of the %d allowed states (-found +acknowledged):\n%s", name, started+1-acked,
				truncate(cmp.Diff(found, r.dumps[acked])))
		}
		h.model = r.states[acked+offset]
		wantNoProblems(t, name, h.db, tx)
		return nil
	}))
	h.actionLog = append(h.actionLog, name)
	h.gen.lastClusterTxIndex, h.gen.now, h.gen.lastRemote = h.model.lastClusterTxIndex, r.finalGenerator.now, r.finalGenerator.lastRemote
	// The expiration, refresh and rollup jobs must finish the work that the power cut interrupted,
	// and must not repeat work that was committed.
	h.runBackgroundJobs()
	for range 3 {
		h.runAlone(h.gen.next())
	}
	h.check()
	if op%4 == 0 {
		h.model = h.model.clone()
		h.deleteAll()
	}
	must(t, h.db.Close())
}
