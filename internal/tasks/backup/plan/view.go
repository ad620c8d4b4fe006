package plan

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// view is a catalog, indexed for planning.
type view struct {
	links        []*chainLink // oldest first
	timelines    []*timeline  // the timelines that have a snapshot, oldest first
	damageByFile map[string]*archive.DamagedError
}

// chainLink is a backup within its chain.
type chainLink struct {
	*archive.Backup
	parent     *chainLink
	restoreErr error // why the backup cannot be restored; nil if it can
	chainErr   error // why no incremental backup that builds on this one can be restored
}

// timeline holds the snapshots and the log of one timeline.
type timeline struct {
	name            string
	links           []*chainLink // sorted by their last transaction
	restorableLinks []*chainLink // the links that can be restored
	// log is the timeline's shipped log. It is empty, but not nil, if there is none.
	log            *archive.LogFolder
	intactLogFiles []archive.LogFile // the log files that have the right size
	// runs groups the intact log files into sequences without holes, in transaction order.
	runs []logRun
	// idleUntil maps a transaction to the time until which it is known to have been the latest
	// commit. Backups and cluster data files provide this, because each records the last commit at
	// its time.
	idleUntil map[storage.TxID]time.Time
}

// logRun is a maximal sequence of intact log files without a hole: its first transaction, and the
// file that extends furthest.
type logRun struct {
	first storage.TxID
	last  archive.LogFile
}

func newView(c *archive.Catalog) *view {
	v := &view{damageByFile: map[string]*archive.DamagedError{}}
	for _, log := range c.Logs {
		v.addDamage(log.Faults)
	}
	type key struct {
		folder string
		id     archive.ID
	}
	links, unreadable := map[key]*chainLink{}, map[archive.ID]error{}
	for _, u := range c.Unreadable {
		unreadable[u.ID] = u.Err
	}
	timelines := map[string]*timeline{}
	for _, b := range c.Backups { // a parent's ID sorts before its child's
		v.addDamage(b.Faults)
		l := &chainLink{Backup: b, parent: links[key{b.Folder, b.Parent}]}
		v.checkLink(l, unreadable[b.Parent])
		links[key{b.Folder, b.ID}], v.links = l, append(v.links, l)
		if b.Kind != archive.Snapshot {
			continue
		}
		if timelines[b.Timeline] == nil {
			timelines[b.Timeline] = &timeline{name: b.Timeline, log: cmp.Or(c.Log(b.Timeline), &archive.LogFolder{})}
			v.timelines = append(v.timelines, timelines[b.Timeline])
		}
		timelines[b.Timeline].links = append(timelines[b.Timeline].links, l)
	}
	for _, t := range v.timelines {
		t.analyze(v.damageByFile)
	}
	return v
}

func (v *view) addDamage(faults []*archive.DamagedError) {
	for _, f := range faults {
		v.damageByFile[f.Name] = f
	}
}

// checkLink sets chainErr and restoreErr. An incremental backup needs only the pages or the export
// of its parent, so damage to those sets both errors. Damage to a snapshot's own log files
// (archive.Environment.Tail) or to its cluster data affects only the backup itself, and sets only
// restoreErr. The copies of indexes are ignored, because indexes can be rebuilt.
//
// parentUnreadable is the error of the parent's manifest, if that manifest exists but cannot be
// read.
func (v *view) checkLink(l *chainLink, parentUnreadable error) {
	switch {
	case l.Full():
	case l.parent == nil || l.parent.Kind != l.Kind:
		l.chainErr = cmp.Or(parentUnreadable, error(archive.MissingManifestError(l.Folder, l.Parent)))
	default:
		l.chainErr = l.parent.chainErr
	}
	if l.Export != nil {
		l.chainErr = cmp.Or(l.chainErr, v.fileDamage(l.Export.Name))
	}
	if l.Documents != nil && len(l.Faults) > 0 {
		l.chainErr = cmp.Or(l.chainErr, v.partsDamage(l.Documents))
		l.restoreErr = v.tailDamage(l.Documents)
	}
	if l.Cluster != nil {
		l.restoreErr = cmp.Or(l.restoreErr, v.fileDamage(l.Cluster.Name))
	}
	l.restoreErr = cmp.Or(l.chainErr, l.restoreErr)
}

func (v *view) fileDamage(name string) error {
	if f := v.damageByFile[name]; f != nil {
		return f
	}
	return nil
}

func (v *view) partsDamage(e *archive.Environment) error {
	for _, p := range e.Parts {
		if err := v.fileDamage(p.Name); err != nil {
			return err
		}
	}
	return nil
}

