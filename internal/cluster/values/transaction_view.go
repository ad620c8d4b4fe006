package values

import (
	"bytes"
	"iter"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// PendingTransaction holds the documents of a committed transaction. They stay in the store until
// all replicas have confirmed them.
type PendingTransaction struct {
	Index     uint64
	At        time.Time // when it was proposed
	Documents []DocumentWrite
	// WriteSet is set instead of Documents for a batch of writes to a strict database.
	WriteSet *WriteSet `json:",omitempty"`
}

// PendingTransactions calls read with the transactions of d whose index is greater than afterIndex,
// in index order. It sees the entries that this node has applied. The sequence stops at the first
// error.
func (r *Reader) PendingTransactions(d *state.Database, afterIndex uint64, read func(iter.Seq2[PendingTransaction, error]) error) error {
	return r.View(d, func(v *View) error { return read(v.Pending(afterIndex)) })
}

// Pending is like Reader.PendingTransactions, within the view's snapshot.
func (v *View) Pending(afterIndex uint64) iter.Seq2[PendingTransaction, error] {
	return func(yield func(PendingTransaction, error) bool) {
		for row, err := range v.transactions.Ascend(v.tx, "", transactionKey(v.databaseID, afterIndex+1)) {
			var p PendingTransaction
			if err == nil {
				if string(row.Field(transactionKeyField)[:databaseIDBytes]) != v.databaseID {
					return
				}
				if p, err = decodePendingTransaction(&row); err == nil {
					err = v.openTransaction(&p)
				}
			}
			if !yield(p, err) || err != nil {
				return
			}
		}
	}
}

// HasRequestResult reports whether a result is stored for the Command with the given request ID. A
// retry would return that result. It reports false if the store cannot be read.
func (r *Reader) HasRequestResult(id string) (known bool) {
	err := r.env.View(func(tx *storage.ReadTx) (err error) {
		_, known, err = findRequest(tx, id)
		return err
	})
	return known && err == nil
}

func decodePendingTransaction(row *table.Row) (PendingTransaction, error) {
	index, _, err := decodeNumber("cluster-wide transaction", row.Field(transactionKeyField)[databaseIDBytes:])
	if err != nil {
		return PendingTransaction{}, err
	}
	text := row.Field(transactionJSONField)
	if isWriteSetRow(text) {
		at, set, err := decodeWriteSetRow(bytes.Clone(text))
		return PendingTransaction{Index: index, At: at, WriteSet: &set}, err
	}
	t, err := decodeTransaction(text)
	return PendingTransaction{Index: index, At: t.At, Documents: t.Documents}, err
}

// DatabasesWithTransactions returns the index of the oldest stored transaction for each database
// that has any, by database ID.
func (r *Reader) DatabasesWithTransactions() (oldest map[string]uint64, err error) {
	oldest = map[string]uint64{}
	err = r.env.View(func(tx *storage.ReadTx) error {
		for from := []byte(nil); ; {
			id := ""
			for row, err := range r.transactions.Ascend(tx, "", from) {
				if err != nil {
					return err
				}
				key := row.Field(transactionKeyField)
				id = string(key[:databaseIDBytes])
				if oldest[id], _, err = decodeNumber("cluster-wide transaction", key[databaseIDBytes:]); err != nil {
					return err
				}
				break
			}
			if id == "" {
				return nil
			}
			// Skip to the next database: nine 0xff bytes sort after every eight-byte index.
			from = append([]byte(id), 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff)
		}
	})
	return oldest, err
}

// ConfirmedTransactions returns an index up to which every replica has confirmed the database's
// transactions, so that none of them is applied again. It is 0 if there is no such transaction.
// It changes only when transactions are confirmed.
func (v *View) ConfirmedTransactions() (index uint64, err error) {
	progress, ok := v.tx.Tree(transactionProgressTree)
	if !ok {
		return 0, nil
	}
	c := progress.Cursor()
	for c.Seek([]byte(v.databaseID)); c.Valid() && bytes.HasPrefix(c.Key(), []byte(v.databaseID)); c.Next() {
		confirmed, _, err := decodeNumber("progress of cluster-wide transactions", c.Value())
		if err != nil {
			return 0, err
		}
		index = max(index, confirmed)
	}
	if err := c.Err(); err != nil {
		return 0, err
	}
	// So far, index is the highest one that any replica has confirmed. A transaction's row is
	// removed only when all replicas have confirmed it, so the result must stay below the oldest
	// remaining row.
	for row, err := range v.transactions.AscendPrefix(v.tx, "", []byte(v.databaseID)) {
		if err != nil {
			return 0, err
		}
		oldest, _, err := decodeNumber("cluster-wide transaction", row.Field(transactionKeyField)[databaseIDBytes:])
		return min(index, oldest-1), err
	}
	return index, nil
}
