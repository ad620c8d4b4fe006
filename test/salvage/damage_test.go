package salvage_test

import (
	"encoding/binary"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/salvage"
	"github.com/rookerydb/rookery/internal/storage/journal"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/test/salvage/salvagetest"
)

const (
	headerOne  = salvagetest.Dir + "/header.one"
	headerTwo  = salvagetest.Dir + "/header.two"
	journalDir = salvagetest.Dir + "/journals"
)

// garble changes every byte.
func garble(b []byte) []byte {
	for i := range b {
		b[i] ^= byte(i*7+1) | 1
	}
	return b
}

// smallShape describes a small database that is closed cleanly.
func smallShape(seed uint64) salvagetest.Shape {
	return salvagetest.Shape{Seed: seed, Ops: 400, IDs: 150, HugePerThousand: 8}
}

// crashShape is like smallShape, but ends with a power cut, so that some commits are only in the
// journals.
func crashShape(seed uint64) salvagetest.Shape {
	s := smallShape(seed)
	s.Crash = true
	return s
}

// wantAllRecovered checks that all live documents were recovered, and no deleted ones.
func (o salvageResult) wantAllRecovered(t testing.TB, db *salvagetest.Database) {
	t.Helper()
	o.wantNothingInvented(t, db)
	o.wantIntactRecovered(t, db, nil)
	o.wantDeletedAbsent(t, db, nil)
}

// Even if both headers are lost, the journals are applied and everything is recovered.
func TestRun_NeedsNoHeaders(t *testing.T) {
	for seed := range uint64(numRounds(t, 10, 4)) {
		db := salvagetest.Build(t, crashShape(seed))
		db.Disk.Corrupt(headerOne, garble)
		must(t, db.Disk.Remove(headerTwo))
		if env, err := salvagetest.Open(db.Disk); err == nil {
			_ = env.Close()
			t.Fatal("the environment opened, want an error because both headers are lost")
		}
		got := runSalvage(t, db.Disk)
		got.wantAllRecovered(t, db)
		if len(got.report.Headers) != 2 || got.report.Headers[0].Problem == "" || got.report.Headers[1].Problem != "missing" {
			t.Errorf("Headers = %+v, want the first damaged and the second missing", got.report.Headers)
		}
		if t.Failed() {
			t.Fatalf("seed %d", seed)
		}
	}
}

// Either header is enough.
func TestRun_NeedsOnlyOneHeader(t *testing.T) {
	for _, name := range []string{headerOne, headerTwo} {
		db := salvagetest.Build(t, crashShape(5))
		db.Disk.Corrupt(name, garble)
		got := runSalvage(t, db.Disk)
		got.wantAllRecovered(t, db)
		if !got.report.HasDamage() || len(got.report.Journals.Problems) > 0 {
			t.Errorf("%s destroyed: HasDamage() = %v, journal problems = %v; want true and none", name, got.report.HasDamage(), got.report.Journals.Problems)
		}
	}
}

// Everything is recovered even if all pages without rows are destroyed: trees, catalog, bitmaps and
// section headers. The test also destroys both header files, and removes the journals.
func TestRun_NeedsOnlyRowPages(t *testing.T) {
	for seed := range uint64(numRounds(t, 10, 4)) {
		db := salvagetest.Build(t, smallShape(seed))
		destroyed := 0
		db.Disk.Corrupt(salvagetest.DataFile, func(b []byte) []byte {
			for at := 0; at < len(b); at += runBytesAt(b, at) {
				p := b[at:][:page.SizeBytes]
				if k := page.KindOf(p); page.Number(p)*page.SizeBytes == page.No(at) && at > 0 && k != page.SectionData && k != page.Overflow {
					garble(p)
					destroyed++
				}
			}
			return b
		})
		db.Disk.Corrupt(headerOne, garble)
		db.Disk.Corrupt(headerTwo, garble)
		removeJournals(t, db.Disk)
		got := runSalvage(t, db.Disk)
		got.wantAllRecovered(t, db)
		if got.report.Pages.Damaged < int64(destroyed) || destroyed < 5 {
			t.Errorf("%d pages were destroyed and the report counts %d, want at least 5 destroyed and all counted", destroyed, got.report.Pages.Damaged)
		}
		if got.report.Rows.Uncertain == 0 {
			t.Error("no document is reported as uncertain, although page usage is unknown")
		}
		if t.Failed() {
			t.Fatalf("seed %d", seed)
		}
	}
}

