package audit

import (
	"fmt"
	"io"
	"path"
	"sync"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Log is the audit log of one node. Its methods may be called by any number of goroutines.
type Log struct {
	o        Options
	refusals refusals

	maintaining sync.Mutex // guards the next two, and is held by Maintain
	reported    Anchor     // the last one that did not match the files
	announced   uint64     // entries before it were reported as deleted

	deleting sync.RWMutex // keeps the files for those who read them

	writing sync.Mutex // guards what follows. It is held while a line is written, as each line depends on the one before
	lock    io.Closer  // nil when closed
	head    Anchor     // the newest durable entry
	file    file       // that has it
	size    int64      // of file
	backlog []Entry    // not written yet, oldest first
	failure error      // why they are not
	lost    uint64     // entries that the backlog had no room for
}

// Record writes an event. Refusals are counted, so that a flood of them takes little room. An entry that the disk does not take waits in memory.
func (l *Log) Record(e Entry) {
	e.Time = l.o.Now().UTC()
	if e.Outcome == Refused && e.Start == 0 {
		if e = e.cleaned(); l.refusals.admit(e) {
			l.add(e, refusalRoom)
		}
		return
	}
	l.add(e.cleaned(), vitalRoom)
}

// Begin writes that an action starts, and returns the Start for the entry with its outcome. If the disk has taken nothing for so long that the backlog is
// full, the error is a *StalledError, and the action must not start. A vital action starts anyway: it may be the one that frees the disk.
func (l *Log) Begin(e Entry, vital bool) (start uint64, err error) {
	e.Time, e.Outcome = l.o.Now().UTC(), Started
	l.writing.Lock()
	defer l.writing.Unlock()
	if l.flushLocked(); len(l.backlog) >= BacklogMax && !vital {
		return 0, &StalledError{Cause: l.failure}
	}
	return l.addLocked(e.cleaned(), vitalRoom), nil
}

// add writes e, or keeps it if fewer than room entries wait.
func (l *Log) add(e Entry, room int) {
	l.writing.Lock()
	defer l.writing.Unlock()
	l.flushLocked()
	l.addLocked(e, room)
}

func (l *Log) addLocked(e Entry, room int) (number uint64) {
	if len(l.backlog) < room {
		l.backlog = append(l.backlog, e)
		number = l.head.Number + uint64(len(l.backlog))
	} else {
		l.lost++
	}
	if l.failure == nil {
		l.flushLocked()
	}
	if l.failure != nil { // memory is lost in a crash, and the server's log may be on another disk
		l.o.Logger.Error("audit entry not written", "caller", e.Caller, "credential", e.Credential, "from", e.From, "action", e.Action, "target", e.Target,
			"outcome", e.Outcome, "kept_in_memory", number != 0, "err", l.failure)
	}
	return number
}

// flushLocked writes the backlog, as far as the disk takes it.
func (l *Log) flushLocked() {
	for len(l.backlog) > 0 {
		if l.failure = l.writeLocked(l.backlog[0]); l.failure != nil {
			return
		}
		if l.backlog = l.backlog[1:]; l.lost > 0 {
			l.backlog = append(l.backlog, l.damage(fmt.Sprintf("%d entries were lost while the log could not be written", l.lost)))
			l.lost = 0
		}
	}
}

func (l *Log) damage(reason string) Entry {
	return Entry{Time: l.o.Now().UTC(), Action: "check audit log", Outcome: Damaged, Reason: reason}
}

// writeLocked appends one entry. It opens the file by name each time: if somebody has replaced it, entries must not go to a file without a name.
func (l *Log) writeLocked(e Entry) error {
	if l.lock == nil {
		return fmt.Errorf("the audit log in %s is closed", l.o.Dir)
	}
	e.Number, e.Previous = l.head.Number+1, l.head.Hash
	line := encode(e)
	if l.failure == nil && !l.fitsLocked(e, len(line)) { // after a failure, the same line goes to the same place
		l.file, l.size = fileFor(e), 0
	}
	if err := l.file.writeAt(l.o.FS, l.o.Dir, line, l.size); err != nil {
		return fmt.Errorf("write the audit log: %w", err)
	}
	l.head, l.size = Anchor{Number: e.Number, Hash: hashOf(line)}, l.size+int64(len(line))
	return nil
}

// fitsLocked tells whether a line goes into the current file. One that somebody has changed is left as it is.
func (l *Log) fitsLocked(e Entry, bytes int) bool {
	if l.size == 0 || !l.file.day.Equal(dayOf(e.Time)) || l.size+int64(bytes) > min(fileBytesMax, l.o.KeepBytes/4) {
		return false
	}
	info, err := l.o.FS.Stat(path.Join(l.o.Dir, l.file.name))
	return err == nil && info.SizeBytes == l.size
}

// state returns the newest durable entry, and how many wait and why.
func (l *Log) state() (head Anchor, waiting int, failure error) {
	l.writing.Lock()
	defer l.writing.Unlock()
	return l.head, len(l.backlog), l.failure
}

// Close writes the refusals that were only counted so far. Entries that the disk still does not take are lost; the server's log has them.
func (l *Log) Close() error {
	l.flush(true)
	l.writing.Lock()
	defer l.writing.Unlock()
	lock := l.lock
	if l.lock = nil; lock == nil {
		return nil
	}
	return lock.Close()
}

// flush writes the backlog, and the summaries of refusals that are due, or all of them.
func (l *Log) flush(all bool) {
	for _, e := range l.refusals.summaries(l.o.Now().UTC(), all) {
		l.add(e, refusalRoom)
	}
	l.writing.Lock()
	defer l.writing.Unlock()
	l.flushLocked()
}

// StalledError reports an action that was not started, because the audit log cannot record it.
type StalledError struct{ Cause error }

// Kind implements the fault package's contract.
func (*StalledError) Kind() fault.Kind { return fault.Unavailable }

func (e *StalledError) Error() string {
	return fmt.Sprintf("the audit log cannot be written, and %d entries are waiting (%v): free disk space or repair its directory; "+
		"operators can still delete databases and credentials", BacklogMax, e.Cause)
}
