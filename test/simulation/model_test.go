package simulation_test

import (
	"math/rand/v2"
	"sync"
	"time"

	"github.com/rookerydb/rookery/test/histories"
)

// model is what clients know for sure.
type model struct {
	mu     sync.Mutex // guards what follows
	facts  map[string]*fact
	order  []string // keys of facts, in the order in which they began
	sums   map[string]*sum
	given  map[string]map[int64]int // how often each number of an identity was given
	failed map[*node]bool           // nodes whose disk had errors

	owned        map[string]*ownedDocument // by ID
	hiLoIDs      map[string]bool           // the IDs that clients have made from HiLo ranges
	ledgerLength int                       // the number of acknowledged transactions in the ledger

	history []histories.Op // of registers
	stamped time.Duration  // the last time in it
}

// fact is one thing that a client wrote, such as a document that is written once, an attachment, or an entry of a time series.
type fact struct {
	value  string
	known  bool // its write was confirmed
	doomed bool // somebody has begun to delete it
	gone   bool // its deletion was confirmed
}

// sum is a counter.
type sum struct {
	sure     int64 // of confirmed increments
	low, top int64 // of those whose outcome is open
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

// settle notes how a write of f ended.
func (m *model) settle(f *fact, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f.known = f.known || err == nil
}

// doom picks a confirmed fact of a kind for deletion; nil when there is none.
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

// delete runs the deletion of f, if nobody else does so.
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
