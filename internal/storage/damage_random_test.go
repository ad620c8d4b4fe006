package storage_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// damageTarget is an environment whose files the test corrupts.
type damageTarget struct {
	kind      string
	disk      *memfs.FS
	digests   []uint64        // the digest of each of its states, oldest first; see crashedDisk
	algorithm crypt.Algorithm // 0 if not encrypted
}

// damageTargetKinds lists the kinds of environments. Some are captured during a compaction:
// "marked" after the swap marker was written but before any file was moved, and "moving" between
// the moves.
var damageTargetKinds = []struct {
	kind      string
	algorithm crypt.Algorithm
	reached   func(disk *memfs.FS) bool // reports whether the compaction is at that step; nil for no compaction
}{
	{"plain", 0, nil},
	{"AES-GCM", crypt.AESGCM, nil},
	{"ChaCha20", crypt.ChaCha20Poly1305, nil},
	{"marked", 0, hasMarkerAndCopy},
	{"moving", 0, isMidSwap},
	{"encrypted and marked", crypt.AESGCM, hasMarkerAndCopy},
}

func exists(disk *memfs.FS, name string) bool {
	_, err := disk.Stat(name)
	return err == nil
}

func hasMarkerAndCopy(disk *memfs.FS) bool {
	return exists(disk, "env/swap") && exists(disk, "env/compact/data")
}

func isMidSwap(disk *memfs.FS) bool {
	return exists(disk, "env/swap") && !exists(disk, "env/compact/data") && exists(disk, "env/compact/header.two")
}

// newDamageTarget creates the environment with the given number. Consecutive numbers cycle through
// the kinds.
func newDamageTarget(t *testing.T, number uint64) damageTarget {
	t.Helper()
	kind := damageTargetKinds[number%uint64(len(damageTargetKinds))]
	target := damageTarget{kind: kind.kind, algorithm: kind.algorithm}
	disk := memfs.New()
	opts := target.options(disk)
	target.disk, target.digests = crashedDiskWith(t, opts, disk, number)
	if kind.reached != nil {
		target.compact(t, kind.reached)
	}
	target.releaseMemory(opts)
	return target
}

// compact runs a compaction, and keeps the crash image of the first operation at which reached is
// true.
func (d *damageTarget) compact(t *testing.T, reached func(*memfs.FS) bool) {
	t.Helper()
	disk := d.disk.AfterCrash(memfs.AllWritten, 0, memfs.Record())
	opts := d.options(disk)
	opts.MaxUnflushedBytes = 16 << 20
	_, err := compact(opts, storagetest.Parts())
	must(t, err)
	d.releaseMemory(opts)
	d.digests = d.digests[len(d.digests)-1:] // the copy contains only the last state
	for op := range disk.OpCount() {
		if d.disk = disk.CrashAt(op, memfs.AllWritten, 0); reached(d.disk) {
			return
		}
	}
	t.Fatal("the compaction never reached the wanted state")
}

func (d *damageTarget) options(disk vfs.FS) storage.Options {
	if d.algorithm != 0 {
		return encryptedOptions(disk, d.algorithm)
	}
	return storagetest.Options(disk)
}

// releaseMemory releases the memory that opts uses for encryption. The environment must be closed
// first.
func (*damageTarget) releaseMemory(opts storage.Options) {
	if opts.Encryption != nil {
		opts.Encryption.Memory.Close()
	}
}

// TestDamage_IsFoundOrHarmless corrupts random locations in all files. Whatever is read afterwards
// must be a state that was committed. Damage at the end of the log may lose the last commits, as a
// torn write does; any other loss must be reported as an error.
//
// ROOKERY_DAMAGE_FAULTS sets the number of faults, and ROOKERY_DAMAGE_SEED replays a run.
func TestDamage_IsFoundOrHarmless(t *testing.T) {
	tiertest.Medium(t)
	faults := 4000
	if testing.Short() {
		faults = 600
	}
	faults = envInt("ROOKERY_DAMAGE_FAULTS", faults)
	perTarget := min(200, faults/len(damageTargetKinds))
	random := rand.New(rand.NewPCG(11, uint64(envInt("ROOKERY_DAMAGE_SEED", 12))))
	byDamageKind, byFileKind := map[string]int{}, map[string]int{}
	var target damageTarget
	for i := range faults {
		if i%perTarget == 0 {
			target = newDamageTarget(t, uint64(i/perTarget))
		}
		crashed := target.disk.AfterCrash(memfs.SyncedOnly, 0)
		damage := randomDamage(crashed, random)
		damage.apply(crashed)
		outcome := target.classify(t, crashed, damage)
		if outcome == "wrong" || t.Failed() {
			t.Fatalf("fault %d, %s: %v was neither detected nor harmless", i, target.kind, damage)
		}
		byDamageKind[damage.kind+": "+outcome]++
		byFileKind[damage.fileKind()+": "+outcome]++
	}
	t.Logf("outcomes of %d faults by kind of damage: %v\nby kind of file: %v", faults, byDamageKind, byFileKind)
	for _, kind := range damageKinds {
		if byDamageKind[kind+": found"] == 0 {
			t.Errorf("no damage of kind %s was ever detected", kind)
		}
	}
	for _, fileOutcome := range []string{
		"data: found", "header: harmless", "journal: found", "spare journal: harmless", "images: harmless",
		"swap marker: harmless", "copy: harmless",
	} {
		if byFileKind[fileOutcome] == 0 {
			t.Errorf("outcome never occurred: %s", fileOutcome)
		}
	}
}

// damageKinds lists the ways in which a file can be corrupted:
//   - flip inverts one bit.
//   - zero clears a page.
//   - misdirect overwrites a page with another page of the same file.
//   - stray overwrites a page with a page of another file.
//   - tear overwrites up to 512 bytes with random data.
//   - cut truncates the file.
//   - exchange swaps the contents of two files.
var damageKinds = []string{"flip", "zero", "misdirect", "stray", "tear", "cut", "exchange"}

