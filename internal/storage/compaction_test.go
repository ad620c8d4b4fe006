package storage_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// treeParts returns the storage.Part values with which storage.Copy copies the two trees of these
// tests. Neither tree refers to the other, so each is a part by itself.
func treeParts() []storage.Part {
	return []storage.Part{storage.TreePart("tree"), storage.FixedTreePart("fixed")}
}

// fillFragmented inserts n entries into both trees in random order and then deletes every third
// one, which leaves the pages half full.
func fillFragmented(t *testing.T, disk *memfs.FS, n int, seed uint64) {
	t.Helper()
	random := rand.New(rand.NewPCG(seed, 1))
	env, err := storage.Open(storagetest.Options(disk))
	must(t, err)
	for chunk := range slices.Chunk(random.Perm(n), 500) {
		must(t, env.Update(func(tx *storage.WriteTx) error {
			for _, i := range chunk {
				if err := putInBothTrees(tx, i, random); err != nil {
					return err
				}
			}
			return nil
		}))
	}
	must(t, env.Update(func(tx *storage.WriteTx) error { return deleteEveryThird(tx, n) }))
	must(t, env.Close())
}

func putInBothTrees(tx *storage.WriteTx, i int, random *rand.Rand) error {
	tree, err := tx.WriteTree("tree")
	if err != nil {
		return err
	}
	size := random.IntN(60)
	if i%200 == 0 {
		size = 3000 + random.IntN(30_000) // stored in an overflow run
	}
	if err := tree.Put(fmt.Appendf(nil, "key %07d", i), make([]byte, size)); err != nil {
		return err
	}
	fixed, err := tx.WriteFixedTree("fixed", 8)
	if err != nil {
		return err
	}
	return fixed.Put(uint64(i), fmt.Appendf(nil, "%08d", i))
}

func deleteEveryThird(tx *storage.WriteTx, n int) error {
	tree, err := tx.WriteTree("tree")
	if err != nil {
		return err
	}
	fixed, err := tx.WriteFixedTree("fixed", 8)
	if err != nil {
		return err
	}
	for i := 0; i < n; i += 3 {
		if err := requireFound(tree.Delete(fmt.Appendf(nil, "key %07d", i))); err != nil {
			return err
		}
		if err := requireFound(fixed.Delete(uint64(i))); err != nil {
			return err
		}
	}
	return nil
}

func requireFound(found bool, err error) error {
	if err == nil && !found {
		return errors.New("an entry is missing")
	}
	return err
}

// smallBatchOptions returns options under which even a small copy takes many transactions. Each
// transaction of storage.Copy writes a fixed fraction of MaxUnflushedBytes, which is 64 KiB here.
func smallBatchOptions(disk *memfs.FS) storage.Options {
	opts := storagetest.Options(disk)
	opts.MaxUnflushedBytes = 16 << 20
	return opts
}

// compact runs a complete compaction.
func compact(opts storage.Options, parts []storage.Part) (result storage.CompactionResult, err error) {
	c, err := storage.BeginCompaction(opts)
	if err != nil {
		return result, err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	for _, err := range storage.Copy(c.Source(), c.Target(), parts) {
		if err != nil {
			return result, err
		}
	}
	if err := c.Seal(func() error { return nil }); err != nil {
		return result, err
	}
	return c.Swap()
}

// diskDigest opens the environment on disk, runs Check on it, and returns the digest of its
// contents.
func diskDigest(t *testing.T, disk *memfs.FS) uint64 {
	t.Helper()
	env, err := storage.Open(storagetest.Options(disk))
	must(t, err)
	storagetest.Check(t, env)
	digest := envDigest(t, env)
	must(t, env.Close())
	return digest
}

func TestCompaction_CopiesTreesInFullPages(t *testing.T) {
	tiertest.MediumUnderRace(t)
	disk := memfs.New(memfs.WithoutCrashTracking())
	fillFragmented(t, disk, 20_000, 1)
	before := diskDigest(t, disk)
	result, err := compact(smallBatchOptions(disk), treeParts())
	must(t, err)
	if after := diskDigest(t, disk); after != before {
		t.Error("the copy's entries differ from the original's")
	}
	if result.BytesAfter > result.BytesBefore*3/5 {
		t.Errorf("%d bytes before and %d after compaction, want at most 60 percent", result.BytesBefore, result.BytesAfter)
	}
	env := storagetest.Open(t, disk)
	must(t, env.View(func(tx *storage.ReadTx) error {
		tree, _ := tx.Tree("tree")
		fixed, _ := tx.FixedTree("fixed")
		// Two thirds of 20,000 entries remain, which is 13,333. A full fixed-size leaf holds 508.
		// In the other tree, an entry takes about 47 of a leaf's 8,128 usable bytes, and 4 more
		// leaves allow for the space that the longest entries leave unused.
		if got, want := fixed.State().LeafPages, uint64(13_333/508+1); got != want {
			t.Errorf("the fixed-size tree has %d leaves, want %d", got, want)
		}
		if got := tree.State().LeafPages; got > 13_333*47/8128+4 {
			t.Errorf("the tree has %d leaves, want no more than full leaves would need", got)
		}
		return nil
	}))
}

func TestCompaction_PreservesArbitraryEntries(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		disk := memfs.New(memfs.WithoutCrashTracking())
		env, err := storage.Open(storagetest.Options(disk))
		if err != nil {
			t.Fatal(err)
		}
		want := rapid.MapOf(rapid.StringN(1, -1, 300), rapid.SliceOfN(rapid.Byte(), 0, 20_000)).Draw(t, "entries")
		err = env.Update(func(tx *storage.WriteTx) error {
			tree, err := tx.WriteTree("tree")
			for key, value := range want {
				if err == nil {
					err = tree.Put([]byte(key), value)
				}
			}
			return err
		})
		if err := errors.Join(err, env.Close()); err != nil {
			t.Fatal(err)
		}
		if _, err := compact(smallBatchOptions(disk), treeParts()); err != nil {
			t.Fatal(err)
		}
		wantEntries(t, disk, want)
	})
}

