package audit

import (
	"fmt"
	"io"
	"path"
	"sync"

	"github.com/rookerydb/rookery/internal/base/ctxsync"
	"github.com/rookerydb/rookery/internal/base/fault"
)

// Log is the audit log of one node. It is safe for concurrent use.
type Log struct {
	opts     Options
	refusals refusalLimiter

	maintainMu             ctxsync.Mutex // held by Maintain; guards the next two fields
	reportedMismatch       Anchor        // last anchor that did not match the files
	deletionRecordedBefore uint64        // the deletion of entries before this number has been recorded

	deleteMu sync.RWMutex // read-locked by readers of the files, so that Maintain does not delete them

	// writeMu guards the fields below. It is held while a line is written, because each line
	// depends on the previous line.
	writeMu  sync.Mutex
	dirLock  io.Closer // lock on the directory; nil after Close
	head     Anchor    // newest durable entry
	file     logFile   // file that contains head
	size     int64     // size of file
	backlog  []Entry   // entries not yet written, oldest first
	writeErr error     // error that keeps the backlog from being written
	dropped  uint64    // number of entries dropped because the backlog was full
}

// Record appends an entry. Repeated refusals are only counted and later summarized, so that a flood
// of them takes little space. An entry that cannot be written waits in the in-memory backlog.
func (l *Log) Record(e Entry) {
	e.Time = l.opts.Now().UTC()
	if e.Outcome == Refused && e.Start == 0 {
		if e = e.sanitized(); l.refusals.admit(e) {
			l.add(e, refusalBacklogMax)
		}
		return
	}
	l.add(e.sanitized(), criticalBacklogMax)
}

// Begin records that an action is starting, and returns the value for Entry.Start of the entry with
// its outcome.
//
// If the disk has been unwritable for so long that the backlog is full, Begin returns an error of
// kind fault.Unavailable, and the action must not start. A critical action is allowed regardless,
// because it may be needed to free disk space.
func (l *Log) Begin(e Entry, critical bool) (start uint64, err error) {
	e.Time, e.Outcome = l.opts.Now().UTC(), Started
	l.writeMu.Lock()
	defer l.writeMu.Unlock()
	if l.flushLocked(); len(l.backlog) >= BacklogMax && !critical {
		return 0, fault.Errorf(fault.Unavailable,
			"the audit log cannot be written, and %d entries are waiting (%v): free disk space or repair its "+
				"directory; operators can still delete databases and credentials",
			BacklogMax, l.writeErr)
	}
	return l.addLocked(e.sanitized(), criticalBacklogMax), nil
}

// add writes e. If the disk is not writable, it queues e, unless the backlog already has backlogMax
// entries.
func (l *Log) add(e Entry, backlogMax int) {
	l.writeMu.Lock()
	defer l.writeMu.Unlock()
	l.flushLocked()
	l.addLocked(e, backlogMax)
}

// addLocked is like add, and returns the sequence number that e has or will get, or 0 if e was
// dropped. The caller must have tried to flush the backlog.
func (l *Log) addLocked(e Entry, backlogMax int) (number uint64) {
	if len(l.backlog) < backlogMax {
		l.backlog = append(l.backlog, e)
		number = l.head.Number + uint64(len(l.backlog))
	} else {
		l.dropped++
	}
	if l.writeErr == nil {
		l.flushLocked()
	}
	// Copy the entry to the server log, which may be on another disk, because a crash would lose
	// the backlog.
	if l.writeErr != nil {
		l.opts.Logger.Error("failed to write audit entry", "caller", e.Caller, "credential", e.Credential, "from", e.From,
			"action", e.Action, "target", e.Target,
			"outcome", e.Outcome, "kept_in_memory", number != 0, "err", l.writeErr)
	}
	return number
}

// flushLocked writes the backlog until it is empty or a write fails. If entries were dropped, the
// first successful write makes room for a Damaged entry that reports their number.
func (l *Log) flushLocked() {
	for len(l.backlog) > 0 {
		if l.writeErr = l.writeLocked(l.backlog[0]); l.writeErr != nil {
			return
		}
		if l.backlog = l.backlog[1:]; l.dropped > 0 {
			l.backlog = append(l.backlog, l.damageEntry(fmt.Sprintf("%d entries were lost while the log could not be written", l.dropped)))
			l.dropped = 0
		}
	}
}

func (l *Log) damageEntry(reason string) Entry {
	return Entry{Time: l.opts.Now().UTC(), Action: "check audit log", Outcome: Damaged, Reason: reason}
}

// writeLocked appends one entry and syncs it. It opens the file by name every time, so that entries
// never go to an unlinked file after the file has been replaced.
func (l *Log) writeLocked(e Entry) error {
	if l.dirLock == nil {
		return fmt.Errorf("the audit log in %s is closed", l.opts.Dir)
	}
	e.Number, e.Previous = l.head.Number+1, l.head.Hash
	line := encode(e)
	// Never start a new file after a failed write: the retry must write the same line at the same
	// offset.
	if l.writeErr == nil && !l.fitsLocked(e, len(line)) {
		l.file, l.size = newLogFile(e), 0
	}
	if err := l.file.writeAt(l.opts.FS, l.opts.Dir, line, l.size); err != nil {
		return fmt.Errorf("write the audit log: %w", err)
	}
	l.head, l.size = Anchor{Number: e.Number, Hash: hashLine(line)}, l.size+int64(len(line))
	return nil
}

// fitsLocked reports whether e, whose line has lineBytes bytes, belongs in the current file. A file
// holds the entries of one day, up to fileBytesMax or a quarter of Options.RetainedBytesMax,
// because retention can delete only whole files. If the file's size was changed externally,
// fitsLocked reports false, which leaves that file untouched.
func (l *Log) fitsLocked(e Entry, lineBytes int) bool {
	if l.size == 0 || !l.file.day.Equal(startOfDay(e.Time)) || l.size+int64(lineBytes) > min(fileBytesMax, l.opts.RetainedBytesMax/4) {
		return false
	}
	info, err := l.opts.FS.Stat(path.Join(l.opts.Dir, l.file.name))
	return err == nil && info.SizeBytes == l.size
}

// writeState returns the newest durable entry, the length of the backlog, and the error that keeps
// the backlog from being written.
func (l *Log) writeState() (head Anchor, backlogLen int, writeErr error) {
	l.writeMu.Lock()
	defer l.writeMu.Unlock()
	return l.head, len(l.backlog), l.writeErr
}

// Close writes summaries for the refusals that have only been counted, and releases the directory.
// Entries that still cannot be written are lost, but appear in the server log.
func (l *Log) Close() error {
	l.flush(true)
	l.writeMu.Lock()
	defer l.writeMu.Unlock()
	lock := l.dirLock
	if l.dirLock = nil; lock == nil {
		return nil
	}
	return lock.Close()
}

// flush writes the backlog and the refusal summaries that are due. If all is set, it writes every
// pending summary.
func (l *Log) flush(all bool) {
	for _, e := range l.refusals.summaries(l.opts.Now().UTC(), all) {
		l.add(e, refusalBacklogMax)
	}
	l.writeMu.Lock()
	defer l.writeMu.Unlock()
	l.flushLocked()
}
