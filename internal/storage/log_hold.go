package storage

import (
	"errors"
	"iter"
	"slices"

	"github.com/rookerydb/rookery/internal/storage/journal"
)

// LogHold keeps the log after a point, for somebody who reads it behind the writer. It gives way when the disk is full, and above
// Options.HeldLogBytesMax: a backup never makes a database refuse writes. Its methods may be called by several goroutines.
type LogHold struct {
	holds *holds
	name  string // empty for that of an export, which ends with the process

	// Guarded by holds.mu.
	at     journal.Start    // its position is that of the next record, or before it
	recent [2]journal.Start // behind the last records that were read, so that Advance need not read them again
	ended  string           // why it holds nothing any more
}

// HoldLog keeps the log after a point until the hold is advanced or released, also across Close and crashes. It takes the place of a
// hold with that name, unless it fails. After Open such a hold keeps all that it kept before, and HoldLog finds the point in it again.
//
// *LogGoneError when the log after that point is gone, or is another; *NameError; errors of CanWrite and of writing a file.
func (e *Env) HoldLog(name string, after LogPoint) (*LogHold, error) {
	if len(name) == 0 || len(name) > NameBytesMax {
		return nil, &NameError{Bytes: len(name)}
	}
	if err := e.unlessClosed(e.Failed); err != nil {
		return nil, err
	}
	hold := e.holds.add(journal.Start{}) // all files stay while the point is looked for
	at, err := e.findInLog(after)
	if err == nil {
		err = e.holds.name(hold, name, at)
	}
	if err != nil {
		return nil, errors.Join(err, hold.Release())
	}
	return hold, nil
}

// findInLog returns where the log goes on after p.
func (e *Env) findInLog(p LogPoint) (journal.Start, error) {
	last := e.chain.current.Load()
	if last == nil {
		return journal.Start{}, &ClosedError{Dir: e.opts.Dir}
	}
	at := last.start()
	if p.Tx < last.tx {
		f := journal.Follow(e.journalOptions(e.id), journal.Start{}, last.end)
		defer f.Close()
		if err := f.Seek(uint64(p.Tx)); errors.Is(err, journal.ErrNoSuccessor) {
			return at, &LogGoneError{After: p, Reason: "its journal was removed"}
		} else if err != nil {
			return at, err
		}
		at = f.At()
	}
	return at, checkAt(at, p)
}

func checkAt(at journal.Start, p LogPoint) error {
	if at.Tx != uint64(p.Tx) || at.Hash != p.Hash {
		return &LogGoneError{After: p, Diverged: true, Reason: "the database has another history, as after older files were put back"}
	}
	return nil
}

// LogHolds returns the names of the holds, sorted.
func (e *Env) LogHolds() (names []string) {
	e.holds.mu.Lock()
	defer e.holds.mu.Unlock()
	for _, hold := range e.holds.all {
		if hold.name != "" {
			names = append(names, hold.name)
		}
	}
	slices.Sort(names)
	return names
}

// ReleaseLog releases the hold with that name, if there is one.
func (e *Env) ReleaseLog(name string) error {
	return e.holds.release(func(hold *LogHold) bool { return name != "" && hold.name == name })
}

// Release ends the hold; its journals go with the next sync. After an error it is back at the next Open. Idempotent.
func (h *LogHold) Release() error {
	return h.holds.release(func(hold *LogHold) bool { return hold == h })
}

// Records yields the records after the hold's point, up to the last commit when the loop begins. Their Bytes are valid until the
// next one. The loop may call Advance. Errors end it: *LogGoneError, *ClosedError, those of reading.
func (h *LogHold) Records() iter.Seq2[LogRecord, error] {
	return func(yield func(LogRecord, error) bool) {
		f, last, err := h.follow()
		if err != nil {
			yield(LogRecord{}, err)
			return
		}
		defer f.Close()
		for f.At().Tx < uint64(last) {
			header, record, err := f.Next()
			if err != nil {
				yield(LogRecord{}, h.explain(f.At(), err))
				return
			}
			h.holds.mu.Lock()
			h.recent = [2]journal.Start{h.recent[1], f.At()}
			h.holds.mu.Unlock()
			if !yield(logRecord(header, record), nil) {
				return
			}
		}
	}
}

// follow begins to read at the hold's point.
func (h *LogHold) follow() (f *journal.Follower, last TxID, err error) {
	h.holds.mu.Lock()
	defer h.holds.mu.Unlock()
	e := h.holds.env
	snap := e.chain.current.Load()
	if err := h.endedLocked(); err != nil {
		return nil, 0, err
	}
	return journal.Follow(e.journalOptions(e.id), h.at, snap.end), snap.tx, nil
}

func (h *LogHold) endedLocked() error {
	switch {
	case h.holds.closed:
		return &ClosedError{Dir: h.holds.env.opts.Dir}
	case h.ended != "":
		return &LogGoneError{After: pointAt(h.at), Reason: h.ended}
	}
	return nil
}

func pointAt(at journal.Start) LogPoint { return LogPoint{Tx: TxID(at.Tx), Hash: at.Hash} }

// explain says why the record after at could not be read.
func (h *LogHold) explain(at journal.Start, err error) error {
	h.holds.mu.Lock()
	defer h.holds.mu.Unlock()
	if ended := h.endedLocked(); ended != nil {
		return ended
	}
	if errors.Is(err, journal.ErrNoSuccessor) {
		return &LogGoneError{After: pointAt(at), Reason: "its journal is damaged or missing"}
	}
	return err
}

// Advance lets go of the log up to a later point; an earlier one changes nothing. It writes nothing. Errors as of Records.
func (h *LogHold) Advance(to LogPoint) error {
	f, last, err := h.follow()
	if err != nil {
		return err
	}
	defer f.Close()
	if uint64(to.Tx) < f.At().Tx {
		return nil
	}
	at, known := h.recall(to.Tx)
	if !known {
		if err := f.Skip(uint64(min(to.Tx, last))); err != nil {
			return h.explain(f.At(), err)
		}
		at = f.At()
	}
	if err := checkAt(at, to); err != nil {
		return err
	}
	h.holds.mu.Lock()
	defer h.holds.mu.Unlock()
	if at.Tx > h.at.Tx {
		h.at = at
	}
	return h.endedLocked()
}

func (h *LogHold) recall(tx TxID) (journal.Start, bool) {
	h.holds.mu.Lock()
	defer h.holds.mu.Unlock()
	for _, at := range h.recent {
		if at.Tx == uint64(tx) {
			return at, true
		}
	}
	return journal.Start{}, false
}

// HeldBytes is about how many bytes of journals lie after the hold's point, padding included; 0 when no record does, or it has ended.
func (h *LogHold) HeldBytes() int64 {
	h.holds.mu.Lock()
	defer h.holds.mu.Unlock()
	last := h.holds.env.chain.current.Load()
	if h.endedLocked() != nil || h.at.Tx == uint64(last.tx) {
		return 0
	}
	return h.holds.log.BytesBetween(h.at.Position, last.end)
}

// Continues says whether the environment is known to have passed through the start of an earlier export. Only then do the pages
// that are newer than it make an increment: after older files were put back, the same numbers stand for other transactions.
func (e *Env) Continues(start LogPoint) bool {
	e.holds.mu.Lock()
	defer e.holds.mu.Unlock()
	return slices.Contains(e.holds.starts, heldPoint{start.Tx, start.Hash})
}
