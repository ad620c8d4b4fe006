package plan

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// UnfinishedAgeMax is how long retention keeps files without a manifest, and a log without a
// snapshot.
const UnfinishedAgeMax = 7 * 24 * time.Hour

// Rule is a retention policy. If neither MinAge nor MinimumChains is set, every chain is kept.
type Rule struct {
	MinAge time.Duration // a chain is kept until its last backup is this old
	// MinimumChains is the number of newest undamaged chains that are kept regardless of age. At
	// least one chain is always kept.
	MinimumChains int
	// PointInTimeFor is the recovery window: each transaction stays restorable for this long, with
	// the chains that it needs. If it is 0, a transaction stays restorable as long as its chain is
	// kept.
	PointInTimeFor time.Duration
}

// TaskInfo identifies the task that applies retention, and supplies facts missing from the catalog.
type TaskInfo struct {
	archive.Owner
	// Timeline is the current timeline. Its newest point is kept, and so is its log, even without a
	// snapshot.
	Timeline string
	// Keep lists backups to keep with their chains: the newest backup that passed a drill (a test
	// restore), and running or resumable backups.
	Keep []archive.ID
	// Pinned lists the backups that restores are reading. They are kept with their chains and the
	// log that follows them.
	Pinned []archive.ID
}

// Removal is a group of files that are deleted together: a chain, an unfinished backup, or the
// start of a log.
type Removal struct {
	What  string   // human-readable description
	Files []string // in the order of deletion
}

// Retention is the result of applying a Rule: the files that may be deleted.
type Retention struct {
	// Remove lists the removals in order. The caller must stop a removal at the first file that
	// cannot be deleted; the other removals do not depend on it. Wherever deletion stops, no
	// manifest is left without its files.
	Remove   []Removal
	Warnings []string // Warnings explain why files are kept that the rule might have deleted.
}

// chain is the backups in one folder.
type chain struct {
	folder     string
	links      []*chainLink
	unreadable bool // the folder has an unreadable manifest
	kept       bool
}

// retainer holds the state of one call to Retain.
type retainer struct {
	*view
	Retention
	catalog *archive.Catalog
	rule    Rule
	task    TaskInfo
	now     time.Time
	chains  map[string]*chain
}

// Retain returns the files of one task that the rule allows to be deleted. A chain is deleted as a
// whole. A chain with an unreadable manifest is never touched, and a damaged chain does not count
// toward MinimumChains.
func Retain(c *archive.Catalog, rule Rule, task TaskInfo, now time.Time) Retention {
	c = filterByOwner(c, task.Owner)
	r := retainer{view: newView(c), catalog: c, rule: rule, task: task, now: now, chains: map[string]*chain{}}
	chains := r.collectChains()
	r.keepByRule(chains)
	newest := r.newestPoint()
	logBases := map[string]*chainLink{}
	for _, t := range r.timelines {
		logBases[t.name] = r.keepChainsForLog(t, t.name == task.Timeline || newest != nil && newest.Timeline == t.name)
	}
	for _, l := range r.links {
		if newest != nil && l.FileName() == newest.FileName {
			r.chains[l.Folder].kept = true
		}
	}
	for _, ch := range chains {
		if !ch.kept {
			r.removeChain(ch)
		}
	}
	r.removeUnfinished()
	for _, log := range c.Logs {
		r.trimLog(log, logBases[log.ID.Short()])
	}
	return r.Retention
}

func filterByOwner(c *archive.Catalog, o archive.Owner) *archive.Catalog {
	return &archive.Catalog{
		Backups: slices.DeleteFunc(slices.Clone(c.Backups), func(b *archive.Backup) bool { return b.Owner != o }),
		Logs: slices.DeleteFunc(slices.Clone(c.Logs), func(l *archive.LogFolder) bool {
			return !l.ID.BelongsTo(o) || l.Timeline != nil && l.Timeline.Owner != o
		}),
		Unreadable: slices.DeleteFunc(slices.Clone(c.Unreadable), func(u archive.Unreadable) bool { return !u.ID.BelongsTo(o) }),
		Unclaimed:  slices.DeleteFunc(slices.Clone(c.Unclaimed), func(l archive.UnclaimedFiles) bool { return !l.ID.BelongsTo(o) }),
		Other:      c.Other,
	}
}

