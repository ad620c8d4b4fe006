package receipt

import (
	"encoding/binary"
	"iter"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Store holds the receipts of one database.
type Store struct{ rows *table.Table }

// New returns a store.
func New() *Store { return &Store{rows: newTable()} }

// Get returns the last receipt of a writer. Its response points into a page, and is valid until tx
// writes or ends.
func (s *Store) Get(tx storage.Tx, writer string) (Receipt, bool, error) {
	row, ok, err := s.rows.Get(tx, []byte(writer))
	if err != nil || !ok {
		return Receipt{}, false, err
	}
	r, err := DecodeRow(&row)
	return r, err == nil, err
}

// Put replaces the receipt of r's writer. etag is the local etag of the row, by which the change
// feed finds it. The receipt expires at now plus Retention.
func (s *Store) Put(tx *storage.WriteTx, r *Receipt, etag int64, now time.Time) error {
	var numbers [16]byte
	binary.BigEndian.PutUint64(numbers[:], uint64(etag))
	binary.BigEndian.PutUint64(numbers[8:], uint64(now.Unix()))
	return s.rows.Put(tx, [][]byte{
		fieldWriter: []byte(r.Writer), fieldEtag: numbers[:8], fieldStoredAt: numbers[8:],
		FieldPosition: []byte(r.Position), fieldOutcome: r.AppendOutcome(nil),
	})
}

// Rows returns the rows that were written after an etag, in etag order.
func (s *Store) Rows(tx storage.Tx, after int64) (table.Sequence, error) {
	return s.rows.Sequence(tx, etagIndex, uint64(after)+1)
}

// HasAny reports whether there is at least one receipt.
func (s *Store) HasAny(tx storage.Tx) (bool, error) {
	for _, err := range s.rows.Ascend(tx, etagIndex, make([]byte, 8)) {
		return err == nil, err
	}
	return false, nil
}

// ExpiredWriters returns up to limit writers whose receipts are older than Retention. It scans in
// etag order, which is normally the order in time, and stops at the first receipt that has not
// expired.
func (s *Store) ExpiredWriters(tx storage.Tx, now time.Time, limit int) (writers []string, err error) {
	cutoff := now.Add(-Retention).Unix()
	for row, err := range s.rows.Ascend(tx, etagIndex, make([]byte, 8)) {
		if err != nil {
			return nil, err
		}
		r, err := DecodeRow(&row)
		if err != nil {
			return nil, err
		}
		storedAt := int64(binary.BigEndian.Uint64(row.Field(fieldStoredAt)))
		if storedAt > now.Unix() {
			// The row is from the future, because the clock was set back since. Rows with higher
			// etags may be older, so the scan must not stop here.
			continue
		}
		if storedAt >= cutoff || len(writers) == limit {
			break
		}
		writers = append(writers, r.Writer)
	}
	return writers, nil
}

// Expire deletes the receipts that ExpiredWriters selects, and returns their number.
func (s *Store) Expire(tx *storage.WriteTx, now time.Time, limit int) (int, error) {
	writers, err := s.ExpiredWriters(tx, now, limit)
	for _, writer := range writers {
		if _, err := s.rows.Delete(tx, []byte(writer)); err != nil {
			return 0, err
		}
	}
	return len(writers), err
}

// Check yields all problems of the table and its rows.
func (s *Store) Check(tx storage.Tx) iter.Seq[error] {
	return func(yield func(error) bool) {
		for problem := range s.rows.Check(tx) {
			if !yield(problem) {
				return
			}
		}
		for row, err := range s.rows.Ascend(tx, "", nil) {
			if err != nil {
				return // the table's own check has reported it
			}
			if _, err := DecodeRow(&row); err != nil && !yield(err) {
				return
			}
		}
	}
}

// CopyParts returns the parts that storage.Copy needs to copy the receipts into another
// environment.
func CopyParts() []storage.Part { return []storage.Part{newTable().Part()} }
