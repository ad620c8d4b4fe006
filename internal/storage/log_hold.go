package storage

import (
	"errors"
	"iter"
	"slices"

	"github.com/rookerydb/rookery/internal/storage/journal"
)

// A LogHold retains the log after a given point for a reader that trails the writer, like a
// PostgreSQL replication slot. The hold is revoked if it exceeds Options.BackupJournalBytesMax or
// if the disk fills up, so a backup never causes a database to refuse writes. A LogHold is safe for
// concurrent use.
type LogHold struct {
	holds *holdRegistry
	name  string // empty for the hold of an Export, which is not persisted

	// The fields below are guarded by holdRegistry.mu.
	position  journal.Start    // the hold's point; the file position may lag, and is zero after Open
	recent    [2]journal.Start // positions after the last two records read, so that Advance need not reread them
	endReason string           // why the hold has ended; empty while it is active
}

// HoldLog retains the log after the given point until the hold is advanced or released, even across
// Close and crashes. On success, it replaces any hold with the same name. File positions are not
// persisted, so after Open a hold retains all existing journals until the caller calls HoldLog
// again.
//
// HoldLog returns a *LogGoneError if the log after that point was removed, or if the point is not
// in the environment's history (see DescendsFrom). It may also return an error of kind
// fault.Invalid, an error of CanWrite, or an error from writing the holds file.
func (e *Env) HoldLog(name string, after LogPoint) (*LogHold, error) {
	if len(name) == 0 || len(name) > NameBytesMax {
		return nil, invalidName(len(name))
	}
	if err := e.runIfWritable(e.Failed); err != nil {
		return nil, err
	}
	hold := e.holds.add(journal.Start{}) // retains all journals during the search
	at, err := e.findInLog(after)
	if err == nil {
		err = e.holds.persist(hold, name, at)
	}
	if err != nil {
		return nil, errors.Join(err, hold.Release())
	}
	return hold, nil
}

// findInLog returns the position at which the log continues after p.
func (e *Env) findInLog(p LogPoint) (journal.Start, error) {
	last := e.chain.lastDurable()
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
		at = f.Current()
	}
	return at, checkSameHistory(at, p)
}

func checkSameHistory(at journal.Start, p LogPoint) error {
	if at.Tx != uint64(p.Tx) || at.Hash != p.Hash {
		return &LogGoneError{After: p, Diverged: true, Reason: "the database has another history, for example because older files were restored"}
	}
	return nil
}

// LogHolds returns the sorted names of the holds.
func (e *Env) LogHolds() (names []string) {
	e.holds.mu.Lock()
	defer e.holds.mu.Unlock()
	for _, hold := range e.holds.active {
		if hold.name != "" {
			names = append(names, hold.name)
		}
	}
	slices.Sort(names)
	return names
}

// ReleaseLog releases the named hold, if it exists.
func (e *Env) ReleaseLog(name string) error {
	return e.holds.release(func(hold *LogHold) bool { return name != "" && hold.name == name })
}

// Release ends the hold, and the next sync retires its journals. If Release returns an error, the
// hold reappears at the next Open. Release is idempotent.
func (h *LogHold) Release() error {
	return h.holds.release(func(hold *LogHold) bool { return hold == h })
}

// Records yields the records after the hold's point, up to the last commit at the time that the
// iteration starts. A record's Bytes are valid until the next record is yielded. The loop body may
// call Advance.
//
// The sequence stops at the first error, which is a *LogGoneError, a *ClosedError or a read error.
func (h *LogHold) Records() iter.Seq2[LogRecord, error] {
	return func(yield func(LogRecord, error) bool) {
		f, last, err := h.newReader()
		if err != nil {
			yield(LogRecord{}, err)
			return
		}
		defer f.Close()
		for f.Current().Tx < uint64(last) {
			header, record, err := f.Next()
			if err != nil {
				yield(LogRecord{}, h.readError(f.Current(), err))
				return
			}
			h.holds.mu.Lock()
			h.recent = [2]journal.Start{h.recent[1], f.Current()}
			h.holds.mu.Unlock()
			if !yield(logRecord(header, record), nil) {
				return
			}
		}
	}
}

// newReader returns a reader positioned at the hold's point, and the last committed transaction.
func (h *LogHold) newReader() (f *journal.Follower, last TxID, err error) {
	h.holds.mu.Lock()
	defer h.holds.mu.Unlock()
	e := h.holds.env
	snap := e.chain.lastDurable()
	if err := h.errLocked(); err != nil {
		return nil, 0, err
	}
	return journal.Follow(e.journalOptions(e.id), h.position, snap.end), snap.tx, nil
}

func (h *LogHold) errLocked() error {
	switch {
	case h.holds.closed:
		return &ClosedError{Dir: h.holds.env.opts.Dir}
	case h.endReason != "":
		return &LogGoneError{After: startToPoint(h.position), Reason: h.endReason}
	}
	return nil
}

func startToPoint(at journal.Start) LogPoint { return LogPoint{Tx: TxID(at.Tx), Hash: at.Hash} }

// readError converts err, the error from reading the record at the given position, into the error
// for the caller.
func (h *LogHold) readError(at journal.Start, err error) error {
	h.holds.mu.Lock()
	defer h.holds.mu.Unlock()
	if endErr := h.errLocked(); endErr != nil {
		return endErr
	}
	if errors.Is(err, journal.ErrNoSuccessor) {
		return &LogGoneError{After: startToPoint(at), Reason: "its journal is damaged or missing"}
	}
	return err
}

// Advance moves the hold forward, which releases the log up to that point. It ignores an earlier
// point, and writes nothing to disk. It returns the same errors as Records.
func (h *LogHold) Advance(to LogPoint) error {
	f, last, err := h.newReader()
	if err != nil {
		return err
	}
	defer f.Close()
	if uint64(to.Tx) < f.Current().Tx {
		return nil
	}
	at, known := h.findRecent(to.Tx)
	if !known {
		if err := f.SkipPast(uint64(min(to.Tx, last))); err != nil {
			return h.readError(f.Current(), err)
		}
		at = f.Current()
	}
	if err := checkSameHistory(at, to); err != nil {
		return err
	}
	h.holds.mu.Lock()
	defer h.holds.mu.Unlock()
	if at.Tx > h.position.Tx {
		h.position = at
	}
	return h.errLocked()
}

func (h *LogHold) findRecent(tx TxID) (journal.Start, bool) {
	h.holds.mu.Lock()
	defer h.holds.mu.Unlock()
	for _, at := range h.recent {
		if at.Tx == uint64(tx) {
			return at, true
		}
	}
	return journal.Start{}, false
}

// HeldBytes returns the approximate size of the log after the hold's point, including padding. It
// returns 0 if there are no such records or the hold has ended.
func (h *LogHold) HeldBytes() int64 {
	h.holds.mu.Lock()
	defer h.holds.mu.Unlock()
	last := h.holds.env.chain.lastDurable()
	if h.errLocked() != nil || h.position.Tx == uint64(last.tx) {
		return 0
	}
	return h.holds.log.BytesBetween(h.position.Position, last.end)
}

// DescendsFrom reports whether the environment's history is known to include start, the start point
// of an earlier export. Only then do the pages newer than start form a valid incremental backup: if
// older files were restored in the meantime, the same IDs denote different transactions.
func (e *Env) DescendsFrom(start LogPoint) bool {
	e.holds.mu.Lock()
	defer e.holds.mu.Unlock()
	return slices.Contains(e.holds.exportStarts, exportStart{start.Tx, start.Hash})
}