// collectChains fills r.chains, and returns the chains that have a readable manifest, oldest first.
// It marks each chain with an unreadable manifest as kept, and adds a warning for each unreadable
// file.
func (r *retainer) collectChains() []*chain {
	var chains []*chain
	for _, l := range r.links {
		if r.chains[l.Folder] == nil {
			r.chains[l.Folder] = &chain{folder: l.Folder}
			chains = append(chains, r.chains[l.Folder])
		}
		r.chains[l.Folder].links = append(r.chains[l.Folder].links, l)
	}
	for _, u := range r.catalog.Unreadable {
		r.Warnings = append(r.Warnings, fmt.Sprintf("Retention does not touch the folder of a file that it cannot read: %v.", u.Err))
		if folder, _ := path.Split(u.Name); !u.Timeline {
			folder = folder[:max(len(folder)-1, 0)]
			r.chains[folder] = cmp.Or(r.chains[folder], &chain{folder: folder})
			r.chains[folder].unreadable, r.chains[folder].kept = true, true
		}
	}
	return chains
}

// keepByRule marks the chains that are kept because of MinimumChains, MinAge, an object lock that
// has not ended (Manifest.KeepUntil), TaskInfo.Keep or TaskInfo.Pinned.
func (r *retainer) keepByRule(chains []*chain) {
	keepAll := r.rule.MinAge <= 0 && r.rule.MinimumChains <= 0
	stillNeeded := max(r.rule.MinimumChains, 1)
	for _, ch := range slices.Backward(chains) {
		// Until enough undamaged chains are found, keep damaged chains too: they may be the only
		// backups left.
		ch.kept = ch.kept || keepAll || stillNeeded > 0 || slices.ContainsFunc(ch.links, func(l *chainLink) bool {
			return r.rule.MinAge > 0 && r.now.Sub(l.Time) < r.rule.MinAge || l.KeepUntil.After(r.now) ||
				slices.Contains(r.task.Keep, l.ID) || r.isPinned(l)
		})
		if !ch.unreadable && !slices.ContainsFunc(ch.links, func(l *chainLink) bool { return l.restoreErr != nil }) {
			stillNeeded--
		}
	}
	for _, unfinished := range r.catalog.Unclaimed {
		if ch := r.chains[unfinished.Folder]; ch != nil && slices.Contains(r.task.Keep, unfinished.ID) {
			ch.kept = true
		}
	}
}

// keepChainsForLog keeps the chains needed to restore a timeline's transactions in the recovery
// window, the chains from a pinned snapshot on, and the chain of the timeline's newest point if
// withNewest is set. It returns the snapshot after which the log is needed, or nil if none of the
// log is needed. If the rule has no recovery window, that is the oldest restorable snapshot of any
// kept chain.
func (r *retainer) keepChainsForLog(t *timeline, withNewest bool) *chainLink {
	from := len(t.restorableLinks)
	if withNewest {
		from = max(from-1, 0)
	}
	if i := slices.IndexFunc(t.log.Files, r.inRecoveryWindow); i >= 0 {
		from = min(from, max(t.baseIndex(t.log.Files[i].First-1), 0))
	}
	if i := slices.IndexFunc(t.restorableLinks, r.isPinned); i >= 0 {
		from = min(from, i)
	}
	for _, l := range t.restorableLinks[from:] {
		r.chains[l.Folder].kept = true
	}
	if r.rule.PointInTimeFor <= 0 {
		if i := slices.IndexFunc(t.restorableLinks, func(l *chainLink) bool { return r.chains[l.Folder].kept }); i >= 0 {
			from = i
		}
	}
	if from == len(t.restorableLinks) {
		return nil
	}
	return t.restorableLinks[from]
}

func (r *retainer) isPinned(l *chainLink) bool { return slices.Contains(r.task.Pinned, l.ID) }

