package etl_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/etl"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// missingContentDestination is a destination that always finds the content of an attachment
// missing.
type missingContentDestination struct{ load.Destination }

func (missingContentDestination) Render(*load.Batch) (load.Rendered, error) {
	return nil, load.ErrAttachmentChanged
}

// The task reads the batch again rereadsMax (24) times, each time with a new connection, and must
// then back off. Without the backoff it would connect hundreds of times in a minute.
func TestRun_ReportsPermanentlyMissingAttachment(t *testing.T) {
	withNode(t, etl.Settings{}, func(n *node) {
		n.putMany(0, 3, validFields)
		task := n.task()
		task.Driver = func(o load.Options) (load.Destination, error) {
			d, err := n.destination.Driver(o)
			return missingContentDestination{d}, err
		}
		n.startWith(task)
		advanceClock(time.Minute)
		if s, begins := n.status(), n.destination.Record().BeginCalls; s.State != etl.Retrying || !strings.Contains(s.Reason, "attachment") || begins > 50 {
			t.Errorf("state = %s, reason = %q after %d connections; want Retrying because of an attachment, and at most 50 connections", s.State, s.Reason, begins)
		}
	})
}
