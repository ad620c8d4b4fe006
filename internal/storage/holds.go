package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/journal"
	"github.com/rookerydb/rookery/internal/storage/planted"
)

// holds decides which journals go: those that neither recovery nor a LogHold needs.
//
// Its file has the names of the holds, not their places: after Open a hold keeps all journals that are there. So following the log
// costs no write.
type holds struct {
	env  *Env
	fs   vfs.FS // the environment's, but it does not call back when the disk is full
	disk vfs.FS // as it was given

	mu     sync.Mutex // guards what follows, and is held while journals go; below all other locks of the environment
	log    *journal.Log
	all    []*LogHold
	starts []heldPoint // of exports, the oldest first
	needed uint64      // the first journal that recovery may read
	behind bool        // journals before it may be there for a hold
	closed bool
}

// load reads the file, once recovery has come to transaction last. Unless the history that it tells of goes on, it is removed.
func (h *holds) load(last TxID, needed uint64, lostCommits bool) error {
	h.needed = needed
	b, err := vfs.ReadFile(h.fs, h.env.opts.path(holdsName))
	if errors.Is(err, fs.ErrNotExist) || planted.Is(planted.ForgetHolds) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read %s: %w", holdsName, err)
	}
	file, err := decodeHolds(b)
	switch {
	case err == nil && file.env != h.env.id: // of before a compaction
	case err != nil, lostCommits, file.last > last:
		h.env.opts.Logger.Warn("backup state does not match the data files; the next backup will be a full one", "dir", h.env.opts.Dir)
	default:
		for _, held := range file.holds {
			h.all = append(h.all, &LogHold{holds: h, name: held.name, at: journal.Start{Tx: uint64(held.tx)}})
		}
		h.starts = file.starts
		return nil
	}
	if err := h.fs.Remove(h.env.opts.path(holdsName)); err != nil {
		return err
	}
	return h.fs.SyncDir(h.env.opts.Dir)
}

// saveLocked writes the file.
func (h *holds) saveLocked() error {
	if h.closed {
		return &ClosedError{Dir: h.env.opts.Dir}
	}
	file := holdsFile{env: h.env.id, last: h.env.chain.current.Load().tx, starts: h.starts}
	for _, hold := range h.all {
		if hold.name != "" {
			file.holds = append(file.holds, heldName{hold.name, TxID(hold.at.Tx)})
		}
	}
	return asDiskFull(vfs.WriteFileDurable(h.fs, h.env.opts.path(holdsName), appendHolds(nil, file)))
}

// saveOrWarnLocked is for what may be lost: a hold then keeps too much after the next Open, or the next backup is a full one.
func (h *holds) saveOrWarnLocked() {
	if err := h.saveLocked(); err != nil {
		h.env.opts.Logger.Warn("failed to save backup state", "dir", h.env.opts.Dir, "err", err)
	}
}

// close notes how far the holds have come, for a compaction to tell.
func (h *holds) close() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.env.Failed() == nil && slices.ContainsFunc(h.all, func(hold *LogHold) bool { return hold.name != "" }) {
		h.saveOrWarnLocked()
	}
	h.closed = true
}

func (h *holds) useLog(log *journal.Log) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.log = log
}

// add makes a hold without a name.
func (h *holds) add(at journal.Start) *LogHold {
	h.mu.Lock()
	defer h.mu.Unlock()
	hold := &LogHold{holds: h, at: at}
	h.all = append(h.all, hold)
	return hold
}

// name makes hold the durable one of that name.
func (h *holds) name(hold *LogHold, name string, at journal.Start) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if hold.at = at; hold.ended != "" && at.Journal >= h.needed { // it gave way while it kept everything, and needs nothing of that
		hold.ended, h.all = "", append(h.all, hold)
	}
	if err := hold.endedLocked(); err != nil {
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

// noteStart remembers the start of an export; see Env.Continues.
func (h *holds) noteStart(start heldPoint) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if slices.Contains(h.starts, start) {
		return
	}
	h.starts = append(h.starts[max(0, len(h.starts)+1-exportStartsMax):], start)
	h.saveOrWarnLocked()
}

// endLocked ends the holds that match, and returns those with names.
func (h *holds) endLocked(why string, match func(*LogHold) bool) (named []*LogHold) {
	h.all = slices.DeleteFunc(h.all, func(hold *LogHold) bool {
		if !match(hold) {
			return false
		}
		if hold.ended = why; hold.name != "" {
			named = append(named, hold)
		}
		return true
	})
	return named
}

func (h *holds) release(match func(*LogHold) bool) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.endLocked("the hold was released", match)) == 0 {
		return nil
	}
	return h.saveLocked()
}

