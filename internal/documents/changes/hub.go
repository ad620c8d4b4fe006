package changes

import (
	"slices"
	"sync"
	"sync/atomic"
)

// Hub distributes published changes, such as the changes of one database, to all subscriptions that
// have joined it. The zero value is ready to use. A Hub is safe for concurrent use.
type Hub struct {
	subscribers atomic.Pointer[[]*Subscription] // copy-on-write; nil if there are none
	mu          sync.Mutex                      // serializes updates of subscribers
}

// HasSubscribers reports whether any subscription has joined. It is a single atomic load, so
// publishers can call it before they build changes.
func (h *Hub) HasSubscribers() bool { return h.subscribers.Load() != nil }

// Join makes s receive the changes that are published from now on.
func (h *Hub) Join(s *Subscription) {
	h.mu.Lock()
	defer h.mu.Unlock()
	var list []*Subscription
	if old := h.subscribers.Load(); old != nil {
		list = append(list, *old...)
	}
	list = append(list, s)
	h.subscribers.Store(&list)
}

// Leave undoes Join. A Publish that is in progress may still deliver to s.
func (h *Hub) Leave(s *Subscription) {
	h.mu.Lock()
	defer h.mu.Unlock()
	old := h.subscribers.Load()
	if old == nil {
		return
	}
	list := slices.DeleteFunc(slices.Clone(*old), func(other *Subscription) bool { return other == s })
	if len(list) == 0 {
		h.subscribers.Store(nil)
		return
	}
	h.subscribers.Store(&list)
}

// Publish queues each change, in order, on every subscription with a matching watch. It never waits
// for a subscriber. Callers that publish from several goroutines must order those calls themselves.
func (h *Hub) Publish(list []Change) {
	subscribers := h.subscribers.Load()
	if subscribers == nil || len(list) == 0 {
		return
	}
	subjects := make([]subject, len(list))
	for i, c := range list {
		subjects[i] = c.subject()
	}
	for _, s := range *subscribers {
		s.deliver(list, subjects)
	}
}
