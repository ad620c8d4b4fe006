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

// LogPoint is the state after a commit. Tx and Hash tell it from any other, also in another history of the same environment; Time only
// labels it.
type LogPoint struct {
	Tx   TxID
	Hash uint64    // of the commit's record, which covers all before it
	Time time.Time // of the commit; zero when an older program wrote it, and in a new environment
}

// LogRecord is one commit in the log.
type LogRecord struct {
	LogPoint
	Prev  uint64 // hash of the record before
	Bytes []byte // as in the journal, without padding; encrypted if the environment is
}

// LogGoneError reports that the log after a point cannot be read: a hold gave way, there was none, or the log is another.
type LogGoneError struct {
	After LogPoint
	// Diverged says that the environment is known not to have passed through that point. Without it nothing is known: see Env.Continues.
	Diverged bool
	Reason   string // lower case
}

// Kind is NotFound.
func (*LogGoneError) Kind() fault.Kind { return fault.NotFound }

func (e *LogGoneError) Error() string {
	return fmt.Sprintf("the log after transaction %d is not available: %s", e.After.Tx, e.Reason)
}

// LastCommit is the newest durable commit; the zero point after Close.
func (e *Env) LastCommit() LogPoint {
	if snap := e.chain.current.Load(); snap != nil {
		return snap.point()
	}
	return LogPoint{}
}

// Point is the last commit whose changes are seen.
func (tx *ReadTx) Point() LogPoint { return tx.snap.point() }

func (m *mark) point() LogPoint { return LogPoint{Tx: m.tx, Hash: m.hash, Time: timeOf(m.time)} }

// start is where the log goes on after m.
func (m *mark) start() journal.Start {
	return journal.Start{Position: m.end, Tx: uint64(m.tx), Hash: m.hash}
}

func logRecord(h journal.Header, b []byte) LogRecord {
	return LogRecord{LogPoint: LogPoint{Tx: TxID(h.Tx), Hash: h.Hash, Time: timeOf(commitTime(h.State))}, Prev: h.Prev, Bytes: b}
}

// asRecordError gives errors of a record from elsewhere the types that callers know.
func asRecordError(err error) error {
	if newer, ok := errors.AsType[*journal.NewerVersionError](err); ok {
		return &NewerFormatError{Dir: backupDir, Part: "journal", Found: uint32(newer.Found), Readable: journal.Version}
	}
	return asCorrupt(err)
}

// recordStateBytes is the length of the state in a record: the catalog's, then the time of the commit. Programs from before the time
// pass over it.
const recordStateBytes = btree.StateBytes + 8

func appendRecordState(dst []byte, m *mark) []byte {
	return binary.LittleEndian.AppendUint64(btree.AppendState(dst, m.catalog), uint64(m.time))
}

// commitTime is the time in the state of a record, in nanoseconds since 1970; 0 when it has none.
func commitTime(state []byte) int64 {
	if len(state) < recordStateBytes {
		return 0
	}
	return int64(binary.LittleEndian.Uint64(state[btree.StateBytes:]))
}

func timeOf(nanos int64) time.Time {
	if nanos == 0 {
		return time.Time{}
	}
	return time.Unix(0, nanos).UTC()
}
