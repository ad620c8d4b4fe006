package values

import (
	"bytes"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// ErrNeedsWriteSet rejects a Transaction with documents if UsesWriteSets is true.
var ErrNeedsWriteSet = fault.Errorf(fault.Unavailable, "the database has become strict: try again")

// UsesWriteSets reports whether the documents of d's cluster-wide transactions travel in write sets.
func UsesWriteSets(s *state.State, d *state.Database) bool {
	return d.IsStrict() && s.ClusterVersion() >= state.WritePathVersion
}

// A StrictTransaction is a cluster-wide transaction whose documents are in the changes of an
// AppendWriteSet; see docs/internals/adr/0164. Its proposer has decided the outcome, and the log
// accepts the write set only if that decision still holds. The transactions of one write set have
// different keys and request IDs.
type StrictTransaction struct {
	RequestID string `json:",omitempty"`
	// Exchanges includes the writes of atomic guards. It is empty if Outcome is a conflict.
	Exchanges []ExchangeWrite `json:",omitempty"`
	Outcome   TransactionOutcome
}

// A VectorRange identifies the versions that a StrictTransaction has written. Their change vectors
// contain First, and are contained in Last. Both are empty if it has changed no document.
type VectorRange struct{ First, Last string }

// Contains reports whether a change vector of one of the transaction's documents is in the range.
func (r *VectorRange) Contains(vector string) bool {
	return r.First != "" && containsVector(vector, r.First) && containsVector(r.Last, vector)
}

func containsVector(outerText, innerText string) bool {
	outer, outerErr := changevector.Parse(outerText)
	inner, innerErr := changevector.Parse(innerText)
	if outerErr != nil || innerErr != nil {
		return false
	}
	order := changevector.Compare(inner, outer)
	return order == changevector.Before || order == changevector.Equal
}

// strictGuardSuffix ends the value of a guard that a StrictTransaction has written.
const strictGuardSuffix = `,"@metadata":{"Strict":true}}`

// StrictGuardWrite returns the write to the atomic guard that goes with d in a StrictTransaction.
// index is the current index of the guard.
func (d *DocumentWrite) StrictGuardWrite(index uint64) ExchangeWrite {
	x := d.guardWrite()
	x.Index = index
	if x.Value != nil {
		x.Value = append(bytes.TrimSuffix(x.Value, []byte("}")), strictGuardSuffix...)
	}
	return x
}

// IsStrictGuard reports whether x is a guard that a StrictTransaction has written.
func (x *CompareExchange) IsStrictGuard() bool {
	return IsGuardKey(x.Key) && bytes.HasSuffix(x.Value, []byte(strictGuardSuffix))
}

// IsDetachedGuard reports whether x is a guard that the server has written without adding its index
// to the change vector of its document.
func (x *CompareExchange) IsDetachedGuard() bool { return x.IsRestoredGuard() || x.IsStrictGuard() }

// ClusterVersion returns the cluster version that the command needs.
func (c AppendWriteSet) ClusterVersion() int {
	if len(c.Transactions) > 0 {
		return state.WritePathVersion
	}
	return state.StrictVersion
}

// hasCurrentTransactions reports whether no transaction of c has been decided before, and all their
// values have the expected indexes.
func (c AppendWriteSet) hasCurrentTransactions(w *Writer) (bool, error) {
	for _, t := range c.Transactions {
		if _, isDecided, err := findRequest(w.tx, t.RequestID); isDecided || err != nil {
			return false, err
		}
		if conflict, err := (Transaction{Exchanges: t.Exchanges}).findConflict(w); conflict != nil || err != nil {
			return false, err
		}
	}
	return true, nil
}

// applyTransactions writes the values and outcomes of the transactions, once log includes c.
func (c AppendWriteSet) applyTransactions(w *Writer, log *StrictLog, index uint64) error {
	for i, t := range c.Transactions {
		for _, x := range t.Exchanges {
			if err := w.applyExchangeWrite(x, index); err != nil {
				return err
			}
		}
		if err := w.recordRequest(t.RequestID, index, i, Outcome{Transaction: &t.Outcome}); err != nil {
			return err
		}
		if t.Outcome.Conflict == nil && len(c.Changes) > 0 {
			log.TransactionIndex = index
			log.TransactionVector = log.Required
			w.change.HasWriteSet = true
		}
	}
	return nil
}

func (t StrictTransaction) seal(s *Sealer) (_ StrictTransaction, err error) {
	t.Exchanges = slices.Clone(t.Exchanges)
	for i, x := range t.Exchanges {
		if t.Exchanges[i], err = x.seal(s); err != nil {
			return t, err
		}
	}
	if t.Outcome.Conflict != nil {
		sealed := *t.Outcome.Conflict
		if sealed.ID != "" {
			sealed.ID = s.sealName(sealed.ID)
		} else {
			sealed.Key = s.sealName(sealed.Key)
		}
		t.Outcome.Conflict = &sealed
	}
	return t, nil
}

// RequestResult returns the stored result of the request with the given ID, if there is one. The
// result has no compare-exchange value.
func (v *View) RequestResult(id string) (Result, bool, error) {
	result, ok, err := findRequest(v.tx, id)
	if err != nil || !ok || v.sealer == nil {
		return result, ok, err
	}
	s, err := v.sealer()
	if err == nil {
		err = s.OpenResult(&result, nil)
	}
	return result, true, err
}
