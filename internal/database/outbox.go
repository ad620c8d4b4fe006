package database

import (
	"slices"
	"sync"

	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/storage"
)

// outbox holds the change events of commits until they are durable, and then publishes them in
// commit order.
//
// A batch adds its events while its goroutine is the committer, so they are queued in commit order.
// Batches can finish in any order, depending on scheduling. Each one publishes all earlier events
// that are still queued, and then its own. So when Do returns, its changes have been published, and
// no batch has to wait for a goroutine that has not been scheduled.
type outbox struct {
	// serializes publishing, to preserve the order; acquired before mu, and never by the committer
	publishing sync.Mutex

	mu      sync.Mutex // guards the fields below; held only briefly
	letters []letter   // in commit order
	taken   uint64     // the number of notifications that have left the queue
}

// commitNotification holds the change events of one commit.
type letter struct {
	commit *storage.Pending // nil if the commit is already durable
	list   []changes.Change
}

// put queues the events of the transactions that end with commit, and returns their sequence
// number. It returns 0 if there are no events.
func (o *outbox) put(commit *storage.Pending, written []changes.Change) (place uint64) {
	if len(written) == 0 {
		return 0
	}
	l := letter{commit: commit, list: slices.Clone(written)}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.letters = append(o.letters, l)
	return o.taken + uint64(len(o.letters))
}

// publish publishes the notifications up to the given sequence number. Their commits must have
// finished.
func (o *outbox) publish(to *changes.Hub, place uint64) {
	if place == 0 {
		return
	}
	o.publishing.Lock()
	defer o.publishing.Unlock()
	for {
		l, ok := o.take(place)
		if !ok {
			return
		}
		if l.commit.Wait() == nil { // the events of a failed commit are discarded
			to.Publish(l.list)
		}
	}
}

// take removes the first notification from the queue, if its sequence number is at most last.
func (o *outbox) take(last uint64) (letter, bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.taken >= last {
		return letter{}, false
	}
	first := o.letters[0]
	n := copy(o.letters, o.letters[1:])
	o.letters[n] = letter{}
	o.letters = o.letters[:n]
	o.taken++
	return first, true
}
