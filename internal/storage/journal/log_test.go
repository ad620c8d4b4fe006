package journal_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage/journal"
)

const dir = "journals"

func newDisk(t *testing.T, opts ...memfs.Option) *memfs.FS {
	t.Helper()
	disk := memfs.New(opts...)
	if err := disk.MkdirAll(dir); err != nil {
		t.Fatal(err)
	}
	return disk
}

func testOptions(fs vfs.FS) journal.Options {
	return journal.Options{FS: fs, Dir: dir, Env: journal.EnvID{7}, BytesMin: 8 << 10, BytesMax: 32 << 10, CompressAboveBytes: neverCompress}
}

func createLog(t *testing.T, opts journal.Options) *journal.Log {
	t.Helper()
	log, err := journal.Create(opts, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = log.Close() })
	return log
}

// appendRecord appends the record of transaction tx, with the state "state <tx>" and a payload of
// size bytes of text. With the size 3000, which most tests use, the record fills one block of 4096
// bytes.
func appendRecord(t *testing.T, log *journal.Log, tx, size int) journal.AppendResult {
	t.Helper()
	result, err := log.Append(journal.Header{Tx: uint64(tx), NextPage: 3, State: fmt.Append(nil, "state ", tx)}, newPayload(tx, size))
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func newPayload(tx, size int) []byte {
	return []byte(strings.Repeat(fmt.Sprint("tx ", tx, ";"), size)[:size])
}

// replay replays the log and returns one line of text per record: its transaction, its state and
// the length of its payload, such as "6 state 6 3000".
func replay(opts journal.Options, from journal.Start) (lines []string, end journal.ReplayResult, err error) {
	end, err = journal.Replay(opts, from, func(r journal.Record) error {
		lines = append(lines, fmt.Sprintf("%d %s %d", r.Tx, r.State, len(r.Payload)))
		return nil
	})
	return lines, end, err
}

func TestReplay_ReturnsAppendedRecords(t *testing.T) {
	disk := newDisk(t)
	log := createLog(t, testOptions(disk))
	var want []string
	var last journal.AppendResult
	for tx := 1; tx <= 30; tx++ {
		size := tx * 997 // up to 30 KB, which is larger than the first files
		last = appendRecord(t, log, tx, size)
		want = append(want, fmt.Sprintf("%d state %d %d", tx, tx, size))
		if err := log.Prepare(); err != nil {
			t.Fatal(err)
		}
	}
	got, end, err := replay(testOptions(disk), journal.Start{Journal: 1})
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	wantStart := journal.Start{Position: last.End, Tx: 30, Hash: last.Hash}
	if diff := cmp.Diff(wantStart, end.Start); diff != "" {
		t.Error(diff)
	}
	if log.Stats().Rotations < 5 {
		t.Errorf("%d rotations, want at least 5, so that the test spans several files", log.Stats().Rotations)
	}
}

func TestReplay_StartsAtGivenPosition(t *testing.T) {
	disk := newDisk(t)
	log := createLog(t, testOptions(disk))
	var middle journal.AppendResult
	for tx := 1; tx <= 9; tx++ {
		if result := appendRecord(t, log, tx, 3000); tx == 5 {
			middle = result
		}
	}
	got, _, err := replay(testOptions(disk), journal.Start{Position: middle.End, Tx: 5, Hash: middle.Hash})
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"6 state 6 3000", "7 state 7 3000", "8 state 8 3000", "9 state 9 3000"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestReplay_EndsAtATornRecord(t *testing.T) {
	disk := newDisk(t)
	log := createLog(t, testOptions(disk))
	for tx := 1; tx <= 4; tx++ {
		appendRecord(t, log, tx, 3000)
	}
	end := log.End()
	disk.Corrupt(fmt.Sprintf("%s/%019d.journal", dir, end.Journal), func(b []byte) []byte {
		b[end.Off-2000]++ // in the payload of the last record
		return b
	})
	got, _, err := replay(testOptions(disk), journal.Start{Journal: 1})
	if err != nil {
		t.Fatal(err)
	}
	if want := 3; len(got) != want {
		t.Errorf("%d records, want %d", len(got), want)
	}
}

// Replay must fail if a record is damaged or missing although later records are valid. With
// IgnoreInvalid it must succeed, and still report the gap and the last transaction.
//
// The helper flipBit takes a file number and an offset in that file. The records are 4096 bytes
// apart, and each starts with a header of 256 bytes.
func TestReplay_RejectsGapInLog(t *testing.T) {
	wantGapDetected := func(name string, damage func(disk *memfs.FS)) {
		t.Helper()
		disk := newDisk(t)
		log := createLog(t, testOptions(disk))
		for tx := 1; tx <= 9; tx++ { // 2 records in the first file, 4 in the second, 3 in the third
			appendRecord(t, log, tx, 3000)
		}
		damage(disk)
		start := journal.Start{Journal: 1}
		got, _, err := replay(testOptions(disk), start)
		if _, ok := errors.AsType[*journal.CorruptError](err); !ok {
			t.Errorf("%s: got %v after %d records, want *CorruptError", name, err, len(got))
		}
		ignoring := testOptions(disk)
		ignoring.IgnoreInvalid = true
		_, end, err := replay(ignoring, start)
		if err != nil || end.IgnoredErr == nil {
			t.Errorf("%s: Replay with IgnoreInvalid: error %v, Ignored %v; want nil and the suppressed error", name, err, end.IgnoredErr)
		}
		if end.HighestTx != 9 {
			t.Errorf("%s: newest transaction seen is %d, want 9", name, end.HighestTx)
		}
	}
	flipBit := func(number int, off int64) func(*memfs.FS) {
		return func(disk *memfs.FS) {
			disk.Corrupt(fmt.Sprintf("%s/%019d.journal", dir, number), func(b []byte) []byte {
				b[off] ^= 4
				return b
			})
		}
	}
	wantGapDetected("first record", flipBit(1, 500))
	wantGapDetected("last record of a file", flipBit(1, 4500))
	wantGapDetected("header of a record in the middle", flipBit(2, 8192+20))
	wantGapDetected("first record of the last file", flipBit(3, 300))
	wantGapDetected("a missing file in the middle", func(disk *memfs.FS) {
		if err := disk.Remove(fmt.Sprintf("%s/%019d.journal", dir, 2)); err != nil {
			t.Fatal(err)
		}
	})
}

func TestRetire_RecyclesUsedFiles(t *testing.T) {
	disk := newDisk(t)
	log := createLog(t, testOptions(disk))
	for tx := 1; tx <= 400; tx++ {
		appendRecord(t, log, tx, 3000)
		if tx%10 == 0 {
			if err := log.Retire(log.End().Journal); err != nil {
				t.Fatal(err)
			}
		}
	}
	s := log.Stats()
	if s.Recycled < 10 || s.Spares > journal.SparesMax || s.Files > 8 {
		t.Errorf("Stats = %+v, want at least 10 files recycled, at most SparesMax spares and at most 8 files in use", s)
	}
	if used := disk.UsedBytes(); used > 8*32<<10 {
		t.Errorf("%d bytes on disk, want at most 8 files of 32 KiB", used)
	}
	// Stale records in a recycled file must not be replayed.
	got, _, err := replay(testOptions(disk), journal.Start{
		Journal: s.FirstNumber, Tx: firstRecordTx(t, disk, s.FirstNumber) - 1, Hash: firstRecordPrevHash(t, disk, s.FirstNumber),
	})
	if err != nil {
		t.Fatal(err)
	}
	if last := got[len(got)-1]; last != "400 state 400 3000" {
		t.Errorf("the last record is %q, want transaction 400", last)
	}
}

func firstRecord(t *testing.T, disk vfs.FS, number uint64) journal.Record {
	t.Helper()
	b, err := vfs.ReadFile(disk, fmt.Sprintf("%s/%019d.journal", dir, number))
	if err != nil {
		t.Fatal(err)
	}
	r, err := journal.DecodeRecord(b)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func firstRecordTx(t *testing.T, disk vfs.FS, number uint64) uint64 {
	t.Helper()
	return firstRecord(t, disk, number).Tx
}

func firstRecordPrevHash(t *testing.T, disk vfs.FS, number uint64) uint64 {
	t.Helper()
	return firstRecord(t, disk, number).Prev
}

// Two records fill the first file, so the third needs a new file, for which the disk has too little
// space.
func TestAppend_RecoversFromFullDisk(t *testing.T) {
	disk := newDisk(t)
	log := createLog(t, testOptions(disk))
	appendRecord(t, log, 1, 3000)
	appendRecord(t, log, 2, 3000)
	disk.SetSizeBytesMax(disk.UsedBytes() + 4096)
	for range 3 {
		if _, err := log.Append(journal.Header{Tx: 3}, newPayload(3, 3000)); !errors.Is(err, vfs.ErrNoSpace) {
			t.Fatalf("got %v, want ErrNoSpace", err)
		}
	}
	disk.SetSizeBytesMax(0)
	appendRecord(t, log, 3, 3000)
	got, _, err := replay(testOptions(disk), journal.Start{Journal: 1})
	if err != nil || len(got) != 3 {
		t.Errorf("replay = %q, %v, want 3 records", got, err)
	}
}

// If no file can be created for a large record, the prepared file remains available for smaller
// ones.
func TestAppend_KeepsTheNextFileForSmallerRecords(t *testing.T) {
	disk := newDisk(t)
	log := createLog(t, testOptions(disk))
	appendRecord(t, log, 1, 3000)
	if err := log.Prepare(); err != nil {
		t.Fatal(err)
	}
	disk.SetSizeBytesMax(disk.UsedBytes())
	if _, err := log.Append(journal.Header{Tx: 2}, newPayload(2, 30_000)); !errors.Is(err, vfs.ErrNoSpace) {
		t.Fatalf("got %v, want ErrNoSpace", err)
	}
	appendRecord(t, log, 2, 3000)
	appendRecord(t, log, 3, 3000)
	got, _, err := replay(testOptions(disk), journal.Start{Journal: 1})
	if err != nil || len(got) != 3 {
		t.Errorf("replay = %q, %v, want 3 records", got, err)
	}
}

func TestAppend_RejectsOversizedPayload(t *testing.T) {
	if testing.Short() {
		t.Skip("needs 1 GiB of address space")
	}
	log := createLog(t, testOptions(newDisk(t)))
	var tooLargeErr *journal.TooLargeError
	if _, err := log.Append(journal.Header{Tx: 1}, make([]byte, journal.PayloadBytesMax+1)); !errors.As(err, &tooLargeErr) {
		t.Errorf("got %v, want *TooLargeError", err)
	}
}

// After a power cut at any point, replay finds all acknowledged records, plus at most the one that
// was being written.
func TestReplay_AfterPowerCut(t *testing.T) {
	tiertest.MediumUnderRace(t)
	workload := func(disk *memfs.FS) (acked int) {
		if disk.MkdirAll(dir) != nil {
			return 0
		}
		log, err := journal.Create(testOptions(disk), 0)
		if err != nil {
			return 0
		}
		for tx := 1; tx <= 20; tx++ {
			if _, err := log.Append(journal.Header{Tx: uint64(tx), State: fmt.Append(nil, "state ", tx)}, newPayload(tx, tx*400)); err != nil {
				return acked
			}
			acked = tx
			if log.Prepare() != nil {
				return acked
			}
		}
		return acked
	}
	completeRun := memfs.New()
	workload(completeRun)
	random := rand.New(rand.NewPCG(5, 6))
	for i := range completeRun.OpCount() {
		disk := memfs.New(memfs.DieAtOp(i))
		acked := workload(disk)
		for _, mode := range memfs.CrashModes() {
			crashed := disk.AfterCrash(mode, random.Uint64())
			got, _, err := replay(testOptions(crashed), journal.Start{Journal: 1})
			if err != nil {
				if acked == 0 {
					continue // the power cut came before the first journal file's directory entry was durable
				}
				t.Fatalf("power cut at disk operation %d, %v, %d records acknowledged: Replay = %v, want nil", i, mode, acked, err)
			}
			if len(got) != acked && len(got) != acked+1 {
				t.Fatalf("power cut at disk operation %d, %v: replayed %d records, want the %d acknowledged ones and at most one more", i, mode, len(got), acked)
			}
		}
	}
}

// Keeping the files of huge records as spares could waste gigabytes forever.
func TestRetire_DeletesOversizedFiles(t *testing.T) {
	disk := newDisk(t)
	opts := testOptions(disk)
	log := createLog(t, opts)
	for tx := 1; tx <= 4; tx++ {
		appendRecord(t, log, tx, int(8*opts.BytesMax))
	}
	last := appendRecord(t, log, 5, 100)
	if err := log.Retire(last.End.Journal); err != nil {
		t.Fatal(err)
	}
	if s := log.Stats(); s.SpareBytes > int64(s.Spares)*opts.BytesMax {
		t.Errorf("%d spare files have %d bytes, want at most %d each", s.Spares, s.SpareBytes, opts.BytesMax)
	}
}

// A valid record of the next transaction that does not store its predecessor's hash belongs to a
// different history of the environment, and must not be applied. The test writes such a record with
// a second Log, created with an arbitrary wrong hash.
func TestReplay_RejectsRecordFromAnotherHashChain(t *testing.T) {
	disk := newDisk(t)
	log := createLog(t, testOptions(disk))
	appendRecord(t, log, 1, 100)
	if err := log.Close(); err != nil {
		t.Fatal(err)
	}
	other, err := journal.Create(testOptions(disk), 4711)
	if err != nil {
		t.Fatal(err)
	}
	appendRecord(t, other, 2, 100)
	if err := other.Close(); err != nil {
		t.Fatal(err)
	}
	got, _, err := replay(testOptions(disk), journal.Start{Journal: 1})
	if _, ok := errors.AsType[*journal.CorruptError](err); !ok {
		t.Errorf("got %v and records %v, want *CorruptError", err, got)
	}
}
