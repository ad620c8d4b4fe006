package backup

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// targetListing is the task's files in a target, as seen by one listing.
type targetListing struct {
	target  objstore.Target
	catalog *archive.Catalog

	// The fields below describe one timeline.
	timeline *archive.Timeline
	newest   *archive.Backup   // the newest backup, whether or not it can be restored
	chain    []*archive.Backup // from the full backup to newest; nil if one of their files is missing or damaged
	log      logRange
}

// logRange is the final part of a shipped log in which no file is missing or damaged: the
// transactions in (after, end].
type logRange struct {
	after, end storage.TxID
	last       *archive.LogFile // the newest file that is not damaged
	gap        *Gap             // the gap before the range; nil if the range starts at the beginning of the log
	bytes      int64            // size of the files that extend beyond the newest backup
}

// head returns the backup on which an incremental backup can build, or nil.
func (l *targetListing) head() *archive.Backup {
	if len(l.chain) == 0 {
		return nil
	}
	return l.newest
}

// lastID returns the highest ID among the timeline's backups and the task's unreadable manifests,
// or "" if there are none. The next backup needs a higher ID, because a restore of the newest point
// is refused while a later manifest is unreadable.
func (l *targetListing) lastID() archive.ID {
	var id archive.ID
	if l.newest != nil {
		id = l.newest.ID
	}
	for _, f := range l.catalog.Unreadable {
		if !f.Timeline {
			id = max(id, f.ID)
		}
	}
	return id
}

