package plan_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

const day = 24 * time.Hour

var (
	startTime = time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	shopOwner = archive.Owner{DatabaseID: "shop-id", Task: 1}
)

// history simulates a database with a backup task. It records the true commit times, and maintains
// the catalog that a listing would return.
type history struct {
	archive.Catalog
	rng      *rand.Rand
	idRandom *rand.ChaCha8
	now      time.Time
	owner    archive.Owner
	// commit times by timeline and transaction; transaction 0 is the start of the timeline
	commits       map[string][]time.Time
	timeline      archive.Timeline
	lastShippedTx storage.TxID
	lastBackups   map[archive.Kind]*archive.Backup
	// archive.ClusterFile.Index of the timeline's last cluster data file; 0 if there is none
	clusterIndex uint64
	// fileCount counts the files created so far. It makes their names unique, and also serves as
	// the ever-growing Index of the cluster data files.
	fileCount int
}

func newHistory(seed uint64) *history {
	h := &history{
		rng: rand.New(rand.NewPCG(seed, 0)), idRandom: rand.NewChaCha8([32]byte{byte(seed), byte(seed >> 8), byte(seed >> 16)}), now: startTime, owner: shopOwner,
	}
	h.commits, h.lastBackups = map[string][]time.Time{}, map[archive.Kind]*archive.Backup{}
	h.startTimeline()
	return h
}

// forEachSeed calls run for a number of seeds: shortCount under -short, 15 times as many otherwise,
// and ROOKERY_PLAN_HISTORIES if that is set.
func forEachSeed(t *testing.T, shortCount int, run func(t *testing.T, seed uint64)) {
	t.Helper()
	n := 15 * shortCount
	if testing.Short() {
		n = shortCount
	}
	if set, err := strconv.Atoi(os.Getenv("ROOKERY_PLAN_HISTORIES")); err == nil {
		n = set
	}
	var seed uint64
	defer func() {
		if t.Failed() {
			t.Logf("seed %d", seed)
		}
	}()
	for seed = range uint64(n) {
		run(t, seed)
	}
}

func (h *history) lastTx() storage.TxID { return storage.TxID(len(h.commits[h.timeline.Name()]) - 1) }

func (h *history) logPoint(tx storage.TxID) storage.LogPoint {
	return storage.LogPoint{Tx: tx, Time: h.commits[h.timeline.Name()][tx]}
}

func (h *history) advanceClock(d time.Duration) { h.now = h.now.Add(d) }

// commit commits n transactions, one second apart.
func (h *history) commit(n int) {
	for range n {
		h.advanceClock(time.Second)
		h.commits[h.timeline.Name()] = append(h.commits[h.timeline.Name()], h.now)
	}
}

// startTimeline starts a timeline and commits its transaction 1, which is never shipped.
func (h *history) startTimeline() {
	h.advanceClock(time.Second)
	h.timeline = archive.Timeline{Owner: h.owner, Database: "Shop", Node: "A"}
	h.timeline.Start(h.now, h.idRandom)
	h.commits[h.timeline.Name()] = []time.Time{h.now}
	h.commit(1)
	h.lastShippedTx, h.lastBackups[archive.Snapshot], h.clusterIndex = h.lastTx(), nil, 0
}

func (h *history) newObject(folder string, id archive.ID) archive.Object {
	h.fileCount++
	return archive.Object{Name: fmt.Sprintf("%s/%s.%d", folder, id, h.fileCount), Size: 1}
}

func (h *history) currentLog() *archive.LogFolder {
	if h.Log(h.timeline.Name()) == nil {
		timeline := h.timeline
		h.Logs = append(h.Logs, &archive.LogFolder{ID: timeline.ID, Folder: timeline.Folder, Timeline: &timeline, File: archive.Object{Name: timeline.FileName()}})
	}
	return h.Log(h.timeline.Name())
}

func (h *history) newLogFile(o archive.Object, first, last storage.TxID) archive.LogFile {
	times := h.commits[h.timeline.Name()][first : last+1]
	return archive.LogFile{Object: o, First: first, Last: last, Earliest: slices.MinFunc(times, time.Time.Compare), Time: times[len(times)-1]}
}

// ship adds a log file with the new transactions, and up to overlap transactions that were already
// shipped.
func (h *history) ship(overlap storage.TxID) {
	if first := h.lastShippedTx + 1 - min(overlap, h.lastShippedTx); h.lastShippedTx < h.lastTx() {
		log := h.currentLog()
		log.Files = append(log.Files, h.newLogFile(h.newObject(log.Folder, ""), first, h.lastTx()))
		slices.SortFunc(log.Files, func(a, b archive.LogFile) int {
			return cmp.Or(cmp.Compare(a.First, b.First), cmp.Compare(a.Last, b.Last))
		})
		h.lastShippedTx = h.lastTx()
	}
}

