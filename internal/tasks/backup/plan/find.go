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
//
// If several databases match that replaced one another through restores, Find uses the one that was
// in use at Time, or else the newest.
type Request struct {
	Database string // name or ID; required if the location has unrelated databases
	Chain    string // consider only backups in this folder
	Timeline string // consider only this timeline

	// At most one of these three fields may be set.
	Time         time.Time    // selects the last transaction at or before this time
	Tx           storage.TxID // a transaction of Timeline, or else of the newest timeline
	LastFileName string       // selects a backup by its file name

	// OrEarlier selects the nearest earlier point if the requested one cannot be restored.
	// RestorePath.Notes then says so.
	OrEarlier bool
}

// RestorePath lists the files that a restore reads to reach a point.
type RestorePath struct {
	Backups []*archive.Backup // the full backup and the incremental backups that follow it
	// Point is the restore point. If Log.NotAfter is set, Point.Tx is only an upper bound, and the
	// last record read has the actual value.
	Point Point

	// The fields from Documents to LaterCluster are set only for a snapshot. Documents is the
	// storage environment of the documents, with the parts of all Backups in order;
	// archive.GroupDisjointParts groups them for concurrent writing.
	Documents archive.Environment
	// Indexes holds the storage environment of each index, likewise with the parts of all Backups.
	// It omits indexes whose files are known to be damaged.
	Indexes []archive.Environment
	Log     archive.Log // all records of Documents, from its Start to the point

	// Cluster is the cluster data, if it comes from the files shipped with the log: a full file,
	// then deltas. If it is empty, use Last().Cluster.
	Cluster []archive.ClusterFile
	// LaterCluster holds the cluster data files that follow the restore's starting file. They were
	// captured after the point, but they list individual changes, including those between the
	// starting data and the point, which the restore replays. A restore works without these files,
	// so Objects omits them.
	LaterCluster []archive.ClusterFile
	Request      Request  // the request for which the path was found
	Notes        []string // for the user
}

// Last returns the last of Backups.
func (p RestorePath) Last() *archive.Backup { return p.Backups[len(p.Backups)-1] }

// Objects returns the files that the restore reads, other than manifests.
func (p RestorePath) Objects() []archive.Object {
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
	if backupCluster := p.Last().Cluster; backupCluster != nil && len(p.Cluster) == 0 {
		all = append(all, backupCluster.Object)
	}
	return all
}

// Find returns the files for a restore. It fails with an *UnrestorableError, an error of kind
// fault.Invalid, or the error of a manifest that cannot be read. It relies on the catalog alone: a
// file of the right size can still turn out to be damaged.
func Find(c *archive.Catalog, request Request) (RestorePath, error) {
	if request.Tx != 0 && !request.Time.IsZero() || request.LastFileName != "" && (request.Tx != 0 || !request.Time.IsZero()) {
		return RestorePath{}, fault.Errorf(fault.Invalid,
			"a restore point must be a time, a transaction or a file name: give only one of them")
	}
	c, notes, err := filterCatalog(c, request)
	if err != nil {
		return RestorePath{}, err
	}
	f := finder{view: newView(c), catalog: c, request: request, notes: notes}
	var r route
	var unrestorable *UnrestorableError
	switch {
	case request.LastFileName != "":
		r, unrestorable = f.findByName()
	case request.Tx != 0:
		r, unrestorable = f.findByTx()
	case !request.Time.IsZero():
		r, unrestorable = f.findByTime()
	default:
		r, unrestorable = f.findNewest()
	}
	if unrestorable != nil {
		if !request.OrEarlier || unrestorable.Before == nil {
			return RestorePath{}, unrestorable
		}
		r, f.notes = f.routeToPoint(*unrestorable.Before), append(f.notes, unrestorable.Error()+". That earlier point was used.")
	}
	return f.buildPath(r)
}

// finder holds the state of one call to Find.
type finder struct {
	*view
	catalog *archive.Catalog
	request Request
	notes   []string
}

// route is the result of a search: a restore point, the last backup before it, and the log files
// from that backup to the point. buildPath expands a route to a RestorePath, which has the full
// list of files.
type route struct {
	link       *chainLink
	timeline   *timeline // nil if only the backup is restored, without a log
	point      Point
	files      []archive.LogFile
	endsInFile bool // the point is inside the last of files, at Request.Time
}

