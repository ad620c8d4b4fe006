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
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// recordedRun is a history of actions on all extensions, on a disk that records its operations.
type recordedRun struct {
	name    string
	options database.Options // without a disk
	disk    *memfs.FS
	states  []*dbModel // the expected state after each number of actions
	texts   []string   // the dump of each element of states
	// for each action, the number of disk operations when it started and when it was acknowledged
	began, acked []int
	end          generator // the generator after the last action
}

// recordRun runs actions drawn from seed. Every third seed uses encryption, and every second one
// compression.
func recordRun(t *testing.T, seed uint64, actions int) *recordedRun {
	t.Helper()
	c := &recordedRun{name: fmt.Sprint("seed ", seed), disk: memfs.New(memfs.Record())}
	l := &harness{t: t, gen: newGenerator(rand.New(rand.NewPCG(seed, 1))), want: newDBModel(), options: modelOptions(c.disk)}
	keep := int64(2)
	l.want.policy = &docstore.RevisionPolicy{Keep: &keep, PurgeOnDelete: seed%4 == 0}
	l.compress = docstore.CompressionPolicy{All: seed%2 == 0, Revisions: true}
	if seed%3 == 0 {
		l.options.Encryption = storagetest.Encryption(0, 1)
	}
	c.options = l.options
	l.open()
	c.addState(l)
	for range actions {
		c.began = append(c.began, c.disk.OpCount())
		l.runAlone(l.gen.next())
		c.acked = append(c.acked, c.disk.OpCount())
		c.addState(l)
		l.db.WaitCleaned() // so that a seed always produces the same disk operations
		switch l.gen.IntN(10) {
		case 0:
			must(t, l.db.Env().Flush())
		case 1:
			must(t, l.db.Env().Flush())
			must(t, l.db.Env().Sync())
		}
	}
	must(t, l.db.Close())
	c.end = *l.gen
	return c
}

func (r *recordedRun) addState(l *harness) {
	r.states, r.texts = append(r.states, l.want), append(r.texts, l.want.text())
}

// After a power cut, all acknowledged writes of documents and extensions are present. Each batch is
// either complete or absent, all counts are correct, and no unreferenced content remains once the
// cleaner has run. ROOKERY_CRASH_IMAGES and ROOKERY_CRASH_SEED work as in TestDo_SurvivesPowerCut;
// this test uses a fiftieth of the images.
func TestDatabase_SurvivesPowerCut(t *testing.T) {
	tiertest.SkipUnderRace(t)
	images := 300
	if testing.Short() {
		images = 100
	}
	images = max(images, int(numberFrom("ROOKERY_CRASH_IMAGES", 0))/50)
	seed := numberFrom("ROOKERY_CRASH_SEED", 1)
	for done := 0; done < images; seed++ {
		c := recordRun(t, seed, 80)
		n := min(images-done, 100)
		done += n
		random, modes, ops := rand.New(rand.NewPCG(seed, 2)), memfs.CrashModes(), c.disk.OpCount()+1
		for i := range n {
			c.recover(t, i*ops/n, modes[i%len(modes)], random)
		}
	}
}

// checkRecovery opens the disk image after a power cut at operation op, checks that it holds an
// allowed state, and continues the history on it.
func (r *recordedRun) recover(t *testing.T, op int, mode memfs.CrashMode, random *rand.Rand) {
	t.Helper()
	crashSeed := random.Uint64()
	name := fmt.Sprintf("%s, operation %d, %v %#x", r.name, op, mode, crashSeed)
	l := &harness{t: t, gen: newGenerator(random), options: r.options}
	l.options.FS = r.disk.CrashAt(op, mode, crashSeed)
	answered, begun := answeredAndBegun(r.acked, r.began, op)
	l.want = r.states[answered]
	l.open()
	must(t, l.db.View(func(tx *storage.ReadTx) error {
		found, err := dumpDatabase(tx, l.db.Store(), false)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		at := slices.Index(r.texts[answered:begun+1], found)
		if at < 0 {
			t.Fatalf("%s: the recovered state is none of the %d allowed states (-found +acknowledged):\n%s", name, begun+1-answered,
				clip(cmp.Diff(found, r.texts[answered])))
		}
		l.want = r.states[answered+at]
		wantNoProblems(t, name, l.db, tx)
		return nil
	}))
	l.actions = append(l.actions, name)
	l.gen.clusterTx, l.gen.now, l.gen.lastRemote = l.want.clusterTx, r.end.now, r.end.lastRemote
	l.runBackgroundJobs() // must finish interrupted work without repeating any
	for range 3 {
		l.runAlone(l.gen.next())
	}
	l.check()
	if op%4 == 0 {
		l.want = l.want.clone()
		l.clear()
	}
	must(t, l.db.Close())
}
