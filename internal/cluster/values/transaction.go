package values

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// GuardPrefix starts the keys of atomic guards. An atomic guard is a compare-exchange value that a
// cluster-wide transaction writes for each document that it puts, and deletes with the document.
// Its index is the log index of the last such transaction, so a later transaction can detect that
// the document has changed since it was read.
const GuardPrefix = "rvn-atomic/"

// GuardKey returns the key of a document's guard.
func GuardKey(id string) string { return GuardPrefix + unicode15.ToLower(id) }

// IsGuardKey reports whether key is the key of an atomic guard.
func IsGuardKey(key string) bool {
	return len(key) >= len(GuardPrefix) && strings.EqualFold(key[:len(GuardPrefix)], GuardPrefix)
}

// Transaction is a cluster-wide transaction. It atomically writes compare-exchange values and
// documents of one database, provided that none of them has changed since the caller read it.
// Applying the command does not write the documents to the database: it keeps them in the table of
// transactions, from which each replica applies them (see Reader.PendingTransactions). Errors:
// *state.DatabaseMissingError, *state.InvalidCommandError, *TransactionConflictError,
// *GuardWriteError, *CompareExchangeKeyTooLongError, fault.TooLarge.
type Transaction struct {
	Name      string // database name
	Exchanges []ExchangeWrite
	Documents []DocumentWrite
	// Unguarded disables the atomic guards of the documents: they are neither checked nor updated.
	Unguarded bool `json:",omitempty"`
	// UniqueEtag identifies the unique constraints against which the proposer has checked Documents.
	// If the database has others, the transaction fails with ErrConstraintsChanged.
	UniqueEtag uint64 `json:",omitempty"`
}

// ExchangeWrite puts or deletes a compare-exchange value, which must have the given Index. An Index
// of 0 means that the value must not exist.
type ExchangeWrite struct {
	Key     string
	Index   uint64
	Value   json.RawMessage `json:",omitempty"` // as in PutCompareExchange; nil deletes
	Expires time.Time       `json:",omitzero"`
}

// DocumentWrite puts or deletes a document, whose atomic guard must have the index Guard. A Guard
// of 0 means that the guard must not exist.
type DocumentWrite struct {
	ID         string
	Document   json.RawMessage `json:",omitempty"` // a JSON object; nil deletes
	Guard      uint64          `json:",omitempty"`
	AnyGuard   bool            `json:",omitempty"` // do not check the guard
	SaveBefore bool            `json:",omitempty"` // save the previous version as a revision
	// Base is the change vector that the document had on the proposing node: see
	// docstore.ClusterTx.Base. It is nil in a cluster of several nodes whose version is below
	// state.DurabilityVersion.
	Base *string `json:",omitempty"`
	// Serial is docstore.ClusterTx.Serial. It is false below state.VectorVersion.
	Serial bool `json:",omitempty"`
	// SoleReplica is the tag of the only replica of an available database. That replica makes the
	// version, and replicas that are added later get it by replication. Earlier builds ignore it.
	SoleReplica string `json:",omitempty"`
	// Version is a docstore.ClusterVersion. It is nil below state.WritePathVersion, and if Serial is set.
	Version json.RawMessage `json:",omitempty"`
}

// PlannedBytes returns the encoded size of the fields Serial, SoleReplica and Version. The proposer
// adds them, and they depend on the cluster and not on the request.
func (c Transaction) PlannedBytes() (n int) {
	for i := range c.Documents {
		if c.Documents[i].Serial {
			n += len(`,"Serial":true`)
		}
		if tag := c.Documents[i].SoleReplica; tag != "" {
			n += len(`,"SoleReplica":""`) + len(tag)
		}
		if version := c.Documents[i].Version; len(version) > 0 {
			n += len(`,"Version":`) + len(version)
		}
	}
	return n
}

// ConfirmTransactions records that the replica on the node with the given Tag has applied all
// transactions up to the log index Index. It deletes up to transactionsPurgeMax stored transactions
// that all replicas have confirmed. The command has no effect if the database Name has been
// recreated, and so no longer has the ID DatabaseID.
type ConfirmTransactions struct {
	Name, DatabaseID, Tag string
	Index                 uint64
	// SkipsRetention deletes write sets as soon as a majority has them. It needs state.WritePathVersion.
	SkipsRetention bool `json:",omitempty"`
}

// Type returns the command's name in the log.
func (Transaction) Type() string { return "Transaction" }

// Type returns the command's name in the log.
func (ConfirmTransactions) Type() string { return "ConfirmTransactions" }

func (c Transaction) database() string         { return c.Name }
func (c ConfirmTransactions) database() string { return c.Name }

func (ConfirmTransactions) check() error { return nil }

func (c Transaction) check() error {
	if n := len(c.Exchanges) + len(c.Documents); n == 0 || n > TransactionWritesMax {
		return &state.InvalidCommandError{
			Field: "Commands", Reason: fmt.Sprintf("has %d entries; a cluster-wide transaction must have 1 to %d", n, TransactionWritesMax),
		}
	}
	seen := make(map[string]bool, len(c.Exchanges)+len(c.Documents))
	checkUnique := func(field, key string) error {
		if key = unicode15.ToLower(key); seen[key] {
			return &state.InvalidCommandError{Field: field, Reason: fmt.Sprintf("%q is written twice in one cluster-wide transaction", key)}
		}
		seen[key] = true
		return nil
	}
	for _, x := range c.Exchanges {
		if err := x.check(); err != nil {
			return err
		}
		if err := checkUnique("key", x.Key); err != nil {
			return err
		}
	}
	clear(seen)
	for _, d := range c.Documents {
		if err := checkExchangeKey(GuardKey(d.ID)); err != nil {
			return err
		}
		if err := checkUnique("Id", d.ID); err != nil {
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
		return valueTooLarge(x.Key, len(x.Value))
	}
	return checkExchangeKey(x.Key)
}

// TransactionOutcome is the outcome of a Transaction, in the form that is stored for retries.
type TransactionOutcome struct {
	Conflict *TransactionConflictError `json:",omitempty"` // why the transaction had no effect; nil if it succeeded
	Written  *VectorRange              `json:",omitempty"` // set for a StrictTransaction that succeeded
}