func (f *finder) findByName() (route, *UnrestorableError) {
	// filterCatalog has checked that the backup exists.
	l := f.links[slices.IndexFunc(f.links, func(l *chainLink) bool { return f.request.namesBackup(l.ID) })]
	if l.restoreErr != nil {
		return route{}, f.addNearestPoints(l.point().Time, &UnrestorableError{
			Reason: "backup " + l.FileName() + " cannot be restored", Cause: l.restoreErr,
		})
	}
	return route{link: l, point: l.point()}, nil
}

// findByTx returns the route to Request.Tx in the newest timeline of the filtered catalog. If the
// request names a timeline, that is the only one.
func (f *finder) findByTx() (route, *UnrestorableError) {
	if len(f.timelines) == 0 {
		return route{}, &UnrestorableError{
			Reason: "these are logical backups, which cannot be restored to a transaction: choose one by its file name",
		}
	}
	t, tx := f.timelines[len(f.timelines)-1], f.request.Tx
	if r, ok := t.routeToTx(tx); ok {
		return r, nil
	}
	unrestorable := &UnrestorableError{Reason: fmt.Sprintf("transaction %d of timeline %s cannot be restored", tx, t.name)}
	if len(f.timelines) > 1 {
		unrestorable.Reason += " (that is the newest timeline; name another if you mean that)"
	}
	for _, s := range t.spans() {
		if s.To.Tx < tx {
			unrestorable.Before = &s.To
		} else if unrestorable.After == nil {
			unrestorable.After = &s.From
		}
	}
	unrestorable.Cause = f.blockingDamage(t, unrestorable.Before, tx)
	return route{}, unrestorable
}

// routeToTx returns the route from the best snapshot to tx. It returns false if all restorable
// snapshots are later than tx, or if the log between the snapshot and tx has a hole.
func (t *timeline) routeToTx(tx storage.TxID) (route, bool) {
	i := t.baseIndex(tx)
	if i < 0 {
		return route{}, false
	}
	r := route{link: t.restorableLinks[i], timeline: t, point: t.restorableLinks[i].point()}
	var ok bool
	if r.files, ok = t.coveringLogFiles(r.link.lastTx(), tx); len(r.files) > 0 {
		r.point = Point{Timeline: t.name, Tx: tx}
		if last := r.files[len(r.files)-1]; last.Last == tx {
			r.point.Time = last.Time
		}
	}
	return r, ok
}

// routeToPoint returns the route to a point that is known to be restorable.
func (f *finder) routeToPoint(p Point) route {
	for _, t := range f.timelines {
		if t.name == p.Timeline {
			r, _ := t.routeToTx(p.Tx)
			return r
		}
	}
	l := f.links[slices.IndexFunc(f.links, func(l *chainLink) bool { return l.restoreErr == nil && l.FileName() == p.FileName })]
	return route{link: l, point: p}
}

// blockingDamage returns the error of a damaged file that keeps a restore from getting from
// lastGood to tx, or nil if none is known. lastGood is the nearest earlier point that can be
// restored, or nil.
func (f *finder) blockingDamage(t *timeline, lastGood *Point, tx storage.TxID) error {
	var lastGoodTx storage.TxID
	if lastGood != nil {
		lastGoodTx = lastGood.Tx
	}
	for _, l := range slices.Backward(t.links) {
		if l.restoreErr != nil && l.lastTx() <= tx && (lastGood == nil || l.lastTx() > lastGoodTx) {
			return l.restoreErr
		}
	}
	for _, file := range t.log.Files {
		if err := f.fileDamage(file.Name); err != nil && file.Last > lastGoodTx && file.First <= tx {
			return err
		}
	}
	if n := len(f.catalog.Unreadable); n > 0 {
		return f.catalog.Unreadable[n-1].Err
	}
	return nil
}

// findByTime returns the route to the state at Request.Time. It tries the timelines, newest first,
// and then any backup whose time is exactly the requested one, which is the only way to select a
// logical backup by time.
func (f *finder) findByTime() (route, *UnrestorableError) {
	when := f.request.Time
	for _, t := range slices.Backward(f.timelines) {
		if r, ok := t.routeToTime(when); ok {
			return r, nil
		}
	}
	for _, l := range slices.Backward(f.links) {
		if l.restoreErr == nil && l.point().Time.Equal(when) {
			return route{link: l, point: l.point()}, nil
		}
	}
	unrestorable := f.addNearestPoints(when, &UnrestorableError{
		Reason: fmt.Sprintf("the backups do not have the database's state at %s", formatTime(when)),
	})
	if unrestorable.After == nil && unrestorable.Before != nil {
		unrestorable.Reason = fmt.Sprintf("the backups end before %s, and do not show whether anything was written in between", formatTime(when))
	}
	for _, t := range f.timelines {
		if unrestorable.Before == nil || unrestorable.Before.Timeline == t.name {
			unrestorable.Cause = f.blockingDamage(t, unrestorable.Before, t.lastPossibleTx(when))
		}
		if last := t.links[len(t.links)-1]; last.Continuous && last.Folder == "" {
			unrestorable.Reason += " (this is the folder of one chain; the log is in its parent folder)"
		}
	}
	return route{}, unrestorable
}

