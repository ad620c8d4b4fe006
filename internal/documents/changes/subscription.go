package changes

import (
	"strconv"
	"sync"

	"github.com/rookerydb/rookery/internal/base/memory"
)

// Subscription holds the watches of one connection and the changes queued for it. It is safe for
// concurrent use, except that only one goroutine may call Take.
type Subscription struct {
	ready chan struct{} // capacity 1, so that signals coalesce

	mu         sync.Mutex // guards the fields below; held only for lookups and appends
	watches    watchSet
	queue      []Change
	queueBytes int // the sum of Change.sizeBytes over queue
	// overflowed is set once changes have been dropped, and is never cleared.
	overflowed         bool
	invalidationQueued bool // queue has a CacheInvalidation with no Confirmation after it
	memory             sharedMemory
}

// NewSubscription returns a subscription without watches. It receives changes from the hubs that it
// joins.
func NewSubscription() *Subscription {
	return &Subscription{ready: make(chan struct{}, 1)}
}

// UseAccount makes s reserve its watches and its queue from a. Without room, s overflows. UseAccount must
// be called before the other methods.
func (s *Subscription) UseAccount(a *memory.Account) { s.memory.account = a }

// Do starts or ends a watch, and queues a Confirmation. The command applies to the changes queued
// after the Confirmation, and not to earlier ones. Starting an existing watch or ending a missing
// one changes nothing, but is confirmed.
//
// Starting to watch a single operation immediately queues an event for it, because the operation
// may already have ended. Do returns a *TooManyWatchesError if the subscription has too many
// watches.
func (s *Subscription) Do(c Command) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.End {
		s.watches.remove(c.Watch)
	} else if !s.watches.add(c.Watch) {
		return &TooManyWatchesError{Max: watchesMax}
	}
	s.pushLocked(Confirmation{CommandID: c.ID}, false)
	// This command may be the one that starts the CachedResponses watch, so later changes need an
	// invalidation after the Confirmation.
	s.invalidationQueued = false
	if c.Watch.Kind == SingleOperation && !c.End {
		// a name that is not a number matches no operation
		if id, err := strconv.ParseInt(c.Watch.Name, 10, 64); err == nil {
			s.pushLocked(Operation{ID: id}, false)
		}
	}
	return nil
}

// deliver queues the changes in list that match a watch. If the client caches responses, it also
// queues one CacheInvalidation. subjects[i] is the subject of list[i].
func (s *Subscription) deliver(list []Change, subjects []subject) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range list {
		if s.watches.match(&subjects[i]) {
			s.pushLocked(list[i], subjects[i].isQueued)
			subjects[i].isQueued = true
		}
		if s.watches.counts[CachedResponses] > 0 && !s.invalidationQueued && subjects[i].invalidatesCache() {
			s.pushLocked(CacheInvalidation{}, false)
			s.invalidationQueued = true
		}
	}
}

// pushLocked queues c. If the queue would exceed queueBytesMax, it drops all queued changes and
// marks the subscription as overflowed instead. isShared means that another subscription has queued c too,
// and has reserved its memory.
func (s *Subscription) pushLocked(c Change, isShared bool) {
	if s.overflowed {
		return
	}
	s.queueBytes += c.sizeBytes()
	if s.queueBytes > queueBytesMax || !s.memory.reserve(c, isShared, s.watches.sizeBytes) {
		s.overflowed, s.queue = true, nil
		s.signal()
		return
	}
	s.queue = append(s.queue, c)
	if len(s.queue) == 1 {
		s.signal()
	}
}

func (s *Subscription) signal() {
	select {
	case s.ready <- struct{}{}:
	default:
	}
}

// Ready returns a channel that receives a value when Take has something to return. Spurious signals
// are possible.
func (s *Subscription) Ready() <-chan struct{} { return s.ready }

// Take returns the queued changes, oldest first. previous is the result of an earlier Take, or nil;
// the subscription reuses its memory. If changes were lost, Take returns an *OverflowError, and the
// subscription delivers nothing more.
func (s *Subscription) Take(previous []Change) ([]Change, error) {
	clear(previous)
	if cap(previous) > reuseCapacityMax || s.memory.account != nil {
		previous = nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.overflowed {
		return nil, &OverflowError{Bytes: queueBytesMax, IsShared: s.queueBytes <= queueBytesMax}
	}
	s.memory.releaseSent(s.watches.sizeBytes)
	list := s.queue
	s.queue, s.queueBytes, s.invalidationQueued = previous[:0], 0, false
	return list, nil
}

// WatchesOperations reports whether s watches any operation.
func (s *Subscription) WatchesOperations() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.watches.counts[AllOperations]+s.watches.counts[SingleOperation] > 0
}

// WatchesOperation reports whether s watches the operation with the given ID.
func (s *Subscription) WatchesOperation(id int64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.watches.match(&subject{family: operations, name: strconv.FormatInt(id, 10)})
}
