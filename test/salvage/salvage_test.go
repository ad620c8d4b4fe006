package salvage_test

import (
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/salvage"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/test/salvage/salvagetest"
)

const outDir = "out"

// newTickingClock returns a clock that advances by one second on each call.
func newTickingClock() func() time.Time {
	now := time.Unix(1_900_000_000, 0)
	return func() time.Time { now = now.Add(time.Second); return now }
}

// salvageResult is the report of a salvage run, with the JSON of the live and the possibly deleted
// documents by lowercase ID.
type salvageResult struct {
	report    *salvage.Report
	documents map[string]string
	deleted   map[string]string
}

// runSalvage salvages the environment on disk. It checks that the source is unchanged, and that no
// temporary file is left behind.
func runSalvage(t testing.TB, disk *memfs.FS, overrides ...func(*salvage.Options)) salvageResult {
	t.Helper()
	opts := salvage.Options{FS: disk, Dir: salvagetest.Dir, Out: outDir, Now: newTickingClock()}
	for _, override := range overrides {
		override(&opts)
	}
	before := sourceDigest(t, disk)
	report, err := salvage.Run(opts)
	if err != nil {
		t.Fatal(err)
	}
	if sourceDigest(t, disk) != before {
		t.Error("a source file was changed")
	}
	for _, name := range disk.Files() {
		if strings.HasSuffix(name, ".tmp") || strings.HasSuffix(name, ".new") {
			t.Errorf("%s was left behind", name)
		}
	}
	return salvageResult{
		report:    report,
		documents: salvagetest.ReadDump(t, disk, outDir+"/"+salvage.DocumentsName),
		deleted:   salvagetest.ReadDump(t, disk, outDir+"/"+salvage.PossiblyDeletedName),
	}
}

// sourceDigest returns the name, size and hash of all files except the output.
func sourceDigest(t testing.TB, disk *memfs.FS) string {
	t.Helper()
	var digest strings.Builder
	for _, name := range disk.Files() {
		if strings.HasPrefix(name, outDir+"/") {
			continue
		}
		b, err := vfs.ReadFile(disk, name)
		must(t, err)
		fmt.Fprintf(&digest, "%s %d %x\n", name, len(b), xxh3.Hash(b))
	}
	return digest.String()
}

