package plan_test

import (
	"errors"
	"maps"
	"path"
	"slices"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
)

// replay follows a path as a restore would, and returns the transaction at which it ends, or 0 for
// a logical backup. It fails the test if the path is inconsistent, or needs a file outside the
// given list of existing files.
func (h *history) replay(t *testing.T, names []string, p plan.RestorePath) storage.TxID {
	t.Helper()
	for _, o := range p.Objects() {
		if !slices.Contains(names, o.Name) {
			t.Fatalf("the path to %v includes %s, which does not exist", p.Point, o.Name)
		}
	}
	for i, b := range p.Backups {
		if i == 0 && !b.Full() || i > 0 && b.Parent != p.Backups[i-1].ID {
			t.Fatalf("the path to %v is not a chain", p.Point)
		}
	}
	if p.Last().Kind == archive.Logical {
		return 0
	}
	reached, end := p.Log.After.Tx, p.Log.UpTo
	for _, f := range p.Log.Files {
		if f.First > reached+1 {
			t.Fatalf("the path to %v has a hole after %d", p.Point, reached)
		}
		reached = max(reached, f.Last)
	}
	for !p.Log.NotAfter.IsZero() && h.commits[p.Point.Timeline][end].After(p.Log.NotAfter) {
		end--
	}
	if reached < end || end < p.Documents.End.Tx || len(p.Documents.Parts) != len(p.Backups) {
		t.Fatalf("the path to %v ends at transaction %d, with log files up to %d, from a snapshot at %d; want snapshot <= end <= log files, and one part per backup", p.Point, end, reached, p.Documents.End.Tx)
	}
	for i, f := range p.Cluster {
		if f.Tx > p.Log.UpTo || f.Delta != (i > 0) || i > 0 && f.Previous != p.Cluster[i-1].Index {
			t.Fatalf("the path to %v has the cluster data %v, want a full file and consecutive deltas up to the point", p.Point, p.Cluster)
		}
	}
	return end
}

func newRequest(p plan.Point) plan.Request {
	if p.Timeline == "" {
		return plan.Request{LastFileName: p.FileName}
	}
	return plan.Request{Timeline: p.Timeline, Tx: p.Tx}
}

// mustFind checks that each point can be found in c, and restored from the files in names.
func (h *history) mustFind(t *testing.T, c *archive.Catalog, names []string, points ...plan.Point) {
	t.Helper()
	for _, point := range points {
		p, err := plan.Find(c, newRequest(point))
		if err != nil || h.replay(t, names, p) != point.Tx {
			t.Fatalf("Find(%v) = %v, %v; want that point", point, p.Point, err)
		}
	}
}

// mustSuggestRestorablePoints checks that the nearest points named by err, if any, can really be
// restored.
func (h *history) mustSuggestRestorablePoints(t *testing.T, names []string, err error) {
	t.Helper()
	if unrestorable, ok := errors.AsType[*plan.UnrestorableError](err); ok {
		for _, p := range []*plan.Point{unrestorable.Before, unrestorable.After} {
			if p != nil {
				h.mustFind(t, &h.Catalog, names, *p)
			}
		}
	}
}

// listedPoints returns every point that Points lists as restorable.
func listedPoints(c *archive.Catalog) []plan.Point {
	var all []plan.Point
	o := plan.Points(c)
	for _, s := range o.Spans {
		for tx := s.From.Tx; tx <= s.To.Tx; tx++ {
			all = append(all, plan.Point{Timeline: s.From.Timeline, Tx: tx})
		}
	}
	for _, b := range o.Backups {
		if b.Problem == nil && b.Kind == archive.Logical {
			all = append(all, b.Point)
		}
	}
	return all
}

