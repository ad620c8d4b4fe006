package cluster

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Incarnation returns the random number of this node's current incarnation.
func (c *Cluster) Incarnation() uint32 {
	runs := c.identity.Load().Runs
	return runs[len(runs)-1]
}

// HasDroppedValues reports whether values of deleted databases are waiting to be purged. Package
// values lists those databases in the tree "values-gone".
func (c *Cluster) HasDroppedValues() (hasDropped bool) {
	_ = c.env.View(func(tx *storage.ReadTx) error {
		view, ok := tx.Tree("values-gone")
		hasDropped = ok && view.Entries() > 0
		return nil
	})
	return hasDropped
}

// CountCompareExchangeRows returns the number of compare-exchange values of all databases,
// including deleted databases. It opens the table with a copy of its schema in package values.
func (c *Cluster) CountCompareExchangeRows() (n uint64) {
	exchange := table.New(table.Schema{Name: "compare-exchange", Kind: 32, Fields: 5, Primary: table.Index{Name: "key", Fields: []int{0}}})
	_ = c.env.View(func(tx *storage.ReadTx) error {
		n = exchange.Count(tx)
		return nil
	})
	return n
}

// ProposeRaw proposes p without validating or sealing it, as if another node had prepared it.
func (c *Cluster) ProposeRaw(ctx context.Context, p Proposal) (Result, error) {
	p.Ticket = c.randomNonzero()
	data, err := AppendProposal(nil, p)
	if err != nil {
		return Result{}, err
	}
	result, err := c.submit(ctx, p, &pendingProposal{ticket: p.Ticket, data: data, result: make(chan Result, 1)})
	return result, errors.Join(err, result.Err)
}

// SealCommand returns cmd in the form in which it would enter the log.
func (c *Cluster) SealCommand(cmd state.Command) (state.Command, error) {
	p := Proposal{Command: cmd}
	s, err := c.seal(context.Background(), &p)
	s.Close()
	return p.Command, err
}

// RecordHandshake records a peer's handshake response as if it had come over the network.
func (c *Cluster) RecordHandshake(peer uint64, refused *transport.RefusedError) {
	c.recordHandshake(c.RaftID(), peer, refused)
}

// FailLog ends the Raft loop with an error.
func (c *Cluster) FailLog(ctx context.Context) {
	_ = c.runOnLoop(ctx, func() { c.log.Fail(errors.New("failed by the test")) })
}
