package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/journal"
)

// A LogPoint identifies the state after a commit. Tx and Hash together are unique, even across
// diverged histories of one environment. Time is informational.
type LogPoint struct {
	Tx   TxID
	Hash uint64    // hash of the commit's record, which chains all earlier records
	Time time.Time // commit time; zero in a new environment and for commits by older releases
}

// LogRecord is one commit in the log.
type LogRecord struct {
	LogPoint
	Prev  uint64 // hash of the previous record
	Bytes []byte // the record as stored, without padding; encrypted if the environment is
}

// LogGoneError reports that the log after a point cannot be read, because its hold was revoked,
// there was no hold, or the log belongs to another history.
type LogGoneError struct {
	After LogPoint
	// Diverged is set if the environment's history is known not to include that point. If it is not
	// set, nothing is known either way; see Env.DescendsFrom.
	Diverged bool
	Reason   string // in lower case
}

func (*LogGoneError) Kind() fault.Kind { return fault.NotFound }

func (e *LogGoneError) Error() string {
	return fmt.Sprintf("the log after transaction %d is not available: %s", e.After.Tx, e.Reason)
}

// LastCommit returns the newest durable commit, or the zero LogPoint after Close.
func (e *Env) LastCommit() LogPoint {
	if snap := e.chain.lastDurable(); snap != nil {
		return snap.point()
	}
	return LogPoint{}
}

// Point returns the last commit that tx sees.
func (tx *ReadTx) Point() LogPoint { return tx.snap.point() }

func (s *commitState) point() LogPoint {
	return LogPoint{Tx: s.tx, Hash: s.hash, Time: nanosToTime(s.time)}
}

// start returns the position at which the log continues after s.
func (s *commitState) start() journal.Start {
	return journal.Start{Position: s.end, Tx: uint64(s.tx), Hash: s.hash}
}

func logRecord(h journal.Header, b []byte) LogRecord {
	return LogRecord{Tx: TxID(h.Tx), Hash: h.Hash, Time: nanosToTime(commitTime(h.State)), Prev: h.Prev, Bytes: b}
}

// asRecordError converts a journal error about a record from a backup to this package's types.
func asRecordError(err error) error {
	if newer, ok := errors.AsType[*journal.NewerVersionError](err); ok {
		return &NewerFormatError{Dir: backupDir, Part: "journal", Found: uint32(newer.Found), Readable: journal.Version}
	}
	return asCorrupt(err)
}

// recordStateBytes is the size of the state stored in a record: the catalog's state, followed by
// the commit time. Releases that predate the time field ignore it.
const recordStateBytes = btree.StateBytes + 8

func appendRecordState(dst []byte, state *commitState) []byte {
	return binary.LittleEndian.AppendUint64(btree.AppendState(dst, state.catalog), uint64(state.time))
}

// commitTime returns the commit time in a record's state, in Unix nanoseconds, or 0 if it has none.
func commitTime(state []byte) int64 {
	if len(state) < recordStateBytes {
		return 0
	}
	return int64(binary.LittleEndian.Uint64(state[btree.StateBytes:]))
}

func nanosToTime(nanos int64) time.Time {
	if nanos == 0 {
		return time.Time{}
	}
	return time.Unix(0, nanos).UTC()
}