func wantEntries(t *rapid.T, disk *memfs.FS, want map[string][]byte) {
	t.Helper()
	env, err := storage.Open(storagetest.Options(disk))
	if err != nil {
		t.Fatal(err)
	}
	err = env.View(func(tx *storage.ReadTx) error {
		tree, _ := tx.Tree("tree")
		if tree.Entries() != uint64(len(want)) {
			t.Errorf("%d entries, want %d", tree.Entries(), len(want))
		}
		for key, value := range want {
			got, ok, err := tree.Get([]byte(key))
			if err != nil || !ok || string(got) != string(value) {
				t.Errorf("Get(%q) = %d bytes, %v, %v, want the original value", key, len(got), ok, err)
			}
		}
		return nil
	})
	if err := errors.Join(err, env.Close()); err != nil {
		t.Fatal(err)
	}
}

// No file may move before the marker is durable, and the marker is removed only after the moves are
// durable.
func TestCompaction_MovesFilesOnlyWhileMarkerIsDurable(t *testing.T) {
	disk := memfs.New()
	fillFragmented(t, disk, 10, 1)
	_, err := compact(smallBatchOptions(disk), treeParts())
	must(t, err)
	var got []string
	for _, op := range disk.Ops() {
		if op.NewName == "env/swap" {
			got = []string{}
		}
		if got != nil && !strings.Contains(op.Name, "images") { // only encrypted environments have image files
			got = append(got, op.Kind.String()+" "+path.Base(op.Name))
		}
	}
	want := []string{
		"rename swap.new", "syncdir env", // the marker
		"rename data", "rename header.one", "rename header.two",
	}
	if len(got) < len(want) || !cmp.Equal(got[:len(want)], want) {
		t.Errorf("operations = %q, want the marker first, then the data file and the headers", got)
	}
	tail := []string{
		"remove journals", "rename journals", "syncdir env", "syncdir compact",
		"remove swap", "rename compact", "syncdir env", "remove lock", "remove compact.dropped", "syncdir env",
	}
	if n := len(got) - len(tail); n < 0 || !cmp.Equal(got[n:], tail) {
		t.Errorf("operations = %q, want the marker removed only after the moves are synced", got)
	}
}

// Every structure of the source needs a storage.Part of the right kind. A part for a structure that
// does not exist is allowed.
func TestCopy_RejectsMissingOrWrongPart(t *testing.T) {
	disk := memfs.New(memfs.WithoutCrashTracking())
	fillFragmented(t, disk, 10, 1)
	_, err := compact(smallBatchOptions(disk), treeParts()[:1])
	if unknown, ok := errors.AsType[*storage.UnknownStructureError](err); !ok || unknown.Name != "fixed" {
		t.Errorf("compaction with a missing part = %v, want *UnknownStructureError", err)
	}
	_, err = compact(smallBatchOptions(disk), []storage.Part{storage.TreePart("tree"), storage.TreePart("fixed")})
	if _, ok := errors.AsType[*storage.CopyError](err); !ok {
		t.Errorf("compaction with a part of the wrong kind = %v, want *CopyError", err)
	}
	_, err = compact(smallBatchOptions(disk), append(treeParts(), storage.TreePart("not there")))
	must(t, err)
}

func TestCompaction_SealCanBeStopped(t *testing.T) {
	disk := memfs.New(memfs.WithoutCrashTracking())
	fillFragmented(t, disk, 2000, 1)
	before := diskDigest(t, disk)
	c, err := storage.BeginCompaction(smallBatchOptions(disk))
	must(t, err)
	for _, err := range storage.Copy(c.Source(), c.Target(), treeParts()) {
		must(t, err)
	}
	errStop, calls := errors.New("enough"), 0
	err = c.Seal(func() error {
		if calls++; calls > 3 {
			return errStop
		}
		return nil
	})
	if !errors.Is(err, errStop) {
		t.Errorf("got %v, want the error that stopped the compaction", err)
	}
	must(t, c.Close())
	must(t, c.Close())
	if diskDigest(t, disk) != before {
		t.Error("the original has changed")
	}
	if names, _ := disk.List("env"); slices.Contains(names, "compact") {
		t.Errorf("directory contains %q, want no compact directory", names)
	}
}

