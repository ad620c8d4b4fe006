package values

import (
	"encoding/json"
	"math"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// transactionRow is the JSON form of a stored transaction.
type transactionRow struct {
	At        time.Time
	Documents []DocumentWrite
}

// apply writes the values and guards, and stores the documents for the replicas. It returns a
// conflict in the Outcome and not as a rejection, because Writer.Apply stores only outcomes for
// retries. A retry of a transaction that conflicted must return the same conflict, and not succeed
// later.
func (c Transaction) apply(w *Writer, e state.Entry) (Outcome, error, error) {
	if len(c.Documents) > 0 && w.usesWriteSets {
		return Outcome{}, ErrNeedsWriteSet, nil
	}
	if len(c.Documents) > 0 && len(w.record.UniqueConstraints) > 0 && c.UniqueEtag != w.record.UniqueEtag {
		return Outcome{}, ErrConstraintsChanged, nil
	}
	conflict, err := c.findConflict(w)
	if conflict != nil || err != nil {
		return Outcome{Transaction: &TransactionOutcome{Conflict: conflict}}, nil, err
	}
	for _, x := range c.Exchanges {
		if err := w.applyExchangeWrite(x, e.Index); err != nil {
			return Outcome{}, nil, err
		}
	}
	if !c.Unguarded {
		for _, d := range c.Documents {
			if err := w.applyExchangeWrite(d.guardWrite(), e.Index); err != nil {
				return Outcome{}, nil, err
			}
		}
	}
	if len(c.Documents) > 0 {
		err = w.storeTransaction(e.Index, transactionRow{At: e.At, Documents: c.Documents})
	}
	return Outcome{Transaction: &TransactionOutcome{}}, nil, err
}

// findConflict returns a conflict for the first value or guard that has changed since the caller
// read it, or nil. mutation.SkipGuard is a deliberate bug that only tests can enable; see package
// mutation.
func (c Transaction) findConflict(w *Writer) (*TransactionConflictError, error) {
	for _, x := range c.Exchanges {
		current, _, err := w.getExchange(x.Key)
		if err != nil || current.Index != x.Index {
			return &TransactionConflictError{Key: x.Key, Expected: x.Index, Actual: current.Index}, err
		}
	}
	for _, d := range c.Documents {
		if c.Unguarded || d.AnyGuard || mutation.Is(mutation.SkipGuard) {
			continue
		}
		current, _, err := w.getExchange(GuardKey(d.ID))
		if err != nil || current.Index != d.Guard {
			return &TransactionConflictError{ID: d.ID, Expected: d.Guard, Actual: current.Index}, err
		}
	}
	return nil, nil
}

// guardWrite returns the write to the document's atomic guard that goes with d: a put if d puts the
// document, and a delete if d deletes it.
func (d *DocumentWrite) guardWrite() ExchangeWrite {
	x := ExchangeWrite{Key: GuardKey(d.ID)}
	if d.Document != nil {
		x.Value = guardValue(d.ID)
	}
	return x
}

// guardValue returns the value of the atomic guard of the document with the given ID.
func guardValue(id string) []byte {
	return append(append([]byte(`{"Object":{"Id":`), state.MustMarshal(id)...), "}}"...)
}

// applyExchangeWrite applies x as part of the log entry at index. The caller has checked x.Index.
// An existing key keeps its original case.
func (w *Writer) applyExchangeWrite(x ExchangeWrite, index uint64) error {
	current, exists, err := w.getExchange(x.Key)
	switch {
	case err != nil:
		return err
	case x.Value != nil:
		name := x.Key
		if exists {
			name = current.Key
		}
		return w.putExchange(name, index, PutCompareExchange{Value: x.Value, Expires: x.Expires}, current, exists)
	case exists:
		return w.deleteExchange(current)
	}
	return nil
}

func (w *Writer) storeTransaction(index uint64, row transactionRow) error {
	if err := w.orderTransaction(index); err != nil {
		return err
	}
	w.change.Transaction = &PendingTransaction{Index: index, At: row.At, Documents: row.Documents}
	return w.transactions.Put(w.tx, [][]byte{
		transactionKeyField: transactionKey(w.databaseID, index), transactionJSONField: state.MustMarshal(row),
	})
}

// apply records the node's progress, and deletes the transactions that all replicas have confirmed.
// It also deletes old write sets that a majority has confirmed, because a replica that lacks them
// notices the gap, and gets them by replication.
func (c ConfirmTransactions) apply(w *Writer, e state.Entry) (Outcome, error, error) {
	if c.DatabaseID != w.databaseID {
		return Outcome{}, nil, nil // the database was recreated under the same name
	}
	if err := w.put(transactionProgressTree, append([]byte(w.databaseID), c.Tag...), encodeNumber(c.Index)); err != nil {
		return Outcome{}, nil, err
	}
	var confirmed []uint64
	// Wait for all replicas, not only the members. A promotable can become a member without having
	// the latest documents, and then needs the stored transactions.
	for _, tag := range w.record.Topology.Nodes() {
		b, ok, err := treeValue(w.tx, transactionProgressTree, append([]byte(w.databaseID), tag...))
		var index uint64
		if err == nil && ok {
			index, _, err = decodeNumber("progress of cluster-wide transactions", b)
		}
		if err != nil {
			return Outcome{}, nil, err
		}
		confirmed = append(confirmed, index)
	}
	if len(confirmed) == 0 {
		confirmed = []uint64{math.MaxUint64}
	}
	slices.Sort(confirmed)
	limit := transactionsPurgeMax
	if w.record.IsStrict() {
		limit = writeSetsPurgeMax
	}
	budget, err := w.purgeTransactions(limit, confirmed[0])
	if err == nil && w.record.IsStrict() {
		before := e.At.Add(-writeSetRetention)
		if c.SkipsRetention {
			before = e.At.Add(writeSetRetention) // The clocks of their proposers may be ahead.
		}
		err = w.purgeWriteSets(budget, confirmed[(len(confirmed)-1)/2], before)
	}
	return Outcome{}, nil, err
}

// purgeTransactions deletes up to budget transactions of the current database whose index is at
// most last. It returns the remaining budget.
func (w *Writer) purgeTransactions(budget int, last uint64) (int, error) {
	var keys [][]byte
	if budget == 0 {
		return 0, nil
	}
	for row, err := range w.transactions.AscendPrefix(w.tx, "", []byte(w.databaseID)) {
		if err != nil {
			return 0, err
		}
		key := row.Field(transactionKeyField)
		index, _, err := decodeNumber("cluster-wide transaction", key[databaseIDBytes:])
		if err != nil {
			return 0, err
		}
		if index > last {
			break
		}
		if keys = append(keys, append([]byte(nil), key...)); len(keys) == budget {
			break
		}
	}
	for _, key := range keys {
		if _, err := w.transactions.Delete(w.tx, key); err != nil {
			return 0, err
		}
	}
	return budget - len(keys), nil
}

func decodeTransaction(text []byte) (row transactionRow, err error) {
	if cause := json.Unmarshal(text, &row); cause != nil {
		err = &state.DecodeError{What: "cluster-wide transaction", Cause: cause}
	}
	return row, err
}
