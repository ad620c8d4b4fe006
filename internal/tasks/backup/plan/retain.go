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

// UnfinishedFor is how long files without a manifest stay, and a log without a snapshot.
const UnfinishedFor = 7 * 24 * time.Hour

// Rule is a retention policy. With neither MinAge nor MinimumChains every chain stays.
type Rule struct {
	MinAge         time.Duration // a chain stays until its last backup is this old
	MinimumChains  int           // the newest undamaged chains stay, however old; one always does
	PointInTimeFor time.Duration // each transaction stays restorable this long, with the chains that it needs; 0: as long as its chain stays
}

// Own is the task that applies retention, and what only it knows.
type Own struct {
	archive.Owner
	Timeline string       // the current one: its newest point stays, and its log even without a snapshot
	Keep     []archive.ID // backups that stay with their chains: the newest proven one, and those that are running or can be resumed
	Read     []archive.ID // backups that restores are reading: they stay with their chains, and with the log after them
}

// Removal is files that go together: a chain, an unfinished backup, or the start of a log.
type Removal struct {
	What  string   // for people
	Files []string // in the order of deletion
}

// Retention is what may be deleted.
type Retention struct {
	// Remove is in order. Stop a removal at the first file that cannot be deleted; the others do not depend on it. Wherever deleting
	// stops, no manifest is left without its files.
	Remove   []Removal
	Warnings []string // what stays although the rule might let it go
}

// chain is the backups in one folder.
type chain struct {
	folder     string
	links      []*link
	unreadable bool // a manifest in it
	kept       bool
}

type retainer struct {
	*view
	Retention
	catalog *archive.Catalog
	rule    Rule
	own     Own
	now     time.Time
	chains  map[string]*chain
}

// Retain says which files of one task the rule lets go. A chain goes as a whole. One with a manifest that cannot be read is never touched,
// and a damaged one does not count as one of MinimumChains.
func Retain(c *archive.Catalog, rule Rule, own Own, now time.Time) Retention {
	c = ownPart(c, own.Owner)
	r := retainer{view: newView(c), catalog: c, rule: rule, own: own, now: now, chains: map[string]*chain{}}
	chains := r.collectChains()
	r.keepByRule(chains)
	newest := r.newestPoint()
	needed := map[string]*link{}
	for _, t := range r.timelines {
		needed[t.name] = r.keepForLog(t, t.name == own.Timeline || newest != nil && newest.Timeline == t.name)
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
		r.trimLog(log, needed[log.ID.Short()])
	}
	return r.Retention
}

func ownPart(c *archive.Catalog, o archive.Owner) *archive.Catalog {
	return &archive.Catalog{
		Backups: slices.DeleteFunc(slices.Clone(c.Backups), func(b *archive.Backup) bool { return b.Owner != o }),
		Logs: slices.DeleteFunc(slices.Clone(c.Logs), func(l *archive.LogFolder) bool {
			return !l.ID.IsOf(o) || l.Timeline != nil && l.Timeline.Owner != o
		}),
		Unreadable: slices.DeleteFunc(slices.Clone(c.Unreadable), func(u archive.Unreadable) bool { return !u.ID.IsOf(o) }),
		Loose:      slices.DeleteFunc(slices.Clone(c.Loose), func(l archive.Loose) bool { return !l.ID.IsOf(o) }),
		Other:      c.Other,
	}
}

// collectChains returns the chains that have a readable manifest, the oldest first.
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

func (r *retainer) keepByRule(chains []*chain) {
	all := r.rule.MinAge <= 0 && r.rule.MinimumChains <= 0
	wanted := max(r.rule.MinimumChains, 1)
	for _, ch := range slices.Backward(chains) {
		// Until enough undamaged chains are found, damaged ones stay too: they may be all there is.
		ch.kept = ch.kept || all || wanted > 0 || slices.ContainsFunc(ch.links, func(l *link) bool {
			return r.rule.MinAge > 0 && r.now.Sub(l.Time) < r.rule.MinAge || l.KeepUntil.After(r.now) || slices.Contains(r.own.Keep, l.ID) || r.isRead(l)
		})
		if !ch.unreadable && !slices.ContainsFunc(ch.links, func(l *link) bool { return l.broken != nil }) {
			wanted--
		}
	}
	for _, loose := range r.catalog.Loose {
		if ch := r.chains[loose.Folder]; ch != nil && slices.Contains(r.own.Keep, loose.ID) {
			ch.kept = true
		}
	}
}

// keepForLog keeps the chains that the promised transactions of a timeline need. It returns the snapshot behind which the log is
// needed; nil if none of it is.
func (r *retainer) keepForLog(t *timeline, withNewest bool) *link {
	from := len(t.usable)
	if withNewest {
		from = max(from-1, 0)
	}
	if i := slices.IndexFunc(t.log.Files, r.isPromised); i >= 0 {
		from = min(from, max(t.base(t.log.Files[i].First-1), 0))
	}
	if i := slices.IndexFunc(t.usable, r.isRead); i >= 0 {
		from = min(from, i)
	}
	for _, l := range t.usable[from:] {
		r.chains[l.Folder].kept = true
	}
	if r.rule.PointInTimeFor <= 0 {
		if i := slices.IndexFunc(t.usable, func(l *link) bool { return r.chains[l.Folder].kept }); i >= 0 {
			from = i
		}
	}
	if from == len(t.usable) {
		return nil
	}
	return t.usable[from]
}

