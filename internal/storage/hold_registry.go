package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/journal"
)

// holdRegistry tracks the LogHolds and decides which journals can be retired (reused or deleted):
// journals that neither recovery nor any hold needs.
//
// The holds file stores the names of the holds, but not their journal positions. After Open, a hold
// therefore retains all existing journals, and in exchange advancing a hold never costs a write.
type holdRegistry struct {
	env   *Env
	fs    vfs.FS // the environment's file system, without the reclaimingFS wrapper
	rawFS vfs.FS // the file system that was passed to Open

	// mu guards the fields below. It is held while journals are retired, and is acquired after all
	// other Env locks.
	mu                 sync.Mutex
	log                *journal.Log
	active             []*LogHold
	exportStarts       []exportStart // start points of past exports, oldest first
	firstNeededJournal uint64        // the first journal that recovery may read
	closed             bool

	// hasRetained is set while journals before firstNeededJournal may still exist because of a hold.
	// It is written under mu.
	hasRetained atomic.Bool
}

// load reads the holds file after recovery has reached transaction last. It removes the file if it
// does not belong to the recovered history, as when recovery has dropped commits (lostCommits).
func (h *holdRegistry) load(last TxID, firstNeeded uint64, lostCommits bool) error {
	h.firstNeededJournal = firstNeeded
	b, err := vfs.ReadFile(h.fs, h.env.opts.path(holdsName))
	if errors.Is(err, fs.ErrNotExist) || mutation.Is(mutation.ForgetHolds) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read %s: %w", holdsName, err)
	}
	file, err := decodeHolds(b)
	switch {
	case err == nil && file.env != h.env.id: // the file is from before a compaction; remove it silently
	case err != nil, lostCommits, file.last > last:
		h.env.opts.Logger.Warn("backup state does not match the data files; the next backup will be a full one", "dir", h.env.opts.Dir)
	default:
		for _, saved := range file.holds {
			h.active = append(h.active, &LogHold{holds: h, name: saved.name, position: journal.Start{Tx: uint64(saved.tx)}})
		}
		h.exportStarts = file.starts
		return nil
	}
	if err := h.fs.Remove(h.env.opts.path(holdsName)); err != nil {
		return err
	}
	return h.fs.SyncDir(h.env.opts.Dir)
}

// saveLocked durably writes the holds file.
func (h *holdRegistry) saveLocked() error {
	if h.closed {
		return &ClosedError{Dir: h.env.opts.Dir}
	}
	file := holdsFile{env: h.env.id, last: h.env.chain.lastDurable().tx, starts: h.exportStarts}
	for _, hold := range h.active {
		if hold.name != "" {
			file.holds = append(file.holds, savedHold{hold.name, TxID(hold.position.Tx)})
		}
	}
	return asDiskFull(vfs.WriteFileDurable(h.fs, h.env.opts.path(holdsName), appendHolds(nil, file)))
}

// saveOrWarnLocked saves changes whose loss is tolerable, and only logs a failure. At worst, a hold
// retains too much after the next Open, or the next backup is a full one.
func (h *holdRegistry) saveOrWarnLocked() {
	if err := h.saveLocked(); err != nil {
		h.env.opts.Logger.Warn("failed to save backup state", "dir", h.env.opts.Dir, "err", err)
	}
}

// close saves how far the named holds have advanced. A compaction after the next Open computes
// CompactionResult.UnshippedCommits from that.
func (h *holdRegistry) close() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.env.Failed() == nil && slices.ContainsFunc(h.active, func(hold *LogHold) bool { return hold.name != "" }) {
		h.saveOrWarnLocked()
	}
	h.closed = true
}

func (h *holdRegistry) setLog(log *journal.Log) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.log = log
}

// add creates an unnamed hold, which is not persisted.
func (h *holdRegistry) add(start journal.Start) *LogHold {
	h.mu.Lock()
	defer h.mu.Unlock()
	hold := &LogHold{holds: h, position: start}
	h.active = append(h.active, hold)
	return hold
}

// persist gives hold a name, moves it to start, and saves it in the holds file. If hold replaces
// another one with that name, the file already contains the name, and is not written.
func (h *holdRegistry) persist(hold *LogHold, name string, start journal.Start) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	// During HoldLog's search, the hold retained all journals and may have been revoked. Revive it
	// if it needs none of the journals that were removed.
	if hold.position = start; hold.endReason != "" && start.Journal >= h.firstNeededJournal {
		hold.endReason, h.active = "", append(h.active, hold)
	}
	if err := hold.errLocked(); err != nil {
		return err
	}
	replaced := h.endLocked("another hold took its place", func(other *LogHold) bool { return other.name == name })
	if hold.name = name; len(replaced) > 0 {
		return nil
	}
	err := h.saveLocked()
	if err != nil {
		hold.name = ""
	}
	return err
}

// recordExportStart remembers the start point of an export; see Env.DescendsFrom.
func (h *holdRegistry) recordExportStart(start exportStart) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if slices.Contains(h.exportStarts, start) {
		return
	}
	h.exportStarts = append(h.exportStarts[max(0, len(h.exportStarts)+1-exportStartsMax):], start)
	h.saveOrWarnLocked()
}

// endLocked ends the matching holds for the given reason, and returns the named ones among them.
func (h *holdRegistry) endLocked(reason string, match func(*LogHold) bool) (named []*LogHold) {
	h.active = slices.DeleteFunc(h.active, func(hold *LogHold) bool {
		if !match(hold) {
			return false
		}
		if hold.endReason = reason; hold.name != "" {
			named = append(named, hold)
		}
		return true
	})
	return named
}

