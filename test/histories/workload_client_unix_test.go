//go:build unix

package histories_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/rookerydb/rookery/test/histories"
	"github.com/rookerydb/rookery/test/nodes"
)

// workloadClient is one client of a workload. It runs one operation at a time.
type workloadClient struct {
	*testRun
	rec    *workloadRun
	name   string
	random *rand.Rand
	node   int    // receives the next request
	group  string // key group of the current step
	final  bool
}

func (u *workloadClient) work(ctx context.Context) {
	for ctx.Err() == nil {
		u.group = u.rec.group(u.rec.steps.Add(1))
		if err := u.rec.step(ctx, u); err != nil {
			if status := nodes.Status(err); status == http.StatusBadRequest || status == http.StatusInternalServerError {
				u.t.Errorf("%s, %s: no fault explains %v", u.group, u.name, err)
			}
			u.switchNode()
		}
		u.maybeSwitchNode()
		<-time.After(time.Duration(u.random.IntN(10_000)) * time.Microsecond)
	}
}

func (u *workloadClient) switchNode() {
	u.node = (u.node + 1 + u.random.IntN(nodes.Count-1)) % nodes.Count
}

// maybeSwitchNode switches to another node one time in ten. If clients switched constantly, they
// would all end up waiting for the node that is cut off.
func (u *workloadClient) maybeSwitchNode() {
	if u.random.IntN(10) == 0 {
		u.switchNode()
	}
}

// withRequestTimeout returns the context for one request. Some requests wait long enough to get a
// response from a node that was paused or cut off.
func (u *workloadClient) withRequestTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if u.final || u.random.IntN(5) == 0 {
		return context.WithTimeout(ctx, 4*time.Second)
	}
	return context.WithTimeout(ctx, 300*time.Millisecond)
}

// uniqueNumber returns a number that is unique within the run.
func (u *workloadClient) uniqueNumber() int { return int(u.numbers.Add(1)) }

func (u *workloadClient) id(key string) string { return u.group + "/" + key }

// pick returns n distinct random keys.
func (u *workloadClient) pick(n int) (picked []string) {
	for _, i := range u.random.Perm(len(keys))[:n] {
		picked = append(picked, keys[i])
	}
	return picked
}

func (u *workloadClient) begin() histories.Op {
	return histories.Op{
		Client: u.name, Group: u.group, Final: u.final, Begin: u.now(), Reads: map[string]int{}, Lists: map[string][]int{}, Writes: map[string]int{},
	}
}

func (u *workloadClient) record(op histories.Op, outcome histories.Outcome) {
	if op.End, op.Outcome = u.now(), outcome; op.Node == "" {
		op.Node = nodes.Tag(u.node)
	}
	if outcome == histories.OK && len(op.Writes) > 0 {
		u.rec.written.Add(1)
	}
	u.rec.mu.Lock()
	defer u.rec.mu.Unlock()
	u.rec.history = append(u.rec.history, op)
}

// sendRaftRequest sends a request that is committed through Raft, and records op. send returns the
// log index of the write, or 0 for a conflict.
//
// A request that gets no response is usually retried on other nodes with the same request ID. If it
// were applied twice, it would conflict with itself, and the checkers would find a write that took
// effect although it was refused. Some requests are repeated even though they got a response, and
// must get the same one.
func (u *workloadClient) sendRaftRequest(ctx context.Context, op histories.Op, send func(ctx context.Context, requestID string) (int64, error)) error {
	requestID := fmt.Sprint("request-", u.uniqueNumber())
	try := func() (int64, error) {
		ctx, cancel := u.withRequestTimeout(ctx)
		defer cancel()
		return send(ctx, requestID)
	}
	u.maybeSwitchNode()
	index, err := try()
	if errors.Is(err, nodes.ErrDown) {
		return err
	}
	for err != nil && ctx.Err() == nil && u.random.IntN(5) > 0 {
		u.retried.Add(1)
		u.switchNode()
		index, err = try()
	}
	switch {
	case err != nil:
		u.record(op, histories.Unknown)
		return err
	case index == 0:
		u.record(op, histories.Conflict)
	default:
		u.record(op, histories.OK)
	}
	if u.random.IntN(20) > 0 {
		return nil
	}
	u.switchNode()
	again, err := try()
	if err != nil {
		return err
	}
	if u.repeats.Add(1); again != index {
		u.t.Errorf("anomaly: different responses in %s\n  %s was written at index %d, and at %d on node %s (0: a conflict)", u.group, requestID, index, again, nodes.Tag(u.node))
	}
	return nil
}

// load reads documents with one request, as a cluster-wide session does.
func (u *workloadClient) load(ctx context.Context, keys []string) ([]nodes.Document, error) {
	ctx, cancel := u.withRequestTimeout(ctx)
	defer cancel()
	var ids []string
	for _, key := range keys {
		ids = append(ids, u.id(key))
	}
	return u.LoadClusterWide(ctx, u.node, ids...)
}

// save sends a cluster-wide transaction, and records op.
func (u *workloadClient) save(ctx context.Context, op histories.Op, commands []nodes.Object) error {
	return u.sendRaftRequest(ctx, op, func(ctx context.Context, requestID string) (int64, error) {
		index, err := u.Transact(ctx, u.node, requestID, commands...)
		if nodes.Status(err) == http.StatusConflict {
			return 0, nil
		}
		return index, err
	})
}
