package job

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// subscriptions serves the workers of each subscription that this node holds, in one long pass.
var subscriptions = Job{
	Name: state.SubscriptionKind, Place: OneNode, Serve: planSubscription, Seek: seekSubscription,
	Failed: "subscription stopped, and starts again",
}

func planSubscription(o Options, def state.Subscription) Plan {
	plan := longPass(func(ctx context.Context) error { return o.Serve(ctx, def, o.Task) })
	source := sync.OnceValues(func() (feed.Source, error) { // only where somebody asks: most subscriptions are idle, or on other nodes
		m, err := query.NewMatcher(def.Query, query.MatcherOptions{})
		if err != nil {
			return feed.Source{}, err
		}
		return feed.Source{Collection: m.Collection(), Deletes: def.Deletes, Revisions: m.Revisions()}, nil
	})
	plan.Lag = func(position string) (Lag, error) {
		from, err := source()
		if err != nil {
			return Lag{}, err
		}
		behind, err := feed.LagOf(o.DB, from, position)
		return Lag{Items: behind.Documents, More: behind.AtLeast, Since: behind.Oldest}, err
	}
	return plan
}

// longPass plans a pass that ends only by a failure, and tells Task.Count by itself.
func longPass(run func(ctx context.Context) error) Plan {
	var pause time.Duration // before the next pass
	pass := func(ctx context.Context) (int64, error) {
		began := time.Now()
		err := run(ctx)
		if time.Since(began) > servePauseMax {
			pause = 0
		}
		pause = min(max(2*pause, servePauseMin), servePauseMax)
		return 0, err
	}
	return Plan{Pass: pass, Next: func() time.Duration { return pause }}
}

func seekSubscription(o Options, from string) (string, error) {
	return feed.Start(o.DB, FeedPoint(from))
}

// FeedPoint returns the point of feed.Start for the short words of operators, and any other as it is.
func FeedPoint(from string) string {
	switch strings.ToLower(from) {
	case Beginning:
		return ""
	case "now", "last":
		return feed.LastDocument
	}
	return from
}

// StartSubscription returns p with a point as its position, as the commands for subscriptions take it. Errors are those of feed.Start.
func (s *Set) StartSubscription(p Progress, from string) (progress []byte, err error) {
	if p.Position, err = seekSubscription(s.o, from); err != nil {
		return nil, err
	}
	p.Failing = false
	return s.o.encode(state.TaskName{Kind: state.SubscriptionKind}, p)
}

// Subscription returns how the task of a subscription stands, without its lag.
func (s *Set) Subscription(now *state.State, d *state.Database, def state.Subscription) TaskStatus {
	return s.status(&subscriptions, now, d, def.Task())
}

// ShownPosition returns the position as operators read it, and can restart from it.
func (t *TaskStatus) ShownPosition() string {
	switch t.Task.Kind {
	case state.SubscriptionKind:
		return feed.ChangeVector(t.Progress.Position)
	case state.BackupKind:
		return lastBackupIn(t.Progress.Position)
	}
	return t.Progress.Position
}