func (h *holdRegistry) release(match func(*LogHold) bool) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.endLocked("the hold was released", match)) == 0 {
		return nil
	}
	return h.saveLocked()
}

// maxLag returns the number of commits by which the slowest hold trails the log.
func (h *holdRegistry) maxLag() (commits uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, hold := range h.active {
		commits = max(commits, uint64(h.env.chain.lastDurable().tx)-hold.position.Tx)
	}
	return commits
}

// retire retires the journals before firstNeededJournal that no hold retains. Both headers now
// durably record the given commit state.
func (h *holdRegistry) retire(firstNeeded uint64, synced *commitState) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.firstNeededJournal = firstNeeded
	for _, hold := range h.active {
		// A hold that has seen every commit up to the header needs no earlier journal. Move it to
		// the header's position, which after a restart is in a newer file than the hold's last
		// record.
		if hold.position.Tx == uint64(synced.tx) {
			hold.position.Position = synced.end
		}
	}
	return h.retireLocked()
}

// retireReleased retires the journals that were held at the last sync and have been released since.
func (h *holdRegistry) retireReleased() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.hasRetained.Load() || h.closed {
		return nil
	}
	return h.retireLocked()
}

func (h *holdRegistry) retireLocked() error {
	if h.log == nil { // see Env.createLog
		return nil
	}
	if len(h.active) > 0 {
		h.enforceLimitLocked()
	}
	first := h.firstNeededJournal
	for _, hold := range h.active {
		if !mutation.Is(mutation.IgnoreHolds) {
			first = min(first, hold.position.Journal)
		}
	}
	h.hasRetained.Store(first < h.firstNeededJournal)
	return h.log.Retire(first)
}

// retainedBytesLocked returns the size of the journals that hold needs but recovery does not. The
// zero LogHold needs all journals.
func (h *holdRegistry) retainedBytesLocked(hold *LogHold) int64 {
	return h.log.BytesBetween(journal.Position{Journal: hold.position.Journal}, journal.Position{Journal: h.firstNeededJournal})
}

// enforceLimitLocked revokes holds that retain more than Options.BackupJournalBytesMax or too large
// a share of the available disk space.
func (h *holdRegistry) enforceLimitLocked() {
	limit := h.env.opts.BackupJournalBytesMax
	free, known := vfs.FreeBytes(h.rawFS, h.env.opts.Dir)
	ended := h.endLocked("the retained log exceeded its limit", func(hold *LogHold) bool {
		retained := h.retainedBytesLocked(hold)
		return retained > limit || known && retained > (retained+free)/heldSpaceDivisor
	})
	h.reportRevokedLocked(ended)
}

func (h *holdRegistry) reportRevokedLocked(ended []*LogHold) {
	for _, hold := range ended {
		h.env.opts.Logger.Warn("log removed before it was backed up", "dir", h.env.opts.Dir, "hold", hold.name, "reason", hold.endReason)
	}
	if len(ended) > 0 {
		_ = h.saveLocked() // if the disk is still full, the hold returns at the next Open and is revoked again
	}
}

const reasonDiskFull = "it was removed because the disk was full"

// reclaim revokes the holds that retain journals, and deletes the journals that only holds needed.
// It reports whether that freed any space.
func (h *holdRegistry) reclaim() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.log == nil || h.closed || !h.hasRetained.Load() && len(h.active) == 0 || h.retainedBytesLocked(&LogHold{}) == 0 {
		return false
	}
	ended := h.endLocked(reasonDiskFull, func(hold *LogHold) bool { return h.retainedBytesLocked(hold) > 0 })
	err := h.log.Remove(h.firstNeededJournal)
	h.reportRevokedLocked(ended)
	return err == nil
}

// reclaimWithoutLog is like reclaim, for when the log could not be created after recovery. It also
// removes obsolete journals that no hold retains, because only a log can retire them.
func (h *holdRegistry) reclaimWithoutLog() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	removed, err := journal.RemoveBefore(h.fs, h.env.opts.journalDir(), h.firstNeededJournal)
	if removed > 0 && len(h.active) > 0 {
		h.reportRevokedLocked(h.endLocked(reasonDiskFull, func(*LogHold) bool { return true }))
	}
	return removed > 0 && err == nil
}

// reclaimingFS wraps an environment's file system. When an operation fails because the disk is
// full, it reclaims the space retained by holds and retries. Code that writes the environment's
// files can therefore ignore holds.
type reclaimingFS struct {
	vfs.FS
	holds *holdRegistry
}

func (r reclaimingFS) Open(name string, mode vfs.Mode) (vfs.File, error) {
	f, err := r.FS.Open(name, mode)
	if errors.Is(err, vfs.ErrNoSpace) && r.holds.reclaim() {
		f, err = r.FS.Open(name, mode)
	}
	if err != nil || mode&vfs.Write == 0 {
		return f, err
	}
	return &reclaimingFile{File: f, holds: r.holds}, nil
}

type reclaimingFile struct {
	vfs.File
	holds *holdRegistry
}

func (f *reclaimingFile) WriteAt(p []byte, off int64) (int, error) {
	n, err := f.File.WriteAt(p, off)
	if errors.Is(err, vfs.ErrNoSpace) && f.holds.reclaim() {
		return f.File.WriteAt(p, off)
	}
	return n, err
}

func (f *reclaimingFile) Allocate(off, length int64) error {
	err := f.File.Allocate(off, length)
	if errors.Is(err, vfs.ErrNoSpace) && f.holds.reclaim() {
		return f.File.Allocate(off, length)
	}
	return err
}
