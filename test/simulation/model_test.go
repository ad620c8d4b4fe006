package simulation_test

import (
	"math/rand/v2"
	"sync"
	"time"

	"github.com/rookerydb/rookery/test/histories"
)

// model records what clients know for certain. The final checks compare the cluster with it.
type model struct {
	mu     sync.Mutex // guards the fields below
	facts  map[string]*fact
	order  []string // keys of items, in the order in which their writes began
	sums   map[string]*sum
	given  map[string]map[int64]int // how often each value was issued, by identity
	failed map[*node]bool           // nodes whose disk has had errors

	owned        map[string]*ownedDocument // by ID
	hiLoIDs      map[string]bool           // the IDs that clients have generated from HiLo ranges
	ledgerLength int                       // the number of acknowledged transactions in the ledger

	history []histories.Op // operations on registers
	stamped time.Duration  // the latest timestamp in history
}

// trackedItem is one item that a client wrote: a write-once document, an attachment, or a time
// series entry.
type fact struct {
	value  string
	known  bool // the write was acknowledged
	doomed bool // a client has started to delete it
	gone   bool // the deletion was acknowledged
}

// counterBounds holds the range of valid values of a counter.
type sum struct {
	sure     int64 // sum of the acknowledged changes
	low, top int64 // sums of the negative and of the positive changes whose outcome is unknown
}

func (m *model) init() {
	m.facts, m.sums, m.given, m.failed = map[string]*fact{}, map[string]*sum{}, map[string]map[int64]int{}, map[*node]bool{}
	m.owned, m.hiLoIDs = map[string]*ownedDocument{}, map[string]bool{}
}

func (m *model) begin(key, value string) *fact {
	m.mu.Lock()
	defer m.mu.Unlock()
	f := &fact{value: value}
	m.facts[key] = f
	m.order = append(m.order, key)
	return f
}

// finishWrite records the outcome of the write of f.
func (m *model) settle(f *fact, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f.known = f.known || err == nil
}

// pickForDeletion picks a random acknowledged item whose key starts with prefix, and which no
// client is deleting. It returns nil if there is none.
func (m *model) doom(r *rand.Rand, prefix string) (string, *fact) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var list []string
	for _, key := range m.order {
		if f := m.facts[key]; f.known && !f.doomed && len(key) > len(prefix) && key[:len(prefix)] == prefix {
			list = append(list, key)
		}
	}
	if len(list) == 0 {
		return "", nil
	}
	key := list[r.IntN(len(list))]
	return key, m.facts[key]
}

// delete calls run to delete f, unless another client is already deleting it.
func (m *model) delete(f *fact, run func() error) error {
	m.mu.Lock()
	if f.doomed {
		m.mu.Unlock()
		return errSkipped
	}
	f.doomed = true
	m.mu.Unlock()
	err := run()
	m.mu.Lock()
	defer m.mu.Unlock()
	f.gone = err == nil
	f.doomed = err != errSkipped //nolint:errorlint // ours, never wrapped
	return err
}

func (m *model) add(key string, n int64, run func() error) error {
	err := run()
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.sums[key]
	if s == nil {
		s = &sum{}
		m.sums[key] = s
	}
	switch {
	case err == nil:
		s.sure += n
	case err == errSkipped: //nolint:errorlint // ours, never wrapped
	case n > 0:
		s.top += n
	default:
		s.low += n
	}
	return err
}

func (m *model) diskFailed(n *node) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.failed[n]
}
