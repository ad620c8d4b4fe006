package values

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// GuardPrefix begins the keys of atomic guards: compare-exchange values, one for each document that a cluster-wide transaction has written,
// whose index is that of the last one that did.
const GuardPrefix = "rvn-atomic/"

// GuardKey returns the key of a document's guard.
func GuardKey(id string) string { return GuardPrefix + strings.ToLower(id) }

// IsGuardKey reports whether a compare-exchange value of that key is a guard.
func IsGuardKey(key string) bool {
	return len(key) >= len(GuardPrefix) && strings.EqualFold(key[:len(GuardPrefix)], GuardPrefix)
}

// Transaction is a cluster-wide transaction: compare-exchange values and documents of one database, written together where all of them are as the
// caller has seen them, or not at all. The documents become a row, from which each node's database takes them (PendingTransactions).
// Errors: *DatabaseMissingError, *InvalidCommandError, *TransactionConflictError, *GuardWriteError, *CompareExchangeKeyTooLongError,
// *CompareExchangeTooLargeError.
type Transaction struct {
	Name      string // of the database
	Exchanges []ExchangeWrite
	Documents []DocumentWrite
	// Unguarded leaves the documents' guards alone: they are not looked at, and not moved.
	Unguarded bool `json:",omitempty"`
}

// ExchangeWrite puts or deletes a compare-exchange value that is of Index; 0 means that there is none.
type ExchangeWrite struct {
	Key     string
	Index   uint64
	Value   json.RawMessage `json:",omitempty"` // as in PutCompareExchange; nil deletes
	Expires time.Time       `json:",omitzero"`
}

// DocumentWrite puts or deletes a document whose guard is of index Guard; 0 means that there is none.
type DocumentWrite struct {
	ID         string
	Document   json.RawMessage `json:",omitempty"` // an object; nil deletes
	Guard      uint64          `json:",omitempty"`
	AnyGuard   bool            `json:",omitempty"` // whatever its guard is
	SaveBefore bool            `json:",omitempty"` // keep the document as it was as a revision
	// Base is the change vector that the document had on the proposing node: see
	// docstore.Decision.Base. It is nil below state.DurabilityVersion.
	Base *string `json:",omitempty"`
}

// ConfirmTransactions says that the database of the node called Tag has all documents of transactions up to Index. Rows that all replicas have
// confirmed are removed, transactionsClearMax at most.
type ConfirmTransactions struct {
	Name, DatabaseID, Tag string
	Index                 uint64
}

// Type implements state.Command.
func (Transaction) Type() string { return "Transaction" }

// Type implements state.Command.
func (ConfirmTransactions) Type() string { return "ConfirmTransactions" }

func (c Transaction) database() string         { return c.Name }
func (c ConfirmTransactions) database() string { return c.Name }

func (ConfirmTransactions) check() error { return nil }

func (c Transaction) check() error {
	if n := len(c.Exchanges) + len(c.Documents); n == 0 || n > TransactionWritesMax {
		return &state.InvalidCommandError{Field: "Commands", Why: fmt.Sprintf("has %d entries; a cluster-wide transaction has 1 to %d", n, TransactionWritesMax)}
	}
	seen := make(map[string]bool, len(c.Exchanges)+len(c.Documents))
	once := func(what, key string) error {
		if key = strings.ToLower(key); seen[key] {
			return &state.InvalidCommandError{Field: what, Why: fmt.Sprintf("%q is written twice in one cluster-wide transaction", key)}
		}
		seen[key] = true
		return nil
	}
	for _, x := range c.Exchanges {
		if err := x.check(); err != nil {
			return err
		}
		if err := once("key", x.Key); err != nil {
			return err
		}
	}
	clear(seen)
	for _, d := range c.Documents {
		if err := checkExchangeKey(GuardKey(d.ID)); err != nil {
			return err
		}
		if err := once("Id", d.ID); err != nil {
			return err
		}
	}
	return nil
}

func (x *ExchangeWrite) check() error {
	if IsGuardKey(x.Key) {
		return &GuardWriteError{Key: x.Key}
	}
	if len(x.Value) > CompareExchangeBytesMax {
		return &CompareExchangeTooLargeError{Key: x.Key, Bytes: len(x.Value)}
	}
	return checkExchangeKey(x.Key)
}

// TransactionOutcome is what became of a Transaction, as it is kept for a repeated request.
type TransactionOutcome struct {
	Conflict *TransactionConflictError `json:",omitempty"` // why nothing was done; nil when it was
}