// listTarget lists the task's files in a target. A one-time backup builds on nothing, so it gets an
// empty listing.
//
// listTarget also updates the destination's base backup from the listing, unless the listing may be
// outdated: it lacks a base backup that exists, or the base backup or the timeline has changed in
// the meantime.
func (r *Runner) listTarget(ctx context.Context, d *destination, timeline *archive.Timeline) (*targetListing, error) {
	target, err := r.openTarget(ctx, d)
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	knownBase, version := d.base, d.baseVersion
	r.mu.Unlock()
	listing := &targetListing{target: target, catalog: &archive.Catalog{}, timeline: timeline}
	if r.config.TaskID == 0 {
		return listing, nil
	}
	if listing.catalog, err = archive.ListOwn(ctx, target, r.config.Key, r.owner); err != nil {
		return nil, err
	}
	staleListing := false // true if the known base backup exists although the listing lacks it
	if knownBase != nil && !slices.ContainsFunc(listing.catalog.Backups, func(b *archive.Backup) bool { return b.ID == knownBase.id }) &&
		!slices.ContainsFunc(listing.catalog.Unreadable, func(f archive.Unreadable) bool { return f.ID == knownBase.id }) {
		if staleListing, err = archive.Exists(ctx, target, knownBase.name); err != nil {
			return nil, err
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	listing.analyze(d.state.Damaged)
	if head := listing.head(); !staleListing && version == d.baseVersion && timeline == r.state.Timeline {
		if head == nil {
			d.invalidateBase()
		} else if d.base == nil || d.base.id != head.ID {
			d.setBase(newBaseBackup(&head.Manifest, listing.chain[0].Time))
		}
	}
	return listing, nil
}

// invalidateBase forgets the base backup, because its chain can no longer be relied on. It clears
// the safe point, and moves targetState.SafeAt back to the start of that chain. If the log is being
// shipped, it also opens a gap from that time. The caller holds Runner.mu.
func (d *destination) invalidateBase() {
	if d.base == nil {
		return
	}
	if d.shipper != nil {
		d.state.openGap(Gap{From: d.base.chainStart, Reason: reasonChainDamaged})
	}
	d.state.Safe, d.state.SafeAt = storage.LogPoint{}, d.base.chainStart
	d.setBase(nil)
}

// analyze derives the timeline's newest backup, chain and log range from the catalog. It takes the
// sorted names of the files known to be damaged.
func (l *targetListing) analyze(damaged []string) {
	l.newest, l.chain, l.log = nil, nil, logRange{}
	byID := map[archive.ID]*archive.Backup{}
	for _, b := range l.catalog.Backups {
		if b.Timeline == l.timeline.Name() && b.Owner == l.timeline.Owner && b.Encrypted == l.timeline.Encrypted {
			l.newest, byID[b.ID] = b, b
		}
	}
	if l.newest != nil && !slices.ContainsFunc(damaged, func(name string) bool { return inFolder(name, l.newest.Folder) }) {
		l.chain = buildChain(l.newest, byID)
	}
	if log := l.catalog.Log(l.timeline.Name()); log != nil {
		l.analyzeLog(log, damaged)
	}
}

func inFolder(name, folder string) bool { return strings.HasPrefix(name, folder+"/") }

// buildChain returns the backups from the full backup to b. It returns nil if one of them is
// missing, or has a file that is missing or of the wrong size (see archive.Backup.Faults).
func buildChain(b *archive.Backup, byID map[archive.ID]*archive.Backup) (chain []*archive.Backup) {
	for ; b != nil && len(b.Faults) == 0; b = byID[b.Parent] {
		if chain = append(chain, b); b.Full() {
			slices.Reverse(chain)
			return chain
		}
	}
	return nil
}

// analyzeLog computes l.log from the log files, which are in transaction order.
func (l *targetListing) analyzeLog(log *archive.LogFolder, damaged []string) {
	wrongSize := map[string]bool{}
	for _, f := range log.Faults {
		wrongSize[f.Name] = true
	}
	intact, endTime := &l.log, time.Time{}
	for i, f := range log.Files {
		_, isDamaged := slices.BinarySearch(damaged, f.Name)
		switch {
		case isDamaged || wrongSize[f.Name]:
			intact.after, intact.gap = max(intact.after, f.Last), &Gap{AfterTx: f.First - 1, From: f.Earliest, Reason: reasonLogDamaged}
		case i == 0:
			intact.after = f.First - 1
		case f.First > intact.end+1:
			intact.after, intact.gap = f.First-1, &Gap{AfterTx: intact.end, From: endTime, Reason: reasonLogMissing}
			if f.AfterGap {
				intact.gap.Reason = reasonJournalsGone
			}
		}
		if !isDamaged && !wrongSize[f.Name] && (intact.last == nil || f.Last > intact.last.Last) {
			intact.last = &log.Files[i]
		}
		if f.Last > intact.end {
			intact.end, endTime = f.Last, f.Time
		}
		if l.newest != nil && l.newest.Documents != nil && f.Last > l.newest.Documents.End.Tx {
			intact.bytes += f.Size
		}
	}
}

// contradictsDatabase reports whether the listing alone shows a history that differs from the
// database's: the newest backup starts at a commit that is not in the database's history, or that
// backup or the log ends after the database's last commit. It reads no log file, because their
// names include their transaction IDs.
//
// mutation.KeepTimeline is a deliberate bug for mutation testing, and is never active in a normal
// build.
func (r *Runner) contradictsDatabase(listing *targetListing) bool {
	last := r.env.LastCommit()
	if mutation.Is(mutation.KeepTimeline) {
		return false
	}
	if listing.newest != nil && listing.newest.Documents != nil {
		if e := listing.newest.Documents; !r.env.DescendsFrom(e.Start) || e.End.Tx > last.Tx {
			return true
		}
	}
	return listing.log.end > last.Tx
}

// findLogEnd returns the last commit of the shipped log; ok is false if there is no log file. The
// last file may never have been read back. If it is damaged, findLogEnd records that, updates
// listing, and tries the file before it.
func (r *Runner) findLogEnd(ctx context.Context, d *destination, listing *targetListing) (end storage.LogPoint, ok bool, err error) {
	for listing.log.last != nil {
		records, err := archive.ReadLogFile(ctx, listing.target, r.config.Key, *listing.log.last)
		if isErrorType[*archive.DamagedError](err) {
			// retry, in case the download was at fault
			records, err = archive.ReadLogFile(ctx, listing.target, r.config.Key, *listing.log.last)
		}
		if err == nil {
			return records[len(records)-1].LogPoint, true, nil
		}
		if !isErrorType[*archive.DamagedError](err) {
			return end, false, err
		}
		last := listing.log.last
		r.recordDamage(d, last.Name)
		r.mu.Lock()
		listing.analyze(d.state.Damaged)
		r.mu.Unlock()
		if listing.log.last == last { // more files are damaged than the state can record
			return end, false, err
		}
	}
	return end, false, nil
}

// hasDiverged reports whether the target's history of the timeline differs from the database's.
// Unlike contradictsDatabase, it also reads the last log file, and checks its last commit against
// the database's journals by taking a temporary hold there. Use it for a target to which no log is
// being shipped; otherwise the shipper has made this check.
func (r *Runner) hasDiverged(ctx context.Context, d *destination, listing *targetListing) (bool, error) {
	if r.contradictsDatabase(listing) {
		return true, r.checkOpen()
	}
	end, ok, err := r.findLogEnd(ctx, d, listing)
	if !ok {
		return false, err
	}
	hold, err := r.env.HoldLog(d.holdName+"/probe", end)
	if goneErr, ok := errors.AsType[*storage.LogGoneError](err); ok {
		return goneErr.Diverged, nil
	} else if errors.Is(err, vfs.ErrNoSpace) { // the point was found; only saving the hold failed
		return false, nil
	} else if err != nil {
		return false, err
	}
	return false, hold.Release()
}

// checkOpen returns an error if the database is closing or has failed. Callers use it so that a
// closed database is not mistaken for one that was rolled back.
func (r *Runner) checkOpen() error {
	select {
	case <-r.opts.DB.Closing():
		return &storage.ClosedError{Dir: r.opts.Dir}
	default:
		return r.env.Failed()
	}
}
