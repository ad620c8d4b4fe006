package simulation_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

const duplicateValue invariant = "duplicate despite a unique constraint"

// seatConstraint is added and removed while clients give a few documents one of a few seat numbers.
var seatConstraint = state.UniqueDefinition{Name: "seats", Collection: "Seats", Fields: []string{"Object"}}

// takeSeat writes or deletes a seat, in an ordinary or a cluster-wide transaction, and then checks
// the constraint on a random node.
func takeSeat(c *client) error {
	if c.enterPeriod() == nil {
		return errSkipped
	}
	id := fmt.Sprint(strictPrefix, "seat/", c.rand.IntN(3))
	write := values.DocumentWrite{ID: id}
	var cmd database.Command = &database.Delete{ID: id}
	if c.rand.IntN(4) > 0 {
		data := c.parseDoc(`{"Object":%d,"@metadata":{"@collection":"Seats"}}`, c.rand.IntN(3))
		cmd = &database.Put{In: docstore.Put{ID: id, Data: data}}
		write.Document = data.Text()
	}
	var err error
	if c.rand.IntN(2) == 0 {
		err = c.db.Do(c.ctx, cmd)
	} else {
		c.traceDetail = " cluster-wide"
		transaction := values.Transaction{Name: dbName, Unguarded: true, Documents: []values.DocumentWrite{write}}
		_, _, err = c.proc.ClusterTx().Transact(c.ctx, "", transaction, []string{""})
	}
	err = c.errOrDied(err)
	c.switchNode()
	c.checkSeats()
	return err
}

// checkSeats reports a duplicate that a strict read finds while the constraint is active.
func (c *client) checkSeats() {
	before := c.seatConstraint()
	if before.State != state.UniqueActive || c.enterPeriod() == nil || c.proc.SyncStrict(c.ctx, dbName) != nil {
		return
	}
	var duplicate string
	err := c.db.View(func(tx *storage.ReadTx) error {
		owners := map[int]string{}
		for doc, err := range c.db.Store().InCollection(tx, seatConstraint.Collection, 0) {
			if err != nil {
				return err
			}
			seat := parseRegister(doc.Data.Text())
			if other, ok := owners[seat]; ok {
				duplicate = fmt.Sprintf("%s and %s have seat %d", other, doc.ID, seat)
			}
			owners[seat] = doc.ID
		}
		return nil
	})
	if c.errOrDied(err) == nil && duplicate != "" && c.seatConstraint().ID == before.ID {
		c.sim.reportViolation(duplicateValue, "on %s: %s", c.proc.node.address, duplicate)
	}
}

// seatConstraint returns the constraint as the client's node knows it, or the zero value.
func (c *client) seatConstraint() (constraint state.UniqueConstraint) {
	if d, ok := c.proc.Cluster().State().Database(dbName); ok {
		constraint, _ = d.UniqueConstraint(seatConstraint.Name)
	}
	return constraint
}

// removeSeatConstraint removes the constraint, which would prevent a switch to Available.
func (c *client) removeSeatConstraint(ctx context.Context) (err error) {
	if id := c.seatConstraint().ID; id != 0 {
		_, err = c.proc.Cluster().Propose(ctx, cluster.Proposal{Command: state.DeleteUniqueConstraint{Name: dbName, ID: id}})
	}
	return err
}

// redeclareSeats removes and adds the constraint while all nodes write seats.
func redeclareSeats(f *faultRun) {
	for _, n := range f.sim.nodes {
		delay := f.randomDuration(100 * time.Millisecond)
		f.sim.clients.Go(func() {
			sleep(delay)
			f.sim.runExtraAction(n, &action{name: "unique write", run: takeSeat})
		})
	}
	f.runClient(f.node, func(c *client) {
		constraints, err := c.proc.Constraints(c.ctx, dbName)
		if err == nil {
			err = errors.Join(c.removeSeatConstraint(c.ctx), constraints.Declare(c.ctx, seatConstraint))
		}
		f.sim.tracef("%s declares the unique constraint: %v", f.node.address, c.errOrDied(err))
		c.checkSeats()
	})
}