// injectedDamage describes one corruption.
type injectedDamage struct {
	kind        string
	file, other string // other is the source of a stray page, or the file to exchange with
	at, from    uint32 // offsets of the damage and of the page to copy, modulo the file length
	bit         int
}

func randomDamage(disk *memfs.FS, random *rand.Rand) injectedDamage {
	files := slices.DeleteFunc(disk.Files(), func(name string) bool { return path.Base(name) == "lock" })
	damage := injectedDamage{kind: damageKinds[random.IntN(len(damageKinds))], at: random.Uint32(), from: random.Uint32(), bit: random.IntN(8)}
	damage.file, damage.other = files[random.IntN(len(files))], files[random.IntN(len(files))]
	if random.IntN(3) == 0 {
		damage.file = files[0] // the data file of the environment or of its compacted copy
	}
	return damage
}

// fileKind classifies the damaged file.
func (d injectedDamage) fileKind() string {
	switch base := path.Base(d.file); {
	case strings.Contains(d.file, "/compact/"):
		return "copy"
	case strings.HasPrefix(base, "spare"):
		return "spare journal"
	case strings.HasSuffix(base, ".journal"):
		return "journal"
	case strings.HasPrefix(base, "header"):
		return "header"
	case strings.HasPrefix(base, "images"):
		return "images"
	case base == "swap":
		return "swap marker"
	default:
		return base
	}
}

// lostCommitsMax returns how many of the last commits the damage may lose undetected if it hits
// their records. That is as many as one bit or one page can affect, or any number if a journal was
// truncated or exchanged. The loss of a record in the middle of the log is always detected.
func (d injectedDamage) lostCommitsMax() int {
	exchanged := d.kind == "exchange"
	switch {
	case !strings.Contains(d.file, "journal") && !(exchanged && strings.Contains(d.other, "journal")):
		return 0
	case exchanged || d.kind == "cut":
		return 20 // enough for all commits after the last sync; see crashedDisk
	case d.kind == "flip":
		return 1
	default:
		return page.SizeBytes / 4096 // 4096 is the minimum size of a record
	}
}

func (d injectedDamage) String() string {
	return fmt.Sprintf("%s of %s at %d (from %d of %s)", d.kind, d.file, d.at, d.from, d.other)
}

// apply corrupts the files on disk.
func (d injectedDamage) apply(disk *memfs.FS) {
	var other []byte
	disk.Corrupt(d.other, func(b []byte) []byte { other = bytes.Clone(b); return b })
	disk.Corrupt(d.file, func(b []byte) []byte {
		old := bytes.Clone(b)
		if d.kind == "exchange" {
			b = other
		} else if len(b) > 0 {
			b = d.corrupt(b, other)
		}
		other = old
		return b
	})
	if d.kind == "exchange" && d.file != d.other {
		disk.Corrupt(d.other, func([]byte) []byte { return other })
	}
}

// corrupt returns b with the damage applied.
func (d injectedDamage) corrupt(b, other []byte) []byte {
	at := reduceOffset(d.at, len(b))
	start := at / page.SizeBytes * page.SizeBytes
	end := min(start+page.SizeBytes, len(b))
	switch d.kind {
	case "flip":
		b[at] ^= 1 << d.bit
	case "zero":
		clear(b[start:end])
	case "misdirect":
		copy(b[start:end], b[reduceOffset(d.from, len(b))/page.SizeBytes*page.SizeBytes:])
	case "stray":
		if len(other) > 0 {
			copy(b[start:end], other[reduceOffset(d.from, len(other))/page.SizeBytes*page.SizeBytes:])
		}
	case "tear":
		junk := rand.New(rand.NewPCG(uint64(d.at), uint64(d.from)))
		for i := at; i < min(end, at+512); i++ {
			b[i] = byte(junk.Uint32())
		}
	case "cut":
		b = b[:at]
	}
	return b
}

// reduceOffset reduces a random number to [0, n). It uses uint64 because a 32-bit int cannot hold
// every uint32.
func reduceOffset(drawn uint32, n int) int { return int(uint64(drawn) % uint64(n)) }

// classify opens the damaged environment, reads all of it, and returns the outcome: "found" if the
// damage was reported as an error, "harmless" if the last state was read, "tail lost" if no more
// than lostCommitsMax commits are missing, and "wrong" otherwise.
func (d *damageTarget) classify(t *testing.T, disk *memfs.FS, damage injectedDamage) (outcome string) {
	t.Helper()
	opts := d.options(disk)
	defer d.releaseMemory(opts)
	env, err := storage.Open(opts)
	if err != nil {
		wantCorrupt(t, "open", err)
		if d.algorithm != 0 && opts.Encryption.Memory.Stats().UsedBytes > 0 {
			t.Error("decrypted pages remain in memory after a failed open")
		}
		return "found"
	}
	defer env.Close()
	tx, err := env.Read()
	must(t, err)
	defer tx.Close()
	got, err := storagetest.ReadDigest(tx)
	if err != nil {
		wantCorrupt(t, "reading", err)
		return "found"
	}
	if got == d.digests[len(d.digests)-1] {
		return "harmless"
	}
	if last := len(d.digests); slices.Contains(d.digests[max(0, last-1-damage.lostCommitsMax()):], got) {
		return "tail lost"
	}
	return "wrong"
}

func wantCorrupt(t *testing.T, operation string, err error) {
	t.Helper()
	if fault.Of(err) != fault.Corrupt {
		t.Errorf("%s failed with %v, want an error of kind corrupt", operation, err)
	}
}