// A corrupt page must stop the copy.
func TestCompaction_DamageIsNotCopied(t *testing.T) {
	disk := memfs.New()
	fillFragmented(t, disk, 2000, 1)
	rootPage := uint64(0)
	env, err := storage.Open(storagetest.Options(disk))
	must(t, err)
	must(t, env.View(func(tx *storage.ReadTx) error {
		tree, _ := tx.Tree("tree")
		rootPage = uint64(tree.State().Root)
		return nil
	}))
	must(t, env.Close())
	disk.Corrupt("env/data", func(b []byte) []byte { b[rootPage*8192+4000] ^= 8; return b })
	_, err = compact(smallBatchOptions(disk), treeParts())
	if _, ok := errors.AsType[*storage.CorruptError](err); !ok {
		t.Errorf("got %v, want *CorruptError", err)
	}
	if names, _ := disk.List("env"); slices.Contains(names, "compact") {
		t.Errorf("directory contains %q, want no compact directory", names)
	}
}

// TestCompaction_SurvivesPowerCut cuts the power at every file operation of a compaction. Package
// database has a similar test with documents. This test also covers encrypted pages, in builds in
// which storagetest.Encrypted is true.
func TestCompaction_SurvivesPowerCut(t *testing.T) {
	imagesPerOp := 3
	if testing.Short() {
		imagesPerOp = 1
	}
	original := memfs.New()
	fillFragmented(t, original, 300, 1)
	want := diskDigest(t, original)
	disk := original.AfterCrash(memfs.AllWritten, 0, memfs.Record())
	_, err := compact(smallBatchOptions(disk), treeParts())
	must(t, err)
	random := rand.New(rand.NewPCG(1, 5))
	for op := range disk.OpCount() + 1 {
		for range imagesPerOp {
			mode, seed := memfs.CrashModes()[random.IntN(4)], random.Uint64()
			crashed := disk.CrashAt(op, mode, seed)
			if got := diskDigest(t, crashed); got != want {
				t.Fatalf("power cut at operation %d, crash mode %v, crash seed %#x: the environment has changed", op, mode, seed)
			}
			names, err := crashed.List("env")
			must(t, err)
			if slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, "compact") || name == "swap" }) {
				t.Fatalf("power cut at operation %d, crash mode %v, crash seed %#x: opening left %q", op, mode, seed, names)
			}
			if t.Failed() {
				t.Fatalf("power cut at operation %d, crash mode %v, crash seed %#x", op, mode, seed)
			}
		}
	}
}

// TestCompaction_NeedsLittleMemory checks that both a compaction and a detailed Env.Report can
// handle more data than a transaction may pin.
func TestCompaction_NeedsLittleMemory(t *testing.T) {
	tiertest.MediumUnderRace(t)
	disk := memfs.New(memfs.WithoutCrashTracking())
	fillFragmented(t, disk, 20_000, 1)
	want := diskDigest(t, disk)
	opts := storagetest.Options(disk)
	opts.NoMmap, opts.TxPageBytesMax, opts.TxCacheBytes = true, 512<<10, 64<<10
	_, err := compact(opts, treeParts())
	must(t, err)
	if diskDigest(t, disk) != want {
		t.Error("the copy's entries differ from the original's")
	}
	env := storagetest.OpenWith(t, opts)
	report, err := env.Report(true, nil)
	must(t, err)
	if report.DataBytes < 4*opts.TxPageBytesMax {
		t.Errorf("the data file has %d bytes, want at least four times TxPageBytesMax", report.DataBytes)
	}
}

// The copy is encrypted under the same key. It has a new ID, and therefore its own page keys.
func TestCompaction_PreservesEncryption(t *testing.T) {
	const text = "a text that no file may hold as it is"
	for _, algorithm := range algorithms {
		disk := memfs.New(memfs.WithoutCrashTracking())
		opts := encryptedOptions(disk, algorithm)
		env, err := storage.Open(opts)
		must(t, err)
		must(t, env.Update(func(tx *storage.WriteTx) error {
			tree, err := tx.WriteTree("tree")
			if err != nil {
				return err
			}
			return tree.Put([]byte("key"), []byte(text))
		}))
		must(t, env.Close())
		_, err = compact(opts, treeParts())
		must(t, err)
		wantNoPlaintext(t, disk, text)
		names, err := disk.List("env")
		must(t, err)
		if diff := cmp.Diff(names, []string{"data", "header.one", "header.two", "journals", "lock"}); diff != "" {
			t.Errorf("files left (-got +want):\n%s", diff)
		}
		opts.Encryption = nil
		_, err = storage.Open(opts)
		if _, ok := errors.AsType[*storage.KeyError](err); !ok {
			t.Errorf("Open without the key = %v, want *KeyError", err)
		}
		env = storagetest.OpenWith(t, encryptedOptions(disk, algorithm))
		must(t, env.View(func(tx *storage.ReadTx) error {
			tree, _ := tx.Tree("tree")
			if got, _, err := tree.Get([]byte("key")); string(got) != text {
				t.Errorf("Get = %q, %v, want the original text", got, err)
			}
			return nil
		}))
	}
}
