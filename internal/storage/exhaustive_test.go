package storage_test

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// shortRun runs a short sequence of actions on a small environment, and records the expected
// states.
type shortRun struct {
	t            *testing.T
	disk         *memfs.FS
	env          *storage.Env
	states       []string // states[n] is the contents after n commits
	began        []int    // for each commit, the number of disk operations before it began
	acked        []int    // for each commit, the number of disk operations by the time it returned
	lastActionOp int      // the disk operation at which the last action began
}

// actions are the steps that sequences are built from. The trees "t" and "old" exist from the start
// (see initialDisk), and "create" adds the tree "new". In "t", the key "short" has a small value,
// and "long" has one in an overflow run.
var actions = []struct {
	name string
	run  func(*shortRun)
}{
	{"put", func(b *shortRun) { b.put("t", "short", fmt.Sprint("value ", len(b.states))) }},
	{"delete", func(b *shortRun) {
		b.commit(func(tx *storage.WriteTx) error {
			tree, err := tx.WriteTree("t")
			if err != nil {
				return err
			}
			_, err = tree.Delete([]byte("long"))
			return err
		})
	}},
	{"create", func(b *shortRun) { b.put("new", "key", strings.Repeat("n", 3000)) }},
	{"drop", func(b *shortRun) {
		b.commit(func(tx *storage.WriteTx) error { return errors.Join(tx.Drop("old"), tx.Drop("new")) })
	}},
	{"flush", func(b *shortRun) { must(b.t, b.env.Flush()) }},
	{"sync", func(b *shortRun) { must(b.t, b.env.Sync()) }},
	{"rotate", (*shortRun).rotate},
	{"compact", (*shortRun).compact},
	{"reopen", func(b *shortRun) { must(b.t, b.env.Close()); b.open() }},
}

func (r *shortRun) put(structure, key, value string) {
	r.commit(func(tx *storage.WriteTx) error {
		tree, err := tx.WriteTree(structure)
		if err != nil {
			return err
		}
		return tree.Put([]byte(key), []byte(value))
	})
}

// rotate commits records until a journal is full.
func (r *shortRun) rotate() {
	for before := r.env.Stats().Journals.Rotations; r.env.Stats().Journals.Rotations == before; {
		noise := make([]byte, 12<<10)
		for random, i := rand.New(rand.NewPCG(1, uint64(len(r.states)))), 0; i < len(noise); i++ {
			noise[i] = byte(random.Uint32())
		}
		r.put("t", "long", string(noise))
	}
}

// shortRunOptions returns options under which a journal holds only a few records.
func shortRunOptions(disk *memfs.FS) storage.Options {
	opts := storagetest.Options(disk)
	opts.JournalBytesMax = 24 << 10
	return opts
}

// compact closes the environment, compacts it, and reopens it. The low MaxUnflushedBytes makes the
// transactions of the copy small; see smallBatchOptions.
func (r *shortRun) compact() {
	must(r.t, r.env.Close())
	var parts []storage.Part
	for _, name := range []string{"t", "old", "new"} {
		parts = append(parts, storage.TreePart(name))
	}
	opts := shortRunOptions(r.disk)
	opts.MaxUnflushedBytes = 16 << 20
	_, err := compact(opts, parts)
	must(r.t, err)
	r.open()
}

func (r *shortRun) open() {
	env, err := storage.Open(shortRunOptions(r.disk))
	must(r.t, err)
	r.env = env
}

func (r *shortRun) commit(change func(*storage.WriteTx) error) {
	r.began = append(r.began, r.disk.OpCount())
	must(r.t, r.env.Update(change))
	r.acked = append(r.acked, r.disk.OpCount())
	r.states = append(r.states, renderEntries(r.t, r.env))
}

// renderEntries renders the entire contents of an environment that holds only trees.
func renderEntries(t *testing.T, env *storage.Env) string {
	t.Helper()
	all := map[string]string{}
	must(t, env.View(func(tx *storage.ReadTx) error {
		for name := range tx.Names() {
			all[name] = "a tree"
			tree, _ := tx.Tree(name)
			c := tree.Cursor()
			for ok := c.First(); ok; ok = c.Next() {
				all[name+"/"+string(c.Key())] = string(c.Value())
			}
			if c.Err() != nil {
				return c.Err()
			}
		}
		return nil
	}))
	var b strings.Builder
	for _, key := range slices.Sorted(maps.Keys(all)) {
		fmt.Fprintf(&b, "%q %q\n", key, all[key])
	}
	return b.String()
}

// playSequence runs a sequence on a copy of start, and closes the environment.
func playSequence(t *testing.T, start *memfs.FS, sequence []int) *shortRun {
	t.Helper()
	r := &shortRun{t: t, disk: start.AfterCrash(memfs.AllWritten, 0, memfs.Record())}
	r.open()
	r.states = []string{renderEntries(t, r.env)}
	for _, action := range sequence {
		r.lastActionOp = r.disk.OpCount()
		actions[action].run(r)
	}
	must(t, r.env.Close())
	return r
}

