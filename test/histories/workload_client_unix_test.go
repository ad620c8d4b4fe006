//go:build unix

package histories_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/test/histories"
	"github.com/rookerydb/rookery/test/nodes"
)

// workloadClient is one client of a workload. It runs one operation at a time.
type workloadClient struct {
	*testRun
	run    *workloadRun
	name   string
	random *rand.Rand
	node   int    // receives the next request
	group  string // key group of the current step
	// isFinalReader is set for the client that makes the final reads (histories.Op.Final).
	isFinalReader bool
}

// runSteps performs steps of the workload until ctx is done, and switches to another node after an
// error.
func (c *workloadClient) runSteps(ctx context.Context) {
	for ctx.Err() == nil {
		c.group = c.run.groupName(c.run.steps.Add(1))
		if err := c.run.step(ctx, c); err != nil {
			if !c.isExpected(err) {
				c.reportUnexpected(err)
			}
			c.switchNode()
		}
		c.maybeSwitchNode()
		<-time.After(time.Duration(c.random.IntN(10_000)) * time.Microsecond)
	}
}

// isExpected reports whether the injected faults can cause err. They cause timeouts and
// unavailability, but not the status 400 or 500. A strict database also responds with 500 if the
// outcome of a write is unknown, and has no documents in conflict (409).
func (c *workloadClient) isExpected(err error) bool {
	status := nodes.Status(err)
	if e, ok := errors.AsType[*client.ServerError](err); ok {
		status = e.Status
	}
	switch status {
	case http.StatusBadRequest:
		return false
	case http.StatusConflict:
		return !c.isStrict
	case http.StatusInternalServerError:
		return c.isStrict && strings.Contains(err.Error(), "may or may not take effect")
	}
	return true
}

func (c *workloadClient) reportUnexpected(err error) {
	c.t.Errorf("%s, %s: got an error that the injected faults cannot cause: %v", c.group, c.name, err)
}

func (c *workloadClient) switchNode() {
	c.node = (c.node + 1 + c.random.IntN(nodes.Count-1)) % nodes.Count
}

// maybeSwitchNode switches to another node one time in ten. If clients switched constantly, they
// would all end up waiting for the node that is cut off.
func (c *workloadClient) maybeSwitchNode() {
	if c.random.IntN(10) == 0 {
		c.switchNode()
	}
}

// withRequestTimeout returns the context for one request. Most requests give up quickly, so that
// the client moves on to a node that responds. One in five waits long enough to get a response from
// a node that was paused or cut off, and so do the final reads.
func (c *workloadClient) withRequestTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if c.isFinalReader || c.random.IntN(5) == 0 {
		return context.WithTimeout(ctx, 4*time.Second)
	}
	return context.WithTimeout(ctx, 300*time.Millisecond)
}

// uniqueNumber returns a number that is unique within the run.
func (c *workloadClient) uniqueNumber() int { return int(c.lastNumber.Add(1)) }

// documentID returns the document ID for a key of the current group. The workloads also use it as
// the key of a compare-exchange value.
func (c *workloadClient) documentID(key string) string { return c.group + "/" + key }

func (c *workloadClient) documentIDs(keys []string) (ids []string) {
	for _, key := range keys {
		ids = append(ids, c.documentID(key))
	}
	return ids
}

// pickKeys returns n distinct random keys.
func (c *workloadClient) pickKeys(n int) (picked []string) {
	for _, i := range c.random.Perm(len(groupKeys))[:n] {
		picked = append(picked, groupKeys[i])
	}
	return picked
}

// beginOp returns an empty operation that starts now. The caller fills in its reads and writes, and
// passes it to record.
func (c *workloadClient) beginOp() histories.Op {
	return histories.Op{
		Client: c.name, Group: c.group, Final: c.isFinalReader, Begin: c.now(), Reads: map[string]int{}, Lists: map[string][]int{}, Writes: map[string]int{},
	}
}

// record ends op now with the given outcome, and appends it to the workload's history.
func (c *workloadClient) record(op histories.Op, outcome histories.Outcome) {
	if op.End, op.Outcome = c.now(), outcome; op.Node == "" {
		op.Node = nodes.Tag(c.node)
	}
	if outcome == histories.OK && len(op.Writes) > 0 {
		c.run.ackedWrites.Add(1)
	}
	c.run.mu.Lock()
	defer c.run.mu.Unlock()
	c.run.history = append(c.run.history, op)
}

// sendRaftRequest sends a request that is committed through Raft, and records op. The function send
// returns the Raft index of the write, or 0 for a conflict. If the first attempt fails with
// nodes.ErrDown, the request was never sent, and nothing is recorded.
//
// A request that gets no response is usually retried on other nodes with the same request ID. If it
// were applied twice, the second attempt would conflict with the first, and the checkers would find
// a write that took effect although it was refused. Some requests are repeated even though they got
// a response, and must get the same response again.
func (c *workloadClient) sendRaftRequest(ctx context.Context, op histories.Op, send func(ctx context.Context, requestID string) (int64, error)) error {
	requestID := fmt.Sprint("request-", c.uniqueNumber())
	attempt := func() (int64, error) {
		ctx, cancel := c.withRequestTimeout(ctx)
		defer cancel()
		return send(ctx, requestID)
	}
	c.maybeSwitchNode()
	index, err := attempt()
	if errors.Is(err, nodes.ErrDown) {
		return err
	}
	for err != nil && ctx.Err() == nil && c.random.IntN(5) > 0 {
		c.retried.Add(1)
		c.switchNode()
		index, err = attempt()
	}
	switch {
	case err != nil:
		c.record(op, histories.Unknown)
		return err
	case index == 0:
		c.record(op, histories.Conflict)
	default:
		c.record(op, histories.OK)
	}
	if c.random.IntN(20) > 0 {
		return nil
	}
	c.switchNode()
	repeatedIndex, err := attempt()
	if err != nil {
		return err
	}
	if c.repeated.Add(1); repeatedIndex != index {
		c.t.Errorf("anomaly: different responses in %s\n  %s was written at Raft index %d, and at %d on node %s (0: a conflict)",
			c.group, requestID, index, repeatedIndex, nodes.Tag(c.node))
	}
	return nil
}

// load reads the documents with the given keys in the current group with one request, as a
// cluster-wide session does. It records no operation.
func (c *workloadClient) load(ctx context.Context, keys []string) ([]nodes.Document, error) {
	ctx, cancel := c.withRequestTimeout(ctx)
	defer cancel()
	return c.LoadClusterWide(ctx, c.node, c.documentIDs(keys)...)
}

// save sends a cluster-wide transaction, and records op.
func (c *workloadClient) save(ctx context.Context, op histories.Op, commands []nodes.Object) error {
	return c.sendRaftRequest(ctx, op, func(ctx context.Context, requestID string) (int64, error) {
		index, err := c.Transact(ctx, c.node, requestID, commands...)
		if nodes.Status(err) == http.StatusConflict {
			return 0, nil
		}
		return index, err
	})
}
