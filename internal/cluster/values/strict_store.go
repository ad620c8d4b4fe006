package values

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/storage"
)

// A WriteSet holds the effects of a batch of writes to a strict database.
type WriteSet struct {
	Base    string // StrictLog.Required before the write set
	Written string // as in AppendWriteSet
	Changes []byte // as in AppendWriteSet
}

// writeSetMarker starts the row of a write set in the table of transactions. The row of a
// cluster-wide transaction is JSON, and so starts with a brace.
const writeSetMarker = 1

// appendWriteSetRow appends writeSetMarker, the time in nanoseconds since 1970 (8 bytes), Base and
// Written, each preceded by its length as a uvarint, and Changes.
func appendWriteSetRow(dst []byte, at time.Time, s *WriteSet) []byte {
	dst = binary.BigEndian.AppendUint64(append(dst, writeSetMarker), uint64(at.UnixNano()))
	for _, vector := range [...]string{s.Base, s.Written} {
		dst = append(binary.AppendUvarint(dst, uint64(len(vector))), vector...)
	}
	return append(dst, s.Changes...)
}

func isWriteSetRow(row []byte) bool { return len(row) > 0 && row[0] == writeSetMarker }

// decodeWriteSetRow decodes the output of appendWriteSetRow. Changes points into row.
func decodeWriteSetRow(row []byte) (at time.Time, s WriteSet, err error) {
	nanoseconds, rest, err := decodeNumber("write set", row[1:])
	if err != nil {
		return at, s, err
	}
	for _, vector := range [...]*string{&s.Base, &s.Written} {
		n, used := binary.Uvarint(rest)
		if used <= 0 || n > uint64(len(rest)-used) {
			return at, s, &state.DecodeError{What: "write set", Cause: errors.New("it is truncated")}
		}
		*vector, rest = string(rest[used:used+int(n)]), rest[used+int(n):]
	}
	s.Changes = rest
	return time.Unix(0, int64(nanoseconds)).UTC(), s, nil
}

// readStrictLog returns the StrictLog of d for its current generation.
func readStrictLog(tx storage.Tx, d *state.Database) (log StrictLog, err error) {
	text, ok, err := treeValue(tx, strictLogsTree, []byte(d.ID))
	if err != nil {
		return log, err
	}
	if ok {
		if err := json.Unmarshal(text, &log); err != nil {
			return log, &state.DecodeError{What: "state of a strict database", Cause: err}
		}
	}
	if log.Generation != d.StrictSince {
		log = StrictLog{
			Generation: d.StrictSince, LastIndex: log.LastIndex, Decisions: log.Decisions,
			TransactionIndex: log.TransactionIndex, TransactionVector: log.TransactionVector,
		}
	}
	return log, nil
}

func (w *Writer) putStrictLog(log *StrictLog) error {
	w.changedStrictLogs = append(w.changedStrictLogs, w.databaseID)
	return w.put(strictLogsTree, []byte(w.databaseID), state.MustMarshal(log))
}

// StrictLog returns the state that orders the writes of the database. It is valid for the mode of
// the record with which the view was opened.
func (v *View) StrictLog() (StrictLog, error) { return readStrictLog(v.tx, v.record) }

// StrictLogChanged returns a channel that is closed when the StrictLog of the database with the
// given ID may have changed.
func (r *Reader) StrictLogChanged(id string) <-chan struct{} { return r.tracker.strictLogSignal(id) }

// purgeWriteSets deletes up to budget write sets of the current database whose index is at most
// last, and that were proposed before the given time. It leaves cluster-wide transactions alone.
func (w *Writer) purgeWriteSets(budget int, last uint64, before time.Time) error {
	var keys [][]byte
	for row, err := range w.transactions.AscendPrefix(w.tx, "", []byte(w.databaseID)) {
		if err != nil {
			return err
		}
		key, text := row.Field(transactionKeyField), row.Field(transactionJSONField)
		if len(keys) >= budget || bytes.Compare(key, transactionKey(w.databaseID, last)) > 0 {
			break
		}
		if !isWriteSetRow(text) {
			continue
		}
		at, _, err := decodeWriteSetRow(text)
		if err != nil {
			return err
		}
		if !at.Before(before) {
			break
		}
		keys = append(keys, bytes.Clone(key))
	}
	for _, key := range keys {
		if _, err := w.transactions.Delete(w.tx, key); err != nil {
			return err
		}
	}
	return nil
}