// shipClusterData adds a file of cluster data to the log. The file is a delta if delta is set and
// the timeline already has such a file.
func (h *history) shipClusterData(delta bool) {
	log := h.currentLog()
	h.advanceClock(time.Second)
	f := archive.ClusterFile{Object: h.newObject(log.Folder, ""), Index: uint64(h.fileCount), Previous: h.clusterIndex, Delta: delta && h.clusterIndex > 0, Time: h.now, Tx: h.lastTx()}
	log.Cluster, h.clusterIndex = append(log.Cluster, f), f.Index
}

// addBackup adds a backup, and commits concurrentCommits transactions while it runs.
func (h *history) addBackup(kind archive.Kind, full bool, concurrentCommits int) *archive.Backup {
	h.advanceClock(time.Second)
	b := &archive.Backup{Kind: kind, Owner: h.owner, Database: "Shop", Node: "A"}
	parent := h.lastBackups[kind]
	if full = full || parent == nil || !slices.ContainsFunc(h.Backups, func(b *archive.Backup) bool { return b.ID == parent.ID }); full {
		b.StartChain(h.now, h.idRandom)
		h.Other = append(h.Other, objstore.Object{Name: archive.ReadmeName(b.Folder)})
	} else {
		b.ExtendChain(&parent.Manifest, h.now, h.idRandom)
	}
	first := h.lastTx()
	h.commit(concurrentCommits)
	h.advanceClock(time.Second)
	b.Time, b.Cluster, b.ClusterIndex = h.now, &archive.Stream{Object: h.newObject(b.Folder, b.ID)}, uint64(h.fileCount)
	if kind == archive.Logical {
		b.Export = &archive.Stream{Object: h.newObject(b.Folder, b.ID)}
	} else {
		b.Timeline = h.timeline.Name()
		b.Documents = &archive.Environment{Start: h.logPoint(first), End: h.logPoint(h.lastTx()), Parts: []archive.Part{{Object: h.newObject(b.Folder, b.ID)}}}
		if concurrentCommits > 0 {
			b.Documents.Tail = []archive.LogFile{h.newLogFile(h.newObject(b.Folder, b.ID), first+1, h.lastTx())}
		}
		if !full {
			b.Documents.Since = parent.Documents.Start.Tx
		}
	}
	h.Backups, h.lastBackups[kind] = append(h.Backups, b), b
	slices.SortFunc(h.Backups, func(a, b *archive.Backup) int { return cmp.Compare(a.ID, b.ID) })
	return b
}

func (h *history) deleteFiles(names ...string) { h.Catalog = *catalogWithout(&h.Catalog, names) }

func (h *history) corruptManifest(b *archive.Backup) {
	h.deleteFiles(b.Name())
	h.Unreadable = append(h.Unreadable, archive.Unreadable{ID: b.ID, Name: b.Name(), Err: &archive.DamagedError{Name: b.Name(), Damage: archive.Changed}})
}

// randomStep performs a random action. Damage and clocks that go back occur only if faulty is set.
func (h *history) randomStep(faulty bool) {
	switch n := h.rng.IntN(40); {
	case n < 14:
		h.commit(1 + h.rng.IntN(3))
		h.ship(storage.TxID(max(0, h.rng.IntN(8)-5)))
	case n < 16:
		h.commit(1)
	case n < 22:
		h.advanceClock(time.Duration(h.rng.Int64N(int64(3 * day))))
	case n < 28:
		h.addBackup(archive.Snapshot, n < 25, h.rng.IntN(3))
	case n < 30:
		h.addBackup(archive.Logical, n < 29, 0)
	case n < 33:
		h.shipClusterData(n > 30)
	case n == 33:
		h.startTimeline()
	case n == 34: // the target was unreachable for too long, so these commits are never shipped
		h.commit(2)
		h.lastShippedTx = h.lastTx()
	case n == 35: // an interrupted backup
		before := h.lastBackups[archive.Snapshot]
		h.deleteFiles(h.addBackup(archive.Snapshot, h.rng.IntN(2) == 0, 1).Name())
		h.lastBackups[archive.Snapshot] = before
	case !faulty:
	case n == 36:
		h.advanceClock(-time.Duration(h.rng.Int64N(int64(2 * day))))
	case n == 37 && len(h.Backups) > 0:
		h.corruptManifest(h.Backups[h.rng.IntN(len(h.Backups))])
	default:
		all := slices.DeleteFunc(fileNames(&h.Catalog), h.isClusterFile)
		if len(all) > 0 {
			h.deleteFiles(all[h.rng.IntN(len(all))])
		}
	}
}

