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
	headerOne = salvagetest.Dir + "/header.one"
	headerTwo = salvagetest.Dir + "/header.two"
	journals  = salvagetest.Dir + "/journals"
)

// garble changes every byte.
func garble(b []byte) []byte {
	for i := range b {
		b[i] ^= byte(i*7+1) | 1
	}
	return b
}

func smallShape(seed uint64) salvagetest.Shape {
	return salvagetest.Shape{Seed: seed, Ops: 400, IDs: 150, Huge: 8}
}

func crashShape(seed uint64) salvagetest.Shape {
	s := smallShape(seed)
	s.Crash = true
	return s
}

// wantAllRecovered checks that all live documents were recovered, and no deleted ones.
func (o outcome) wantAll(t testing.TB, d *salvagetest.Database) {
	t.Helper()
	o.wantNothingInvented(t, d)
	o.wantIntactRecovered(t, d, nil)
	o.wantDeletedGone(t, d, nil)
}

// Even if both headers are lost, the journals are applied and everything is recovered.
func TestRun_NeedsNoHeaders(t *testing.T) {
	for seed := range uint64(count(t, 10, 4)) {
		d := salvagetest.Build(t, crashShape(seed))
		d.Disk.Corrupt(headerOne, garble)
		must(t, d.Disk.Remove(headerTwo))
		if env, err := salvagetest.Open(d.Disk); err == nil {
			_ = env.Close()
			t.Fatal("the environment opened, want an error because both headers are lost")
		}
		got := run(t, d.Disk)
		got.wantAll(t, d)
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
		d := salvagetest.Build(t, crashShape(5))
		d.Disk.Corrupt(name, garble)
		got := run(t, d.Disk)
		got.wantAll(t, d)
		if !got.report.HasDamage() || len(got.report.Journals.Problems) > 0 {
			t.Errorf("%s destroyed: HasDamage() = %v, journal problems = %v; want true and none", name, got.report.HasDamage(), got.report.Journals.Problems)
		}
	}
}