// allowedStates returns the states that recovery may find after a power cut at operation op.
func (r *shortRun) allowedStates(op int) []string {
	from, to := 0, 0
	for i := range r.acked {
		if r.acked[i] <= op {
			from = i + 1
		}
		if r.began[i] <= op {
			to = i + 1
		}
	}
	return r.states[from : to+1]
}

// TestShortSequences_SurvivePowerCut runs every sequence of up to two actions. It cuts the power,
// in every crash mode, at every operation of the last action and of Close; the shorter sequences
// cover the earlier operations. With -short, it runs only every 17th of the sequences with several
// actions. Set ROOKERY_SEQUENCE_LENGTH=3 for longer sequences.
func TestShortSequences_SurvivePowerCut(t *testing.T) {
	tiertest.Medium(t)
	tiertest.SkipUnderRace(t)
	start := initialDisk(t)
	length := envInt("ROOKERY_SEQUENCE_LENGTH", 2)
	images, replayed := 0, 0
	for n := 1; n <= length; n++ {
		for number := range power(len(actions), n) {
			if testing.Short() && n > 1 && number%17 != 0 {
				continue
			}
			sequenceImages, sequenceReplayed := playSequence(t, start, nthSequence(number, n)).cutPowerAtEachOp(sequenceName(nthSequence(number, n)))
			images, replayed = images+sequenceImages, replayed+sequenceReplayed
		}
	}
	t.Logf("%d crash images, %d with records to replay", images, replayed)
	if images < 1000 || replayed == 0 {
		t.Error("want at least 1000 crash images, some with records to replay")
	}
}

// initialDisk returns a disk with an environment that has two fully flushed trees and a spare
// journal.
func initialDisk(t *testing.T) *memfs.FS {
	t.Helper()
	r := &shortRun{t: t, disk: memfs.New()}
	r.open()
	for i := range 4 {
		r.put("t", "short", fmt.Sprint("first ", i))
		r.put("t", "long", strings.Repeat("x", 9000+i))
		r.put("old", fmt.Sprint("key ", i), strings.Repeat("o", 100))
		r.rotate()
		must(t, errors.Join(r.env.Flush(), r.env.Sync()))
	}
	must(t, r.env.Close())
	return r.disk
}

func power(base, exponent int) int {
	n := 1
	for range exponent {
		n *= base
	}
	return n
}

// nthSequence returns the n action indexes of the sequence with the given number: the digits of
// number in base len(actions).
func nthSequence(number, n int) []int {
	sequence := make([]int, n)
	for i := range sequence {
		sequence[i] = number % len(actions)
		number /= len(actions)
	}
	return sequence
}

func sequenceName(sequence []int) string {
	names := make([]string, len(sequence))
	for i, action := range sequence {
		names[i] = actions[action].name
	}
	return strings.Join(names, ", ")
}

// cutPowerAtEachOp checks recovery from a power cut at each disk operation from the start of the
// last action on. It returns the number of crash images that it has checked, and how many of them
// had records to replay.
func (r *shortRun) cutPowerAtEachOp(name string) (images, replayed int) {
	for op := r.lastActionOp; op <= r.disk.OpCount(); op++ {
		for _, mode := range memfs.CrashModes() {
			seeds := uint64(2)
			if mode == memfs.SyncedOnly || mode == memfs.AllWritten {
				seeds = 1 // these modes are deterministic
			}
			for seed := range seeds {
				name := fmt.Sprintf("%s: power cut at operation %d, crash mode %v, image %d", name, op, mode, seed)
				replayed += r.checkRecovery(name, r.disk.CrashAt(op, mode, uint64(op)*2+seed), r.allowedStates(op))
				images++
			}
		}
	}
	return images, replayed
}

// checkRecovery opens an image twice, the second time after another power cut. It must find one of
// the allowed states, and the same one both times. It returns 1 if records were replayed, and 0
// otherwise.
func (r *shortRun) checkRecovery(name string, crashed *memfs.FS, allowed []string) (replayed int) {
	for i := range 2 {
		env, err := storage.Open(shortRunOptions(crashed))
		if err != nil {
			r.t.Fatalf("%s: open %d: %v", name, i, err)
		}
		found := renderEntries(r.t, env)
		if !slices.Contains(allowed, found) {
			r.t.Fatalf("%s: open %d found an unknown state, or lost a confirmed commit", name, i)
		}
		allowed = []string{found}
		storagetest.Check(r.t, env)
		if names, _ := crashed.List("env"); slices.ContainsFunc(names, isCompactionFile) {
			r.t.Fatalf("%s: opening left %q", name, names)
		}
		if env.Stats().RecoveredRecords > 0 {
			replayed = 1
		}
		crashed = crashed.AfterCrash(memfs.SyncedOnly, 0)
		must(r.t, env.Close())
	}
	if r.t.Failed() {
		r.t.Fatal(name)
	}
	return replayed
}

func isCompactionFile(name string) bool { return strings.HasPrefix(name, "compact") || name == "swap" }