// inRecoveryWindow reports whether the last commit of f is younger than Rule.PointInTimeFor. It is
// always false if the rule has no recovery window.
func (r *retainer) inRecoveryWindow(f archive.LogFile) bool {
	return r.rule.PointInTimeFor > 0 && r.now.Sub(f.Time) < r.rule.PointInTimeFor
}

// removeChain plans the removal of a chain. The newest manifest goes first, so that an interrupted
// removal always leaves a valid shorter chain.
func (r *retainer) removeChain(ch *chain) {
	var files []string
	for _, l := range slices.Backward(ch.links) {
		files = append(files, l.Name())
	}
	for _, l := range ch.links {
		for _, o := range l.Objects() {
			files = append(files, o.Name)
		}
	}
	r.Remove = append(r.Remove, Removal{What: "the chain " + ch.folder, Files: append(files, archive.ReadmeName(ch.folder))})
}

// removeUnfinished plans the removal of files left by interrupted backups and interrupted
// deletions. Files without a manifest are removed once they reach UnfinishedAgeMax, or at once if
// their chain is being removed. They are never removed if TaskInfo.Keep lists their backup, or if a
// later backup in a kept chain depends on them. The README.txt of a folder in which nothing else
// remains is also removed at UnfinishedAgeMax.
func (r *retainer) removeUnfinished() {
	keptFolders := map[string]bool{}
	for _, unfinished := range r.catalog.Unclaimed {
		ch := r.chains[unfinished.Folder]
		// Keep the files of a backup that has lost its manifest if a later backup builds on it: an
		// operator may put the manifest back.
		hasDependents := ch != nil && ch.kept &&
			(ch.unreadable || slices.ContainsFunc(ch.links, func(l *chainLink) bool { return l.Parent == unfinished.ID && l.parent == nil }))
		if hasDependents || slices.Contains(r.task.Keep, unfinished.ID) || (ch == nil || ch.kept) && r.now.Sub(unfinished.ID.Time()) < UnfinishedAgeMax {
			keptFolders[unfinished.Folder] = true
			continue
		}
		removal := Removal{What: "the unfinished backup " + string(unfinished.ID)}
		for _, o := range unfinished.Files {
			removal.Files = append(removal.Files, o.Name)
		}
		r.Remove = append(r.Remove, removal)
	}
	for _, o := range r.catalog.Other {
		folder := path.Dir(o.Name)
		id := archive.FolderID(folder)
		if o.Name == archive.ReadmeName(folder) && id.BelongsTo(r.task.Owner) && r.chains[folder] == nil &&
			!keptFolders[folder] && r.now.Sub(id.Time()) >= UnfinishedAgeMax {
			r.Remove = append(r.Remove, Removal{What: "the empty chain " + folder, Files: []string{o.Name}})
		}
	}
}

// trimLog plans the removal of the start of a log, up to the last transaction of base. base is the
// snapshot that keepChainsForLog returned; if it is nil, the entire log may be removed.
func (r *retainer) trimLog(log *archive.LogFolder, base *chainLink) {
	if r.mustKeepEntireLog(log, base) {
		return
	}
	upTo := ^storage.TxID(0)
	if base != nil {
		upTo = base.lastTx()
	}
	removal := Removal{What: "the start of the log " + log.Folder}
	for _, f := range log.Files {
		if f.Last > upTo || r.inRecoveryWindow(f) {
			break
		}
		removal.Files = append(removal.Files, f.Name)
	}
	if len(removal.Files) > 0 {
		r.Remove = append(r.Remove, removal)
	}
	r.trimClusterFiles(log, base)
	if base == nil && log.File.Name != "" && !r.hasKeptChain(log.ID.Short()) {
		r.Remove = append(r.Remove, Removal{What: "the timeline " + log.ID.Short(), Files: []string{log.File.Name}})
	}
}

