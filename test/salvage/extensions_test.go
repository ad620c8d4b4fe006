package salvage_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/documents/salvage"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/test/salvage/salvagetest"
)

// fixtureShape varies the fixture by seed. Any four consecutive seeds cover encryption, compression
// and a power cut.
func fixtureShape(seed uint64, ops int) salvagetest.FixtureShape {
	return salvagetest.FixtureShape{Seed: seed, Ops: ops, Encrypted: seed%4 == 1, Compress: seed%4 == 2, Crash: seed%2 == 1}
}

// salvageFixture runs salvage on a fixture.
func salvageFixture(t testing.TB, fixture *salvagetest.Fixture, shape salvagetest.FixtureShape, overrides ...func(*salvage.Options)) salvageResult {
	t.Helper()
	if shape.Encrypted {
		overrides = append(overrides, withKey(salvagetest.FixtureKey))
	}
	return runSalvage(t, fixture.Disk, overrides...)
}

// Salvaging an intact database and importing the dump of live documents yields the same database,
// with all extensions. The dump of possibly deleted documents only has to import without errors.
func TestRun_RecoversExtensions(t *testing.T) {
	tiertest.Medium(t)
	for seed := range uint64(numRounds(t, 16, 2)) {
		shape := fixtureShape(seed, 250)
		fixture := salvagetest.BuildFixture(t, shape)
		got := salvageFixture(t, fixture, shape, func(o *salvage.Options) {
			if seed%3 == 0 {
				o.ResolverRowsMax = 40 // force spilling to temporary files
			}
		})
		if got.report.HasDamage() {
			t.Errorf("seed %d: the report has damage, want none: %+v", seed, got.report)
		}
		recovered := salvagetest.CollectFacts(t, salvagetest.Import(t, fixture.Disk, outDir+"/"+salvage.DocumentsName))
		wantSameFacts(t, slices.Collect(maps.Keys(fixture.Current)), recovered)
		salvagetest.Import(t, fixture.Disk, outDir+"/"+salvage.PossiblyDeletedName)
		if t.Failed() {
			t.Fatalf("seed %d", seed)
		}
	}
}

// wantSameFacts checks that got has exactly the facts in want; see salvagetest.Facts.
func wantSameFacts(t testing.TB, want []string, got salvagetest.Facts) {
	t.Helper()
	missing := 0
	for _, fact := range slices.Sorted(slices.Values(want)) {
		if _, ok := got[fact]; !ok {
			if missing++; missing < 10 {
				t.Errorf("the imported copy lacks the fact: %.300s", fact)
			}
		}
	}
	if len(got) != len(want)-missing {
		t.Errorf("the imported copy has %d facts, want %d; %d are missing", len(got), len(want), missing)
	}
}

