package clustertx

import (
	"cmp"
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// commit commits a transaction in the form that the database's mode requires, and starts over if
// the mode changes meanwhile.
func (s *Service) commit(ctx context.Context, requestID string, cmd values.Transaction, loadedVectors []string) (cluster.Result, error) {
	for {
		commitOnce := s.propose
		if record, ok := s.cluster.State().Database(cmd.Name); ok && record.IsStrict() && len(cmd.Documents) > 0 {
			if err := s.cluster.PreferVersion(ctx, state.WritePathVersion); err != nil {
				return cluster.Result{}, err
			}
			// The checks before the proposal read the replica, and this node's copy of the values.
			if err := s.node.SyncStrict(ctx, cmd.Name); err != nil {
				return cluster.Result{}, err
			}
			if values.UsesWriteSets(s.cluster.State(), record) {
				commitOnce = s.commitInWriteSet
			}
		}
		result, err := commitOnce(ctx, requestID, cmd, loadedVectors)
		if !errors.Is(err, values.ErrNeedsWriteSet) && !errors.Is(err, database.ErrNotStrict) {
			return result, err
		}
	}
}

// commitInWriteSet runs a transaction in the committer of a strict database.
func (s *Service) commitInWriteSet(
	ctx context.Context, requestID string, cmd values.Transaction, loadedVectors []string,
) (cluster.Result, error) {
	if err := cluster.CheckRequestID(requestID); err != nil {
		return cluster.Result{}, err
	}
	if err := values.Check(cmd); err != nil {
		return cluster.Result{}, err
	}
	db, err := s.databaseWithPolicies(ctx, cmd.Name)
	if err != nil {
		return cluster.Result{}, err
	}
	c := &condition{service: s, requestID: requestID, cmd: cmd, loadedVectors: loadedVectors}
	t, err := c.newTransaction()
	if err != nil {
		return cluster.Result{}, err
	}
	err = db.Do(ctx, t)
	if unknown, ok := errors.AsType[*database.UnknownOutcomeError](err); ok {
		// Unlike an ordinary write, the client may repeat the transaction on another node.
		err = &cluster.UncertainError{Command: cmd.Type(), Cause: errors.New(unknown.Reason)}
	}
	if err != nil && c.earlier == nil {
		return cluster.Result{}, err
	}
	return c.result(&t.Out)
}

// databaseWithPolicies returns an open database once it has the current schemas and revision policies.
func (s *Service) databaseWithPolicies(ctx context.Context, name string) (*database.DB, error) {
	db, err := s.node.Database(ctx, name)
	record, ok := s.cluster.State().Database(name)
	if err == nil && ok && (record.Field(state.SchemaValidationProperty) != nil || record.Field("Revisions") != nil) {
		err = s.node.AwaitRecord(ctx, record)
	}
	return db, err
}

// databaseWithEntry is like DatabaseAt, for the index of a transaction. If the committer has already
// stored it, the caller does not wait for later entries.
func (s *Service) databaseWithEntry(ctx context.Context, name string, index uint64) (*database.DB, error) {
	rep, err := s.replicas.Await(ctx, name)
	if err != nil {
		return nil, err
	}
	last, err := rep.DB.LastClusterTx(rep.Record.Topology.ClusterTransactionID)
	if err != nil || uint64(last) >= index {
		return rep.DB, err
	}
	return s.DatabaseAt(ctx, name, index)
}

// A condition decides the outcome of a transaction in a strict database.
type condition struct {
	service       *Service
	requestID     string
	cmd           values.Transaction
	loadedVectors []string
	puts          []*docstore.Put

	decision // of the last call of Check
}

// A decision is the result of checking a condition.
type decision struct {
	earlier     *values.Result // set if another attempt of the request has been decided
	conflict    *values.TransactionConflictError
	stale       *StaleDocumentError // describes a conflict that expects impossibleGuardIndex
	guardWrites []values.ExchangeWrite
}

func (c *condition) newTransaction() (*database.OrderedTransaction, error) {
	t := &database.OrderedTransaction{Condition: c, RequestID: c.requestID}
	for _, x := range c.cmd.Exchanges {
		t.Keys = append(t.Keys, unicode15.ToLower(x.Key))
	}
	for _, w := range c.cmd.Documents {
		t.Keys = append(t.Keys, values.GuardKey(w.ID))
		if w.Document == nil {
			t.Writes = append(t.Writes, &database.Delete{ID: w.ID})
			continue
		}
		data, err := jsondoc.Parse(w.Document)
		if err != nil {
			return nil, err
		}
		put := docstore.Put{ID: w.ID, Data: data, SaveBefore: w.SaveBefore, Separator: docstore.NoSeparator}
		write := &database.Put{In: put}
		t.Writes = append(t.Writes, write)
		c.puts = append(c.puts, &write.In)
	}
	return t, nil
}

func (c *condition) SizeBytes() int {
	n := len(c.cmd.Documents) * guardWriteBytes
	for _, x := range c.cmd.Exchanges {
		n += len(x.Key) + len(x.Value)
	}
	return n
}

// Check reads this node's copy of the values. The copy is at least as new as the request, so a
// conflict is real. The log validates a success.
func (c *condition) Check(tx storage.Tx, store *docstore.Store) (bool, error) {
	c.decision = decision{}
	err := c.service.cluster.ViewValues(c.cmd.Name, c.checkValues)
	if err != nil || c.earlier != nil {
		return false, err
	}
	if c.conflict == nil && !c.cmd.Unguarded {
		err = c.checkDocuments(tx, store)
	}
	if err == nil && c.conflict != nil {
		err = c.checkSchemas()
	}
	return c.conflict == nil, err
}

// checkSchemas makes an invalid document take precedence over a conflict, as it does in an available
// database. Retrying such a transaction would not help.
func (c *condition) checkSchemas() error {
	for _, put := range c.puts {
		if put.Verdict != nil && !put.Verdict.IsValid() {
			collection, err := docstore.ReadCollection(put.ID, put.Data)
			return cmp.Or(err, put.Verdict.Err(put.ID, cmp.Or(collection, docstore.EmptyCollection)))
		}
	}
	return nil
}

func (c *condition) checkValues(v *values.View) error {
	earlier, isDecided, err := v.RequestResult(c.requestID)
	if err != nil {
		return err
	}
	if isDecided {
		c.earlier = &earlier
		return nil
	}
	for _, x := range c.cmd.Exchanges {
		current, _, err := v.Get(x.Key)
		if err != nil {
			return err
		}
		if current.Index != x.Index {
			c.conflict = &values.TransactionConflictError{Key: x.Key, Expected: x.Index, Actual: current.Index}
			break
		}
	}
	return nil
}

func (c *condition) checkDocuments(tx storage.Tx, store *docstore.Store) error {
	guards, err := c.service.Guards(c.cmd.Name, documentIDs(c.cmd.Documents))
	if err != nil {
		return err
	}
	for i, w := range c.cmd.Documents {
		loaded, guard := c.loadedVectors[i], guards.indexByKey[values.GuardKey(w.ID)]
		c.guardWrites = append(c.guardWrites, w.StrictGuardWrite(guard))
		// A delete without a change vector is unconditional. A put without one must find no document,
		// even one without a guard, because the session may have found it missing.
		if loaded == "" && w.Document == nil {
			continue
		}
		stored, err := loadVersion(tx, store, w.ID)
		switch {
		case err != nil:
			return err
		case guards.isCurrent(w.ID, loaded, stored):
			continue
		case loaded == "" && guard != 0:
			c.conflict = &values.TransactionConflictError{ID: w.ID, Actual: guard}
			return nil
		}
		c.conflict = &values.TransactionConflictError{ID: w.ID, Expected: impossibleGuardIndex, Actual: guard}
		c.stale = guards.staleError(w.ID, loaded, stored)
		return nil
	}
	return nil
}

func documentIDs(writes []values.DocumentWrite) []string {
	ids := make([]string, len(writes))
	for i := range writes {
		ids[i] = writes[i].ID
	}
	return ids
}

func (d *decision) outcome(out *database.OrderedResult) values.TransactionOutcome {
	if d.conflict != nil {
		return values.TransactionOutcome{Conflict: d.conflict}
	}
	return values.TransactionOutcome{Written: &values.VectorRange{First: out.First.String(), Last: out.Last.String()}}
}

// result returns the result of a transaction that the log has decided.
func (d *decision) result(out *database.OrderedResult) (cluster.Result, error) {
	result := cluster.Result{Index: uint64(out.Position), Transaction: new(d.outcome(out))}
	if d.earlier != nil {
		result = cluster.Result{Index: d.earlier.Index, Outcome: d.earlier.Outcome}
	}
	if result.Transaction == nil || result.Transaction.Conflict == nil {
		return result, nil
	}
	switch conflict := result.Transaction.Conflict; {
	case d.stale != nil:
		return result, d.stale
	case conflict.ID != "" && conflict.Expected == impossibleGuardIndex:
		return result, &StaleDocumentError{ID: conflict.ID}
	default:
		return result, conflict
	}
}

// StrictTransactions returns what the log must validate and store for the transactions of set.
func StrictTransactions(set *database.WriteSet) (list []values.StrictTransaction) {
	for _, t := range set.Transactions {
		c, ok := t.Condition.(*condition)
		invariant.Assert(ok, "an ordered transaction was not created by Service.Transact")
		entry := values.StrictTransaction{RequestID: c.requestID, Outcome: c.outcome(&t.Out)}
		switch {
		case t.Out.IsWritten:
			entry.Exchanges = append(append(entry.Exchanges, c.cmd.Exchanges...), c.guardWrites...)
		case c.earlier != nil || c.requestID == "":
			continue
		}
		list = append(list, entry)
	}
	return list
}