func TestFind_AgreesWithPointsAndBruteForce(t *testing.T) {
	forEachSeed(t, 15, func(t *testing.T, seed uint64) {
		t.Helper()
		h := newHistory(seed)
		for range 50 {
			h.randomStep(true)
		}
		names, points := fileNames(&h.Catalog), listedPoints(&h.Catalog)
		for timeline, commits := range h.commits {
			restorable := bruteForceRestorable(&h.Catalog, timeline)
			for tx := storage.TxID(1); int(tx) <= len(commits); tx++ {
				p, err := plan.Find(&h.Catalog, plan.Request{Timeline: timeline, Tx: tx})
				if listed := slices.Contains(points, plan.Point{Timeline: timeline, Tx: tx}); restorable[tx] != (err == nil) || restorable[tx] != listed {
					t.Fatalf("transaction %d: restorable %t, listed %t, Find error %v; want all three to agree", tx, restorable[tx], listed, err)
				}
				if err == nil && h.replay(t, names, p) != tx {
					t.Fatalf("Find(transaction %d) = %v, want that transaction", tx, p.Point)
				}
				h.mustSuggestRestorablePoints(t, names, err)
			}
		}
	})
}

// The test requests the time of each commit, a nanosecond before it, and an hour after it. Find
// must never return a transaction that committed after the requested time. In histories without
// damage and with a steady clock, it must also return the last transaction up to that time, and
// must succeed for every time within a listed span.
func TestFind_ByTimeReturnsExactStateOrFails(t *testing.T) {
	found, refused := 0, 0
	forEachSeed(t, 10, func(t *testing.T, seed uint64) {
		t.Helper()
		h, faulty := newHistory(seed), seed%2 == 1
		for range 50 {
			h.randomStep(faulty)
		}
		names, spans := fileNames(&h.Catalog), plan.Points(&h.Catalog).Spans
		for _, commit := range slices.Concat(slices.Collect(maps.Values(h.commits))...) {
			for _, when := range []time.Time{commit.Add(-1), commit, commit.Add(time.Hour)} {
				p, err := plan.Find(&h.Catalog, plan.Request{Time: when})
				if err != nil {
					refused++
					h.mustSuggestRestorablePoints(t, names, err)
					if !faulty && slices.ContainsFunc(spans, func(s plan.Span) bool { return !when.Before(s.From.Time) && !when.After(s.To.Time) }) {
						t.Fatalf("Find(%v) = %v, want success, because a span covers that time", when, err)
					}
					continue
				}
				found++
				tx, commits := h.replay(t, names, p), h.commits[p.Point.Timeline]
				if commits != nil && (commits[tx].After(when) || !faulty && int(tx)+1 < len(commits) && !commits[tx+1].After(when)) {
					t.Fatalf("Find(%v) = transaction %d, want the last one by that time in %v", when, tx, commits)
				}
			}
		}
	})
	if found == 0 || refused == 0 {
		t.Errorf("Find succeeded for %d times and failed for %d, want some of each", found, refused)
	}
}

func TestFind_NewestIsNeverSilentlyOlder(t *testing.T) {
	forEachSeed(t, 60, func(t *testing.T, seed uint64) {
		t.Helper()
		h := newHistory(seed)
		for range 30 {
			h.randomStep(true)
		}
		names := fileNames(&h.Catalog)
		p, err := plan.Find(&h.Catalog, plan.Request{})
		h.mustSuggestRestorablePoints(t, names, err)
		if earlier, earlierErr := plan.Find(&h.Catalog, plan.Request{OrEarlier: true}); (earlierErr == nil) != (len(listedPoints(&h.Catalog)) > 0) ||
			err != nil && earlierErr == nil && len(earlier.Notes) == 0 {
			t.Fatalf("Find() = %v; with OrEarlier: notes %v, error %v; want a fallback with a note if any point is restorable", err, earlier.Notes, earlierErr)
		}
		if err != nil || p.Last().Kind == archive.Logical {
			return
		}
		tx := h.replay(t, names, p)
		if log := h.Log(p.Point.Timeline); log != nil && slices.ContainsFunc(log.Files, func(f archive.LogFile) bool { return f.Last > tx }) ||
			slices.ContainsFunc(h.Backups, func(b *archive.Backup) bool { return b.Timeline == p.Point.Timeline && b.Documents.End.Tx > tx }) ||
			len(p.Notes) < len(h.Unreadable) {
			t.Fatalf("Find() = %v with notes %q, want the newest transaction and a note for each unreadable file", p.Point, p.Notes)
		}
	})
}