// From a corrupted database, everything on intact pages is recovered, and the output contains only
// facts (see salvagetest.Facts) that were once true.
func TestRun_RecoversExtensionsOnIntactPages(t *testing.T) {
	tiertest.Medium(t)
	numRecovered, numLost, intactDocuments := map[string]int{}, map[string]int{}, 0
	// uncoveredKind returns a kind of fact that has not yet been both recovered and lost, or "".
	uncoveredKind := func() string {
		for _, kind := range []string{"document", "revision", "attachment", "counter", "entry"} {
			if numRecovered[kind] == 0 || numLost[kind] == 0 {
				return kind
			}
		}
		return ""
	}
	// The page layout, and so the damage, differs from run to run. Therefore add rounds, up to 100
	// in all, until each kind of fact has been both recovered and lost.
	for seed := uint64(0); seed < uint64(numRounds(t, 16, 4)) || uncoveredKind() != "" && seed < 100; seed++ {
		shape := fixtureShape(seed%4, 250)
		fixture := salvagetest.BuildFixture(t, shape)
		corrupted := salvagetest.CorruptPages(fixture.Disk, seed, []float64{0.2, 0.02, 0.002}[seed%3])
		if seed%5 == 2 && !shape.Encrypted { // an encrypted environment's keys depend on the ID in its headers
			must(t, fixture.Disk.Remove(headerOne))
			must(t, fixture.Disk.Remove(headerTwo))
		}
		got := salvageFixture(t, fixture, shape)
		recovered := salvagetest.CollectFacts(t, salvagetest.Import(t, fixture.Disk, outDir+"/"+salvage.DocumentsName))
		deleted := salvagetest.CollectFacts(t, salvagetest.Import(t, fixture.Disk, outDir+"/"+salvage.PossiblyDeletedName))
		for _, facts := range []salvagetest.Facts{recovered, deleted} {
			for fact := range facts {
				if _, known := fixture.Known[fact]; !known {
					t.Errorf("recovered a fact that was never true: %.300s", fact)
				}
			}
		}
		intactDocuments += wantNoneResurrected(t, fixture, recovered, corrupted)
		for fact, pages := range fixture.Current {
			kind, _, _ := strings.Cut(fact, " ")
			if _, exists := recovered[fact]; exists {
				numRecovered[kind]++
			} else if numLost[kind]++; !slices.ContainsFunc(pages, func(no page.No) bool { return corrupted[no] }) {
				t.Errorf("a fact is missing although its pages %v are intact: %.300s", pages, fact)
			}
		}
		wantLostAttachmentsReported(t, fixture, recovered, got.report)
		if t.Failed() {
			t.Fatalf("seed %d", seed)
		}
	}
	if intactDocuments == 0 {
		t.Error("no document was intact: the test is too weak")
	}
	if kind := uncoveredKind(); kind != "" {
		t.Errorf("of the facts of kind %s, %d were recovered and %d lost, want some of each, or the test is too weak", kind, numRecovered[kind], numLost[kind])
	}
}

// wantNoneResurrected checks that for a document with no corrupted pages, nothing obsolete was
// recovered, such as an older version or a deleted extension. It returns the number of such
// documents. It skips the facts of empty attachments, whose content is stored on no page.
func wantNoneResurrected(t testing.TB, fixture *salvagetest.Fixture, recovered salvagetest.Facts, corrupted map[page.No]bool) int {
	t.Helper()
	intact := map[string]bool{}
	for fact, pages := range fixture.Current {
		if id, ok := salvagetest.FactDocumentID(fact); ok {
			pagesIntact := !slices.ContainsFunc(pages, func(no page.No) bool { return corrupted[no] })
			before, seen := intact[id]
			intact[id] = pagesIntact && (before || !seen)
		}
	}
	maps.DeleteFunc(intact, func(_ string, pagesIntact bool) bool { return !pagesIntact })
	for fact := range recovered {
		if id, ok := salvagetest.FactDocumentID(fact); ok && intact[id] && fixture.Current[fact] == nil && !strings.Contains(fact, ", 0 bytes, ") {
			t.Errorf("%q is intact, but has an obsolete fact: %.300s", id, fact)
		}
	}
	return len(intact)
}

// wantLostAttachmentsReported checks that the report lists each lost attachment of a recovered
// document. It takes the document ID and the attachment's name from the attachment's fact, which
// starts with "attachment of ID: NAME (CONTENT TYPE)".
func wantLostAttachmentsReported(t testing.TB, fixture *salvagetest.Fixture, recovered salvagetest.Facts, report *salvage.Report) {
	t.Helper()
	for fact := range fixture.Current {
		rest, isAttachment := strings.CutPrefix(fact, "attachment of ")
		id, rest, _ := strings.Cut(rest, ": ")
		name, _, _ := strings.Cut(rest, " (")
		isRecovered := func(fact string) bool { _, ok := recovered[fact]; return ok }
		if !isAttachment || isRecovered(fact) ||
			!slices.ContainsFunc(slices.Collect(maps.Keys(fixture.Current)), func(f string) bool { return strings.HasPrefix(f, "document "+id+" ") && isRecovered(f) }) {
			continue
		}
		if !slices.ContainsFunc(report.DamagedValues, func(d salvage.ValueDamage) bool { return d.ID == id && strings.Contains(d.Reason, name) }) {
			t.Errorf("attachment %q of %q is lost, and the report does not say so", name, id)
		}
	}
}
