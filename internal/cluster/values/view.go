package values

import (
	"bytes"
	"fmt"
	"iter"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// View reads the compare-exchange values and identities of one database from one snapshot. Its
// methods return copies.
type View struct {
	tx         *storage.ReadTx
	exchange   *table.Table
	databaseID string
	record     *state.Database

	transactions *table.Table

	// sealer returns the database's Sealer. The field is nil unless the database is encrypted.
	sealer func() (*Sealer, error)
}

// Reader reads the store. Its methods are safe for concurrent use, also while the Raft loop writes.
type Reader struct {
	env          *storage.Env
	exchange     *table.Table
	transactions *table.Table
	tracker      *changeTracker
	encryption   Encryption
}

// Reader returns a reader for the store, which uses e to open sealed data.
func (s *Store) Reader(e Encryption) *Reader {
	return &Reader{env: s.env, exchange: newExchangeTable(), transactions: newTransactionTable(), tracker: s.tracker, encryption: e}
}

// View calls read with the values of d, as this node has applied them. Errors: storage errors, and
// the error of read.
func (r *Reader) View(d *state.Database, read func(*View) error) error {
	return r.env.View(func(tx *storage.ReadTx) error {
		v := &View{tx: tx, exchange: r.exchange, databaseID: d.ID, record: d, transactions: r.transactions}
		if d.Encrypted {
			var s *Sealer // created on first use, because methods such as Counts and FirstExpiry need no key
			defer func() { s.Close() }()
			v.sealer = func() (_ *Sealer, err error) {
				if s == nil {
					s, err = r.encryption.newSealer(d)
				}
				return s, err
			}
		}
		return read(v)
	})
}

// Index returns the index of the last log entry that was applied to the view's snapshot.
func (v *View) Index() (uint64, error) { return readAppliedIndex(v.tx) }

// Get returns the compare-exchange value of key.
func (v *View) Get(key string) (CompareExchange, bool, error) {
	if v.sealer != nil {
		return v.getSealed(key)
	}
	row, ok, err := v.exchange.Get(v.tx, valueKey(v.databaseID, key))
	if err != nil || !ok {
		return CompareExchange{}, false, err
	}
	value, err := decodeExchange(&row)
	return value, true, err
}

// List yields the compare-exchange values whose keys start with prefix, ignoring case, sorted by
// their lower-case keys. The sequence stops at the first error.
func (v *View) List(prefix string) iter.Seq2[CompareExchange, error] {
	if v.sealer != nil {
		return v.listSealed(prefix)
	}
	return v.listStored(prefix)
}

// All yields all compare-exchange values in no particular order. In an encrypted database, that is
// cheaper than List. The sequence stops at the first error.
func (v *View) All() iter.Seq2[CompareExchange, error] {
	return func(yield func(CompareExchange, error) bool) {
		for value, err := range v.listStored("") {
			if err == nil && v.sealer != nil {
				var s *Sealer
				if s, err = v.sealer(); err == nil {
					err = value.open(s)
				}
			}
			if !yield(value, err) || err != nil {
				return
			}
		}
	}
}

// listStored is like List, but yields the rows as they are stored, without opening them.
func (v *View) listStored(prefix string) iter.Seq2[CompareExchange, error] {
	return func(yield func(CompareExchange, error) bool) {
		for row, err := range v.exchange.AscendPrefix(v.tx, "", valueKey(v.databaseID, prefix)) {
			var value CompareExchange
			if err == nil {
				value, err = decodeExchange(&row)
			}
			if !yield(value, err) || err != nil {
				return
			}
		}
	}
}

// Identities yields the identities, sorted by their lower-case names. The sequence stops at the
// first error.
func (v *View) Identities() iter.Seq2[Identity, error] {
	if v.sealer != nil {
		return v.listSealedIdentities()
	}
	return v.storedIdentities()
}

// storedIdentities is like Identities, but yields the entries as they are stored, without opening
// them.
func (v *View) storedIdentities() iter.Seq2[Identity, error] {
	return func(yield func(Identity, error) bool) {
		view, ok := v.tx.Tree(identitiesTree)
		if !ok {
			return
		}
		c := view.Cursor()
		for c.Seek([]byte(v.databaseID)); c.Valid() && bytes.HasPrefix(c.Key(), []byte(v.databaseID)); c.Next() {
			identity, err := decodeIdentity(c.Value())
			if !yield(identity, err) || err != nil {
				return
			}
		}
		if err := c.Err(); err != nil {
			yield(Identity{}, err)
		}
	}
}

// Counts holds the number of compare-exchange values and identities of a database.
type Counts struct{ CompareExchange, Identities int64 }

// Counts returns the counts of the database. They are stored, so it does not scan.
func (v *View) Counts() (Counts, error) {
	c, err := readCounts(v.tx, v.databaseID)
	return Counts{CompareExchange: int64(c.exchange), Identities: int64(c.identities)}, err
}

// FirstExpiry returns the earliest expiration time of a compare-exchange value, which may be in the
// past. ok is false if no value expires.
func (v *View) FirstExpiry() (due time.Time, ok bool, err error) {
	key, due, err := firstExpiry(v.tx, v.databaseID)
	return due, key != nil, err
}

// Check verifies the values of all databases, and yields each inconsistency.
func (r *Reader) Check() iter.Seq[error] {
	return func(yield func(error) bool) {
		err := r.env.View(func(tx *storage.ReadTx) error {
			for _, t := range [...]*table.Table{r.exchange, r.transactions} {
				for err := range t.Check(tx) {
					if !yield(err) {
						return nil
					}
				}
			}
			for row, err := range r.transactions.Ascend(tx, "", nil) {
				if err == nil {
					_, err = decodePendingTransaction(&row)
				}
				if err != nil && !yield(err) {
					return nil
				}
			}
			for _, err := range checkValues(tx, r.exchange) {
				if !yield(err) {
					return nil
				}
			}
			return nil
		})
		if err != nil {
			yield(err)
		}
	}
}

// checkValues checks the counts and the entries of expiryTree against rows, which is the table of
// compare-exchange values, and checks requestsTree and requestOrderTree against each other. A
// deleted database that is listed in droppedTree may be partly purged, so its counts are not
// checked, and the total number of expiration entries is checked only if there is no such database.
func checkValues(tx storage.Tx, rows *table.Table) (problems []error) {
	counts, expiries := map[string]valueCounts{}, uint64(0)
	report := func(format string, args ...any) {
		problems = append(problems, &state.DecodeError{What: "values of the cluster", Cause: fmt.Errorf(format, args...)})
	}
	for row, err := range rows.Ascend(tx, "", nil) {
		if err != nil {
			return append(problems, err)
		}
		value, err := decodeExchange(&row)
		key := row.Field(exchangeKeyField)
		if err != nil || len(key) <= databaseIDBytes || string(key[databaseIDBytes:]) != unicode15.ToLower(value.Key) {
			report("row %q has the key %q: %v", key, value.Key, err)
			continue
		}
		id := string(key[:databaseIDBytes])
		counts[id] = valueCounts{counts[id].exchange + 1, counts[id].identities}
		if !value.Expires.IsZero() {
			expiries++
			if _, ok, err := treeValue(tx, expiryTree, expiryKey(key, expiryTicks(value.Expires))); err != nil || !ok {
				report("key %q has no entry for its expiry: %v", key, err)
			}
		}
	}
	forEachEntry(tx, identitiesTree, report, func(key, _ []byte) {
		id := string(key[:min(len(key), databaseIDBytes)])
		counts[id] = valueCounts{counts[id].exchange, counts[id].identities + 1}
	})
	isDropped := map[string]bool{}
	forEachEntry(tx, droppedTree, report, func(key, _ []byte) { isDropped[string(key)] = true })
	forEachEntry(tx, expiryTree, report, func(key, _ []byte) {
		if isDropped[string(key[:min(len(key), databaseIDBytes)])] {
			return
		}
		expiries--
	})
	forEachEntry(tx, countsTree, report, func(key, _ []byte) {
		if c, err := readCounts(tx, string(key)); !isDropped[string(key)] && (err != nil || c != counts[string(key)]) {
			report("database %s has the stored counts %+v, but the actual counts %+v: %v", key, c, counts[string(key)], err)
		}
	})
	if expiries != 0 && len(isDropped) == 0 {
		report("the number of expiry entries differs from the number of expiring values by %d", int64(expiries))
	}
	requests := 0
	forEachEntry(tx, requestOrderTree, report, func(_, id []byte) {
		requests++
		if _, ok, err := treeValue(tx, requestsTree, id); err != nil || !ok {
			report("request %q is only in the tree that orders requests: %v", id, err)
		}
	})
	forEachEntry(tx, requestsTree, report, func(_, _ []byte) { requests-- })
	if requests != 0 {
		report("%d requests are in only one of the two trees", requests)
	}
	return problems
}

func forEachEntry(tx storage.Tx, tree string, report func(string, ...any), visit func(key, value []byte)) {
	view, ok := tx.Tree(tree)
	if !ok {
		return
	}
	c := view.Cursor()
	for ok := c.First(); ok; ok = c.Next() {
		visit(c.Key(), c.Value())
	}
	if err := c.Err(); err != nil {
		report("tree %s: %v", tree, err)
	}
}
