package subscription

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

type entry struct{}

type outcome int

const (
	inFlight outcome = iota
	acknowledged
	released
	lost
	timedOut
	rejected
)

type result struct {
	outcome outcome
	failed  map[string]Failure
	reason  string
}

func (r *run) dispatch(ctx context.Context) error {
	<-ctx.Done()
	return nil
}

// Trial is what Hub.Try has found. Its batch has no ID, and may be empty.
type Trial struct {
	Batch
	Scanned  int64 // documents that were looked at
	Complete bool  // there were no more to look at
}

// Try returns up to most items that a subscription would deliver: of the documents with these IDs, or if there are none, from a starting point as feed.Start takes it. It
// works on any replica, and moves nothing.
func (h *Hub) Try(ctx context.Context, text string, o state.SubscriptionOptions, from string, ids []string, most int) (*Trial, error) {
	return nil, errors.ErrUnsupported
}
