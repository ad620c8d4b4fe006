package simulation_test

import (
	"math/rand/v2"
	"sync"
	"time"

	"github.com/rookerydb/rookery/test/histories"
)

// model records what clients know for certain. The final checks compare the cluster with it.
type model struct {
	mu sync.Mutex // guards the fields below
	// items holds the tracked items. A key is "document ID", "attachment ID NAME", or "entry ID
	// NUMBER" for the time series entry appended by action NUMBER. The value of an item is the
	// document's field v, the entry's value, or empty for an attachment.
	items map[string]*trackedItem
	order []string // keys of items, in the order in which their writes began
	// counters holds the bounds of the counter "likes", by document ID.
	counters    map[string]*counterBounds
	identities  map[string]map[int64]int // how often each value was issued, by identity
	failedDisks map[*node]bool           // nodes whose disk has had errors

	owned   map[string]*ownedDocument // by document ID; see owned_test.go
	hiLoIDs map[string]bool           // the IDs that clients have generated from HiLo ranges
	// the number of acknowledged transactions in the ledger; see ledger_test.go
	ledgerLength int

	period    *strictPeriod // nil unless the database is strict; see strict_test.go
	modeIndex uint64        // the Raft index of the last command that has set the consistency mode

	history   []histories.Op // operations on registers; see registers_test.go
	lastStamp time.Duration  // the latest timestamp in history
}

// trackedItem is one item that a client wrote: a write-once document, an attachment, or a time
// series entry.
type trackedItem struct {
	value    string
	acked    bool // the write was acknowledged
	deleting bool // a client has sent a deletion, which may or may not have taken effect
	deleted  bool // the deletion was acknowledged
}

// counterBounds holds the range of valid values of a counter.
type counterBounds struct {
	acked int64 // sum of the acknowledged changes
	// sums of the negative and of the positive changes whose outcome is unknown
	unackedDecrements, unackedIncrements int64
}

func (m *model) init() {
	m.items, m.counters, m.identities, m.failedDisks = map[string]*trackedItem{}, map[string]*counterBounds{}, map[string]map[int64]int{}, map[*node]bool{}
	m.owned, m.hiLoIDs = map[string]*ownedDocument{}, map[string]bool{}
}

// beginWrite records an item before its write is sent, since the write may take effect even if it
// fails.
func (m *model) beginWrite(key, value string) *trackedItem {
	m.mu.Lock()
	defer m.mu.Unlock()
	item := &trackedItem{value: value}
	m.items[key] = item
	m.order = append(m.order, key)
	return item
}

// finishWrite records the outcome of the write of item.
func (m *model) finishWrite(item *trackedItem, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	item.acked = item.acked || err == nil
}

// pickForDeletion picks a random acknowledged item whose key starts with prefix, and which no
// client is deleting. It returns nil if there is none.
func (m *model) pickForDeletion(r *rand.Rand, prefix string) (string, *trackedItem) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var candidates []string
	for _, key := range m.order {
		if item := m.items[key]; item.acked && !item.deleting && len(key) > len(prefix) && key[:len(prefix)] == prefix {
			candidates = append(candidates, key)
		}
	}
	if len(candidates) == 0 {
		return "", nil
	}
	key := candidates[r.IntN(len(candidates))]
	return key, m.items[key]
}

// trackDelete calls run to delete item and records the outcome, unless another client is already
// deleting it.
func (m *model) trackDelete(item *trackedItem, run func() error) error {
	m.mu.Lock()
	if item.deleting {
		m.mu.Unlock()
		return errSkipped
	}
	item.deleting = true
	m.mu.Unlock()
	err := run()
	m.mu.Lock()
	defer m.mu.Unlock()
	item.deleted = err == nil
	item.deleting = err != errSkipped //nolint:errorlint // this package never wraps the error
	return err
}

// trackIncrement calls run to add n to the counter of the given document, and updates the counter's
// bounds by the outcome.
func (m *model) trackIncrement(key string, n int64, run func() error) error {
	err := run()
	m.mu.Lock()
	defer m.mu.Unlock()
	bounds := m.counters[key]
	if bounds == nil {
		bounds = &counterBounds{}
		m.counters[key] = bounds
	}
	switch {
	case err == nil:
		bounds.acked += n
	case err == errSkipped: //nolint:errorlint // this package never wraps the error
	case n > 0:
		bounds.unackedIncrements += n
	default:
		bounds.unackedDecrements += n
	}
	return err
}

func (m *model) diskFailed(n *node) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.failedDisks[n]
}
