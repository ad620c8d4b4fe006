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
const checked = "all"

// subscriptionActions create, change and delete subscriptions, and disturb the checked one.
var subscriptionActs = []act{{"subscription", 8, changeSubscription}}

func defined(query string, deletes bool) func(state.Subscription) (state.Subscription, error) {
	return func(def state.Subscription) (state.Subscription, error) {
		def.Query, def.Deletes = query, deletes
		return def, nil
	}
}

func unchanged(def state.Subscription) (state.Subscription, error) { return def, nil }

func changeSubscription(c *client) (err error) {
	nodes := c.l.Cluster().State().Nodes
	change := subscriptions.Change{Ref: taskconfig.Ref{Name: checked}, Define: unchanged}
	side := taskconfig.Ref{Name: fmt.Sprint("side ", c.rand.IntN(2))}
	switch c.rand.IntN(7) {
	case 0:
		change.Disabled = new(c.rand.IntN(3) == 0)
	case 1:
		change.Define = defined(fmt.Sprintf("from @all_docs as d%d", c.number), true)
	case 2, 3:
		change.Mentor = &nodes[c.rand.IntN(len(nodes))].Tag
	case 4:
		c.about = " delete " + side.Name
		_, err = c.l.Subscriptions().Delete(c.ctx, "", dbName, side, func(state.Subscription) error { return nil })
		return c.live(err)
	default:
		change.Ref, change.Define = side, defined("from Once", c.rand.IntN(2) == 0)
		change.From = &[]string{"BeginningOfTime", "LastDocument"}[c.rand.IntN(2)]
	}
	c.about = " " + change.Name
	_, err = c.l.Subscriptions().Update(c.ctx, "", dbName, change, change.Name != checked)
	return c.live(err)
}

// createSubscription creates the checked subscription, and gives all nodes time to learn of it.
func (w *world) define(query string) {
	ctx, cancel := context.WithTimeout(w.t.Context(), time.Minute)
	defer cancel()
	change := subscriptions.Change{Ref: taskconfig.Ref{Name: checked}, Define: defined(query, true)}
	if _, err := w.nodes[0].now().Subscriptions().Create(ctx, "", dbName, change); err != nil {
		w.t.Fatal(err)
	}
	pause(100 * time.Millisecond)
}

// subscribe starts one or three workers that consume all documents.
func (w *world) subscribe() *consumer {
	w.define("from @all_docs")
	return w.consume(checked, 1+2*w.rand.IntN(2), 300*time.Millisecond, false)
}

// checkSubscription enables the checked subscription. It then checks that the workers get the final
// state of each document, and that replicas hold tombstones only for subscriptions that deliver
// deletes.
func (w *world) checkSubscription(c *consumer, size int) {
	l := w.holders(size)[0].now()
	w.until("the workers have all documents", agreeWithin, func() string {
		change := subscriptions.Change{Ref: taskconfig.Ref{Name: checked}, Define: unchanged, Disabled: new(false)}
		if _, err := l.Subscriptions().Update(w.t.Context(), "", dbName, change, false); err != nil {
			return err.Error()
		}
		return c.missed(l, "")
	})
	w.until("tombstones stay only for subscriptions that need them", agreeWithin, func() string {
		for _, n := range w.holders(size) {
			if why := w.heldInVain(n.now()); why != "" {
				return n.address + ": " + why
			}
		}
		return ""
	})
}

func (w *world) heldInVain(l *life) string {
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
		return fmt.Sprintf("tombstones are held for %q, want %q", got, want)
	}
	return ""
}