// Everything is recovered even if all pages without rows are destroyed: trees, catalog, bitmaps and
// section headers.
func TestRun_NeedsOnlyRowPages(t *testing.T) {
	for seed := range uint64(count(t, 10, 4)) {
		d := salvagetest.Build(t, smallShape(seed))
		destroyed := 0
		d.Disk.Corrupt(salvagetest.Data, func(b []byte) []byte {
			for at := 0; at < len(b); at += pageBytes(b, at) {
				p := b[at:][:page.SizeBytes]
				if k := page.KindOf(p); page.Number(p)*page.SizeBytes == page.No(at) && at > 0 && k != page.SectionData && k != page.Overflow {
					garble(p)
					destroyed++
				}
			}
			return b
		})
		d.Disk.Corrupt(headerOne, garble)
		d.Disk.Corrupt(headerTwo, garble)
		removeJournals(t, d.Disk)
		got := run(t, d.Disk)
		got.wantAll(t, d)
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

// runBytesAt returns the length of the valid page or run at an offset, or the size of one page if
// there is none.
func pageBytes(b []byte, at int) int {
	if p := b[at:]; int(page.Number(p))*page.SizeBytes == at && page.Verify(p, page.Number(p)) == nil {
		return page.RunLen(p) * page.SizeBytes
	}
	return page.SizeBytes
}

func removeJournals(t testing.TB, disk *memfs.FS) {
	t.Helper()
	must(t, disk.RemoveAll(journals))
}

// The data file is truncated at a random offset, with or without trailing garbage, or to zero
// length.
func TestRun_RecoversTruncatedDataFile(t *testing.T) {
	tiertest.Medium(t)
	random := rand.New(rand.NewPCG(3, 4))
	for i := range count(t, 20, 10) {
		d := salvagetest.Build(t, smallShape(uint64(i)%5))
		cut := 0
		d.Disk.Corrupt(salvagetest.Data, func(b []byte) []byte {
			if cut = random.IntN(len(b)); i == 0 {
				cut = 0
			}
			if b = b[:cut]; i%3 == 1 {
				for range random.IntN(50_000) {
					b = append(b, byte(random.Uint32()))
				}
			}
			return b
		})
		removeJournals(t, d.Disk) // recycled journals may contain the truncated pages
		got := run(t, d.Disk)
		got.wantNothingInvented(t, d)
		corrupted := map[page.No]bool{}
		for no := page.No(cut / page.SizeBytes); no < 1<<14; no++ {
			corrupted[no] = true
		}
		got.wantIntactRecovered(t, d, corrupted)
		if t.Failed() {
			t.Fatalf("round %d, truncated to %d bytes", i, cut)
		}
	}
}

// If the file system has lost the data file, and perhaps the headers too, the journals still hold
// everything since they were last recycled.
func TestRun_ReadsJournalsAlone(t *testing.T) {
	for seed := range uint64(count(t, 10, 4)) {
		shape := crashShape(seed)
		shape.LogOnly = true
		d := salvagetest.Build(t, shape)
		must(t, d.Disk.Remove(salvagetest.Data))
		if seed%2 == 0 {
			must(t, d.Disk.Remove(headerOne))
			must(t, d.Disk.Remove(headerTwo))
		}
		got := run(t, d.Disk)
		got.wantAll(t, d)
		if !got.report.HasDamage() || got.report.DataBytes != -1 || got.report.Journals.Pages == 0 {
			t.Errorf("seed %d: Journals = %+v, want damage, no data file, and pages from the journals", seed, got.report.Journals)
		}
		if t.Failed() {
			t.Fatalf("seed %d", seed)
		}
	}
}

// Damage anywhere in a journal loses only later changes, and the report says that something is
// missing.
func TestRun_AppliesValidJournalRecords(t *testing.T) {
	tiertest.Medium(t)
	random := rand.New(rand.NewPCG(5, 6))
	outdated, missing := 0, 0
	for i := range count(t, 15, 9) {
		d := salvagetest.Build(t, crashShape(uint64(i)%6))
		whole := run(t, d.Disk)
		must(t, d.Disk.RemoveAll(out))
		damageJournals(t, d.Disk, random)
		got := run(t, d.Disk)
		got.wantNothingInvented(t, d)
		for id := range d.Settled {
			if got.documents[id] != d.Live[id].JSON {
				t.Errorf("%q has not changed since the data file was synced: got %.100q, want its live version", id, got.documents[id])
			}
		}
		if got.report.Journals.Applied < whole.report.Journals.Applied {
			missing++
		}
		outdated += got.report.Journals.Outdated
		if t.Failed() {
			t.Fatalf("round %d: %+v", i, got.report.Journals)
		}
	}
	if outdated == 0 || missing == 0 {
		t.Errorf("%d pages were outdated and %d rounds lost records, want both above 0, or the test damages nothing", outdated, missing)
	}
}

// damageJournals corrupts or truncates some journals, partly or entirely.
func damageJournals(t testing.TB, disk *memfs.FS, random *rand.Rand) {
	t.Helper()
	names, err := disk.List(journals)
	must(t, err)
	for range 1 + random.IntN(3) {
		name := journals + "/" + names[random.IntN(len(names))]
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

// A gap in the journals is reported, the pages that changed in it are listed, and all earlier
// writes are recovered.
func TestRun_RecoversWritesBeforeJournalGap(t *testing.T) {
	outdated := 0
	for seed := range uint64(count(t, 10, 5)) {
		d := salvagetest.Build(t, salvagetest.Shape{Seed: seed, Ops: 600, IDs: 400, Crash: true, LogOnly: true})
		names, err := d.Disk.List(journals)
		must(t, err)
		name := journals + "/" + names[len(names)/2]
		first, err := journal.DecodeRecord(read(t, d.Disk, name))
		must(t, err)
		must(t, d.Disk.Remove(name))
		got := run(t, d.Disk)
		got.wantNothingInvented(t, d)
		if all := strings.Join(got.report.Journals.Problems, "\n"); !strings.Contains(all, "are missing") {
			t.Errorf("got %q, want a problem about missing transactions", all)
		}
		before := 0
		for id, live := range d.Live {
			if d.Changed[id] >= first.Tx {
				continue
			}
			before++
			if got.documents[id] != live.JSON {
				t.Errorf("%q was last written by transaction %d, before the gap at %d: got %.100q, want its live version", id, d.Changed[id], first.Tx, got.documents[id])
			}
		}
		outdated += got.report.Journals.Outdated
		if t.Failed() || before == 0 {
			t.Fatalf("seed %d, %d documents were written before the gap", seed, before)
		}
	}
	if outdated == 0 {
		t.Error("no page is listed as outdated")
	}
}

// Without headers, the version of a destroyed page in old journals may be outdated, so the page is
// listed.
func TestRun_ListsPagesThatMayBeOutdated(t *testing.T) {
	d, got := corruptAndSalvage(t, 26, 0.1)
	listed := 0
	for _, p := range got.report.DamagedPages {
		if strings.HasPrefix(p.Reason, "perhaps outdated") {
			listed++
		}
	}
	if listed == 0 || len(d.Live) == 0 {
		t.Error("no page is listed as perhaps outdated")
	}
}

// A header from before the last sync is ignored in favor of the newer one.
func TestRun_UsesNewerHeader(t *testing.T) {
	d := salvagetest.Build(t, smallShape(2))
	removeJournals(t, d.Disk)
	for _, name := range []string{headerOne, headerTwo} {
		newer := read(t, d.Disk, name)
		d.Disk.Corrupt(name, func(b []byte) []byte {
			binary.LittleEndian.PutUint64(b[32:], 1)                     // sequence
			binary.LittleEndian.PutUint64(b[40:], 5)                     // transaction
			binary.LittleEndian.PutUint64(b[4088:], xxh3.Hash(b[:4088])) // checksum
			return b
		})
		if got := run(t, d.Disk); got.report.HasDamage() {
			t.Errorf("with an old %s: the report has damage, want none: %+v", name, got.report.Journals)
		}
		must(t, d.Disk.RemoveAll(out))
		d.Disk.Corrupt(name, func([]byte) []byte { return newer })
	}
}

// If all journals are lost, pages from later transactions reveal that the end of the log is
// missing.
func TestRun_ReportsLostJournalTail(t *testing.T) {
	d := salvagetest.Build(t, smallShape(2))
	old := salvagetest.Build(t, salvagetest.Shape{Seed: 2, Ops: 60, IDs: 150, Huge: 8})
	for _, name := range []string{headerOne, headerTwo} { // replace the headers with earlier ones
		d.Disk.Corrupt(name, func([]byte) []byte { return read(t, old.Disk, name) })
	}
	removeJournals(t, d.Disk)
	got := run(t, d.Disk)
	if all := strings.Join(got.report.Journals.Problems, "\n"); !strings.Contains(all, "the end is missing") {
		t.Errorf("got %q, want a problem about the missing end", all)
	}
	got.wantAll(t, d)
}

// With --ignore-journals, salvage reads the data file as it is.
func TestRun_IgnoreJournalsOption(t *testing.T) {
	d := salvagetest.Build(t, crashShape(3))
	got := run(t, d.Disk, func(o *salvage.Options) { o.IgnoreJournals = true })
	got.wantNothingInvented(t, d)
	if got.report.Journals.Applied > 0 || !got.report.Journals.Ignored {
		t.Errorf("Journals = %+v, want them ignored and no record applied", got.report.Journals)
	}
	for id := range d.Settled {
		if got.documents[id] != d.Live[id].JSON {
			t.Errorf("%q has not changed since the data file was synced: got %.100q, want its live version", id, got.documents[id])
		}
	}
}

// The journals repair writes that a power cut has torn.
func TestRun_RepairsTornPages(t *testing.T) {
	for seed := range uint64(count(t, 12, 3)) {
		d := salvagetest.BuildTorn(t, crashShape(seed))
		got := run(t, d.Disk)
		got.wantAll(t, d)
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
	d := salvagetest.Build(t, smallShape(4))
	must(t, d.Disk.MkdirAll("lost+found"))
	must(t, d.Disk.Rename(salvagetest.Data, "lost+found/#1234"))
	must(t, d.Disk.RemoveAll(salvagetest.Dir))
	got := run(t, d.Disk, func(o *salvage.Options) { o.Dir = "lost+found/#1234" })
	got.wantAll(t, d)
	if got.report.HasDamage() {
		t.Errorf("the report has damage, want none: %+v", got.report)
	}
}

// The content of a misplaced page was once stored, but may not be the newest version.
func TestRun_TreatsMisplacedPagesAsPossiblyDeleted(t *testing.T) {
	d := salvagetest.Build(t, salvagetest.Shape{Seed: 6, Ops: 400, IDs: 150})
	// shift all pages down by one
	d.Disk.Corrupt(salvagetest.Data, func(b []byte) []byte { return b[page.SizeBytes:] })
	removeJournals(t, d.Disk)
	got := run(t, d.Disk)
	got.wantNothingInvented(t, d)
	for id, live := range d.Live {
		if live.First == live.Last && got.deleted[id] != live.JSON {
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
		d := salvagetest.Build(t, salvagetest.Shape{Seed: seed, Ops: 300, IDs: 60})
		got := run(t, d.Disk)
		for id := range got.deleted {
			if _, deleted := d.Deleted[id]; !deleted {
				t.Errorf("seed %d: %q is reported as possibly deleted, but was never deleted", seed, id)
			}
			found++
		}
	}
	if found == 0 {
		t.Error("no deleted document was found")
	}
}
