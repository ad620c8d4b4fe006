package isolation

import (
	"fmt"
	"strings"
)

// SetPrefix is the key prefix of lists whose elements are separate documents. Reading such a list
// is a predicate read, by a query.
const SetPrefix = "set/"

// Op appends a number to a list, or reads the list.
type Op struct {
	Key    string
	Append int   // the number to append; 0 for a read
	Read   []int // the list that was read, in the order of its writes
}

// Txn is a transaction as its client saw it.
type Txn struct {
	Name       string
	Ops        []Op
	Aborted    bool // the server reported that the transaction had no effect
	Begin, End int  // times of its start and of its response, on a logical clock that all transactions share
}

func (t *Txn) appended(key string) (values []int) {
	for _, op := range t.Ops {
		if op.Key == key && op.Append != 0 {
			values = append(values, op.Append)
		}
	}
	return values
}

// Kind is a kind of anomaly.
type Kind string

// The kinds of anomaly. The codes such as G0 are the names that A. Adya gave them in "Weak
// Consistency" (PhD thesis, MIT, 1999), and that Elle uses.
const (
	DirtyWrite Kind = "dirty write" // G0: two transactions wrote two keys in opposite orders
	// G1b, G1c: a read of an intermediate write, or of a write that depends on the reader
	DirtyRead         Kind = "dirty read"
	AbortedRead       Kind = "aborted read"    // G1a: a read of a write that was never committed
	LostUpdate        Kind = "lost update"     // two transactions read the same version, and both overwrote it
	FracturedRead     Kind = "fractured read"  // a reader saw only part of a transaction's writes
	ReadSkew          Kind = "read skew"       // G-single: like a fractured read, but through other transactions
	WriteSkew         Kind = "write skew"      // G2-item: each transaction overwrote what the other had read
	Phantom           Kind = "phantom"         // G2: like write skew, but through a query that missed a later write
	RealTime          Kind = "real-time order" // a reader missed a write that had completed before it began
	IncompatibleOrder Kind = "disorder"        // reads that cannot be states of one list, without a lost update
)

// Anomaly is an observation that no serial order of the transactions explains.
type Anomaly struct {
	Kind     Kind
	Evidence []string // the transactions involved, and the dependency of each on the previous one
}

func (a Anomaly) String() string {
	return fmt.Sprintf("%s: %s", a.Kind, strings.Join(a.Evidence, "; "))
}