func readFile(t testing.TB, disk *memfs.FS, name string) []byte {
	t.Helper()
	b, err := vfs.ReadFile(disk, name)
	must(t, err)
	return b
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wantNothingInvented checks that each recovered document was once committed in exactly that form.
func (o salvageResult) wantNothingInvented(t testing.TB, db *salvagetest.Database) {
	t.Helper()
	for file, docs := range map[string]map[string]string{"documents": o.documents, "possibly deleted": o.deleted} {
		for id, text := range docs {
			if !db.Versions[id][text] {
				t.Errorf("%s: %q was never stored as %.200s", file, id, text)
			}
		}
	}
	if int64(len(o.documents)) != o.report.Documents.Documents || int64(len(o.deleted)) != o.report.Deleted.Documents {
		t.Errorf("the report counts %d live and %d possibly deleted documents, want %d and %d", o.report.Documents.Documents,
			o.report.Deleted.Documents, len(o.documents), len(o.deleted))
	}
}

// wantIntactRecovered checks that each live document on intact pages was recovered in its newest
// version, and that the report lists each corrupted page of a document that was not. It returns the
// number of documents on intact pages.
func (o salvageResult) wantIntactRecovered(t testing.TB, db *salvagetest.Database, corrupted map[page.No]bool) (intact int) {
	t.Helper()
	for id, live := range db.Live {
		pagesIntact, got := true, o.documents[id]
		for no := live.FirstPage; no <= live.LastPage; no++ {
			if !corrupted[no] {
				continue
			}
			pagesIntact = false
			// A document on a corrupted page can still be recovered from the journals. The page
			// then need not be listed.
			if got != live.JSON && !o.listsDamaged(no) {
				t.Errorf("page %d, which held %q, is destroyed, and the report does not say so", no, id)
			}
		}
		if !pagesIntact {
			continue
		}
		intact++
		if got != live.JSON {
			t.Errorf("%q, whose pages %d to %d (slot in %d) are intact: got %.100q, want %.100q", id, live.FirstPage, live.LastPage, live.SlotPage, got, live.JSON)
		}
	}
	return intact
}

// listsDamaged reports whether the report lists a page as damaged.
func (o salvageResult) listsDamaged(no page.No) bool {
	for _, damage := range o.report.DamagedPages {
		if damage.First <= no && no <= damage.Last {
			return true
		}
	}
	return false
}

// wantDeletedAbsent checks that IDs with an intact tombstone are not among the live documents.
func (o salvageResult) wantDeletedAbsent(t testing.TB, db *salvagetest.Database, corrupted map[page.No]bool) {
	t.Helper()
	for id, no := range db.Deleted {
		if _, exists := o.documents[id]; exists && !corrupted[no] {
			t.Errorf("%q was recovered as live, although it is deleted and its tombstone is intact", id)
		}
	}
}

// numRounds returns how many databases a test should corrupt: shortRounds with "go test -short",
// and otherwise normalRounds. ROOKERY_SALVAGE_FILES overrides both.
func numRounds(t testing.TB, normalRounds, shortRounds int) int {
	t.Helper()
	if n, err := strconv.Atoi(os.Getenv("ROOKERY_SALVAGE_FILES")); err == nil {
		return n
	}
	if testing.Short() {
		return shortRounds
	}
	return normalRounds
}

// An intact database is recovered completely, and no damage is reported.
func TestRun_RecoversIntactDatabase(t *testing.T) {
	applied := 0
	for seed := range uint64(numRounds(t, 12, 4)) {
		crash := seed%2 == 1
		db := salvagetest.Build(t, salvagetest.Shape{Seed: seed, Ops: 300, IDs: 120, HugePerThousand: 10, Crash: crash})
		got := runSalvage(t, db.Disk)
		got.wantNothingInvented(t, db)
		got.wantIntactRecovered(t, db, nil)
		got.wantDeletedAbsent(t, db, nil)
		for id := range got.documents {
			if _, live := db.Live[id]; !live {
				t.Errorf("seed %d: %q was recovered, but is not in the database", seed, id)
			}
		}
		for id := range got.deleted {
			if _, live := db.Live[id]; live {
				t.Errorf("seed %d: %q is reported as possibly deleted, but is live", seed, id)
			}
		}
		if got.report.HasDamage() {
			text, _ := json.MarshalIndent(got.report, "", " ")
			t.Errorf("seed %d: the report has damage for an intact database: %s", seed, text)
		}
		applied += got.report.Journals.Applied
		if t.Failed() {
			return
		}
	}
	if applied == 0 {
		t.Error("no journal record was applied: the rounds with a power cut test nothing")
	}
}

// With randomly destroyed pages, everything on intact pages is recovered, nothing is invented, and
// each loss is listed.
func TestRun_RecoversAllOnIntactPages(t *testing.T) {
	shares := []float64{0.001, 0.01, 0.1}
	lost, recovered := 0, 0
	for seed := range uint64(numRounds(t, 50, 10)) {
		db, got := corruptAndSalvage(t, seed, shares[seed%3])
		for id, live := range db.Live {
			if got.documents[id] == live.JSON {
				recovered++
			} else {
				lost++
			}
		}
	}
	t.Logf("%d documents recovered, %d were on destroyed pages", recovered, lost)
	if lost == 0 {
		t.Error("no document was ever lost: the test destroys nothing")
	}
}

// corruptAndSalvage builds a database from the seed, destroys the given fraction of its pages and
// perhaps other files, and checks the result of salvaging it.
func corruptAndSalvage(t *testing.T, seed uint64, fraction float64) (*salvagetest.Database, salvageResult) {
	t.Helper()
	db := salvagetest.Build(t, salvagetest.Shape{Seed: seed, Ops: 200 + int(seed%7)*60, IDs: 150, HugePerThousand: int(seed%4) * 4})
	corrupted := db.CorruptPages(seed, fraction)
	corruptOtherFiles(db, seed)
	got := runSalvage(t, db.Disk)
	got.wantNothingInvented(t, db)
	intact := got.wantIntactRecovered(t, db, corrupted)
	got.wantDeletedAbsent(t, db, corrupted)
	if intact < len(db.Live) && !got.report.HasDamage() { // the destruction of a free page may go unnoticed
		t.Errorf("seed %d: the report finds no damage, although pages of live documents were destroyed", seed)
	}
	if t.Failed() {
		t.Fatalf("seed %d, fraction %v, %d pages corrupted", seed, fraction, len(corrupted))
	}
	return db, got
}

// corruptOtherFiles destroys both headers if seed%5 is 1, all journals if it is 2, and otherwise
// nothing.
func corruptOtherFiles(db *salvagetest.Database, seed uint64) {
	for _, name := range db.Disk.Files() {
		isHeader := strings.Contains(name, "/header.")
		if isHeader && seed%5 == 1 || strings.Contains(name, "/journals/") && seed%5 == 2 {
			db.Disk.Corrupt(name, garble)
		}
	}
}
