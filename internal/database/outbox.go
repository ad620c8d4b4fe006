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
	// publishMu serializes publishing, to preserve the order. It is acquired before mu, and only
	// after the goroutine has passed on the committer role, so waiting for it never delays the next
	// batch.
	publishMu sync.Mutex

	mu        sync.Mutex           // guards the fields below; held only briefly
	queue     []commitNotification // in commit order
	published uint64               // the number of notifications that have left the queue
}

// commitNotification holds the change events of one commit.
type commitNotification struct {
	commit *storage.PendingCommit // nil if the commit is already durable
	events []changes.Change
}

// put queues the events of a batch, and returns their sequence number for publish. commit is the
// batch's commit, or nil if that is already durable. put returns 0 if there are no events.
func (o *outbox) put(commit *storage.PendingCommit, events []changes.Change) (seq uint64) {
	if len(events) == 0 {
		return 0
	}
	notification := commitNotification{commit: commit, events: slices.Clone(events)}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.queue = append(o.queue, notification)
	return o.published + uint64(len(o.queue))
}

// publish publishes the notifications up to the given sequence number. Their commits must have
// finished.
func (o *outbox) publish(hub *changes.Hub, seq uint64) {
	if seq == 0 {
		return
	}
	o.publishMu.Lock()
	defer o.publishMu.Unlock()
	for {
		notification, ok := o.take(seq)
		if !ok {
			return
		}
		if notification.commit.Wait() == nil { // the events of a failed commit are discarded
			hub.Publish(notification.events)
		}
	}
}

// take removes the first notification from the queue, if its sequence number is at most last.
func (o *outbox) take(last uint64) (commitNotification, bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.published >= last {
		return commitNotification{}, false
	}
	first := o.queue[0]
	n := copy(o.queue, o.queue[1:])
	o.queue[n] = commitNotification{}
	o.queue = o.queue[:n]
	o.published++
	return first, true
}
