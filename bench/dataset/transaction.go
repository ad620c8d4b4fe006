package dataset

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// The sizes of a warehouse, which are those of TPC-C with fewer customers and items.
const (
	districts = 10
	customers = 3000
	items     = 10_000

	// WarehouseRecords is the number of records of one warehouse, including its own.
	WarehouseRecords = 1 + districts + customers + items
)

// Records is the collection of all documents that transactions use.
const Records = "Records"

// Record is a warehouse, district, customer, stock, order or payment.
type Record struct {
	Balance int
	Text    string
}

// NewRecord returns a record with a balance of 0.
func NewRecord() Record { return Record{Text: strings.Repeat("some data ", 30)} }

// RecordDocument returns one of the initial records.
func RecordDocument(number int) Document { return Document{recordID(number), Records, NewRecord()} }

func recordID(number int) string { return fmt.Sprintf("records/%07d", number) }

// A Transaction reads some records, adds 1 to the balances of others, and inserts one.
type Transaction struct {
	Reads   []string
	Updates []string // sorted, so that row locks cannot deadlock
	Insert  string
}

// NewTransaction returns a new-order or a payment transaction of TPC-C, with equal probability.
func NewTransaction(rng *rand.Rand, warehouses int) Transaction {
	first := rng.IntN(warehouses) * WarehouseRecords
	warehouse, district := recordID(first), recordID(first+1+rng.IntN(districts))
	customer := recordID(first + 1 + districts + rng.IntN(customers))
	t := Transaction{Updates: []string{warehouse, district, customer}, Insert: fmt.Sprintf("history/%x", rng.Uint64())}
	if rng.IntN(2) == 0 {
		return t
	}
	t.Reads, t.Updates = []string{warehouse, customer}, []string{district}
	for range 5 + rng.IntN(11) {
		t.Updates = append(t.Updates, recordID(first+1+districts+customers+rng.IntN(items)))
	}
	slices.Sort(t.Updates)
	t.Updates = slices.Compact(t.Updates)
	return t
}

// BalanceReport returns the report whose only row has the sum of all balances.
func BalanceReport() Report {
	return Report{RQL: "from Records select sum(Balance) as V", PostgreSQL: "select sum((doc->'Balance')::int) v from records"}
}
