package plan_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
)

func wantFindError(t *testing.T, h *history, request plan.Request, phrases ...string) {
	t.Helper()
	_, err := plan.Find(&h.Catalog, request)
	for _, phrase := range phrases {
		if err == nil || !strings.Contains(err.Error(), phrase) {
			t.Errorf("Find() = %v, want an error that contains %q", err, phrase)
		}
	}
}

// The snapshot ends at transaction 1, and the three log files contain transactions 2-3, 4-5 and
// 6-7. The test deletes the middle file, so 3 is the last restorable transaction until an
// incremental snapshot at transaction 7 closes the gap.
func TestFind_ReportsGapAndNearestPoints(t *testing.T) {
	h := newHistory(1)
	h.addBackup(archive.Snapshot, true, 0)
	for range 3 {
		h.commit(2)
		h.ship(0)
	}
	h.deleteFiles(h.Logs[0].Files[1].Name)
	earlierPhrase := "earlier restore point is transaction 3 of timeline " + h.timeline.Name() + " at 2026-12-01T00:00:06Z"
	wantFindError(t, h, plan.Request{}, "the newest transaction, 7, cannot be restored", earlierPhrase)
	if gaps := plan.Points(&h.Catalog).Gaps; len(gaps) != 1 || !gaps[0].Open {
		t.Errorf("Gaps = %+v, want one open gap", gaps)
	}
	h.addBackup(archive.Snapshot, false, 0)
	wantFindError(t, h, plan.Request{Tx: 6}, earlierPhrase, "later restore point is transaction 7")
	wantFindError(t, h, plan.Request{Time: h.logPoint(4).Time}, earlierPhrase, "later restore point is transaction 7")
	wantFindError(t, h, plan.Request{Time: h.now.Add(time.Hour)}, "the backups end before", "earlier restore point is transaction 7")
	wantFindError(t, h, plan.Request{Time: h.now, Tx: 3}, "only one of them")
	if gaps := plan.Points(&h.Catalog).Gaps; len(gaps) != 1 || gaps[0].Open || gaps[0].From.Time != h.logPoint(3).Time || gaps[0].To.Time != h.logPoint(7).Time {
		t.Errorf("Gaps = %+v, want one closed gap from the time of transaction 3 to that of transaction 7", gaps)
	}
}