// runBytesAt returns the length in bytes of the valid page or overflow run (the consecutive pages
// of one large value) at an offset in the data file b. If there is none, it returns the size of one
// page.
func runBytesAt(b []byte, at int) int {
	if p := b[at:]; int(page.Number(p))*page.SizeBytes == at && page.Verify(p, page.Number(p)) == nil {
		return page.RunLen(p) * page.SizeBytes
	}
	return page.SizeBytes
}

func removeJournals(t testing.TB, disk *memfs.FS) {
	t.Helper()
	must(t, disk.RemoveAll(journalDir))
}

// The data file is truncated at a random offset, with or without trailing garbage, or to zero
// length. All pages from the cut onward count as corrupted.
func TestRun_RecoversTruncatedDataFile(t *testing.T) {
	tiertest.Medium(t)
	random := rand.New(rand.NewPCG(3, 4))
	for i := range numRounds(t, 20, 10) {
		db := salvagetest.Build(t, smallShape(uint64(i)%5))
		size := 0
		db.Disk.Corrupt(salvagetest.DataFile, func(b []byte) []byte {
			if size = random.IntN(len(b)); i == 0 {
				size = 0
			}
			if b = b[:size]; i%3 == 1 {
				for range random.IntN(50_000) {
					b = append(b, byte(random.Uint32()))
				}
			}
			return b
		})
		removeJournals(t, db.Disk) // otherwise salvage might restore the truncated pages from old journals
		got := runSalvage(t, db.Disk)
		got.wantNothingInvented(t, db)
		corrupted := map[page.No]bool{}
		for no := page.No(size / page.SizeBytes); no < 1<<14; no++ { // 1<<14 is past the last page
			corrupted[no] = true
		}
		got.wantIntactRecovered(t, db, corrupted)
		if t.Failed() {
			t.Fatalf("round %d, truncated to %d bytes", i, size)
		}
	}
}

// If the file system has lost the data file, and perhaps the headers too, the journals still hold
// everything since they were last recycled.
func TestRun_ReadsJournalsAlone(t *testing.T) {
	for seed := range uint64(numRounds(t, 10, 4)) {
		shape := crashShape(seed)
		shape.JournalsOnly = true
		db := salvagetest.Build(t, shape)
		must(t, db.Disk.Remove(salvagetest.DataFile))
		if seed%2 == 0 {
			must(t, db.Disk.Remove(headerOne))
			must(t, db.Disk.Remove(headerTwo))
		}
		got := runSalvage(t, db.Disk)
		got.wantAllRecovered(t, db)
		if !got.report.HasDamage() || got.report.DataBytes != -1 || got.report.Journals.Pages == 0 {
			t.Errorf("seed %d: Journals = %+v, want damage, no data file, and pages from the journals", seed, got.report.Journals)
		}
		if t.Failed() {
			t.Fatalf("seed %d", seed)
		}
	}
}

// Whatever part of the journals is damaged, nothing is invented, and every document that has not
// changed since the data file was last synced is recovered. To show that the damage matters, some
// rounds must lose journal records, and some pages must be reported as outdated.
func TestRun_AppliesValidJournalRecords(t *testing.T) {
	tiertest.Medium(t)
	random := rand.New(rand.NewPCG(5, 6))
	outdated, roundsWithLostRecords := 0, 0
	for i := range numRounds(t, 15, 9) {
		db := salvagetest.Build(t, crashShape(uint64(i)%6))
		undamaged := runSalvage(t, db.Disk)
		must(t, db.Disk.RemoveAll(outDir))
		damageJournals(t, db.Disk, random)
		got := runSalvage(t, db.Disk)
		got.wantNothingInvented(t, db)
		for id := range db.Synced {
			if got.documents[id] != db.Live[id].JSON {
				t.Errorf("%q has not changed since the data file was synced: got %.100q, want its live version", id, got.documents[id])
			}
		}
		if got.report.Journals.Applied < undamaged.report.Journals.Applied {
			roundsWithLostRecords++
		}
		outdated += got.report.Journals.Outdated
		if t.Failed() {
			t.Fatalf("round %d: %+v", i, got.report.Journals)
		}
	}
	if outdated == 0 || roundsWithLostRecords == 0 {
		t.Errorf("%d pages were outdated and %d rounds lost records, want both above 0, or the test damages nothing", outdated, roundsWithLostRecords)
	}
}

