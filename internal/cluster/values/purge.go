package values

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
)

// The values of a deleted database are unreachable, because no database has its ID any more. Such a
// database is called dropped, and is listed in droppedTree until its values have been purged. They
// are purged in steps, each in its own storage transaction, while the Raft loop is idle. Purging a
// million values in one transaction would delay every other command.

// MarkDatabaseDropped schedules the values of the database with the given ID for purging, if it has
// any. index is the log entry that removed the database.
func (w *Writer) MarkDatabaseDropped(index uint64, id string) error {
	w.appliedIndex = index
	w.needsSync = true
	if _, wasStrict, err := treeValue(w.tx, strictLogsTree, []byte(id)); wasStrict || err != nil {
		if err := cmp.Or(err, w.delete(strictLogsTree, []byte(id))); err != nil {
			return err
		}
	}
	counts, err := readCounts(w.tx, id)
	if err == nil && counts == (valueCounts{}) {
		hasTransactions, cause := w.hasTransactions(id)
		if !hasTransactions {
			return cause
		}
	}
	if err != nil {
		return err
	}
	w.hasDroppedDatabases = true
	return w.put(droppedTree, []byte(id), nil)
}

// hasTransactions reports whether the database has stored cluster-wide transactions, or records of
// their confirmation.
func (w *Writer) hasTransactions(id string) (bool, error) {
	for _, err := range w.transactions.AscendPrefix(w.tx, "", []byte(id)) {
		return err == nil, err
	}
	view, ok := w.tx.Tree(transactionProgressTree)
	if !ok {
		return false, nil
	}
	c := view.Cursor()
	return c.Seek([]byte(id)) && bytes.HasPrefix(c.Key(), []byte(id)), c.Err()
}

// HasDroppedDatabases reports whether values of deleted databases may remain.
func (s *Store) HasDroppedDatabases() bool { return s.hasDroppedDatabases }

// PurgeStep purges some values of a deleted database. HasDroppedDatabases reports false once
// nothing is left.
func (s *Store) PurgeStep() error {
	w, err := s.Begin()
	if err != nil {
		return err
	}
	more, err := w.purgeSome(purgeMax)
	if err != nil {
		w.tx.Rollback()
		return fmt.Errorf("purge values of a deleted database: %w", err)
	}
	if err := s.Commit(w); err != nil {
		return err
	}
	s.hasDroppedDatabases = more
	return nil
}

// purgeSome deletes up to budget rows of the first database in droppedTree, and removes the
// database from that tree once it has no rows left. It reports whether rows of this or another
// dropped database may remain.
func (w *Writer) purgeSome(budget int) (more bool, err error) {
	view, ok := w.tx.Tree(droppedTree)
	if !ok {
		return false, nil
	}
	c := view.Cursor()
	if !c.First() {
		return false, c.Err()
	}
	w.databaseID = string(c.Key())
	if budget, err = w.purgeTree(expiryTree, budget); err != nil {
		return false, err
	}
	if budget, err = w.purgeTree(identitiesTree, budget); err != nil {
		return false, err
	}
	if budget, err = w.purgeTree(transactionProgressTree, budget); err != nil {
		return false, err
	}
	if budget, err = w.purgeTransactions(budget, math.MaxUint64); err != nil {
		return false, err
	}
	if budget, err = w.purgeExchange(budget); err != nil || budget == 0 {
		return true, err
	}
	if err := w.delete(countsTree, []byte(w.databaseID)); err != nil {
		return false, err
	}
	return true, w.delete(droppedTree, []byte(w.databaseID)) // the next step looks for another database
}

// purgeTree deletes up to budget keys of the database w.databaseID from the named tree, and returns
// the remaining budget.
func (w *Writer) purgeTree(name string, budget int) (int, error) {
	view, ok := w.tx.Tree(name)
	if !ok {
		return budget, nil
	}
	var keys [][]byte
	c := view.Cursor()
	for c.Seek([]byte(w.databaseID)); len(keys) < budget && c.Valid() && bytes.HasPrefix(c.Key(), []byte(w.databaseID)); c.Next() {
		keys = append(keys, append([]byte(nil), c.Key()...))
	}
	if err := c.Err(); err != nil {
		return 0, err
	}
	for _, key := range keys {
		if err := w.delete(name, key); err != nil {
			return 0, err
		}
	}
	return budget - len(keys), nil
}

// purgeExchange is like purgeTree, for the table of compare-exchange values.
func (w *Writer) purgeExchange(budget int) (int, error) {
	var keys [][]byte
	if budget == 0 {
		return 0, nil
	}
	for row, err := range w.exchange.AscendPrefix(w.tx, "", []byte(w.databaseID)) {
		if err != nil {
			return 0, err
		}
		keys = append(keys, append([]byte(nil), row.Field(exchangeKeyField)...))
		if len(keys) == budget {
			break
		}
	}
	for _, key := range keys {
		if _, err := w.exchange.Delete(w.tx, key); err != nil {
			return 0, err
		}
	}
	return budget - len(keys), nil
}

// firstExpiry returns a copy of the expiryTree key of the database's value that expires first, and
// its expiration time. The key is nil if no value expires.
func firstExpiry(tx storage.Tx, databaseID string) (key []byte, due time.Time, err error) {
	view, ok := tx.Tree(expiryTree)
	if !ok {
		return nil, due, nil
	}
	c := view.Cursor()
	if !c.Seek([]byte(databaseID)) || !bytes.HasPrefix(c.Key(), []byte(databaseID)) {
		return nil, due, c.Err()
	}
	key = append([]byte(nil), c.Key()...)
	ticks, _, err := decodeNumber("expiry of a compare-exchange value", key[databaseIDBytes:])
	return key, expiryTime(ticks), err
}