func TestFind_NeverSilentlySkipsADamagedBackup(t *testing.T) {
	for _, kind := range []archive.Kind{archive.Snapshot, archive.Logical} {
		for _, full := range []bool{true, false} {
			h := newHistory(1)
			first := h.addBackup(kind, true, 0)
			second := h.addBackup(kind, full, 1)
			h.deleteFiles(second.Objects()[0].Name)
			wantFindError(t, h, plan.Request{}, second.Objects()[0].Name, "earlier restore point")
			h.corruptManifest(second)
			wantFindError(t, h, plan.Request{}, second.Name(), "earlier restore point")
			wantFindError(t, h, plan.Request{LastFileName: second.FileName()}, second.Name())
			if p, err := plan.Find(&h.Catalog, plan.Request{LastFileName: `C:\backups\` + first.FileName()}); err != nil || !strings.Contains(p.Notes[0], second.Name()) {
				t.Errorf("Find(first backup) = notes %q, %v; want a note about the damaged manifest", p.Notes, err)
			}
		}
	}
}

func TestFind_OmitsADamagedIndexButRefusesDamagedClusterData(t *testing.T) {
	h := newHistory(1)
	b := h.addBackup(archive.Snapshot, true, 0)
	b.Indexes = []archive.Environment{{Name: "a", Parts: []archive.Part{{Object: h.newObject(b.Folder, b.ID)}}}, {Name: "b"}}
	h.deleteFiles(b.Indexes[0].Parts[0].Name)
	h.shipClusterData(false)
	h.shipClusterData(true)
	if p, err := plan.Find(&h.Catalog, plan.Request{}); err != nil || len(p.Indexes) != 1 || len(p.Notes) != 1 || len(p.Cluster) != 2 {
		t.Errorf("Find() = %+v, %v; want 1 index, 1 note and 2 files of cluster data", p, err)
	}
	h.deleteFiles(h.Logs[0].Cluster[0].Name)
	wantFindError(t, h, plan.Request{}, "cluster data", "is missing", b.FileName())
}

func TestFind_RequiresOneDatabase(t *testing.T) {
	h := newHistory(1)
	wantFindError(t, h, plan.Request{}, "has no backups")
	first := h.addBackup(archive.Logical, true, 0)
	h.owner.DatabaseID = "other-id"
	second := h.addBackup(archive.Logical, true, 0)
	wantFindError(t, h, plan.Request{Database: "shop"}, "several databases", "shop-id", "other-id")
	wantFindError(t, h, plan.Request{Database: "shoq"}, `no backup with database "shoq"`)
	for _, request := range []plan.Request{{Database: "shop-id"}, {Chain: first.Folder}, {LastFileName: first.FileName()}} {
		if p, err := plan.Find(&h.Catalog, request); err != nil || p.Last().ID != first.ID {
			t.Errorf("Find(%+v) = %+v, %v, want a plan that ends with backup %v", request, p, err, first.ID)
		}
	}
	h.corruptManifest(second)
	wantFindError(t, h, plan.Request{}, "several databases", second.Name())
}

// backUpContinuously adds a snapshot and a log file, and returns the last shipped commit.
func (h *history) backUpContinuously() storage.LogPoint {
	h.addBackup(archive.Snapshot, true, 0)
	h.commit(2)
	h.ship(0)
	return h.logPoint(h.lastTx())
}

// startRestored continues the history, an hour later, with a database that was restored from
// parentID.
func (h *history) startRestored(id, parentID string) {
	h.advanceClock(time.Hour)
	h.owner.DatabaseID = id
	h.startTimeline()
	h.timeline.Parent = &archive.Branch{DatabaseID: parentID}
}

func TestFind_ChoosesWithinALineageByTime(t *testing.T) {
	h := newHistory(1)
	first := h.backUpContinuously()
	h.startRestored("second-id", "shop-id")
	second := h.backUpContinuously()
	h.startRestored("third-id", "shop-id") // the second restore also used the original's backups
	third := h.backUpContinuously()
	f := func(request plan.Request, wantID string) {
		t.Helper()
		p, err := plan.Find(&h.Catalog, request)
		if err != nil || p.Last().DatabaseID != wantID {
			t.Fatalf("Find(%+v) = %+v, %v, want a backup of %s", request, p, err, wantID)
		}
		if request.Database != wantID && !strings.Contains(strings.Join(p.Notes, " "), wantID) {
			t.Errorf("Find(%+v) has the notes %q, want one that names %s", request, p.Notes, wantID)
		}
	}
	f(plan.Request{}, "third-id")
	f(plan.Request{Database: "shop"}, "third-id")
	f(plan.Request{Database: "shop-id"}, "shop-id")
	f(plan.Request{Time: first.Time}, "shop-id")
	f(plan.Request{Time: second.Time}, "second-id")
	f(plan.Request{Time: third.Time}, "third-id")
	between := second.Time.Add(time.Minute)
	f(plan.Request{Time: between, OrEarlier: true}, "second-id")
	wantFindError(t, h, plan.Request{Time: between}, "nearest earlier restore point")
	wantFindError(t, h, plan.Request{Time: startTime}, "nearest later restore point")

	// Damage to the newest database never selects an older one.
	newest := h.Backups[2]
	h.deleteFiles(newest.Objects()[0].Name)
	wantFindError(t, h, plan.Request{}, newest.Objects()[0].Name)
	h.corruptManifest(newest)
	wantFindError(t, h, plan.Request{}, "several databases", newest.Name())
}

func TestFind_RefusesDatabasesThatAreNotALineage(t *testing.T) {
	for name, change := range map[string]func(h *history){
		"other parent": func(h *history) { h.currentLog().Timeline.Parent.DatabaseID = "other-id" },
		"no parent":    func(h *history) { h.currentLog().Timeline.Parent = nil },
		"other name":   func(h *history) { h.Backups[1].Database = "Shop-copy" },
		"original continues": func(h *history) {
			h.owner = shopOwner
			h.startTimeline()
			h.backUpContinuously()
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHistory(1)
			h.backUpContinuously()
			h.startRestored("second-id", "shop-id")
			h.backUpContinuously()
			change(h)
			wantFindError(t, h, plan.Request{}, "several databases", "(ID shop-id, from 2026-12-01T00:00:02Z to ",
				"(ID second-id, from 2026-12-01T01:00:08Z to 2026-12-01T01:00:12Z)")
		})
	}
}

// After 30 days, the 7 backups of the first chain remain because it is locked, and the 9 backups of
// the last two chains because of MinAge. The recovery window keeps the log files of the last 3
// days, and their files of cluster data plus the one before them.
func TestRetain_RemovesFilesOutsideTheRule(t *testing.T) {
	h := newHistory(1)
	for i := range 30 { // a full backup each week, an incremental one each day
		h.addBackup(archive.Snapshot, i%7 == 0, 0)
		h.shipClusterData(false)
		h.commit(1)
		h.ship(0)
		h.advanceClock(day)
	}
	locked := h.Backups[0]
	locked.KeepUntil = h.now.Add(time.Hour)
	rule := plan.Rule{MinAge: 10 * day, PointInTimeFor: 3*day + time.Hour}
	h.deleteFiles(plan.Retain(&h.Catalog, rule, plan.TaskInfo{Owner: shopOwner, Timeline: h.timeline.Name()}, h.now).Files()...)
	if len(h.Backups) != 7+9 || h.Backups[0].ID != locked.ID || len(h.Logs[0].Files) != 3 || len(h.Logs[0].Cluster) != 4 ||
		len(plan.Points(&h.Catalog).Gaps) > 0 {
		t.Errorf("%d backups, %d log files and %d files of cluster data remain; want 16, 3 and 4, the locked backup, and no gaps", len(h.Backups), len(h.Logs[0].Files), len(h.Logs[0].Cluster))
	}
	h.startTimeline()
	last := h.addBackup(archive.Snapshot, true, 0)
	h.advanceClock(99 * day)
	h.deleteFiles(plan.Retain(&h.Catalog, rule, plan.TaskInfo{Owner: shopOwner, Timeline: h.timeline.Name()}, h.now).Files()...)
	if names := fileNames(&h.Catalog); slices.ContainsFunc(names, func(name string) bool { return !strings.HasPrefix(name, last.Folder) }) {
		t.Errorf("remaining files = %q, want only the last chain", names)
	}
}

// BenchmarkPlan plans over a week of log files, one for every 5 seconds. There is a snapshot every
// hour (720 files), and a full one every day.
func BenchmarkPlan(b *testing.B) {
	h := newHistory(1)
	for i := range 7 * day / (5 * time.Second) {
		if i%720 == 0 {
			h.addBackup(archive.Snapshot, i%(24*720) == 0, 0)
		}
		h.commit(5)
		h.currentLog().Files = append(h.currentLog().Files, h.newLogFile(h.newObject("log", ""), h.lastTx()-4, h.lastTx()))
	}
	for b.Loop() {
		if _, err := plan.Find(&h.Catalog, plan.Request{Time: startTime.Add(3 * day)}); err != nil {
			b.Fatal(err)
		}
		plan.Points(&h.Catalog)
		plan.Retain(&h.Catalog, plan.Rule{MinAge: 2 * day, PointInTimeFor: day}, plan.TaskInfo{Owner: shopOwner}, h.now)
	}
}