// damageJournals corrupts or truncates some journals, partly or entirely.
func damageJournals(t testing.TB, disk *memfs.FS, random *rand.Rand) {
	t.Helper()
	names, err := disk.List(journalDir)
	must(t, err)
	for range 1 + random.IntN(3) {
		name := journalDir + "/" + names[random.IntN(len(names))]
		disk.Corrupt(name, func(b []byte) []byte {
			switch random.IntN(3) {
			case 0:
				return garble(b)
			case 1:
				return b[:random.IntN(len(b))]
			}
			at := random.IntN(len(b))
			garble(b[at:min(len(b), at+1+random.IntN(5000))])
			return b
		})
	}
}

// A missing journal file is reported as a gap, and all writes from before the gap are recovered.
// Pages that may have changed during the gap are counted as outdated.
func TestRun_RecoversWritesBeforeJournalGap(t *testing.T) {
	outdated := 0
	for seed := range uint64(numRounds(t, 10, 5)) {
		db := salvagetest.Build(t, salvagetest.Shape{Seed: seed, Ops: 600, IDs: 400, Crash: true, JournalsOnly: true})
		names, err := db.Disk.List(journalDir)
		must(t, err)
		name := journalDir + "/" + names[len(names)/2]
		first, err := journal.DecodeRecord(readFile(t, db.Disk, name))
		must(t, err)
		must(t, db.Disk.Remove(name))
		got := runSalvage(t, db.Disk)
		got.wantNothingInvented(t, db)
		if problems := strings.Join(got.report.Journals.Problems, "\n"); !strings.Contains(problems, "are missing") {
			t.Errorf("got %q, want a problem about missing transactions", problems)
		}
		writtenBeforeGap := 0
		for id, live := range db.Live {
			if db.LastWriteTx[id] >= first.Tx {
				continue
			}
			writtenBeforeGap++
			if got.documents[id] != live.JSON {
				t.Errorf("%q was last written by transaction %d, before the gap at %d: got %.100q, want its live version", id, db.LastWriteTx[id], first.Tx, got.documents[id])
			}
		}
		outdated += got.report.Journals.Outdated
		if t.Failed() || writtenBeforeGap == 0 {
			t.Fatalf("seed %d failed; %d documents were written before the gap, and the test needs at least 1", seed, writtenBeforeGap)
		}
	}
	if outdated == 0 {
		t.Error("no page is listed as outdated")
	}
}

// Salvage can replace a destroyed page with a version from an old journal. Without headers, it
// cannot know whether that version is the newest, so it lists the page as "possibly outdated". With
// seed 26, corruptOtherFiles destroys the headers.
func TestRun_ListsPagesThatMayBeOutdated(t *testing.T) {
	db, got := corruptAndSalvage(t, 26, 0.1)
	listed := 0
	for _, p := range got.report.DamagedPages {
		if strings.HasPrefix(p.Reason, "possibly outdated") {
			listed++
		}
	}
	if listed == 0 || len(db.Live) == 0 {
		t.Error("no page is listed as possibly outdated")
	}
}

// A header from before the last sync is ignored in favor of the newer one.
func TestRun_UsesNewerHeader(t *testing.T) {
	db := salvagetest.Build(t, smallShape(2))
	removeJournals(t, db.Disk)
	for _, name := range []string{headerOne, headerTwo} {
		original := readFile(t, db.Disk, name)
		db.Disk.Corrupt(name, func(b []byte) []byte {
			binary.LittleEndian.PutUint64(b[32:], 1)                     // sequence
			binary.LittleEndian.PutUint64(b[40:], 5)                     // transaction
			binary.LittleEndian.PutUint64(b[4088:], xxh3.Hash(b[:4088])) // checksum
			return b
		})
		if got := runSalvage(t, db.Disk); got.report.HasDamage() {
			t.Errorf("with an old %s: the report has damage, want none: %+v", name, got.report.Journals)
		}
		must(t, db.Disk.RemoveAll(outDir))
		db.Disk.Corrupt(name, func([]byte) []byte { return original })
	}
}

