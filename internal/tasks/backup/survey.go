package backup

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/planted"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/target"
)

// survey is what a target has of the task, as one listing shows it.
type survey struct {
	target  target.Target
	catalog *archive.Catalog

	// The rest is of one timeline.
	timeline *archive.Timeline
	newest   *archive.Backup   // whether it can be restored or not
	chain    []*archive.Backup // from the full backup to newest; nil if a file of it is missing or damaged
	log      stretch
}

// stretch is the end of a shipped log, as far back as no file is missing or damaged.
type stretch struct {
	after, end storage.TxID
	last       *archive.LogFile // the newest file that is not damaged
	broken     *Gap             // what comes before after, if that is not the start of the log
	bytes      int64            // of the files that reach beyond the newest backup
}

// head is the backup on which an increment can build, or nil.
func (s *survey) head() *archive.Backup {
	if len(s.chain) == 0 {
		return nil
	}
	return s.newest
}

// survey lists a target, and notes on what the log builds there.
func (r *Runner) survey(ctx context.Context, d *destination, l *archive.Timeline) (*survey, error) {
	t, err := r.open(ctx, d)
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	known, sets := d.base, d.baseSets
	r.mu.Unlock()
	s := &survey{target: t, catalog: &archive.Catalog{}, timeline: l}
	if r.c.TaskID == 0 {
		return s, nil
	}
	if s.catalog, err = archive.ListOwn(ctx, t, r.c.Key, r.owner); err != nil {
		return nil, err
	}
	behind := false // a listing can be older than the target
	if known != nil && !slices.ContainsFunc(s.catalog.Backups, func(b *archive.Backup) bool { return b.ID == known.id }) &&
		!slices.ContainsFunc(s.catalog.Unreadable, func(f archive.Unreadable) bool { return f.ID == known.id }) {
		if behind, err = archive.Exists(ctx, t, known.name); err != nil {
			return nil, err
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	s.read(d.memory.Damaged)
	if head := s.head(); !behind && sets == d.baseSets && l == r.memory.Timeline {
		if head == nil {
			d.loseBase()
		} else if d.base == nil || d.base.id != head.ID {
			d.setBase(baseOf(&head.Manifest, s.chain[0].Time))
		}
	}
	return s, nil
}

// loseBase notes that the chain that was built on cannot be relied on any more.
func (d *destination) loseBase() {
	if d.base == nil {
		return
	}
	if d.shipper != nil {
		d.memory.openGap(Gap{From: d.base.chainStart, Reason: damagedChain})
	}
	d.memory.Safe, d.memory.SafeAt = storage.LogPoint{}, d.base.chainStart
	d.setBase(nil)
}

// read looks for the timeline in the catalog. damaged is sorted.
func (s *survey) read(damaged []string) {
	s.newest, s.chain, s.log = nil, nil, stretch{}
	byID := map[archive.ID]*archive.Backup{}
	for _, b := range s.catalog.Backups {
		if b.Timeline == s.timeline.Name() && b.Owner == s.timeline.Owner && b.Encrypted == s.timeline.Encrypted {
			s.newest, byID[b.ID] = b, b
		}
	}
	if s.newest != nil && !slices.ContainsFunc(damaged, func(name string) bool { return inFolder(name, s.newest.Folder) }) {
		s.chain = chainOf(s.newest, byID)
	}
	if log := s.catalog.Log(s.timeline.Name()); log != nil {
		s.readLog(log, damaged)
	}
}

func inFolder(name, folder string) bool { return strings.HasPrefix(name, folder+"/") }

func chainOf(b *archive.Backup, byID map[archive.ID]*archive.Backup) (chain []*archive.Backup) {
	for ; b != nil && len(b.Faults) == 0; b = byID[b.Parent] {
		if chain = append(chain, b); b.Full() {
			slices.Reverse(chain)
			return chain
		}
	}
	return nil
}

func (s *survey) readLog(log *archive.LogFolder, damaged []string) {
	short := map[string]bool{}
	for _, f := range log.Faults {
		short[f.Name] = true
	}
	at, since := &s.log, time.Time{}
	for i, f := range log.Files {
		_, bad := slices.BinarySearch(damaged, f.Name)
		switch {
		case bad || short[f.Name]:
			at.after, at.broken = max(at.after, f.Last), &Gap{AfterTx: f.First - 1, From: f.Earliest, Reason: damagedLog}
		case i == 0:
			at.after = f.First - 1
		case f.First > at.end+1:
			at.after, at.broken = f.First-1, &Gap{AfterTx: at.end, From: since, Reason: missingLog}
			if f.AfterGap {
				at.broken.Reason = goneLog
			}
		}
		if !bad && !short[f.Name] && (at.last == nil || f.Last > at.last.Last) {
			at.last = &log.Files[i]
		}
		if f.Last > at.end {
			at.end, since = f.Last, f.Time
		}
		if s.newest != nil && s.newest.Documents != nil && f.Last > s.newest.Documents.End.Tx {
			at.bytes += f.Size
		}
	}
}

// contradicts says whether the backups or the names of the log show a history that is not the database's.
func (r *Runner) contradicts(s *survey) bool {
	last := r.env.LastCommit()
	if planted.Is(planted.KeepTimeline) {
		return false
	}
	if s.newest != nil && s.newest.Documents != nil {
		if e := s.newest.Documents; !r.env.Continues(e.Start) || e.End.Tx > last.Tx {
			return true
		}
	}
	return s.log.end > last.Tx
}

// logEnd returns the last commit of the shipped log; ok is false if there is no file. The last file may be one that was never read back; if it is
// damaged, that is noted, and s tells of it.
func (r *Runner) logEnd(ctx context.Context, d *destination, s *survey) (end storage.LogPoint, ok bool, err error) {
	for s.log.last != nil {
		records, err := archive.ReadLogFile(ctx, s.target, r.c.Key, *s.log.last)
		if is[*archive.DamagedError](err) {
			records, err = archive.ReadLogFile(ctx, s.target, r.c.Key, *s.log.last) // it may have been the download
		}
		if err == nil {
			return records[len(records)-1].LogPoint, true, nil
		}
		if !is[*archive.DamagedError](err) {
			return end, false, err
		}
		last := s.log.last
		r.noteDamage(d, last.Name)
		r.mu.Lock()
		s.read(d.memory.Damaged)
		r.mu.Unlock()
		if s.log.last == last { // more is damaged than is remembered
			return end, false, err
		}
	}
	return end, false, nil
}

// diverged says whether the target has a history of the timeline that is not the database's. It is for a target to which no log is being shipped.
func (r *Runner) diverged(ctx context.Context, d *destination, s *survey) (bool, error) {
	if r.contradicts(s) {
		return true, r.unlessClosed()
	}
	end, ok, err := r.logEnd(ctx, d, s)
	if !ok {
		return false, err
	}
	hold, err := r.env.HoldLog(d.hold+"/probe", end)
	if gone, ok := errors.AsType[*storage.LogGoneError](err); ok {
		return gone.Diverged, nil
	} else if errors.Is(err, vfs.ErrNoSpace) { // the point was found, and only the hold could not be saved
		return false, nil
	} else if err != nil {
		return false, err
	}
	return false, hold.Release()
}

// unlessClosed keeps a database that has been closed from looking like one that went back.
func (r *Runner) unlessClosed() error {
	select {
	case <-r.o.DB.Closing():
		return &storage.ClosedError{Dir: r.o.Dir}
	default:
		return r.env.Failed()
	}
}
