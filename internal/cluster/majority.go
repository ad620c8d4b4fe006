package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// missingMajority returns an error that names the unreachable voters, if the remaining voters are
// not a majority. Otherwise it returns nil.
func (c *Cluster) missingMajority() *NoMajorityError {
	connected := map[uint64]bool{c.identity.Load().RaftID: true}
	for _, p := range c.endpoint.Peers() {
		connected[p.RaftID] = p.Connected
	}
	noMajority := &NoMajorityError{}
	for _, n := range c.State().Nodes {
		if n.Role != state.Member {
			continue
		}
		if noMajority.Voters++; !connected[n.ID()] {
			noMajority.Unreachable = append(noMajority.Unreachable, n.Tag)
		}
	}
	if len(noMajority.Unreachable) == 0 || noMajority.Voters-len(noMajority.Unreachable) > noMajority.Voters/2 {
		return nil
	}
	return noMajority
}

// withMajorityCheck returns a context that is canceled early, with a *NoMajorityError as its cause,
// if majorityTimeout has passed and this node has neither a leader nor connections to a majority.
// If ctx has no deadline, it is returned unchanged, so that background work keeps waiting. A
// single-node cluster needs no check, and also gets ctx back.
func (c *Cluster) withMajorityCheck(ctx context.Context) (_ context.Context, stop func()) {
	if _, hasDeadline := ctx.Deadline(); !hasDeadline || c.endpoint == nil || c.IsSingleNode() {
		return ctx, func() {}
	}
	child, cancel := context.WithCancelCause(ctx)
	// The request is retried every reconcileInterval. The check runs between two attempts, because
	// the outcome of a canceled attempt can be uncertain.
	timer := time.AfterFunc(majorityTimeout+reconcileInterval/2, func() {
		for c.waitBeforeRetry(child) == nil {
			if missing := c.missingMajority(); missing != nil && c.leadership.Load().Leader == 0 {
				cancel(missing)
			}
		}
	})
	return child, func() { timer.Stop(); cancel(nil) }
}

// wrapNoMajority turns err, the error of a proposal or read, into a *NoMajorityError if
// withMajorityCheck has canceled ctx. Otherwise it returns err.
//
// The Cause of the result shows the caller whether the request may still take effect: it is an
// *UncertainError if err was one, and a *raft.NoLeaderError if the request had no effect.
func wrapNoMajority(ctx context.Context, err error) error {
	if err == nil {
		return nil
	}
	missing, ok := errors.AsType[*NoMajorityError](context.Cause(ctx))
	if _, explained := errors.AsType[*NoMajorityError](err); !ok || explained {
		return err
	}
	wrapped := *missing
	switch uncertainErr, uncertain := errors.AsType[*UncertainError](err); {
	case uncertain:
		wrapped.Cause = &UncertainError{Command: uncertainErr.Command, Cause: errLostContact}
	case isNoLeader(err), errors.Is(err, context.Canceled):
		wrapped.Cause = &raft.NoLeaderError{}
	default:
		return err // the command's own result arrived just in time
	}
	return &wrapped
}