// If all journals are lost, salvage still notices that the end of the log is missing, because the
// data file has pages from transactions that are newer than the headers.
func TestRun_ReportsLostJournalTail(t *testing.T) {
	db := salvagetest.Build(t, smallShape(2))
	old := salvagetest.Build(t, salvagetest.Shape{Seed: 2, Ops: 60, IDs: 150, HugePerThousand: 8})
	for _, name := range []string{headerOne, headerTwo} { // replace the headers with earlier ones
		db.Disk.Corrupt(name, func([]byte) []byte { return readFile(t, old.Disk, name) })
	}
	removeJournals(t, db.Disk)
	got := runSalvage(t, db.Disk)
	if problems := strings.Join(got.report.Journals.Problems, "\n"); !strings.Contains(problems, "the latest transactions are missing") {
		t.Errorf("got %q, want a problem about the missing end", problems)
	}
	got.wantAllRecovered(t, db)
}

// With --ignore-journals, salvage reads the data file as it is.
func TestRun_IgnoreJournalsOption(t *testing.T) {
	db := salvagetest.Build(t, crashShape(3))
	got := runSalvage(t, db.Disk, func(o *salvage.Options) { o.IgnoreJournals = true })
	got.wantNothingInvented(t, db)
	if got.report.Journals.Applied > 0 || !got.report.Journals.Ignored {
		t.Errorf("Journals = %+v, want them ignored and no record applied", got.report.Journals)
	}
	for id := range db.Synced {
		if got.documents[id] != db.Live[id].JSON {
			t.Errorf("%q has not changed since the data file was synced: got %.100q, want its live version", id, got.documents[id])
		}
	}
}

// The journals repair writes that a power cut has torn.
func TestRun_RepairsTornPages(t *testing.T) {
	for seed := range uint64(numRounds(t, 12, 3)) {
		db := salvagetest.BuildTorn(t, crashShape(seed))
		got := runSalvage(t, db.Disk)
		got.wantAllRecovered(t, db)
		if got.report.HasDamage() {
			t.Errorf("the report has damage, want none: %+v, pages %+v, journals %+v", got.report.DamagedPages, got.report.Pages, got.report.Journals)
		}
		if t.Failed() {
			t.Fatalf("seed %d", seed)
		}
	}
}

// The input is only the data file under another name, as fsck leaves it in lost+found.
func TestRun_AcceptsBareDataFile(t *testing.T) {
	db := salvagetest.Build(t, smallShape(4))
	must(t, db.Disk.MkdirAll("lost+found"))
	must(t, db.Disk.Rename(salvagetest.DataFile, "lost+found/#1234"))
	must(t, db.Disk.RemoveAll(salvagetest.Dir))
	got := runSalvage(t, db.Disk, func(o *salvage.Options) { o.Dir = "lost+found/#1234" })
	got.wantAllRecovered(t, db)
	if got.report.HasDamage() {
		t.Errorf("the report has damage, want none: %+v", got.report)
	}
}

// A misplaced page is valid, but is stored at another page's position. Its content was once
// committed, but may not be the newest version, so its documents go to the file of possibly deleted
// documents. The test expects this only of documents that fit on one page.
func TestRun_TreatsMisplacedPagesAsPossiblyDeleted(t *testing.T) {
	db := salvagetest.Build(t, salvagetest.Shape{Seed: 6, Ops: 400, IDs: 150})
	// shift all pages down by one
	db.Disk.Corrupt(salvagetest.DataFile, func(b []byte) []byte { return b[page.SizeBytes:] })
	removeJournals(t, db.Disk)
	got := runSalvage(t, db.Disk)
	got.wantNothingInvented(t, db)
	for id, live := range db.Live {
		if live.FirstPage == live.LastPage && got.deleted[id] != live.JSON {
			t.Errorf("%q: got %.100q, want it among the possibly deleted", id, got.deleted[id])
		}
	}
	if len(got.documents) > 0 || got.report.Pages.Misplaced == 0 {
		t.Errorf("got %d live documents and %d misplaced pages, want no live documents and some misplaced pages", len(got.documents), got.report.Pages.Misplaced)
	}
}

// Deleted documents are recovered, but as possibly deleted.
func TestRun_FindsDeletedDocuments(t *testing.T) {
	found := 0
	for seed := range uint64(4) {
		db := salvagetest.Build(t, salvagetest.Shape{Seed: seed, Ops: 300, IDs: 60})
		got := runSalvage(t, db.Disk)
		for id := range got.deleted {
			if _, deleted := db.Deleted[id]; !deleted {
				t.Errorf("seed %d: %q is reported as possibly deleted, but was never deleted", seed, id)
			}
			found++
		}
	}
	if found == 0 {
		t.Error("no deleted document was found")
	}
}
