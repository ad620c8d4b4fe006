package values

import (
	"encoding/binary"
	"fmt"
	"math"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// The format of the value store, which docs/internals/format/cluster-values.md also describes. All
// numbers are big endian. The keys of a database's data start with its ID, which has 22 characters.
// A database that is recreated under an old name has a new ID, and so sees none of the old data.
//
// The table of compare-exchange values:
//
//	field  bytes  what
//	0      …      database id, then the key in lower case
//	1      …      key as it was first given
//	2      8      log index of the last change
//	3      8      when it expires: 100 ns steps since 1970; 0 when it does not
//	4      …      the value, JSON: {"Object":…,"@metadata":{…}}
const (
	exchangeTable = "compare-exchange"
	// the table.Schema.Kind in each row's header; differs from the kinds 1 and 2 of document rows
	exchangeKind   = 32
	exchangeFields = 5

	// exchangeKeyField is the storage key (see valueKey), and exchangeNameField is the key as the
	// client spelled it.
	exchangeKeyField     = 0
	exchangeNameField    = 1
	exchangeIndexField   = 2
	exchangeExpiresField = 3
	exchangeValueField   = 4
)

// The table of cluster-wide transactions whose documents have not reached all replicas yet:
//
//	field  bytes  what
//	0      30     database id, log index
//	1      …      JSON: {"At":…,"Documents":[{"ID":…,"Document":…}]}, or see appendWriteSetRow
const (
	transactionTable  = "transactions"
	transactionKind   = 33
	transactionFields = 2

	transactionKeyField  = 0
	transactionJSONField = 1
)

// The trees beside them:
//
//	tree                     key                                         value
//	compare-exchange.expiry  database id, expiry (8), key in lower case  empty
//	identities               database id, name in lower case             last number given (8), name as first given
//	value-counts             database id                                 compare-exchange values (8), identities (8)
//	value-requests           request id                                  log index (8), outcome as JSON
//	value-request-order      log index (8)                               request id
//	transaction-progress     database id, node tag                       log index (8): the node has the documents up to it
//	strict-logs              database id                                 StrictLog as JSON
//	values-gone              database id                                 empty: the database is gone, its rows are being removed
//	values                   "applied"                                   log index (8) of the last entry whose effect is here
const (
	expiryTree     = "compare-exchange.expiry"
	identitiesTree = "identities"
	countsTree     = "value-counts"
	// requestsTree holds the outcomes of recent commands by state.Entry.RequestID, so that a
	// retried command is not applied twice. requestOrderTree orders the same requests by age, so
	// that the oldest can be dropped.
	requestsTree            = "value-requests"
	requestOrderTree        = "value-request-order"
	droppedTree             = "values-gone"
	transactionProgressTree = "transaction-progress"
	strictLogsTree          = "strict-logs"
	valuesTree              = "values"

	appliedKey = "applied"

	databaseIDBytes = 22
	numberBytes     = 8
	countsBytes     = 16

	ticksPerSecond = 10_000_000
)

// newExchangeTable returns the table of compare-exchange values. A table.Table has scratch memory
// for writes, so each writing goroutine needs its own.
func newExchangeTable() *table.Table { return newNamedExchangeTable(exchangeTable) }

// newNamedExchangeTable is like newExchangeTable, but stores the table under the given name.
// StageChunk uses it for the staged copy of the table.
func newNamedExchangeTable(name string) *table.Table {
	return table.New(table.Schema{
		Name: name, Kind: exchangeKind, Fields: exchangeFields,
		Primary: table.Index{Name: "key", Fields: []int{exchangeKeyField}},
	})
}

func newTransactionTable() *table.Table { return newNamedTransactionTable(transactionTable) }

func newNamedTransactionTable(name string) *table.Table {
	return table.New(table.Schema{
		Name: name, Kind: transactionKind, Fields: transactionFields,
		Primary: table.Index{Name: "key", Fields: []int{transactionKeyField}},
	})
}

func transactionKey(databaseID string, index uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte(databaseID), index)
}

// valueKey returns the storage key for a name: the database ID, followed by the name in lower case.
func valueKey(databaseID, name string) []byte {
	return append([]byte(databaseID), unicode15.ToLower(name)...)
}

