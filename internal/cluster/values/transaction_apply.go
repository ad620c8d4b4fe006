package values

import (
	"encoding/json"
	"math"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/storage/planted"
)

// transactionRow is what a row says of a transaction: JSON.
type transactionRow struct {
	At        time.Time
	Documents []DocumentWrite
}

// apply changes values and guards, and keeps the documents for the databases. A conflict is an outcome, not a refusal: a second delivery of a
// transaction that lost must not win later.
func (c Transaction) apply(w *Writer, e state.Entry) (Outcome, error, error) {
	conflict, err := c.conflict(w)
	if conflict != nil || err != nil {
		return Outcome{Transaction: &TransactionOutcome{Conflict: conflict}}, nil, err
	}
	for _, x := range c.Exchanges {
		if err := w.write(x, e.Index); err != nil {
			return Outcome{}, nil, err
		}
	}
	if !c.Unguarded {
		for _, d := range c.Documents {
			if err := w.write(d.guard(), e.Index); err != nil {
				return Outcome{}, nil, err
			}
		}
	}
	if len(c.Documents) > 0 {
		err = w.keepTransaction(e.Index, transactionRow{At: e.At, Documents: c.Documents})
	}
	return Outcome{Transaction: &TransactionOutcome{}}, nil, err
}

// conflict returns the first value or guard that is not as the caller has seen it.
func (c Transaction) conflict(w *Writer) (*TransactionConflictError, error) {
	for _, x := range c.Exchanges {
		now, _, err := w.exchange(x.Key)
		if err != nil || now.Index != x.Index {
			return &TransactionConflictError{Key: x.Key, Expected: x.Index, Actual: now.Index}, err
		}
	}
	for _, d := range c.Documents {
		if c.Unguarded || d.AnyGuard || planted.Is(planted.SkipGuard) {
			continue
		}
		now, _, err := w.exchange(GuardKey(d.ID))
		if err != nil || now.Index != d.Guard {
			return &TransactionConflictError{ID: d.ID, Expected: d.Guard, Actual: now.Index}, err
		}
	}
	return nil, nil
}

// guard returns what a write of a document does to its guard.
func (d *DocumentWrite) guard() ExchangeWrite {
	x := ExchangeWrite{Key: GuardKey(d.ID)}
	if d.Document != nil {
		x.Value = guardValue(d.ID)
	}
	return x
}

func guardValue(id string) []byte {
	return append(append([]byte(`{"Object":{"Id":`), state.MustMarshal(id)...), "}}"...)
}

// write does x, whose condition holds.
func (w *Writer) write(x ExchangeWrite, index uint64) error {
	now, exists, err := w.exchange(x.Key)
	switch {
	case err != nil:
		return err
	case x.Value != nil:
		name := x.Key
		if exists {
			name = now.Key
		}
		return w.putExchange(name, index, PutCompareExchange{Value: x.Value, Expires: x.Expires}, now, exists)
	case exists:
		return w.deleteExchange(now)
	}
	return nil
}

func (w *Writer) keepTransaction(index uint64, row transactionRow) error {
	w.change.Transaction = &PendingTransaction{Index: index, At: row.At, Documents: row.Documents}
	return w.transactions.Put(w.tx, [][]byte{transactionKeyField: transactionKey(w.id, index), transactionTextField: state.MustMarshal(row)})
}

// apply notes how far the node is, and removes the rows that nobody needs any more.
func (c ConfirmTransactions) apply(w *Writer, _ state.Entry) (Outcome, error, error) {
	if c.DatabaseID != w.id {
		return Outcome{}, nil, nil // a database made anew under the name
	}
	if err := w.put(transactionProgressTree, append([]byte(w.id), c.Tag...), number(c.Index)); err != nil {
		return Outcome{}, nil, err
	}
	everywhere := uint64(math.MaxUint64)
	for _, tag := range w.topology.Nodes() { // a replica that is being filled becomes a member without the newest documents
		b, ok, err := treeValue(w.tx, transactionProgressTree, append([]byte(w.id), tag...))
		var index uint64
		if err == nil && ok {
			index, _, err = decodeNumber("progress of cluster-wide transactions", b)
		}
		if err != nil {
			return Outcome{}, nil, err
		}
		everywhere = min(everywhere, index)
	}
	_, err := w.clearTransactions(transactionsClearMax, everywhere)
	return Outcome{}, nil, err
}

// clearTransactions removes up to n rows of the database at hand, up to an index, and returns how many of n are left to do.
func (w *Writer) clearTransactions(n int, last uint64) (int, error) {
	var keys [][]byte
	if n == 0 {
		return 0, nil
	}
	for row, err := range w.transactions.AscendPrefix(w.tx, "", []byte(w.id)) {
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
		if keys = append(keys, append([]byte(nil), key...)); len(keys) == n {
			break
		}
	}
	for _, key := range keys {
		if _, err := w.transactions.Delete(w.tx, key); err != nil {
			return 0, err
		}
	}
	return n - len(keys), nil
}

func decodeTransaction(text []byte) (row transactionRow, err error) {
	if cause := json.Unmarshal(text, &row); cause != nil {
		err = &state.DecodeError{What: "cluster-wide transaction", Cause: cause}
	}
	return row, err
}
