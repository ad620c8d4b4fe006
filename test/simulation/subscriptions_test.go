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

// setQuery returns a function for subscriptions.Change.Define that sets the query, and whether the
// subscription delivers deletes.
func setQuery(query string, deliverDeletes bool) func(state.Subscription) (state.Subscription, error) {
	return func(def state.Subscription) (state.Subscription, error) {
		def.Query, def.Deletes = query, deliverDeletes
		return def, nil
	}
}

func keepDefinition(def state.Subscription) (state.Subscription, error) { return def, nil }

// changeSubscription makes one random change. It disables or enables the checked subscription,
// replaces its query with an equivalent one, or gives it another preferred node (Change.Mentor). Or
// it creates, changes or deletes one of two side subscriptions, which have no workers. The last
// argument of Update lets it create a missing subscription, and is set only for the side
// subscriptions.
func changeSubscription(c *client) (err error) {
	nodes := c.proc.Cluster().State().Nodes
	change := subscriptions.Change{Name: checkedSubscription, Define: keepDefinition}
	side := taskconfig.Ref{Name: fmt.Sprint("side ", c.rand.IntN(2))}
	switch c.rand.IntN(7) {
	case 0:
		change.Disabled = new(c.rand.IntN(3) == 0)
	case 1:
		change.Define = setQuery(fmt.Sprintf("from @all_docs as d%d", c.number), true)
	case 2, 3:
		change.Mentor = &nodes[c.rand.IntN(len(nodes))].Tag
	case 4:
		c.traceDetail = " delete " + side.Name
		_, err = c.proc.Subscriptions().Delete(c.ctx, "", dbName, side, func(state.Subscription) error { return nil })
		return c.errOrDied(err)
	default:
		change.Ref, change.Define = side, setQuery("from Once", c.rand.IntN(2) == 0)
		change.From = &[]string{"BeginningOfTime", "LastDocument"}[c.rand.IntN(2)]
	}
	c.traceDetail = " " + change.Name
	_, err = c.proc.Subscriptions().Update(c.ctx, "", dbName, change, change.Name != checkedSubscription)
	return c.errOrDied(err)
}

// createSubscription creates the checked subscription, and gives all nodes time to learn of it.
func (sim *simulation) createSubscription(query string) {
	ctx, cancel := context.WithTimeout(sim.t.Context(), time.Minute)
	defer cancel()
	change := subscriptions.Change{Name: checkedSubscription, Define: setQuery(query, true)}
	if _, err := sim.nodes[0].current().Subscriptions().Create(ctx, "", dbName, change); err != nil {
		sim.t.Fatal(err)
	}
	sleep(100 * time.Millisecond)
}

// subscribe starts one or three workers that consume all documents.
func (sim *simulation) subscribe() *consumer {
	sim.createSubscription("from @all_docs")
	return sim.consume(checkedSubscription, 1+2*sim.rand.IntN(2), 300*time.Millisecond, false)
}

// checkSubscription enables the checked subscription. It then checks that the workers get the final
// state of each document, and that replicas retain tombstones only for subscriptions that deliver
// deletes.
func (sim *simulation) checkSubscription(c *consumer, size int) {
	sim.waitUntil("the workers have all documents", convergeTimeout, func() string {
		proc := sim.replicaNodes(size)[0].current() // A draining node may lose its replica meanwhile.
		change := subscriptions.Change{Name: checkedSubscription, Define: keepDefinition, Disabled: new(false)}
		if _, err := proc.Subscriptions().Update(sim.t.Context(), "", dbName, change, false); err != nil {
			return err.Error()
		}
		return c.describeMissed(proc, "")
	})
	sim.waitUntil("tombstones stay only for subscriptions that need them", convergeTimeout, func() string {
		for _, n := range sim.replicaNodes(size) {
			if problem := sim.describeTombstoneMismatch(n.current()); problem != "" {
				return n.address + ": " + problem
			}
		}
		return ""
	})
}

// describeTombstoneMismatch returns "" if proc's replica retains tombstones for exactly the
// subscriptions that deliver deletes, and otherwise describes the difference. DB.Consumers lists
// the readers of the change feed for which tombstones are retained.
func (sim *simulation) describeTombstoneMismatch(proc *process) string {
	db := proc.db(sim.t.Context())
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
	d, _ := proc.Cluster().State().Database(dbName)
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
