package simulation_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/subscriptions"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
)

// checkedSubscription is the name of the subscription whose workers are checked.
const checkedSubscription = "all"

// subscriptionActions create, change and delete subscriptions, and disturb the checked one.
var subscriptionActions = []action{{"subscription", 8, changeSubscription}}

func withQuery(query string, deletes bool) func(state.Subscription) (state.Subscription, error) {
	return func(def state.Subscription) (state.Subscription, error) {
		def.Query, def.Deletes = query, deletes
		return def, nil
	}
}

func unchanged(def state.Subscription) (state.Subscription, error) { return def, nil }

func changeSubscription(c *client) (err error) {
	nodes := c.l.Cluster().State().Nodes
	change := subscriptions.Change{Ref: taskconfig.Ref{Name: checkedSubscription}, Define: unchanged}
	side := taskconfig.Ref{Name: fmt.Sprint("side ", c.rand.IntN(2))}
	switch c.rand.IntN(7) {
	case 0:
		change.Disabled = new(c.rand.IntN(3) == 0)
	case 1:
		change.Define = withQuery(fmt.Sprintf("from @all_docs as d%d", c.number), true)
	case 2, 3:
		change.Mentor = &nodes[c.rand.IntN(len(nodes))].Tag
	case 4:
		c.traceDetail = " delete " + side.Name
		_, err = c.l.Subscriptions().Delete(c.ctx, "", dbName, side, func(state.Subscription) error { return nil })
		return c.outcome(err)
	default:
		change.Ref, change.Define = side, withQuery("from Once", c.rand.IntN(2) == 0)
		change.From = &[]string{"BeginningOfTime", "LastDocument"}[c.rand.IntN(2)]
	}
	c.traceDetail = " " + change.Name
	_, err = c.l.Subscriptions().Update(c.ctx, "", dbName, change, change.Name != checkedSubscription)
	return c.outcome(err)
}

// createSubscription creates the checked subscription, and gives all nodes time to learn of it.
func (w *world) createSubscription(query string) {
	ctx, cancel := context.WithTimeout(w.t.Context(), time.Minute)
	defer cancel()
	change := subscriptions.Change{Ref: taskconfig.Ref{Name: checkedSubscription}, Define: withQuery(query, true)}
	if _, err := w.nodes[0].current().Subscriptions().Create(ctx, "", dbName, change); err != nil {
		w.t.Fatal(err)
	}
	pause(100 * time.Millisecond)
}

// subscribe starts one or three workers that consume all documents.
func (w *world) subscribe() *consumer {
	w.createSubscription("from @all_docs")
	return w.consume(checkedSubscription, 1+2*w.rand.IntN(2), 300*time.Millisecond, false)
}

// checkSubscription enables the checked subscription. It then checks that the workers get the final
// state of each document, and that replicas retain tombstones only for subscriptions that deliver
// deletes.
func (w *world) checkSubscription(c *consumer, size int) {
	l := w.replicaNodes(size)[0].current()
	w.waitUntil("the workers have all documents", convergeTimeout, func() string {
		change := subscriptions.Change{Ref: taskconfig.Ref{Name: checkedSubscription}, Define: unchanged, Disabled: new(false)}
		if _, err := l.Subscriptions().Update(w.t.Context(), "", dbName, change, false); err != nil {
			return err.Error()
		}
		return c.missed(l, "")
	})
	w.waitUntil("tombstones stay only for subscriptions that need them", convergeTimeout, func() string {
		for _, n := range w.replicaNodes(size) {
			if problem := w.wrongTombstoneHolds(n.current()); problem != "" {
				return n.address + ": " + problem
			}
		}
		return ""
	})
}

func (w *world) wrongTombstoneHolds(l *process) string {
	db := l.db(w.t.Context())
	if db == nil {
		return "the database is not open"
	}
	consumers, err := db.Consumers()
	if err != nil {
		return err.Error()
	}
	var got, want []string
	for _, c := range consumers {
		if name, ok := strings.CutPrefix(c.Name, "subscriptions/"); ok {
			got = append(got, name)
		}
	}
	d, _ := l.Cluster().State().Database(dbName)
	for _, def := range d.Subscriptions {
		if def.Deletes {
			want = append(want, def.Name)
		}
	}
	if slices.Sort(want); !slices.Equal(got, want) {
		return fmt.Sprintf("tombstones are retained for %q, want %q", got, want)
	}
	return ""
}
