package memory

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"sync"

	"github.com/rookerydb/rookery/internal/base/spill"
)

// A Kind is a class of holders. It selects the pool of an account, and how the account waits.
type Kind uint8

// Request, Job and Replication share the work pool, because they release their memory after a
// bounded time. The other kinds may hold memory indefinitely, so each has its own pool.
const (
	Request     Kind = iota // a client waits for it, so it gives up after requestWaitMax
	Job                     // background work, which waits until its context ends
	Replication             // replication and the Raft log, which have a reserve and are never refused
	Transfer                // bodies and responses that wait for a client's connection
	Delivery                // batches that wait for a subscription's worker, a watcher or an ETL destination
	Cache                   // data that only saves time
	Storage                 // changed pages and other buffers that databases keep between transactions
	KindCount
)

// String returns the kind as one lower-case word.
func (k Kind) String() string {
	return [KindCount]string{"request", "job", "replication", "transfer", "delivery", "cache", "storage"}[k]
}

// A Holder identifies the owner of an account to operators. It must contain no data of users.
type Holder struct {
	Kind     Kind
	Database string // empty for work of the whole node
	Name     string // such as "POST /databases/{db}/bulk_docs" or "index Orders/Totals"
}

// BudgetOptions configures a Budget.
type BudgetOptions struct {
	// LimitBytes is the memory of the whole node, of which the pools are shares. 0 means 64 GiB.
	LimitBytes int64
	// Spill takes the data that does not fit. If nil, Account.CreateSpillFile fails.
	Spill *spill.Dir
	// Reclaim, if not nil, starts to release the buffers that the node keeps for reuse. It must not block.
	Reclaim func()
	// Headroom, if not nil, replaces the measurement of how much the process can still allocate.
	Headroom func(wantBytes int64) int64
}

// A Budget divides the memory of a node among accounts; see ADR 0168. It is safe for concurrent use.
// A nil Budget has no limit.
type Budget struct {
	limitBytes int64
	spill      *spill.Dir
	reclaim    func()
	headroom   func(wantBytes int64) int64 // measureHeadroom, except in tests
	pools      [KindCount]*pool

	// mu also guards the pools, and the sizes of the accounts.
	mu       sync.Mutex
	holders  map[*Account]struct{} // the accounts that hold memory or wait for it
	sequence uint64                // of the account that last joined holders
	waits    uint64
	refusals uint64
	// headroomWaiters wait for the process instead of a pool; see Account.growWithHeadroom.
	headroomWaiters map[*Usage]struct{}
}

// NewBudget returns the budget of a node.
func NewBudget(o BudgetOptions) *Budget {
	limit := cmp.Or(o.LimitBytes, 64<<30)
	if strconv.IntSize == 32 {
		limit = min(limit, limitBytesMax32)
	}
	b := &Budget{limitBytes: limit, spill: o.Spill, holders: map[*Account]struct{}{}, headroomWaiters: map[*Usage]struct{}{}}
	b.reclaim = o.Reclaim
	if b.headroom = o.Headroom; b.headroom == nil {
		b.headroom = measureHeadroom
	}
	work := newWorkPool(limit)
	b.pools = [KindCount]*pool{
		Request:     work,
		Job:         work,
		Replication: work,
		Transfer:    newPool(limit / transferShare),
		Delivery:    newPool(limit / deliveryShare),
		Cache:       newPool(limit / cacheShare),
		Storage:     newPool(limit / storageShare),
	}
	return b
}

// LimitBytes returns the memory of the node.
func (b *Budget) LimitBytes() int64 {
	if b == nil {
		return math.MaxInt64
	}
	return b.limitBytes
}

// Open returns an empty account, which the caller must close. It returns nil if b is nil.
func (b *Budget) Open(h Holder) *Account {
	if b == nil {
		return nil
	}
	return &Account{budget: b, pool: b.pools[h.Kind], holder: h}
}

// Usage is the memory of one account.
type Usage struct {
	Holder
	HeldBytes    int64
	WaitingBytes int64 // what the account waits for
}

// BudgetStats is a snapshot of a Budget.
type BudgetStats struct {
	// LimitBytes is the size of each kind's pool. Several kinds share the work pool.
	LimitBytes [KindCount]int64
	HeldBytes  [KindCount]int64
	// AccountBytesMax is the most that one request or job can hold.
	AccountBytesMax int64
	SpilledBytes    int64  // the current size of the temporary files
	Waiting         int    // the accounts that are waiting now
	Waits           uint64 // the calls of Account.Grow that had to wait
	Refusals        uint64 // the calls of Account.Grow that failed for lack of memory
	// Holders lists the accounts that hold memory or wait for it, largest first.
	Holders []Usage
}

// Stats returns the current usage.
func (b *Budget) Stats() BudgetStats {
	if b == nil {
		return BudgetStats{}
	}
	s := BudgetStats{AccountBytesMax: b.pools[Request].accountBytesMax}
	if b.spill != nil {
		s.SpilledBytes = b.spill.SizeBytes()
	}
	b.mu.Lock()
	s.Waits, s.Refusals = b.waits, b.refusals
	for a := range b.holders {
		s.Holders = append(s.Holders, Usage{Holder: a.holder, HeldBytes: a.heldBytes, WaitingBytes: a.waitingBytes})
	}
	for usage := range b.headroomWaiters {
		s.Holders = append(s.Holders, *usage)
	}
	b.mu.Unlock()

	for kind, p := range b.pools {
		s.LimitBytes[kind] = p.limitBytes
	}
	for _, u := range s.Holders {
		s.HeldBytes[u.Kind] += u.HeldBytes
		if u.WaitingBytes > 0 {
			s.Waiting++
		}
	}
	slices.SortFunc(s.Holders, func(x, y Usage) int {
		return cmp.Or(cmp.Compare(y.HeldBytes, x.HeldBytes), cmp.Compare(y.WaitingBytes, x.WaitingBytes),
			cmp.Compare(x.Database, y.Database), cmp.Compare(x.Name, y.Name))
	})
	return s
}