func encodeNumber(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

// decodeNumber decodes the number at the start of b. subject names the data in an error.
func decodeNumber(subject string, b []byte) (n uint64, rest []byte, err error) {
	if len(b) < numberBytes {
		return 0, nil, &state.DecodeError{What: subject, Cause: fmt.Errorf("%d bytes, want %d or more", len(b), numberBytes)}
	}
	return binary.BigEndian.Uint64(b), b[numberBytes:], nil
}

// expiryTicks returns t in its stored form: 100 ns ticks since 1970, or 0 for the zero time. A time
// before 1970, which parseExpires never returns, becomes the first tick.
func expiryTicks(t time.Time) uint64 {
	if t.IsZero() {
		return 0
	}
	if t.Unix() < 0 {
		return 1
	}
	if t.Unix() >= math.MaxInt64/ticksPerSecond {
		return math.MaxInt64
	}
	return max(uint64(t.Unix())*ticksPerSecond+uint64(t.Nanosecond())/100, 1)
}

// expiryTime is the inverse of expiryTicks.
func expiryTime(ticks uint64) time.Time {
	if ticks == 0 {
		return time.Time{}
	}
	return time.Unix(int64(ticks/ticksPerSecond), int64(ticks%ticksPerSecond)*100).UTC()
}

// expiryKey returns the key in expiryTree for the row with rowKey, which expires at ticks.
func expiryKey(rowKey []byte, ticks uint64) []byte {
	key := append([]byte(nil), rowKey[:databaseIDBytes]...)
	return append(binary.BigEndian.AppendUint64(key, ticks), rowKey[databaseIDBytes:]...)
}

// CompareExchange is one compare-exchange value.
type CompareExchange struct {
	Key   string // spelled as when it was first put; in an encrypted database, as when it was last put
	Index uint64 // log index of the last change
	// Expires is when the value expires; zero means never.
	Expires time.Time
	Value   []byte // a copy of the JSON: {"Object":…}, with "@metadata" if there is any
}

// decodeExchange decodes a row. The result does not point into the row.
func decodeExchange(r *table.Row) (CompareExchange, error) {
	index, rest1, err1 := decodeNumber("compare-exchange value", r.Field(exchangeIndexField))
	ticks, rest2, err2 := decodeNumber("compare-exchange value", r.Field(exchangeExpiresField))
	if err1 != nil || err2 != nil || len(rest1)+len(rest2) > 0 {
		return CompareExchange{}, &state.DecodeError{
			What: "compare-exchange value", Cause: fmt.Errorf("a number does not have %d bytes", numberBytes),
		}
	}
	return CompareExchange{
		Key: string(r.Field(exchangeNameField)), Index: index, Expires: expiryTime(ticks),
		Value: append([]byte(nil), r.Field(exchangeValueField)...),
	}, nil
}

// Identity is a cluster-wide counter for generating document IDs.
type Identity struct {
	// Name includes the final "|". It keeps the case in which it was first given, except in an
	// encrypted database, where it is in lower case.
	Name string
	Last int64 // the latest value; 0 if no number was allocated
}

func decodeIdentity(value []byte) (Identity, error) {
	n, name, err := decodeNumber("identity", value)
	if err == nil && n > math.MaxInt64 {
		err = &state.DecodeError{What: "identity", Cause: fmt.Errorf("%d is too large", n)}
	}
	return Identity{Name: string(name), Last: int64(n)}, err
}

// treeValue returns the value of key in the named tree, without copying it.
func treeValue(tx storage.Tx, tree string, key []byte) ([]byte, bool, error) {
	view, ok := tx.Tree(tree)
	if !ok {
		return nil, false, nil
	}
	return view.Get(key)
}

// valueCounts holds the number of compare-exchange values and identities of a database.
type valueCounts struct{ exchange, identities uint64 }

func readCounts(tx storage.Tx, databaseID string) (c valueCounts, err error) {
	b, ok, err := treeValue(tx, countsTree, []byte(databaseID))
	if err != nil || !ok {
		return c, err
	}
	if len(b) != countsBytes {
		return c, &state.DecodeError{What: "counts of values", Cause: fmt.Errorf("%d bytes, want %d", len(b), countsBytes)}
	}
	return valueCounts{binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[numberBytes:])}, nil
}
