package operation

import "github.com/rookerydb/rookery/internal/documents/changes"

// Subscribe notifies s whenever an operation of database starts or ends, until leave is called. It
// sends no notifications for progress, which may be reported a thousand times per second; an
// interested subscriber should poll Status instead.
func (r *Registry) Subscribe(database string, s *changes.Subscription) (leave func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	hub, ok := r.subscribers[database]
	if !ok {
		hub = &changes.Hub{}
		r.subscribers[database] = hub
	}
	hub.Join(s)
	return func() { r.unsubscribe(database, s) }
}

// unsubscribe unsubscribes s. If s was the last subscriber of the database, leave also removes the
// changes.Hub that distributes the database's notifications.
func (r *Registry) unsubscribe(database string, s *changes.Subscription) {
	r.mu.Lock()
	defer r.mu.Unlock()
	hub, ok := r.subscribers[database]
	if !ok {
		return
	}
	hub.Leave(s)
	if !hub.HasSubscribers() {
		delete(r.subscribers, database)
	}
}

// notify publishes that an operation has started or ended. It does so without holding r.mu, so
// notifications may be reordered. They therefore carry only the ID, and the subscriber fetches the
// current status.
func (r *Registry) notify(database string, id ID) {
	r.mu.Lock()
	hub := r.subscribers[database]
	r.mu.Unlock()
	if hub != nil {
		hub.Publish([]changes.Change{changes.Operation{ID: int64(id)}})
	}
}
