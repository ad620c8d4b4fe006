package changes

import (
	"slices"
	"sync"
	"sync/atomic"
)

// Hub distributes the changes of one source to all subscriptions that have joined it. The zero
// value is ready to use. A Hub is safe for concurrent use.
type Hub struct {
	joined atomic.Pointer[[]*Subscription] // copy-on-write; nil if there are none
	mu     sync.Mutex                      // serializes updates of subscribers
}

// HasSubscribers reports whether any subscription has joined. It is a single atomic load, so
// publishers can call it before they build changes.
func (h *Hub) Watched() bool { return h.joined.Load() != nil }

// Join makes s receive the changes that are published from now on.
func (h *Hub) Join(s *Subscription) {
	h.mu.Lock()
	defer h.mu.Unlock()
	var list []*Subscription
	if old := h.joined.Load(); old != nil {
		list = append(list, *old...)
	}
	list = append(list, s)
	h.joined.Store(&list)
}

// Leave undoes Join. A Publish that is in progress may still deliver to s.
func (h *Hub) Leave(s *Subscription) {
	h.mu.Lock()
	defer h.mu.Unlock()
	old := h.joined.Load()
	if old == nil {
		return
	}
	list := slices.DeleteFunc(slices.Clone(*old), func(other *Subscription) bool { return other == s })
	if len(list) == 0 {
		h.joined.Store(nil)
		return
	}
	h.joined.Store(&list)
}

// Publish queues each change, in order, on every subscription with a matching watch. It never waits
// for a subscriber. Callers that publish from several goroutines must order those calls themselves.
func (h *Hub) Publish(list []Change) {
	joined := h.joined.Load()
	if joined == nil || len(list) == 0 {
		return
	}
	subjects := make([]subject, len(list))
	for i, c := range list {
		subjects[i] = c.subject()
	}
	for _, s := range *joined {
		s.deliver(list, subjects)
	}
}
