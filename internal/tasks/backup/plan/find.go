package plan

import (
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// Request specifies the point to restore. The zero value requests the newest point of the only
// database.
type Request struct {
	Database string // name or ID; required if the location has several databases
	Chain    string // consider only backups in this folder
	Timeline string // consider only this timeline

	// At most one of these three fields may be set.
	Time         time.Time    // selects the last transaction at or before this time
	Tx           storage.TxID // a transaction of Timeline, or else of the newest timeline
	LastFileName string       // selects a backup by its file name

	// OrEarlier selects the nearest earlier point if the requested one cannot be restored.
	// Path.Notes then says so.
	OrEarlier bool
}

// Path lists the files that a restore reads to reach a point.
type Path struct {
	Backups []*archive.Backup // the full backup and the incremental backups that follow it
	// Point is the restore point. If Log.NotAfter is set, Point.Tx is only an upper bound, and the
	// last record read has the actual value.
	Point Point

	// The following fields are set for a snapshot. Documents has the parts of all Backups, in
	// order; archive.Stages groups them for concurrent writing.
	Documents archive.Environment
	Indexes   []archive.Environment // merged likewise; omits indexes whose files are known to be damaged
	Log       archive.Log           // all records of Documents, from its Start to the point

	// Cluster is the cluster data, if it comes from the files shipped with the log: a full file,
	// then deltas. If it is empty, use Last().Cluster.
	Cluster []archive.ClusterFile
	// LaterCluster holds the files of cluster data that follow, which list the changes up to the
	// point. They are optional, so Objects omits them.
	LaterCluster []archive.ClusterFile
	Request      Request  // the request for which the path was found
	Notes        []string // for the user
}

// Last returns the last of Backups.
func (p Path) Last() *archive.Backup { return p.Backups[len(p.Backups)-1] }

// Objects returns the files that the restore reads, other than manifests.
func (p Path) Objects() []archive.Object {
	var all []archive.Object
	for _, b := range p.Backups {
		if b.Export != nil {
			all = append(all, b.Export.Object)
		}
	}
	documents := p.Documents
	documents.Tail = p.Log.Files
	for _, e := range append([]archive.Environment{documents}, p.Indexes...) {
		for _, part := range e.Parts {
			all = append(all, part.Object)
		}
		for _, f := range e.Tail {
			all = append(all, f.Object)
		}
	}
	for _, f := range p.Cluster {
		all = append(all, f.Object)
	}
	if own := p.Last().Cluster; own != nil && len(p.Cluster) == 0 {
		all = append(all, own.Object)
	}
	return all
}

// Find returns the files for a restore. It fails with an *UnrestorableError, an *AmbiguousError, an
// error of kind fault.Invalid, or the error of a manifest that cannot be read. It relies on the
// catalog alone: a file of the right size can still turn out to be damaged.
func Find(c *archive.Catalog, w Request) (Path, error) {
	if w.Tx != 0 && !w.Time.IsZero() || w.LastFileName != "" && (w.Tx != 0 || !w.Time.IsZero()) {
		return Path{}, fault.Errorf(fault.Invalid,
			"a restore point is a time, a transaction or a file name: give only one of them")
	}
	c, err := filterCatalog(c, w)
	if err != nil {
		return Path{}, err
	}
	f := finder{view: newView(c), catalog: c, request: w}
	var at route
	var noPoint *NoPointError
	switch {
	case w.LastFileName != "":
		at, noPoint = f.byName()
	case w.Tx != 0:
		at, noPoint = f.byTx()
	case !w.Time.IsZero():
		at, noPoint = f.byTime()
	default:
		at, noPoint = f.newest()
	}
	if noPoint != nil {
		if !w.OrEarlier || noPoint.Before == nil {
			return Path{}, noPoint
		}
		at, f.notes = f.routeToPoint(*noPoint.Before), append(f.notes, noPoint.Error()+". That earlier point was taken.")
	}
	return f.path(at)
}

// finder holds the state of one call to Find.
type finder struct {
	*view
	catalog *archive.Catalog
	request Request
	notes   []string
}

// route is a restore point, with the backup and the log files that lead to it.
type route struct {
	link       *link
	timeline   *timeline // nil if only the backup is restored, without a log
	point      Point
	files      []archive.LogFile
	endsInFile bool // the point is inside the last of files, at Request.Time
}

func (f *finder) byName() (route, *NoPointError) {
	// filterCatalog has checked that the backup exists.
	l := f.links[slices.IndexFunc(f.links, func(l *link) bool { return f.request.namesBackup(l.ID) })]
	if l.broken != nil {
		return route{}, f.withNearest(l.point().Time, &NoPointError{
			Reason: "backup " + l.FileName() + " cannot be restored", Cause: l.broken,
		})
	}
	return route{link: l, point: l.point()}, nil
}

func (f *finder) byTx() (route, *NoPointError) {
	if len(f.timelines) == 0 {
		return route{}, &NoPointError{
			Reason: "these are logical backups, which cannot be restored to a transaction: choose one by its file name",
		}
	}
	t, tx := f.timelines[len(f.timelines)-1], f.request.Tx
	if at, ok := t.routeToTx(tx); ok {
		return at, nil
	}
	noPoint := &NoPointError{Reason: fmt.Sprintf("transaction %d of timeline %s cannot be restored", tx, t.name)}
	if len(f.timelines) > 1 {
		noPoint.Reason += " (that is the newest timeline; name another if you mean that)"
	}
	for _, s := range t.spans() {
		if s.To.Tx < tx {
			noPoint.Before = &s.To
		} else if noPoint.After == nil {
			noPoint.After = &s.From
		}
	}
	noPoint.Cause = f.blockingFault(t, noPoint.Before, tx)
	return route{}, noPoint
}

func (t *timeline) routeToTx(tx storage.TxID) (route, bool) {
	i := t.baseIndex(tx)
	if i < 0 {
		return route{}, false
	}
	at := route{link: t.usable[i], timeline: t, point: t.usable[i].point()}
	var ok bool
	if at.files, ok = t.files(at.link.end(), tx); len(at.files) > 0 {
		at.point = Point{Timeline: t.name, Tx: tx}
		if last := at.files[len(at.files)-1]; last.Last == tx {
			at.point.Time = last.Time
		}
	}
	return at, ok
}

// routeToPoint returns the route to a point that is known to be restorable.
func (f *finder) routeToPoint(p Point) route {
	for _, t := range f.timelines {
		if t.name == p.Timeline {
			at, _ := t.routeToTx(p.Tx)
			return at
		}
	}
	l := f.links[slices.IndexFunc(f.links, func(l *link) bool { return l.broken == nil && l.FileName() == p.FileName })]
	return route{link: l, point: p}
}

// blockingDamage returns the error of a damaged file between the restorable point before and tx, or
// nil if none is known.
func (f *finder) blockingFault(t *timeline, before *Point, tx storage.TxID) error {
	var after storage.TxID
	if before != nil {
		after = before.Tx
	}
	for _, l := range slices.Backward(t.links) {
		if l.broken != nil && l.end() <= tx && (before == nil || l.end() > after) {
			return l.broken
		}
	}
	for _, file := range t.log.Files {
		if err := f.fault(file.Name); err != nil && file.Last > after && file.First <= tx {
			return err
		}
	}
	if n := len(f.catalog.Unreadable); n > 0 {
		return f.catalog.Unreadable[n-1].Err
	}
	return nil
}

func (f *finder) byTime() (route, *NoPointError) {
	when := f.request.Time
	for _, t := range slices.Backward(f.timelines) {
		if at, ok := t.routeToTime(when); ok {
			return at, nil
		}
	}
	for _, l := range slices.Backward(f.links) {
		if l.broken == nil && l.point().Time.Equal(when) {
			return route{link: l, point: l.point()}, nil
		}
	}
	noPoint := f.withNearest(when, &NoPointError{
		Reason: fmt.Sprintf("the backups do not have the database's state at %s", formatTime(when)),
	})
	if noPoint.After == nil && noPoint.Before != nil {
		noPoint.Reason = fmt.Sprintf("the backups end before %s, and cannot tell whether anything was written in between", formatTime(when))
	}
	for _, t := range f.timelines {
		if noPoint.Before == nil || noPoint.Before.Timeline == t.name {
			noPoint.Cause = f.blockingFault(t, noPoint.Before, t.lastNotAfter(when))
		}
		if last := t.links[len(t.links)-1]; last.Continuous && last.Folder == "" {
			noPoint.Reason += " (this is the folder of one chain; the log is in its parent folder)"
		}
	}
	return route{}, noPoint
}

// findLogFile returns the log file that has the last transaction committed no later than when, or a
// zero LogFile if there is none.
func (t *timeline) fileAt(when time.Time) archive.LogFile {
	var found archive.LogFile
	for _, f := range t.log.Files {
		if !f.Earliest.After(when) && f.Last > found.Last {
			found = f
		}
	}
	return found
}

// lastPossibleTx returns the last transaction that may have committed no later than when.
func (t *timeline) lastNotAfter(when time.Time) storage.TxID {
	tx := t.fileAt(when).Last
	for _, l := range t.links {
		if !l.stateTime().After(when) {
			tx = max(tx, l.end())
		}
	}
	return tx
}

// routeToTime returns the route to the state at the given time. It succeeds only if the files prove
// that no transaction committed between the point and that time.
func (t *timeline) routeToTime(when time.Time) (route, bool) {
	tx, file := t.lastNotAfter(when), t.fileAt(when)
	exact := slices.ContainsFunc(t.links, func(l *link) bool { return l.end() == tx && !l.stateTime().After(when) })
	if !exact && file.Last == 0 {
		return route{}, false
	}
	if !exact && file.Time.After(when) {
		return t.routeIntoFile(file, when)
	}
	at, ok := t.routeToTx(tx)
	proven := !t.idleUntil[tx].Before(when) || file.Last == tx && file.Time.Equal(when) ||
		slices.ContainsFunc(t.log.Files, func(f archive.LogFile) bool { return f.First <= tx+1 && tx < f.Last }) ||
		slices.ContainsFunc(t.links, func(l *link) bool { return l.end() == tx+1 && l.Documents.End.Time.After(when) })
	return at, ok && proven
}

// routeIntoFile returns the route to the state at the given time, which falls inside a log file.
// The exact transaction is known only once the file is read.
func (t *timeline) routeIntoFile(file archive.LogFile, when time.Time) (route, bool) {
	if !slices.ContainsFunc(t.intact, func(f archive.LogFile) bool { return f.Name == file.Name }) {
		return route{}, false
	}
	for _, l := range slices.Backward(t.usable) {
		if l.end() <= file.First || l.end() < file.Last && !l.stateTime().After(when) {
			files, ok := t.files(l.end(), file.First-1)
			return route{
				link: l, timeline: t, point: Point{Timeline: t.name, Tx: file.Last - 1, Time: when},
				files: append(files, file), endsInFile: true,
			}, ok
		}
	}
	return route{}, false
}

// addNearestPoints records in unrestorable the restore points nearest to the given time, and
// returns unrestorable.
func (f *finder) withNearest(when time.Time, noPoint *NoPointError) *NoPointError {
	consider := func(p Point) {
		if !p.Time.After(when) && (noPoint.Before == nil || !p.Time.Before(noPoint.Before.Time)) {
			noPoint.Before = &p
		}
		if p.Time.After(when) && (noPoint.After == nil || p.Time.Before(noPoint.After.Time)) {
			noPoint.After = &p
		}
	}
	for _, l := range f.links {
		if l.broken == nil {
			consider(l.point())
		}
	}
	for _, t := range f.timelines {
		for _, s := range t.spans() {
			consider(s.From)
			consider(s.To)
		}
	}
	return noPoint
}

// newestPoint returns the latest restorable point, or nil if there is none. Within a timeline it
// compares transactions; it uses times only to choose between timelines.
func (v *view) newestPoint() *Point {
	var best *Point
	consider := func(p Point) {
		if best == nil || !p.Time.Before(best.Time) {
			best = &p
		}
	}
	hasUsableChild := map[*link]bool{}
	for _, l := range v.links {
		hasUsableChild[l.parent] = hasUsableChild[l.parent] || l.broken == nil
	}
	for _, l := range v.links {
		if l.Kind == archive.Logical && l.broken == nil && !hasUsableChild[l] {
			consider(l.point())
		}
	}
	for _, t := range v.timelines {
		if len(t.usable) > 0 {
			consider(t.furthestPoint(t.usable[len(t.usable)-1]))
		}
	}
	return best
}

// findNewest returns the route to the newest restorable point. It fails if the catalog shows a
// later backup or transaction that cannot be restored, so that a restore never loses data silently.
func (f *finder) newest() (route, *NoPointError) {
	best := f.newestPoint()
	if best == nil {
		return route{}, &NoPointError{Reason: "no backup can be restored", Cause: f.links[len(f.links)-1].broken}
	}
	at := f.routeToPoint(*best)
	at.point.Time = later(at.point.Time, best.Time)
	refuse := func(reason string, cause error) (route, *NoPointError) {
		return route{}, &NoPointError{Reason: reason, Cause: cause, Before: best}
	}
	const newestBroken = "the newest backup cannot be restored"
	for _, t := range f.timelines {
		if end := t.last(); t == at.timeline && end > best.Tx {
			return refuse(fmt.Sprintf("the newest transaction, %d, cannot be restored, because backups or log files before it are damaged or missing",
				end),
				f.blockingFault(t, best, end))
		} else if n := len(t.log.Files); t != at.timeline && n > 0 && t.log.Files[n-1].Time.After(best.Time) && !t.reaches(end) {
			return refuse(fmt.Sprintf("the newest transactions, in timeline %s, cannot be restored", t.name), f.blockingFault(t, nil, end))
		}
	}
	for _, l := range slices.Backward(f.links) {
		if l.broken != nil && (at.timeline == nil || l.Timeline != at.timeline.name) &&
			(l.Time.After(best.Time) || l.ID > at.link.ID && len(at.files) == 0) {
			return refuse(newestBroken, l.broken)
		}
	}
	for _, u := range slices.Backward(f.catalog.Unreadable) {
		if u.ID > at.link.ID && (len(at.files) == 0 || !u.ID.Time().Before(best.Time.Truncate(time.Millisecond))) {
			return refuse(newestBroken, u.Err)
		}
	}
	f.noteUnfinished(at)
	return at, nil
}

func (t *timeline) reaches(tx storage.TxID) bool {
	i := t.baseIndex(tx)
	return i >= 0 && t.furthestPoint(t.usable[i]).Tx >= tx
}

// noteUnfinished adds notes about files that are later than the newest point, but apparently never
// formed a restore point.
func (f *finder) noteUnfinished(at route) {
	for _, loose := range f.catalog.Loose {
		if loose.ID > at.link.ID && !slices.ContainsFunc(f.links, func(l *link) bool { return l.ID == loose.ID }) {
			f.notes = append(f.notes,
				fmt.Sprintf("A later backup, %s, has no manifest: it is not finished, or its manifest was deleted.", loose.ID))
		}
	}
	for _, log := range f.catalog.Logs {
		n := len(log.Files)
		if n > 0 && !f.request.isNarrow() && log.ID.IsOfDatabase(at.link.DatabaseID) && log.Files[n-1].Time.After(at.point.Time) &&
			!slices.ContainsFunc(f.timelines, func(t *timeline) bool { return t.name == log.ID.Short() }) {
			f.notes = append(f.notes,
				fmt.Sprintf("Timeline %s has later transactions, up to %s, but no finished snapshot to apply them to.",
					log.ID.Short(), formatTime(log.Files[n-1].Time)))
		}
	}
	if at.link.Continuous && at.link.Folder == "" {
		f.notes = append(f.notes,
			"This is the folder of one chain. Later transactions can be in the log: give the parent folder to restore them too.")
	}
}

func (r Request) isNarrow() bool { return r.Chain != "" || r.Timeline != "" }
