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

func fixtureShape(seed uint64, ops int) salvagetest.FixtureShape {
	return salvagetest.FixtureShape{Seed: seed, Ops: ops, Encrypted: seed%4 == 1, Compress: seed%4 == 2, Crash: seed%2 == 1}
}

// salvageFixture runs salvage on a fixture.
func salvageFixture(t testing.TB, e *salvagetest.Fixture, shape salvagetest.FixtureShape, change ...func(*salvage.Options)) outcome {
	t.Helper()
	if shape.Encrypted {
		change = append(change, withKey(salvagetest.FixtureKey))
	}
	return run(t, e.Disk, change...)
}

// Importing the output for an intact database yields the same database, with all extensions.
func TestRun_RecoversExtensions(t *testing.T) {
	tiertest.Medium(t)
	for seed := range uint64(count(t, 16, 2)) {
		shape := fixtureShape(seed, 250)
		e := salvagetest.BuildFixture(t, shape)
		got := salvageFixture(t, e, shape, func(o *salvage.Options) {
			if seed%3 == 0 {
				o.ResolverRowsMax = 40 // force spilling to temporary files
			}
		})
		if got.report.HasDamage() {
			t.Errorf("seed %d: the report has damage, want none: %+v", seed, got.report)
		}
		copied := salvagetest.FactsOf(t, salvagetest.Import(t, e.Disk, out+"/"+salvage.DocumentsName))
		wantSameFacts(t, slices.Collect(maps.Keys(e.Current)), copied)
		salvagetest.Import(t, e.Disk, out+"/"+salvage.PossiblyDeletedName)
		if t.Failed() {
			t.Fatalf("seed %d", seed)
		}
	}
}

func wantSameFacts(t testing.TB, want []string, got salvagetest.Facts) {
	t.Helper()
	missing := 0
	for _, fact := range slices.Sorted(slices.Values(want)) {
		if _, ok := got[fact]; !ok {
			if missing++; missing < 10 {
				t.Errorf("missing: %.300s", fact)
			}
		}
	}
	if len(got) != len(want)-missing {
		t.Errorf("the imported copy has %d facts, want %d; %d are missing", len(got), len(want), missing)
	}
}

// From a corrupted database, everything on intact pages is recovered, and the output contains only
// facts that were once true.
func TestRun_RecoversExtensionsOnIntactPages(t *testing.T) {
	tiertest.Medium(t)
	saved, lost, whole := map[string]int{}, map[string]int{}, 0
	// uncoveredKind returns a kind of fact that has not yet been both recovered and lost, or "".
	unseen := func() string {
		for _, kind := range []string{"document", "revision", "attachment", "counter", "entry"} {
			if saved[kind] == 0 || lost[kind] == 0 {
				return kind
			}
		}
		return ""
	}
	// the page layout, and so the damage, differs from run to run
	for seed := uint64(0); seed < uint64(count(t, 16, 4)) || unseen() != "" && seed < 100; seed++ {
		shape := fixtureShape(seed%4, 250)
		e := salvagetest.BuildFixture(t, shape)
		corrupted := salvagetest.CorruptPages(e.Disk, seed, []float64{0.2, 0.02, 0.002}[seed%3])
		if seed%5 == 2 && !shape.Encrypted { // an encrypted environment's keys depend on the ID in its headers
			must(t, e.Disk.Remove(headerOne))
			must(t, e.Disk.Remove(headerTwo))
		}
		got := salvageFixture(t, e, shape)
		copied := salvagetest.FactsOf(t, salvagetest.Import(t, e.Disk, out+"/"+salvage.DocumentsName))
		deleted := salvagetest.FactsOf(t, salvagetest.Import(t, e.Disk, out+"/"+salvage.PossiblyDeletedName))
		for _, facts := range []salvagetest.Facts{copied, deleted} {
			for fact := range facts {
				if _, known := e.Known[fact]; !known {
					t.Errorf("recovered a fact that was never true: %.300s", fact)
				}
			}
		}
		whole += wantNoneResurrected(t, e, copied, corrupted)
		for fact, pages := range e.Current {
			kind, _, _ := strings.Cut(fact, " ")
			if _, exists := copied[fact]; exists {
				saved[kind]++
			} else if lost[kind]++; !slices.ContainsFunc(pages, func(no page.No) bool { return corrupted[no] }) {
				t.Errorf("a fact is missing although its pages %v are intact: %.300s", pages, fact)
			}
		}
		wantLostAttachmentsReported(t, e, copied, got.report)
		if t.Failed() {
			t.Fatalf("seed %d", seed)
		}
	}
	if whole == 0 {
		t.Error("no document was intact: the test is too weak")
	}
	if kind := unseen(); kind != "" {
		t.Errorf("%s: %d were recovered and %d lost, want some of each, or the test is too weak", kind, saved[kind], lost[kind])
	}
}

// wantNoneResurrected checks that a document with no corrupted pages has none of its deleted
// extensions. It returns the number of such documents.
func wantNoneResurrected(t testing.TB, e *salvagetest.Fixture, copied salvagetest.Facts, corrupted map[page.No]bool) int {
	t.Helper()
	whole := map[string]bool{}
	for fact, pages := range e.Current {
		if id, ok := salvagetest.DocumentOf(fact); ok {
			sound := !slices.ContainsFunc(pages, func(no page.No) bool { return corrupted[no] })
			before, seen := whole[id]
			whole[id] = sound && (before || !seen)
		}
	}
	maps.DeleteFunc(whole, func(_ string, sound bool) bool { return !sound })
	for fact := range copied {
		if id, ok := salvagetest.DocumentOf(fact); ok && whole[id] && e.Current[fact] == nil && !strings.Contains(fact, ", 0 bytes, ") {
			t.Errorf("%q is intact, but has an obsolete fact: %.300s", id, fact)
		}
	}
	return len(whole)
}

// wantLostAttachmentsReported checks that the report lists each lost attachment of a recovered
// document.
func wantLostAttachmentsReported(t testing.TB, e *salvagetest.Fixture, copied salvagetest.Facts, report *salvage.Report) {
	t.Helper()
	for fact := range e.Current {
		rest, is := strings.CutPrefix(fact, "attachment of ")
		id, rest, _ := strings.Cut(rest, ": ")
		name, _, _ := strings.Cut(rest, " (")
		saved := func(fact string) bool { _, ok := copied[fact]; return ok }
		if !is || saved(fact) ||
			!slices.ContainsFunc(slices.Collect(maps.Keys(e.Current)), func(f string) bool { return strings.HasPrefix(f, "document "+id+" ") && saved(f) }) {
			continue
		}
		if !slices.ContainsFunc(report.DamagedValues, func(d salvage.ValueDamage) bool { return d.ID == id && strings.Contains(d.Reason, name) }) {
			t.Errorf("attachment %q of %q is lost, and the report does not say so", name, id)
		}
	}
}