// findLogFile returns the log file that contains the last transaction committed at or before the
// given time, or a zero LogFile if there is none.
func (t *timeline) findLogFile(when time.Time) archive.LogFile {
	var found archive.LogFile
	for _, f := range t.log.Files {
		if !f.Earliest.After(when) && f.Last > found.Last {
			found = f
		}
	}
	return found
}

// lastPossibleTx returns the last transaction that may have committed at or before the given time.
// It is an upper bound if that time falls inside a log file.
func (t *timeline) lastPossibleTx(when time.Time) storage.TxID {
	tx := t.findLogFile(when).Last
	for _, l := range t.links {
		if !l.stateTime().After(when) {
			tx = max(tx, l.lastTx())
		}
	}
	return tx
}

// routeToTime returns the route to the state at the given time. It succeeds only if the files prove
// that no transaction committed between the point and that time. Any of these is such a proof: a
// backup or a file of cluster data shows that the point was still the latest commit at that time;
// the point committed at exactly that time; or the next transaction is known from a log file or a
// backup, and committed later.
func (t *timeline) routeToTime(when time.Time) (route, bool) {
	tx, file := t.lastPossibleTx(when), t.findLogFile(when)
	backupEndsAtTx := slices.ContainsFunc(t.links, func(l *chainLink) bool { return l.lastTx() == tx && !l.stateTime().After(when) })
	if !backupEndsAtTx && file.Last == 0 {
		return route{}, false
	}
	if !backupEndsAtTx && file.Time.After(when) {
		return t.routeIntoFile(file, when)
	}
	r, ok := t.routeToTx(tx)
	noCommitUntilWhen := !t.idleUntil[tx].Before(when) || file.Last == tx && file.Time.Equal(when) ||
		slices.ContainsFunc(t.log.Files, func(f archive.LogFile) bool { return f.First <= tx+1 && tx < f.Last }) ||
		slices.ContainsFunc(t.links, func(l *chainLink) bool { return l.lastTx() == tx+1 && l.Documents.End.Time.After(when) })
	return r, ok && noCommitUntilWhen
}

// routeIntoFile returns the route to the state at the given time, which falls inside a log file.
// The exact transaction is known only once the file is read. It is at least file.First and at most
// file.Last-1, because the last transaction is later than that time; the route's point has this
// upper bound.
//
// The route starts from the newest snapshot that cannot be beyond that transaction: one that ends
// at or before file.First, or that ends inside the file but not after the given time.
func (t *timeline) routeIntoFile(file archive.LogFile, when time.Time) (route, bool) {
	if !slices.ContainsFunc(t.intactLogFiles, func(f archive.LogFile) bool { return f.Name == file.Name }) {
		return route{}, false
	}
	for _, l := range slices.Backward(t.restorableLinks) {
		if l.lastTx() <= file.First || l.lastTx() < file.Last && !l.stateTime().After(when) {
			files, ok := t.coveringLogFiles(l.lastTx(), file.First-1)
			return route{
				link: l, timeline: t, point: Point{Timeline: t.name, Tx: file.Last - 1, Time: when},
				files: append(files, file), endsInFile: true,
			}, ok
		}
	}
	return route{}, false
}

// addNearestPoints adds the restore points nearest to the given time to the error, and returns it.
func (f *finder) addNearestPoints(when time.Time, unrestorable *UnrestorableError) *UnrestorableError {
	consider := func(p Point) {
		if !p.Time.After(when) && (unrestorable.Before == nil || !p.Time.Before(unrestorable.Before.Time)) {
			unrestorable.Before = &p
		}
		if p.Time.After(when) && (unrestorable.After == nil || p.Time.Before(unrestorable.After.Time)) {
			unrestorable.After = &p
		}
	}
	for _, l := range f.links {
		if l.restoreErr == nil {
			consider(l.point())
		}
	}
	for _, t := range f.timelines {
		for _, s := range t.spans() {
			consider(s.From)
			consider(s.To)
		}
	}
	return unrestorable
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
	hasUsableChild := map[*chainLink]bool{}
	for _, l := range v.links {
		hasUsableChild[l.parent] = hasUsableChild[l.parent] || l.restoreErr == nil
	}
	for _, l := range v.links {
		if l.Kind == archive.Logical && l.restoreErr == nil && !hasUsableChild[l] {
			consider(l.point())
		}
	}
	for _, t := range v.timelines {
		if len(t.restorableLinks) > 0 {
			consider(t.furthestPoint(t.restorableLinks[len(t.restorableLinks)-1]))
		}
	}
	return best
}