// waitedFor is how many commits the hold that is furthest behind has not passed.
func (h *holds) waitedFor() (commits uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, hold := range h.all {
		commits = max(commits, uint64(h.env.chain.current.Load().tx)-hold.at.Tx)
	}
	return commits
}

// retire lets the journals before needed go, as far as they are not held; both headers have synced.
func (h *holds) retire(needed uint64, synced *mark) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.needed = needed
	for _, hold := range h.all {
		if hold.at.Tx == uint64(synced.tx) { // it waits for nothing before the header, whatever files a restart has begun
			hold.at.Position = synced.end
		}
	}
	return h.retireLocked()
}

// retireReleased lets go what was held at the last sync and is not any more.
func (h *holds) retireReleased() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.behind || h.closed {
		return nil
	}
	return h.retireLocked()
}

func (h *holds) retireLocked() error {
	if len(h.all) > 0 {
		h.boundLocked()
	}
	first := h.needed
	for _, hold := range h.all {
		if !planted.Is(planted.IgnoreHolds) {
			first = min(first, hold.at.Journal)
		}
	}
	h.behind = first < h.needed
	return h.log.Retire(first)
}

// keptLocked is how many bytes of files are there only for the hold.
func (h *holds) keptLocked(hold *LogHold) int64 {
	return h.log.BytesBetween(journal.Position{Journal: hold.at.Journal}, journal.Position{Journal: h.needed})
}

// boundLocked ends holds that keep too much.
func (h *holds) boundLocked() {
	bound := h.env.opts.HeldLogBytesMax
	free, known := vfs.FreeBytes(h.disk, h.env.opts.Dir)
	ended := h.endLocked("more of it waited than may be kept", func(hold *LogHold) bool {
		kept := h.keptLocked(hold)
		return kept > bound || known && kept > (kept+free)/heldRoomPart
	})
	h.gaveWayLocked(ended)
}

func (h *holds) gaveWayLocked(ended []*LogHold) {
	for _, hold := range ended {
		h.env.opts.Logger.Warn("log removed before it was backed up", "dir", h.env.opts.Dir, "hold", hold.name, "reason", hold.ended)
	}
	if len(ended) > 0 {
		_ = h.saveLocked() // the disk may be full still; then the hold is back after the next Open, and gives way again
	}
}

const reasonDiskFull = "it was removed because the disk was full"

// giveWay removes the journals that only holds need, and says whether that has made room.
func (h *holds) giveWay() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.log == nil || h.closed || !h.behind && len(h.all) == 0 || h.keptLocked(&LogHold{}) == 0 {
		return false
	}
	ended := h.endLocked(reasonDiskFull, func(hold *LogHold) bool { return h.keptLocked(hold) > 0 })
	err := h.log.Remove(h.needed)
	h.gaveWayLocked(ended)
	return err == nil
}

// giveWayBeforeLog is giveWay for a log that could not be begun.
func (h *holds) giveWayBeforeLog() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.all) == 0 {
		return false
	}
	removed, err := journal.RemoveBefore(h.fs, h.env.opts.journalDir(), h.needed)
	if removed > 0 {
		h.gaveWayLocked(h.endLocked(reasonDiskFull, func(*LogHold) bool { return true }))
	}
	return removed > 0 && err == nil
}

// yieldingFS is the file system of an environment: what a full disk refuses is tried again when holds have given way. So no writer of
// any of its files has to think of them.
type yieldingFS struct {
	vfs.FS
	holds *holds
}

// Open implements vfs.FS.
func (y yieldingFS) Open(name string, mode vfs.Mode) (vfs.File, error) {
	f, err := y.FS.Open(name, mode)
	if errors.Is(err, vfs.ErrNoSpace) && y.holds.giveWay() {
		f, err = y.FS.Open(name, mode)
	}
	if err != nil || mode&vfs.Write == 0 {
		return f, err
	}
	return &yieldingFile{File: f, holds: y.holds}, nil
}

type yieldingFile struct {
	vfs.File
	holds *holds
}

func (f *yieldingFile) WriteAt(p []byte, off int64) (int, error) {
	n, err := f.File.WriteAt(p, off)
	if errors.Is(err, vfs.ErrNoSpace) && f.holds.giveWay() {
		return f.File.WriteAt(p, off)
	}
	return n, err
}

func (f *yieldingFile) Allocate(off, length int64) error {
	err := f.File.Allocate(off, length)
	if errors.Is(err, vfs.ErrNoSpace) && f.holds.giveWay() {
		return f.File.Allocate(off, length)
	}
	return err
}