// Retention must keep the points that the rule requires, even if deletion stops after any file. It
// must also be idempotent, and leave the files of other tasks alone.
func TestRetain_KeepsRequiredPoints(t *testing.T) {
	removed := 0
	forEachSeed(t, 6, func(t *testing.T, seed uint64) {
		t.Helper()
		h := newHistory(seed)
		rule := plan.Rule{MinAge: time.Duration(h.rng.IntN(4)) * 2 * day, MinimumChains: h.rng.IntN(3), PointInTimeFor: time.Duration(h.rng.IntN(4)) * 2 * day}
		for range 6 {
			for range 15 {
				h.randomStep(seed%2 == 1)
			}
			task := plan.TaskInfo{Owner: shopOwner, Timeline: h.timeline.Name()}
			if len(h.Backups) > 0 {
				task.Keep = []archive.ID{h.Backups[h.rng.IntN(len(h.Backups))].ID}
			}
			files := plan.Retain(&h.Catalog, rule, task, h.now).Files()
			remaining := catalogWithout(&h.Catalog, files)
			h.mustSatisfyRule(t, remaining, rule, task)
			if again := plan.Retain(remaining, rule, task, h.now).Files(); len(again) > 0 {
				t.Fatalf("a second Retain deletes %q, want nothing", again)
			}
			points, problems := listedPoints(remaining), len(plan.Points(&h.Catalog).Problems)
			for n := range len(files) {
				c := catalogWithout(&h.Catalog, files[:n+1])
				h.mustFind(t, c, fileNames(c), points...)
				if problemsAfter := plan.Points(c).Problems; len(problemsAfter) > problems {
					t.Fatalf("problems after deleting %s = %v, want no new ones", files[n], problemsAfter)
				}
			}
			other := task
			other.Task++
			if foreign := plan.Retain(&h.Catalog, rule, other, h.now.Add(99*day)).Files(); len(foreign) > 0 {
				t.Fatalf("Retain for another task deletes %q, want nothing", foreign)
			}
			h.Catalog, removed = *remaining, removed+len(files)
		}
	})
	if removed == 0 {
		t.Error("nothing was ever deleted")
	}
}

// mustSatisfyRule checks that the remaining files satisfy the rule. The points in the recovery
// window and the newest point must still be restorable. Young backups, the backups in task.Keep,
// enough chains, and all files beside an unreadable manifest must still exist.
func (h *history) mustSatisfyRule(t *testing.T, remaining *archive.Catalog, rule plan.Rule, task plan.TaskInfo) {
	t.Helper()
	names := fileNames(remaining)
	for _, p := range listedPoints(&h.Catalog) {
		log := h.Log(p.Timeline)
		if log != nil && slices.ContainsFunc(log.Files, func(f archive.LogFile) bool {
			return f.First <= p.Tx && p.Tx <= f.Last && h.now.Sub(f.Time) < rule.PointInTimeFor && rule.PointInTimeFor > 0
		}) {
			h.mustFind(t, remaining, names, p)
		}
	}
	chains, chainsLeft := 0, 0
	for _, b := range plan.Points(&h.Catalog).Backups {
		kept := slices.Contains(names, b.Name())
		young := rule.MinAge > 0 && h.now.Sub(b.Time) < rule.MinAge
		if !kept && (young || slices.Contains(task.Keep, b.ID) || rule.MinAge == 0 && rule.MinimumChains == 0) {
			t.Fatalf("%s was deleted, but the rule keeps it", b.Name())
		}
		if b.Problem == nil && b.Full() {
			if chains++; kept {
				chainsLeft++
			}
		}
	}
	if chainsLeft < min(chains, max(rule.MinimumChains, 1)) {
		t.Fatalf("%d of %d chains remain, want at least MinimumChains", chainsLeft, chains)
	}
	if newest, err := plan.Find(&h.Catalog, plan.Request{OrEarlier: true}); err == nil {
		h.mustFind(t, remaining, names, newest.Point)
	}
	for _, u := range h.Unreadable {
		for _, name := range fileNames(&h.Catalog) {
			if path.Dir(name) == path.Dir(u.Name) && !slices.Contains(names, name) {
				t.Fatalf("%s was deleted although its folder has an unreadable manifest", name)
			}
		}
	}
}