// findNewest returns the route to the newest restorable point. It fails if the catalog shows a
// later backup or transaction that cannot be restored, so that a restore never loses data silently.
// It checks for four such cases, in order:
//
//   - The point's own timeline mentions a later transaction.
//   - The log of another timeline ends later, and its end cannot be restored.
//   - A backup outside the point's timeline cannot be restored, and is later than the point. If the
//     point is a backup without further log, a higher ID also counts as later.
//   - An unreadable manifest has a higher ID than the point's backup, unless the log leads past the
//     time at which that unreadable backup began.
func (f *finder) findNewest() (route, *UnrestorableError) {
	best := f.newestPoint()
	if best == nil {
		return route{}, &UnrestorableError{Reason: "no backup can be restored", Cause: f.links[len(f.links)-1].restoreErr}
	}
	r := f.routeToPoint(*best)
	r.point.Time = maxTime(r.point.Time, best.Time)
	refuse := func(reason string, cause error) (route, *UnrestorableError) {
		return route{}, &UnrestorableError{Reason: reason, Cause: cause, Before: best}
	}
	const newestBroken = "the newest backup cannot be restored"
	for _, t := range f.timelines {
		if end := t.lastKnownTx(); t == r.timeline && end > best.Tx {
			return refuse(fmt.Sprintf("the newest transaction, %d, cannot be restored, because backups or log files before it are damaged or missing",
				end),
				f.blockingDamage(t, best, end))
		} else if n := len(t.log.Files); t != r.timeline && n > 0 && t.log.Files[n-1].Time.After(best.Time) && !t.canRestore(end) {
			return refuse(fmt.Sprintf("the newest transactions, in timeline %s, cannot be restored", t.name), f.blockingDamage(t, nil, end))
		}
	}
	for _, l := range slices.Backward(f.links) {
		if l.restoreErr != nil && (r.timeline == nil || l.Timeline != r.timeline.name) &&
			(l.Time.After(best.Time) || l.ID > r.link.ID && len(r.files) == 0) {
			return refuse(newestBroken, l.restoreErr)
		}
	}
	for _, u := range slices.Backward(f.catalog.Unreadable) {
		if u.ID > r.link.ID && (len(r.files) == 0 || !u.ID.Time().Before(best.Time.Truncate(time.Millisecond))) {
			return refuse(newestBroken, u.Err)
		}
	}
	f.noteUnfinished(r)
	return r, nil
}

func (t *timeline) canRestore(tx storage.TxID) bool {
	i := t.baseIndex(tx)
	return i >= 0 && t.furthestPoint(t.restorableLinks[i]).Tx >= tx
}

// noteUnfinished adds notes about files that are later than the newest point, but apparently never
// formed a restore point. If the location is the folder of a single chain whose task ships a log,
// it also notes that later transactions may be outside that folder.
func (f *finder) noteUnfinished(r route) {
	for _, unfinished := range f.catalog.Unclaimed {
		if unfinished.ID > r.link.ID && !slices.ContainsFunc(f.links, func(l *chainLink) bool { return l.ID == unfinished.ID }) {
			f.notes = append(f.notes,
				fmt.Sprintf("A later backup, %s, has no manifest: it is not finished, or its manifest was deleted.", unfinished.ID))
		}
	}
	for _, log := range f.catalog.Logs {
		n := len(log.Files)
		if n > 0 && !f.request.hasChainOrTimeline() && log.ID.BelongsToDatabase(r.link.DatabaseID) && log.Files[n-1].Time.After(r.point.Time) &&
			!slices.ContainsFunc(f.timelines, func(t *timeline) bool { return t.name == log.ID.Short() }) {
			f.notes = append(f.notes,
				fmt.Sprintf("Timeline %s has later transactions, up to %s, but no finished snapshot to apply them to.",
					log.ID.Short(), formatTime(log.Files[n-1].Time)))
		}
	}
	if r.link.Continuous && r.link.Folder == "" {
		f.notes = append(f.notes,
			"This is the folder of one chain. Later transactions can be in the log: give the parent folder to restore them too.")
	}
}

func (r Request) hasChainOrTimeline() bool { return r.Chain != "" || r.Timeline != "" }
