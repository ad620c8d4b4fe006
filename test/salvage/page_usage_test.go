package salvage_test

import (
	"strings"
	"testing"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage/journal"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/table/row"
	"github.com/rookerydb/rookery/test/salvage/salvagetest"
)

// emptyPage returns an empty page of the given kind, written by transaction tx. owner identifies
// the structure that the page belongs to, and is 0 if that is unknown.
func emptyPage(no page.No, kind page.Kind, tx uint64, owner page.No) []byte {
	p := make([]byte, page.SizeBytes)
	page.Init(p, no, kind)
	page.SetTx(p, tx)
	page.SetOwner(p, uint64(owner))
	return p
}

// journalChange is the payload of one journal record, which changes one page or overflow run,
// together with the record's transaction.
type journalChange struct {
	tx      uint64
	payload []byte
}

// newPageChange returns the change that writes a page or an overflow run to free space. The change
// belongs to the transaction that the page header names.
func newPageChange(run []byte) journalChange {
	clear(page.MAC(run))
	return journalChange{tx: page.Tx(run), payload: journal.AppendPage(nil, uint64(page.Number(run)), xxh3.Hash(run), nil, run)}
}

// salvagePages salvages a data file of 64 pages that holds only the given pages and overflow runs,
// and a journal with the given changes. There are no header files.
func salvagePages(t *testing.T, stored [][]byte, log ...journalChange) salvageResult {
	t.Helper()
	disk := memfs.New(memfs.WithoutCrashTracking())
	must(t, disk.MkdirAll(journalDir))
	data := make([]byte, 64*page.SizeBytes)
	for _, run := range stored {
		page.Seal(run)
		copy(data[page.Number(run)*page.SizeBytes:], run)
	}
	var records []byte
	for _, c := range log {
		records, _, _ = journal.AppendRecord(records, journal.Header{Journal: 1, Tx: c.tx, NextPage: 64}, c.payload, 1<<20, nil)
	}
	must(t, vfs.WriteFileDurable(disk, salvagetest.DataFile, data))
	must(t, vfs.WriteFileDurable(disk, journalDir+"/0000000000000000001.journal", records))
	return runSalvage(t, disk)
}

// longRun returns an overflow run of four pages that holds the given document. It starts at the
// given page, and was written by transaction tx.
func longRun(t *testing.T, no page.No, tx uint64, id string) []byte {
	t.Helper()
	doc, err := jsondoc.Parse([]byte(`{"t":"` + strings.Repeat("long ", 5000) + `"}`))
	must(t, err)
	run := newOverflowRun(no, row.Append(nil, docrow.DocumentKind, salvagetest.Fields(id, int64(tx), doc)...))
	page.SetTx(run, tx)
	if len(run) != 4*page.SizeBytes {
		t.Fatalf("the run has %d bytes, want four pages", len(run))
	}
	return run
}

// If a page and an overflow run overlap, the newer one wins, whether it is in the data file or in
// the journal. The run with document "a" covers pages 10 to 13, and was written by transaction 5.
// Each case lists the contents of the data file, the changes in the journal, and the ID that is
// expected among the live and among the possibly deleted documents.
func TestRun_PrefersNewerPageInsideOverflowRun(t *testing.T) {
	check := func(name string, stored [][]byte, log []journalChange, liveID, deletedID string) {
		t.Helper()
		got := salvagePages(t, stored, log...)
		got.wantOnly(t, name, liveID, deletedID)
	}
	runs := func(runs ...[]byte) [][]byte { return runs }
	log := func(changes ...journalChange) []journalChange { return changes }
	pageInsideRun := func(tx uint64) []byte { return emptyPage(12, page.Leaf, tx, 0) }
	runA := func() []byte { return longRun(t, 10, 5, "a") }
	check("run alone", runs(runA()), nil, "a", "")
	check("newer page in the journal", runs(runA()), log(newPageChange(pageInsideRun(9))), "", "a")
	check("older page in the journal", runs(runA()), log(newPageChange(pageInsideRun(3))), "a", "")
	check("run in the journal", nil, log(newPageChange(runA())), "a", "")
	check("run in the journal, older page in the file", runs(pageInsideRun(3)), log(newPageChange(runA())), "a", "")
	check("both in the journal", nil, log(newPageChange(runA()), newPageChange(pageInsideRun(9))), "", "a")
	check("the run is free again", nil, log(newPageChange(runA()), journalChange{tx: 6, payload: journal.AppendFree(nil, 10, 4)}), "", "")
}

// wantOnly checks that the file of live documents holds only liveID, and the file of possibly
// deleted documents only deletedID. An empty ID expects an empty file.
func (o salvageResult) wantOnly(t *testing.T, name, liveID, deletedID string) {
	t.Helper()
	check := func(file, want string, got map[string]string) {
		t.Helper()
		if want == "" && len(got) == 0 || len(got) == 1 && got[want] != "" {
			return
		}
		t.Errorf("%s: %s: got %.80v, want only the ID %q, or nothing if that is empty", name, file, got, want)
	}
	check("documents", liveID, o.documents)
	check("possibly deleted", deletedID, o.deleted)
}

// If the newest version of a page cannot be rebuilt, an older one is used, and the page is listed.
// Transaction 5 writes a run of four pages. All four count as outdated if later transactions are
// missing from the journal, or if a later change to the run has a wrong hash (1234).
func TestRun_ListsOutdatedPages(t *testing.T) {
	check := func(name string, wantOutdatedPages int, log ...journalChange) {
		t.Helper()
		got := salvagePages(t, nil, log...)
		got.wantOnly(t, name, "a", "")
		if got.report.Journals.Outdated != wantOutdatedPages || got.listsDamaged(10) != (wantOutdatedPages > 0) || got.report.Rows.Uncertain != 1 {
			t.Errorf("%s: got %d outdated pages, %+v, %d uncertain rows; want the number of outdated pages that the case gives, page 10 listed if that is above 0, and 1 uncertain row", name, got.report.Journals.Outdated,
				got.report.DamagedPages, got.report.Rows.Uncertain)
		}
	}
	runA := func() journalChange { return newPageChange(longRun(t, 10, 5, "a")) }
	otherPage := func(tx uint64) journalChange { return newPageChange(emptyPage(40, page.Leaf, tx, 0)) }
	unverifiable := journalChange{tx: 6, payload: journal.AppendPage(nil, 10, 1234, make([]byte, 4*page.SizeBytes), make([]byte, 4*page.SizeBytes))}
	check("no gap", 0, runA(), otherPage(6))
	check("a gap after", 4, runA(), otherPage(9)) // transactions 6 to 8 may have changed it
	check("a gap before", 0, otherPage(2), runA(), otherPage(6))
	check("a change that cannot be verified", 4, runA(), unverifiable)
}