// mustKeepEntireLog reports whether nothing may be deleted from a log. That is the case if an
// unreadable manifest or timeline file makes it impossible to know how much of the log is needed.
// If base is nil, it is also the case for:
//
//   - the log of the task's current timeline;
//   - a log with commits in the recovery window;
//   - the log of a kept but damaged chain, if the rule has no recovery window;
//   - a log without any snapshot until it reaches UnfinishedAgeMax, because its first snapshot may
//     still be running.
func (r *retainer) mustKeepEntireLog(log *archive.LogFolder, base *chainLink) bool {
	for _, u := range r.catalog.Unreadable {
		// An unreadable manifest may be the one that the log builds on. An unreadable timeline file
		// may have a later format.
		if u.Timeline && u.ID == log.ID || !u.Timeline && r.mayNeedUnreadableBackup(log, base, u) {
			return true
		}
	}
	if base != nil {
		return false
	}
	name := log.ID.Short()
	if name == r.task.Timeline || slices.ContainsFunc(log.Files, r.inRecoveryWindow) {
		return true
	}
	if slices.ContainsFunc(r.timelines, func(t *timeline) bool { return t.name == name }) {
		return r.rule.PointInTimeFor <= 0 && r.hasKeptChain(name) // the kept chain is damaged, but may be repaired
	}
	return r.now.Sub(log.ID.Time()) < UnfinishedAgeMax
}

// mayNeedUnreadableBackup reports whether transactions that must stay restorable could need the
// backup with the unreadable manifest u. If so, they would also need the log after that backup, and
// where that log starts is unknown.
//
// A backup that is newer than base needs no log beyond what is kept anyway. An older backup matters
// if the rule has no recovery window: its chain is kept, so the log after it must be kept too. With
// a recovery window, an older backup matters only if there is no base, or base ends after the first
// transactions of the window, which therefore have no readable snapshot to start from.
func (r *retainer) mayNeedUnreadableBackup(log *archive.LogFolder, base *chainLink, u archive.Unreadable) bool {
	if base != nil && u.ID > base.ID {
		return false
	}
	if _, isKeyError := errors.AsType[*archive.KeyError](u.Err); isKeyError && log.Timeline != nil && u.ID < log.ID {
		return false // the backup predates the timeline and uses an earlier key, so it is not part of this timeline
	}
	if r.rule.PointInTimeFor <= 0 {
		return true
	}
	i := slices.IndexFunc(log.Files, r.inRecoveryWindow)
	return i >= 0 && (base == nil || base.lastTx() >= log.Files[i].First)
}

func (r *retainer) hasKeptChain(timeline string) bool {
	return slices.ContainsFunc(r.links, func(l *chainLink) bool { return l.Timeline == timeline && r.chains[l.Folder].kept })
}

// trimClusterFiles plans the removal of the cluster data before the last full file that is older
// than all points that must stay restorable. A delta is deleted before the file that it builds on.
func (r *retainer) trimClusterFiles(log *archive.LogFolder, base *chainLink) {
	files := log.Cluster
	if base != nil {
		n := len(files) - 1
		for n > 0 && (files[n].Delta || r.fileDamage(files[n].Name) != nil || files[n].Tx > base.lastTx() ||
			files[n].Time.After(r.recoveryWindowStart(base))) {
			n--
		}
		files = files[:max(n, 0)]
	}
	for len(files) > 0 {
		n := 1
		for n < len(files) && files[n].Delta {
			n++
		}
		removal := Removal{What: "old cluster data in " + log.Folder}
		for _, f := range slices.Backward(files[:n]) {
			removal.Files = append(removal.Files, f.Name)
		}
		r.Remove, files = append(r.Remove, removal), files[n:]
	}
}

// recoveryWindowStart returns the earliest time that must stay restorable in a log that is kept
// from base on.
func (r *retainer) recoveryWindowStart(base *chainLink) time.Time {
	if r.rule.PointInTimeFor <= 0 || r.isPinned(base) {
		return base.Time
	}
	return r.now.Add(-r.rule.PointInTimeFor)
}

// Files returns the file names of all removals, in order.
func (r Retention) Files() []string {
	var all []string
	for _, removal := range r.Remove {
		all = append(all, removal.Files...)
	}
	return all
}
