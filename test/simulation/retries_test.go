package simulation_test

import (
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/receipt"
)

// retryIncrement sends an increment to the client's node, and then again to a random node, as if
// the response had been lost. It must be counted once. Both attempts have the same receipt ID. The
// second also lists the first node's tag in Idempotency.AttemptedNodes, as a node that may have run
// the batch already; LastWriter returns that node's own tag.
func retryIncrement(c *client) error {
	id, n := fmt.Sprint("counts/", c.rand.IntN(sharedCount)), int64(1+c.rand.IntN(1000))
	if !c.hasDocument(id) {
		return errSkipped
	}
	batch := func(tried ...string) *database.Batch {
		return &database.Batch{
			Commands: []database.Command{&database.ChangeCounters{ID: id, Ops: []counter.Op{{Kind: counter.Increment, Name: "likes", Value: n}}}},
			Idempotency: &database.Idempotency{
				ID: receipt.ID{Writer: fmt.Sprint(c.number), Number: 1}, AttemptedNodes: tried, BuildResponse: func() ([]byte, error) { return []byte("{}"), nil },
			},
		}
	}
	return c.sim.model.trackIncrement(id, n, func() error {
		err := c.runCommand(batch())
		sleep(time.Duration(c.rand.IntN(50)) * time.Millisecond)
		firstNodeTag, _ := c.db.Store().LastWriter()
		next := c.sim.nodes[c.rand.IntN(len(c.sim.nodes))].current()
		if db := next.db(c.ctx); db != nil && next.errOrDied(db.Do(c.ctx, batch(firstNodeTag))) == nil {
			return nil
		}
		return err
	})
}