func (h *history) isClusterFile(name string) bool {
	return slices.ContainsFunc(h.Logs, func(log *archive.LogFolder) bool {
		return slices.ContainsFunc(log.Cluster, func(f archive.ClusterFile) bool { return f.Name == name })
	})
}

// fileNames returns the names of the files that exist.
func fileNames(c *archive.Catalog) []string {
	var all []string
	for _, b := range c.Backups {
		all = append(all, b.Name())
		for _, o := range existingFiles(b) {
			all = append(all, o.Name)
		}
	}
	for _, log := range c.Logs {
		if log.File.Name != "" {
			all = append(all, log.File.Name)
		}
		for _, f := range log.Files {
			all = append(all, f.Name)
		}
		for _, f := range log.Cluster {
			all = append(all, f.Name)
		}
	}
	for _, unfinished := range c.Unclaimed {
		for _, o := range unfinished.Files {
			all = append(all, o.Name)
		}
	}
	for _, o := range c.Other {
		all = append(all, o.Name)
	}
	return all
}

func existingFiles(b *archive.Backup) (files []objstore.Object) {
	for _, o := range b.Objects() {
		if !slices.ContainsFunc(b.Faults, func(f *archive.DamagedError) bool { return f.Name == o.Name }) {
			files = append(files, objstore.Object{Name: o.Name})
		}
	}
	return files
}

// catalogWithout returns the catalog that a listing would return after the named files are deleted.
func catalogWithout(c *archive.Catalog, names []string) *archive.Catalog {
	isDeleted := func(o objstore.Object) bool { return slices.Contains(names, o.Name) }
	remaining := &archive.Catalog{Unreadable: slices.Clone(c.Unreadable), Other: slices.DeleteFunc(slices.Clone(c.Other), isDeleted)}
	all := slices.Clone(c.Unclaimed)
	for _, b := range c.Backups {
		if slices.Contains(names, b.Name()) {
			all = append(all, archive.UnclaimedFiles{ID: b.ID, Folder: b.Folder, Files: existingFiles(b)})
			continue
		}
		after := *b
		for _, o := range existingFiles(b) {
			if isDeleted(o) {
				after.Faults = append(slices.Clone(after.Faults), &archive.DamagedError{Name: o.Name, Damage: archive.Missing})
			}
		}
		remaining.Backups = append(remaining.Backups, &after)
	}
	for _, unfinished := range all {
		if unfinished.Files = slices.DeleteFunc(slices.Clone(unfinished.Files), isDeleted); len(unfinished.Files) > 0 {
			remaining.Unclaimed = append(remaining.Unclaimed, unfinished)
		}
	}
	for _, log := range c.Logs {
		after := *log
		after.Files = slices.DeleteFunc(slices.Clone(log.Files), func(f archive.LogFile) bool { return slices.Contains(names, f.Name) })
		after.Cluster = slices.DeleteFunc(slices.Clone(log.Cluster), func(f archive.ClusterFile) bool { return slices.Contains(names, f.Name) })
		if slices.Contains(names, log.File.Name) {
			after.Timeline, after.File = nil, archive.Object{}
		}
		if len(after.Files)+len(after.Cluster) > 0 || after.Timeline != nil {
			remaining.Logs = append(remaining.Logs, &after)
		}
	}
	return remaining
}

// bruteForceRestorable is the reference planner: it combines every snapshot with every log file
// until it finds no more restorable transactions.
func bruteForceRestorable(c *archive.Catalog, timeline string) map[storage.TxID]bool {
	restorable := map[storage.TxID]bool{}
	for _, b := range c.Backups {
		if b.Timeline == timeline && len(b.Faults) == 0 && hasAllPages(c, b) {
			restorable[b.Documents.End.Tx] = true
		}
	}
	for more := c.Log(timeline) != nil; more; {
		more = false
		for _, f := range c.Log(timeline).Files {
			for tx := f.First; tx <= f.Last; tx++ {
				if restorable[tx-1] && !restorable[tx] {
					restorable[tx], more = true, true
				}
			}
		}
	}
	return restorable
}

// hasAllPages reports whether the parts of snapshot b and of all its ancestors exist. In a history,
// each snapshot has exactly one part.
func hasAllPages(c *archive.Catalog, b *archive.Backup) bool {
	return slices.Contains(existingFiles(b), objstore.Object{Name: b.Documents.Parts[0].Name}) &&
		(b.Full() || slices.ContainsFunc(c.Backups, func(p *archive.Backup) bool { return p.ID == b.Parent && hasAllPages(c, p) }))
}