func (v *view) tailDamage(e *archive.Environment) error {
	for _, f := range e.Tail {
		if err := v.fileDamage(f.Name); err != nil {
			return err
		}
	}
	return nil
}

// analyze sorts t.links, and derives the fields restorableLinks, intactLogFiles, runs and idleUntil
// from the links and the log. faults holds the damaged files by name.
func (t *timeline) analyze(faults map[string]*archive.DamagedError) {
	slices.SortStableFunc(t.links, func(a, b *chainLink) int { return cmp.Compare(a.lastTx(), b.lastTx()) })
	t.idleUntil = map[storage.TxID]time.Time{}
	for _, l := range t.links {
		t.idleUntil[l.lastTx()] = maxTime(t.idleUntil[l.lastTx()], l.Time)
		if l.restoreErr == nil {
			t.restorableLinks = append(t.restorableLinks, l)
		}
	}
	for _, f := range t.log.Cluster {
		t.idleUntil[f.Tx] = maxTime(t.idleUntil[f.Tx], f.Time)
	}
	t.intactLogFiles = t.log.Files
	if len(t.log.Faults) > 0 {
		t.intactLogFiles = slices.DeleteFunc(slices.Clone(t.intactLogFiles), func(f archive.LogFile) bool { return faults[f.Name] != nil })
	}
	for _, f := range t.intactLogFiles {
		if n := len(t.runs); n == 0 || f.First > t.runs[n-1].last.Last+1 {
			t.runs = append(t.runs, logRun{f.First, f})
		} else if f.Last > t.runs[n-1].last.Last {
			t.runs[n-1].last = f
		}
	}
}

func maxTime(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// lastTx returns the last transaction of a snapshot.
func (l *chainLink) lastTx() storage.TxID { return l.Documents.End.Tx }

// stateTime returns when the database reached the state of the backup, as far as that is known.
func (l *chainLink) stateTime() time.Time {
	if l.Documents == nil || l.Documents.End.Time.IsZero() {
		return l.Time
	}
	return l.Documents.End.Time
}

// point returns the restore point at the end of the backup. Its time is when the backup was taken,
// or the time of its last commit if the clock has gone back since that commit.
func (l *chainLink) point() Point {
	p := Point{Time: l.Time, FileName: l.FileName()}
	if l.Documents != nil {
		p.Timeline, p.Tx, p.Time = l.Timeline, l.lastTx(), maxTime(l.Time, l.stateTime())
	}
	return p
}

// chain returns the backups that a restore to l reads, starting with the full backup.
func (l *chainLink) chain() []*archive.Backup {
	var chain []*archive.Backup
	for ; l != nil; l = l.parent {
		chain = append(chain, l.Backup)
	}
	slices.Reverse(chain)
	return chain
}

// baseIndex returns the index in restorableLinks of the last snapshot that ends at or before tx, or
// -1 if all snapshots are later. That is the best snapshot from which to restore tx: if the log
// leads to tx from any snapshot, it also leads there from this one.
func (t *timeline) baseIndex(tx storage.TxID) int {
	return sort.Search(len(t.restorableLinks), func(i int) bool { return t.restorableLinks[i].lastTx() > tx }) - 1
}

// furthestPoint returns the last point to which the log leads from a snapshot.
func (t *timeline) furthestPoint(l *chainLink) Point {
	p := l.point()
	i := sort.Search(len(t.runs), func(i int) bool { return t.runs[i].last.Last > p.Tx })
	if i < len(t.runs) && t.runs[i].first <= p.Tx+1 {
		p = Point{Timeline: t.name, Tx: t.runs[i].last.Last, Time: t.runs[i].last.Time}
	}
	p.Time = maxTime(p.Time, t.idleUntil[p.Tx])
	return p
}

// coveringLogFiles returns the fewest intact log files that cover the transactions in (after,
// upTo]. ok is false if there is a hole.
func (t *timeline) coveringLogFiles(after, upTo storage.TxID) (files []archive.LogFile, ok bool) {
	for i := 0; after < upTo; {
		best := archive.LogFile{Last: after}
		for ; i < len(t.intactLogFiles) && t.intactLogFiles[i].First <= after+1; i++ {
			if t.intactLogFiles[i].Last > best.Last {
				best = t.intactLogFiles[i]
			}
		}
		if best.Last == after {
			return nil, false
		}
		files, after = append(files, best), best.Last
	}
	return files, true
}

// lastKnownTx returns the last transaction that any file of the timeline mentions, intact or not.
func (t *timeline) lastKnownTx() storage.TxID {
	tx := t.links[len(t.links)-1].lastTx()
	for _, f := range t.log.Files {
		tx = max(tx, f.Last)
	}
	return tx
}
