//go:build unix

package histories_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/test/histories"
	"github.com/rookerydb/rookery/test/nodes"
)

// element is the document that holds one element of a set.
type element struct{ Value int }

// openStore returns a Go client that reads from the nodes in turn, and so mostly not from the node
// that it wrote to.
func (r *testRun) openStore() *client.Store {
	store, err := client.Open(r.t.Context(), client.Config{URLs: r.PublicURLs(), Database: nodes.Database, ReadBalance: client.RoundRobin})
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { _ = store.Close(context.Background()) }) // the test's context is already canceled
	return store
}

// addWithClient is like addToSet, but uses the Go client, which fails over and retries
// automatically. If the server generates the ID, a save that is applied twice shows up as a
// duplicate element. Otherwise the second attempt conflicts with the first, and the checker finds
// an element whose save was refused. If the ID is known, addWithClient then checks that it can read
// its own write.
//
// The routing key only spreads the saves over the nodes. The Go client decides which node gets a
// key, so the operation is recorded for "any node".
func addWithClient(ctx context.Context, c *workloadClient) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	op, value, serverGeneratesID := c.beginOp(), c.uniqueNumber(), c.random.IntN(2) == 0
	op.Node, op.Writes[histories.SetKey] = "any node", value
	id := c.documentID(fmt.Sprint(value))
	if serverGeneratesID {
		id += "/"
	}
	s := c.store.SessionWith(client.SessionOptions{RoutingKey: nodes.Tag(c.node)})
	if err := s.Store(ctx, &element{value}, id); err != nil {
		return err
	}
	switch err := s.SaveChanges(ctx); {
	case err == nil:
		c.record(op, histories.OK)
	case !errors.As(err, new(*client.UncertainError)) && (errors.As(err, new(*client.ConcurrencyError)) || errors.As(err, new(*client.NodesDownError))):
		c.record(op, histories.Conflict) // the client reports that nothing was written
		return err
	default:
		c.record(op, histories.Unknown)
		return err
	}
	if serverGeneratesID {
		return nil
	}
	_, found, err := client.Load[element](ctx, c.store.SessionWith(client.SessionOptions{After: s.Position()}), id)
	if err == nil && !found {
		c.t.Errorf("anomaly: stale read in %s\n  %s does not see its own write of %s at %.6f", c.group, c.name, id, c.now().Seconds())
	}
	return err
}