func (r *retainer) isRead(l *link) bool { return slices.Contains(r.own.Read, l.ID) }

func (r *retainer) isPromised(f archive.LogFile) bool {
	return r.rule.PointInTimeFor > 0 && r.now.Sub(f.Time) < r.rule.PointInTimeFor
}

// removeChain deletes the newest manifest first, so that what is left is always a shorter chain.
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

// removeUnfinished deletes what interrupted backups, and interrupted deletions, have left.
func (r *retainer) removeUnfinished() {
	staying := map[string]bool{}
	for _, loose := range r.catalog.Loose {
		ch := r.chains[loose.Folder]
		// A backup that a later one builds on has lost its manifest. Somebody may bring that back.
		orphaned := ch != nil && ch.kept && (ch.unreadable || slices.ContainsFunc(ch.links, func(l *link) bool { return l.Parent == loose.ID && l.parent == nil }))
		if orphaned || slices.Contains(r.own.Keep, loose.ID) || (ch == nil || ch.kept) && r.now.Sub(loose.ID.Time()) < UnfinishedFor {
			staying[loose.Folder] = true
			continue
		}
		removal := Removal{What: "the unfinished backup " + string(loose.ID)}
		for _, o := range loose.Files {
			removal.Files = append(removal.Files, o.Name)
		}
		r.Remove = append(r.Remove, removal)
	}
	for _, o := range r.catalog.Other {
		folder := path.Dir(o.Name)
		id := archive.FolderID(folder)
		if o.Name == archive.ReadmeName(folder) && id.IsOf(r.own.Owner) && r.chains[folder] == nil && !staying[folder] && r.now.Sub(id.Time()) >= UnfinishedFor {
			r.Remove = append(r.Remove, Removal{What: "the empty chain " + folder, Files: []string{o.Name}})
		}
	}
}

// trimLog deletes the start of a log, up to the snapshot from which it is needed; all of it if from is nil.
func (r *retainer) trimLog(log *archive.LogFolder, from *link) {
	if r.mustStayWhole(log, from) {
		return
	}
	upTo := ^storage.TxID(0)
	if from != nil {
		upTo = from.end()
	}
	removal := Removal{What: "the start of the log " + log.Folder}
	for _, f := range log.Files {
		if f.Last > upTo || r.isPromised(f) {
			break
		}
		removal.Files = append(removal.Files, f.Name)
	}
	if len(removal.Files) > 0 {
		r.Remove = append(r.Remove, removal)
	}
	r.trimCluster(log, from)
	if from == nil && log.File.Name != "" && !r.hasKeptChain(log.ID.Short()) {
		r.Remove = append(r.Remove, Removal{What: "the timeline " + log.ID.Short(), Files: []string{log.File.Name}})
	}
}

func (r *retainer) mustStayWhole(log *archive.LogFolder, from *link) bool {
	for _, u := range r.catalog.Unreadable {
		// The manifest can be the one that the log builds on. The timeline's own file can be of a later format.
		if u.Timeline && u.ID == log.ID || !u.Timeline && r.mayBuildOn(log, from, u) {
			return true
		}
	}
	if from != nil {
		return false
	}
	name := log.ID.Short()
	if name == r.own.Timeline || slices.ContainsFunc(log.Files, r.isPromised) {
		return true
	}
	if slices.ContainsFunc(r.timelines, func(t *timeline) bool { return t.name == name }) {
		return r.rule.PointInTimeFor <= 0 && r.hasKeptChain(name) // which is damaged, and may be repaired
	}
	return r.now.Sub(log.ID.Time()) < UnfinishedFor
}

// mayBuildOn says whether promised transactions could need a backup whose manifest cannot be read.
func (r *retainer) mayBuildOn(log *archive.LogFolder, from *link, u archive.Unreadable) bool {
	if from != nil && u.ID > from.ID {
		return false
	}
	if _, locked := errors.AsType[*archive.KeyError](u.Err); locked && log.Timeline != nil && u.ID < log.ID {
		return false // it is of an earlier key, and a timeline has only one
	}
	if r.rule.PointInTimeFor <= 0 {
		return true
	}
	i := slices.IndexFunc(log.Files, r.isPromised)
	return i >= 0 && (from == nil || from.end() >= log.Files[i].First)
}

func (r *retainer) hasKeptChain(timeline string) bool {
	return slices.ContainsFunc(r.links, func(l *link) bool { return l.Timeline == timeline && r.chains[l.Folder].kept })
}

// trimCluster deletes the cluster data before the last whole file that is older than all promised points. A delta goes before the file
// that it builds on.
func (r *retainer) trimCluster(log *archive.LogFolder, from *link) {
	files := log.Cluster
	if from != nil {
		n := len(files) - 1
		for n > 0 && (files[n].Delta || r.fault(files[n].Name) != nil || files[n].Tx > from.end() || files[n].Time.After(r.promisedSince(from))) {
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

func (r *retainer) promisedSince(from *link) time.Time {
	if r.rule.PointInTimeFor <= 0 || r.isRead(from) {
		return from.Time
	}
	return r.now.Add(-r.rule.PointInTimeFor)
}

// Files returns all names of Remove in order.
func (r Retention) Files() []string {
	var all []string
	for _, removal := range r.Remove {
		all = append(all, removal.Files...)
	}
	return all
}
