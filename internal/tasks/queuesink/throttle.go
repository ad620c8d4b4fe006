package queuesink

import (
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// throttleState tracks a throttled connection, which holds at most one message of each queue.
type throttleState struct {
	// quietSince is when the last redelivered message was acknowledged, or else when the connection
	// was opened.
	quietSince   time.Time
	acknowledged map[string]bool // the queues of which a message was acknowledged
}

func newThrottleState() *throttleState {
	return &throttleState{quietSince: time.Now(), acknowledged: map[string]bool{}}
}

func (t *throttleState) recordAcknowledged(b consume.Batch) {
	if b.Redelivered {
		t.quietSince = time.Now()
	}
	for i := range b.Messages {
		t.acknowledged[b.Messages[i].Queue] = true
	}
}

// isQuiet reports whether no redelivered message has arrived for throttleQuietPeriod.
func (t *throttleState) isQuiet() bool { return time.Since(t.quietSince) >= throttleQuietPeriod }

// confirmsAcknowledgment reports whether b shows that an acknowledgment has reached the broker. The
// broker does not answer acknowledgments, but it sends a queue's next message only after one.
func (t *throttleState) confirmsAcknowledgment(b consume.Batch) bool {
	return slices.ContainsFunc(b.Messages, func(m consume.Message) bool { return t.acknowledged[m.Queue] })
}
