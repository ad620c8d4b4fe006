package database

import (
	"errors"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// ErrNotStrict rejects an OrderedTransaction in a database that is no longer strict.
var ErrNotStrict = errors.New("the database is not strict")

// A Condition is the part of an OrderedTransaction that depends on the cluster's values. The
// Sequencer adds it to the write set, so that the log can validate it.
type Condition interface {
	// Check reports whether the transaction may write its documents. The committer calls it in each run.
	Check(tx storage.Tx, store *docstore.Store) (bool, error)
	// SizeBytes returns the approximate size that the condition adds to the write set.
	SizeBytes() int
}

// OrderedTransaction is a cluster-wide transaction in a strict database; see docs/internals/adr/0164.
// If its condition is false, it succeeds without writing, so that the log can record that outcome.
type OrderedTransaction struct {
	Writes    []Command // each is a *Put or a *Delete
	Condition Condition
	// RequestID and Keys name what the transaction reads and writes in the cluster's values. Condition
	// cannot see the effects of its own batch there, so transactions that overlap get separate batches.
	RequestID string
	Keys      []string
	Out       OrderedResult

	isOrdered bool // set during a run that the log will validate
}

// OrderedResult is the result of an OrderedTransaction.
type OrderedResult struct {
	Position  int64 // where the log has accepted the write set
	IsWritten bool  // the condition was true
	// First is the entry of the transaction's first etag, and Last is the merge of the change vectors
	// that it has written. Both are nil if it has changed nothing.
	First, Last changevector.Vector
}

// Run implements Command.
func (c *OrderedTransaction) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.Out = OrderedResult{}
	if !c.isOrdered {
		return ErrNotStrict
	}
	if c.Out.IsWritten, err = c.Condition.Check(tx, store.Documents()); err != nil || !c.Out.IsWritten {
		return err
	}
	etagBefore, err := store.LastEtag(tx)
	if err != nil {
		return err
	}
	for _, write := range c.Writes {
		written, err := runClusterWide(tx, store, write)
		if err != nil {
			return err
		}
		c.Out.Last = changevector.Merge(c.Out.Last, written)
	}
	if len(c.Out.Last) > 0 {
		tag, id := store.LastWriter()
		c.Out.First = changevector.Vector{{Tag: tag, Etag: etagBefore + 1, DatabaseID: id}}
	}
	return nil
}

// runClusterWide runs a *Put or a *Delete, and returns the change vector that it has written.
func runClusterWide(tx *storage.WriteTx, store *bundle.Store, write Command) (_ changevector.Vector, err error) {
	var vector string
	switch c := write.(type) {
	case *Put:
		var doc docstore.Document
		doc, err = store.PutInWriteSet(tx, c.In)
		c.Out = newPutResult(doc)
		vector = c.Out.ChangeVector
	case *Delete:
		err = c.Run(tx, store)
		vector = c.Out.ChangeVector
	default:
		panic("BUG: a cluster-wide transaction has only puts and deletes")
	}
	if err != nil {
		return nil, err
	}
	return changevector.Parse(vector)
}

// SizeBytes implements Command.
func (c *OrderedTransaction) SizeBytes() int {
	return totalSizeBytes(c.Writes) + c.Condition.SizeBytes()
}

// Traits implements Command.
func (c *OrderedTransaction) Traits() Traits { return sharedTraits(c.Writes) }

// A transactionSet holds the transactions of one write set.
type transactionSet struct {
	list        []*OrderedTransaction
	requestIDs  map[string]bool
	writtenKeys map[string]bool
}

// overlaps reports whether t depends on the outcome of a transaction in the set.
func (s *transactionSet) overlaps(t *OrderedTransaction) bool {
	return s.requestIDs[t.RequestID] || slices.ContainsFunc(t.Keys, func(key string) bool { return s.writtenKeys[key] })
}

// add adds a transaction that has run.
func (s *transactionSet) add(t *OrderedTransaction) {
	if s.list == nil {
		s.requestIDs = map[string]bool{}
		s.writtenKeys = map[string]bool{}
	}
	s.list = append(s.list, t)
	if t.RequestID != "" {
		s.requestIDs[t.RequestID] = true
	}
	if t.Out.IsWritten {
		for _, key := range t.Keys {
			s.writtenKeys[key] = true
		}
	}
}
