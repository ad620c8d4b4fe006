package values

import (
	"encoding/json"
	"fmt"
	"math"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Store holds the values of all databases. It is for the one goroutine that changes them; other
// goroutines use a Reader.
//
// Each log entry is applied to the store exactly once. Every storage transaction also stores the
// index of the last log entry that it applies, so that a replay of the log after a restart skips
// the entries that are already applied.
type Store struct {
	env                 *storage.Env
	exchange            *table.Table // compare-exchange values
	transactions        *table.Table
	appliedIndex        uint64 // index of the last entry that was applied to the store
	hasDroppedDatabases bool   // values of deleted databases may remain
	tracker             *changeTracker
}

// Open opens the store in env, and loads its applied index. The caller keeps ownership of env.
func Open(env *storage.Env) (*Store, error) {
	s := &Store{env: env, exchange: newExchangeTable(), transactions: newTransactionTable()}
	err := env.View(func(tx *storage.ReadTx) (err error) {
		view, ok := tx.Tree(droppedTree)
		s.hasDroppedDatabases = ok && view.Entries() > 0
		s.appliedIndex, err = readAppliedIndex(tx)
		s.tracker = &changeTracker{baseline: s.appliedIndex}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("open values: %w", err)
	}
	return s, nil
}

// readAppliedIndex returns the index of the last entry that was applied to the store.
func readAppliedIndex(tx storage.Tx) (index uint64, err error) {
	b, ok, err := treeValue(tx, valuesTree, []byte(appliedKey))
	if err == nil && ok {
		index, _, err = decodeNumber("applied index of values", b)
	}
	return index, err
}

// AppliedIndex returns the index of the last log entry that was applied to the store.
func (s *Store) AppliedIndex() uint64 { return s.appliedIndex }

// Result is the result of applying a Command.
type Result struct {
	Index uint64 // index of the command's log entry; for a retried request, of the first attempt
	Outcome
	// Err is the reason why the command was rejected, or the conflict of a Transaction. It is nil
	// for a put or delete whose expected index did not match; see ExchangeOutcome.Successful.
	Err error
}

// Outcome is the outcome of a Command, in the form that is stored for retries.
type Outcome struct {
	Exchange    *ExchangeOutcome    `json:",omitempty"` // for PutCompareExchange and DeleteCompareExchange
	Numbers     []int64             `json:",omitempty"` // for the identity commands and ExpireCompareExchange
	Transaction *TransactionOutcome `json:",omitempty"` // for a Transaction, whose conflict is also Result.Err
}

// toResult returns the outcome in the form that the proposer receives.
func (o Outcome) toResult(index uint64) Result {
	r := Result{Index: index, Outcome: o}
	if o.Transaction != nil && o.Transaction.Conflict != nil {
		r.Err = o.Transaction.Conflict
	}
	return r
}

// ExchangeOutcome is the outcome of putting or deleting a compare-exchange value.
type ExchangeOutcome struct {
	Successful bool
	// Index is the index of the new value or, on failure, of the conflicting one. If there is no
	// such value, it is the index of the command.
	Index uint64
	// Value is the JSON that was put or deleted or, on failure, the conflicting value. It is nil if
	// there is none, and for a retried delete, because the deleted value is not stored.
	Value json.RawMessage `json:"-"`
}

// Writer applies a batch of log entries to the store in one storage transaction.
type Writer struct {
	tx                  *storage.WriteTx
	exchange            *table.Table
	transactions        *table.Table
	appliedIndex        uint64
	databaseID          string          // ID of the current entry's database
	record              *state.Database // that database
	usesWriteSets       bool            // UsesWriteSets for that database
	changedStrictLogs   []string        // IDs of the databases whose StrictLog has changed
	needsSync           bool            // the transaction has more than commands of strict databases
	hasDroppedDatabases bool            // MarkDatabaseDropped has scheduled a database for purging
	tracker             *changeTracker
	change              Change // the changes of the current entry so far
}

// Begin starts a storage transaction. End it with Store.Commit or Writer.Rollback.
func (s *Store) Begin() (*Writer, error) {
	tx, err := s.env.Write()
	if err != nil {
		return nil, fmt.Errorf("begin a write of values: %w", err)
	}
	tx.LiftLimits() // Committed entries cannot be refused.
	return &Writer{tx: tx, exchange: s.exchange, transactions: s.transactions, appliedIndex: s.appliedIndex, tracker: s.tracker}, nil
}

// Commit makes w's changes durable, together with its applied index.
//
// If w has applied only commands of strict databases, its changes become durable with the next write
// of the Raft log, which shares the environment. After a crash, the node applies those entries again.
// No request sees the older state meanwhile, because each consults the leader.
func (s *Store) Commit(w *Writer) error {
	if err := w.put(valuesTree, []byte(appliedKey), encodeNumber(w.appliedIndex)); err != nil {
		w.tx.Rollback()
		return err
	}
	commit := w.tx.Commit
	if len(w.changedStrictLogs) > 0 && !w.needsSync {
		commit = w.tx.CommitDeferred
	}
	if err := commit(); err != nil {
		return fmt.Errorf("commit values: %w", err)
	}
	s.appliedIndex, s.hasDroppedDatabases = w.appliedIndex, s.hasDroppedDatabases || w.hasDroppedDatabases
	s.tracker.notifyStrictLogs(w.changedStrictLogs)
	return nil
}

// WithTx calls fn with w's storage transaction, so that other changes commit atomically with it.
func (w *Writer) WithTx(fn func(tx *storage.WriteTx) error) error {
	w.needsSync = true
	return fn(w.tx)
}

// Rollback discards w's changes.
func (w *Writer) Rollback() { w.tx.Rollback() }

// Apply applies the command of e, unless an outcome is already stored for e.RequestID, in which
// case it returns that outcome. A rejection is returned in Result.Err. The error is a storage
// error, after which the caller must roll back.
func (w *Writer) Apply(s *state.State, cmd Command, e state.Entry) (Result, error) {
	w.appliedIndex = e.Index
	w.needsSync = w.needsSync || !IsStrictCommand(cmd)
	previous, ok, err := findRequest(w.tx, e.RequestID)
	if err != nil || ok {
		return previous, w.completeRetry(s, cmd, &previous, err)
	}
	d, err := s.Find(cmd.database())
	switch {
	case err != nil:
	case e.SealedFor != "" && e.SealedFor != d.ID, e.SealedFor == "" && d.Encrypted:
		// The command was sealed for another database, or was not sealed although this database is
		// encrypted. So the database name belonged to another database when the command was
		// proposed.
		err = &state.DatabaseMissingError{Name: cmd.database()}
	case e.SealedFor == "":
		// Only a plaintext command can be validated here. A sealed one was validated by its
		// proposer.
		err = cmd.check()
	}
	if err != nil {
		return Result{Index: e.Index, Err: err}, nil
	}
	w.databaseID, w.record = d.ID, d
	w.usesWriteSets = UsesWriteSets(s, d)
	w.change = Change{Index: e.Index}
	out, rejected, err := cmd.apply(w, e)
	if rejected != nil || err != nil {
		return Result{Index: e.Index, Err: rejected}, err
	}
	if !w.change.isEmpty() {
		w.tracker.sendToRecorders(w.databaseID, w.change)
	}
	return out.toResult(e.Index), w.recordRequest(e.RequestID, e.Index, 0, out)
}

// completeRetry adds the compare-exchange value to the result of a retried request, because the
// stored outcome omits it. A successful put gets the value from cmd. A failed command gets the
// current value and index, which may be newer than in the first attempt. If err is not nil,
// completeRetry only returns it.
func (w *Writer) completeRetry(s *state.State, cmd Command, previous *Result, err error) error {
	put, isPut := cmd.(PutCompareExchange)
	if err != nil || previous.Exchange == nil {
		return err
	}
	if previous.Exchange.Successful {
		if isPut {
			previous.Exchange.Value = put.Value
		}
		return nil
	}
	d, ok := s.Database(cmd.database())
	if !ok {
		return nil
	}
	key := commandKey(cmd)
	if key == "" {
		return nil
	}
	w.databaseID = d.ID
	current, ok, err := w.getExchange(key)
	if err == nil && ok {
		previous.Exchange.Index, previous.Exchange.Value = current.Index, current.Value
	}
	return err
}

// commandKey returns the key of a command for a single compare-exchange value, or "" for other
// commands.
func commandKey(cmd state.Command) string {
	switch c := cmd.(type) {
	case PutCompareExchange:
		return c.Key
	case DeleteCompareExchange:
		return c.Key
	default:
		return ""
	}
}

// findRequest returns the result of the request with the given ID, if it is still remembered.
func findRequest(tx storage.Tx, id string) (Result, bool, error) {
	if id == "" {
		return Result{}, false, nil
	}
	b, ok, err := treeValue(tx, requestsTree, []byte(id))
	if err != nil || !ok {
		return Result{}, false, err
	}
	index, text, err := decodeNumber("request", b)
	var out Outcome
	if err == nil {
		if cause := json.Unmarshal(text, &out); cause != nil {
			err = &state.DecodeError{What: "request", Cause: cause}
		}
	}
	return out.toResult(index), true, err
}

// recordRequest stores the outcome of a request, and drops the oldest one beyond valueRequestsMax.
// ordinal distinguishes the requests of one log entry.
func (w *Writer) recordRequest(id string, index uint64, ordinal int, out Outcome) error {
	if id == "" {
		return nil
	}
	if err := w.put(requestsTree, []byte(id), append(encodeNumber(index), state.MustMarshal(out)...)); err != nil {
		return err
	}
	order, err := w.tx.WriteTree(requestOrderTree)
	if err != nil {
		return err
	}
	key := encodeNumber(index)
	if ordinal > 0 {
		key = append(key, encodeNumber(uint64(ordinal))...)
	}
	if err := order.Put(key, []byte(id)); err != nil {
		return err
	}
	if order.View().Entries() <= valueRequestsMax {
		return nil
	}
	c := order.View().Cursor()
	if !c.First() {
		return c.Err()
	}
	oldest, oldID := append([]byte(nil), c.Key()...), append([]byte(nil), c.Value()...)
	if _, err := order.Delete(oldest); err != nil {
		return err
	}
	return w.delete(requestsTree, oldID)
}

// getExchange returns the compare-exchange value of key in the current database.
func (w *Writer) getExchange(key string) (CompareExchange, bool, error) {
	row, ok, err := w.exchange.Get(w.tx, valueKey(w.databaseID, key))
	if err != nil || !ok {
		return CompareExchange{}, false, err
	}
	value, err := decodeExchange(&row)
	return value, true, err
}

func (c PutCompareExchange) apply(w *Writer, e state.Entry) (Outcome, error, error) {
	current, exists, err := w.getExchange(c.Key)
	if err != nil {
		return Outcome{}, nil, err
	}
	if c.Index != current.Index { // a missing value has index 0
		return failedExchange(current, exists, e), nil, nil
	}
	name := c.Key
	if exists {
		name = current.Key
	}
	if err := w.putExchange(name, e.Index, c, current, exists); err != nil {
		return Outcome{}, nil, err
	}
	return Outcome{Exchange: &ExchangeOutcome{Successful: true, Index: e.Index, Value: c.Value}}, nil, nil
}

// failedExchange returns the outcome of a command whose expected index does not match current.
func failedExchange(current CompareExchange, exists bool, e state.Entry) Outcome {
	out := &ExchangeOutcome{Index: e.Index}
	if exists {
		out.Index, out.Value = current.Index, current.Value
	}
	return Outcome{Exchange: out}
}

// putExchange stores c.Value and c.Expires under spelledKey, which is the compare-exchange key in
// its original case. index is the log index of the change. putExchange ignores the other fields of
// c. If exists is true, old is the value that is being replaced.
func (w *Writer) putExchange(spelledKey string, index uint64, c PutCompareExchange, old CompareExchange, exists bool) error {
	key, ticks := valueKey(w.databaseID, spelledKey), expiryTicks(c.Expires)
	if err := w.prepareExchangeChange(key, old); err != nil {
		return err
	}
	if ticks != 0 {
		if err := w.put(expiryTree, expiryKey(key, ticks), nil); err != nil {
			return err
		}
	}
	if !exists {
		if err := w.addCounts(1, 0); err != nil {
			return err
		}
	}
	value := CompareExchange{Key: spelledKey, Index: index, Value: c.Value, Expires: c.Expires}
	w.change.Values = append(w.change.Values, value)
	return w.exchange.Put(w.tx, [][]byte{
		exchangeKeyField: key, exchangeNameField: []byte(spelledKey), exchangeIndexField: encodeNumber(index),
		exchangeExpiresField: encodeNumber(ticks), exchangeValueField: c.Value,
	})
}

// prepareExchangeChange must precede every put or delete of a compare-exchange value. It marks the
// database as changed in the tracker, and deletes the expiration entry of old, if it has one. key
// is the storage key of the value.
func (w *Writer) prepareExchangeChange(key []byte, old CompareExchange) error {
	w.tracker.markChanged(w.databaseID, w.appliedIndex)
	if old.Expires.IsZero() {
		return nil
	}
	return w.delete(expiryTree, expiryKey(key, expiryTicks(old.Expires)))
}

func (c DeleteCompareExchange) apply(w *Writer, e state.Entry) (Outcome, error, error) {
	current, exists, err := w.getExchange(c.Key)
	if err != nil {
		return Outcome{}, nil, err
	}
	if !exists || c.Index != current.Index {
		return failedExchange(current, exists, e), nil, nil
	}
	if err := w.deleteExchange(current); err != nil {
		return Outcome{}, nil, err
	}
	return Outcome{Exchange: &ExchangeOutcome{Successful: true, Index: e.Index, Value: current.Value}}, nil, nil
}

func (w *Writer) deleteExchange(old CompareExchange) error {
	key := valueKey(w.databaseID, old.Key)
	if err := w.prepareExchangeChange(key, old); err != nil {
		return err
	}
	if _, err := w.exchange.Delete(w.tx, key); err != nil {
		return err
	}
	w.change.Values = append(w.change.Values, CompareExchange{Key: old.Key})
	return w.addCounts(-1, 0)
}

func (ExpireCompareExchange) apply(w *Writer, e state.Entry) (Outcome, error, error) {
	removed := int64(0)
	for ; removed < expireMax; removed++ {
		key, due, err := firstExpiry(w.tx, w.databaseID)
		if err != nil {
			return Outcome{}, nil, err
		}
		if key == nil || due.After(e.At) {
			break
		}
		old, ok, err := w.getExchange(string(key[databaseIDBytes+numberBytes:]))
		if err == nil && !ok {
			err = &state.DecodeError{What: "expiry of a compare-exchange value", Cause: fmt.Errorf("there is no value %q", key)}
		}
		if err == nil {
			err = w.deleteExchange(old)
		}
		if err != nil {
			return Outcome{}, nil, err
		}
	}
	return Outcome{Numbers: []int64{removed}}, nil, nil
}

func (c NextIdentities) apply(w *Writer, _ state.Entry) (Outcome, error, error) {
	// Check all identities for overflow first, so that the command is atomic. Each must have room
	// for the largest count (math.MaxInt32) once per element of c.Takes, which is enough even if
	// all elements name the same identity.
	for _, request := range c.Takes {
		current, _, err := w.getIdentity(request.Identity)
		if err != nil {
			return Outcome{}, nil, err
		}
		if current.Last > math.MaxInt64-math.MaxInt32*int64(len(c.Takes)) {
			return Outcome{}, &state.InvalidCommandError{Field: request.Identity, Reason: "has no numbers left"}, nil
		}
	}
	out := Outcome{Numbers: make([]int64, len(c.Takes))}
	for i, request := range c.Takes {
		current, exists, err := w.getIdentity(request.Identity)
		if err != nil {
			return Outcome{}, nil, err
		}
		current.Last += request.Count
		if err := w.putIdentity(current, exists); err != nil {
			return Outcome{}, nil, err
		}
		out.Numbers[i] = current.Last
	}
	return out, nil, nil
}

func (c SeedIdentity) apply(w *Writer, _ state.Entry) (Outcome, error, error) {
	current, exists, err := w.getIdentity(c.Identity)
	if err != nil {
		return Outcome{}, nil, err
	}
	if c.Force || !exists || c.Value > current.Last {
		current.Last = c.Value
		if err := w.putIdentity(current, exists); err != nil {
			return Outcome{}, nil, err
		}
	}
	return Outcome{Numbers: []int64{current.Last}}, nil, nil
}

// getIdentity returns the named identity. If it does not exist, its Last is 0.
func (w *Writer) getIdentity(name string) (Identity, bool, error) {
	b, ok, err := treeValue(w.tx, identitiesTree, valueKey(w.databaseID, name))
	if err != nil || !ok {
		return Identity{Name: name}, false, err
	}
	current, err := decodeIdentity(b)
	return current, true, err
}

func (w *Writer) putIdentity(current Identity, exists bool) error {
	if !exists {
		if err := w.addCounts(0, 1); err != nil {
			return err
		}
	}
	w.change.Identities = append(w.change.Identities, current)
	return w.put(identitiesTree, valueKey(w.databaseID, current.Name), append(encodeNumber(uint64(current.Last)), current.Name...))
}

// addCounts adds to the counts of the current database.
func (w *Writer) addCounts(exchange, identities int64) error {
	c, err := readCounts(w.tx, w.databaseID)
	if err != nil {
		return err
	}
	c.exchange += uint64(exchange)
	c.identities += uint64(identities)
	return w.put(countsTree, []byte(w.databaseID), append(encodeNumber(c.exchange), encodeNumber(c.identities)...))
}

func (w *Writer) put(tree string, key, value []byte) error {
	t, err := w.tx.WriteTree(tree)
	if err != nil {
		return err
	}
	return t.Put(key, value)
}

func (w *Writer) delete(tree string, key []byte) error {
	t, err := w.tx.WriteTree(tree)
	if err != nil {
		return err
	}
	_, err = t.Delete(key)
	return err
}
