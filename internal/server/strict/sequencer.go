package strict

import (
	"context"
	"errors"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/database/writeset"
	"github.com/rookerydb/rookery/internal/server/clustertx"
)

var _ database.ReferencingSequencer = (*Replica)(nil)

// EnableReferences raises the version of a cluster with one node.
func (r *Replica) EnableReferences(ctx context.Context) error {
	return r.cluster.PreferVersion(ctx, state.WritePathVersion)
}

// AllowsReferences reports whether the cluster has state.WritePathVersion.
func (r *Replica) AllowsReferences() bool {
	return r.cluster.State().ClusterVersion() >= state.WritePathVersion
}

// LogID returns the ID of cluster-wide transactions, whose position the write sets share.
func (r *Replica) LogID() string { return r.replica.Record.Topology.ClusterTransactionID }

// NewContext returns a context that ends after Options.Timeout, or with Close.
func (r *Replica) NewContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(r.ctx, r.timeout)
}

// StartEpoch passes the call to the replica's links, which choose the epoch.
func (r *Replica) StartEpoch(usedEtag int64) { r.replica.Links.StartEpoch(usedEtag) }

// Entries returns the commands that apply the log after a position.
func (r *Replica) Entries(after int64) ([]database.Command, bool, error) {
	return r.replica.Commands(uint64(after))
}

// AwaitTurn waits until no other node is ahead of this one in values.StrictLog.Waiting. A node that
// writes alone thus never reserves a turn, and nodes that compete alternate. If the first node does
// not use its turn in time, AwaitTurn takes the turn from it.
func (r *Replica) AwaitTurn(ctx context.Context, rejectedAfter time.Duration) error {
	tag := r.cluster.Tag()
	for skip := ""; ; {
		if err := ctx.Err(); err != nil {
			return r.notWritten(err)
		}
		changed, d := r.cluster.StrictLogChanged(r.replica.Record.ID), r.record()
		log, err := r.readLog(d)
		if err != nil || !d.IsStrict() {
			return err
		}
		if err := r.checkMembers(d, &log); err != nil {
			return err
		}
		switch {
		case log.MayAppend(tag) && (rejectedAfter == 0 || log.IsWaiting(tag)):
			return nil
		case skip != "" || !log.IsWaiting(tag):
			cmd := values.RequestTurn{StrictProposer: r.proposer(d), Timeout: turnTimeoutMin + 2*rejectedAfter, Skip: skip}
			if _, _, err := r.propose(ctx, cmd); err != nil {
				return r.notWritten(err)
			}
			skip = ""
		default:
			if skip, err = r.awaitTurnEnd(ctx, d, log.Waiting[0], changed); err != nil {
				return r.notWritten(err)
			}
		}
	}
}

// awaitTurnEnd waits until turn is no longer the first. If it times out, it returns the turn's node.
func (r *Replica) awaitTurnEnd(
	ctx context.Context, d *state.Database, turn values.Turn, changed <-chan struct{},
) (skip string, err error) {
	timeout := time.NewTimer(turn.Timeout)
	defer timeout.Stop()
	for {
		select {
		case <-changed:
		case <-timeout.C:
			return turn.Tag, nil
		case <-ctx.Done():
			return "", ctx.Err()
		}
		changed = r.cluster.StrictLogChanged(d.ID)
		if log, err := r.readLog(d); err != nil || len(log.Waiting) == 0 || log.Waiting[0].Tag != turn.Tag {
			return "", err
		}
	}
}

// Append proposes s, and repeats the proposal while its outcome is unknown.
func (r *Replica) Append(ctx context.Context, s *database.WriteSet) (position int64, err error) {
	// After a crash, the replica may have write sets that this node does not yet know to be committed.
	if uint64(s.After) > r.cluster.State().Index {
		if err := r.cluster.Barrier(ctx); err != nil {
			return 0, r.notWritten(err)
		}
	}
	d := r.record()
	log, err := r.readLog(d)
	if err != nil {
		return 0, err
	}
	if err := r.checkPosition(d, &log, s); err != nil {
		return 0, err
	}
	changes := s.Changes
	if r.cluster.State().ClusterVersion() >= state.UniqueVersion {
		changes = writeset.Compress(changes)
	}
	transactions := clustertx.StrictTransactions(s)
	hasEffect := s.Changes != nil || len(transactions) > 0
	r.advanceSequence(&log)
	result, isUnknown, err := r.propose(ctx, values.AppendWriteSet{
		StrictProposer: r.proposer(d), Sequence: r.sequence, UniqueEtag: s.UniqueEtag, Transactions: transactions,
		After: uint64(s.After), Known: s.Known.String(), Written: s.Written.String(), Changes: changes,
	})
	switch {
	case err != nil && isUnknown && hasEffect:
		return 0, &database.UnknownOutcomeError{Reason: err.Error()}
	case err != nil:
		return 0, r.notWritten(err)
	case result.Numbers[0] == values.Overtaken && isUnknown && hasEffect:
		return 0, &database.UnknownOutcomeError{Reason: "a delayed proposal of this node has replaced its outcome"}
	case result.Numbers[0] <= 0:
		return 0, database.ErrRejected
	}
	return result.Numbers[0], nil
}

// advanceSequence chooses the sequence number of the next write set.
//
// An earlier process of this node may still have a proposal in flight. The log would take a write
// set with the same number for a repetition, and acknowledge it without storing it. The clock alone
// does not prevent that, because it may have been set back, so the first number has a random offset.
func (r *Replica) advanceSequence(log *values.StrictLog) {
	next := max(r.sequence+1, log.Decisions[r.cluster.Tag()].Sequence+1, r.now().UnixNano())
	if r.sequence == 0 {
		next += r.sequenceOffset
	}
	r.sequence = next
}

// checkPosition returns an error if the log would not accept s, according to this node's copy.
func (r *Replica) checkPosition(d *state.Database, log *values.StrictLog, s *database.WriteSet) error {
	switch index := r.cluster.State().Index; {
	case !d.IsStrict() || uint64(s.After) < log.LastIndex:
		return database.ErrRejected
	case uint64(s.After) > max(index, log.LastIndex):
		return &clustertx.LogBehindError{Name: d.Name, DatabaseIndex: uint64(s.After), LogIndex: index}
	}
	err := checkContains(s.Known, log.Required)
	r.markIfIncomplete(err)
	return err
}

// propose commits a command that may be repeated. isUnknown reports whether any attempt has ended
// with an unknown outcome.
func (r *Replica) propose(ctx context.Context, cmd state.Command) (_ cluster.Result, isUnknown bool, _ error) {
	for {
		result, err := r.cluster.Propose(ctx, cluster.Proposal{Command: cmd})
		if err == nil {
			return result, isUnknown, nil
		}
		_, isUncertain := errors.AsType[*cluster.UncertainError](err)
		_, noMajority := errors.AsType[*cluster.NoMajorityError](err)
		if isUnknown = isUnknown || isUncertain; !isUncertain || noMajority || !sleep(ctx, retryDelay) {
			return result, isUnknown, err
		}
	}
}

// notWritten returns the error for a batch that has had no effect, because the wait for the log has
// failed with err. Another node may be able to run it.
func (r *Replica) notWritten(err error) error {
	name := r.replica.Record.Name
	switch {
	case r.ctx.Err() != nil:
		return &database.ClosedError{Name: name}
	case errors.Is(err, context.DeadlineExceeded):
		return fault.Errorf(fault.Unavailable, "strict database %q could not order the write within %s: nothing was written",
			name, r.timeout)
	}
	if uncertain, ok := errors.AsType[*cluster.UncertainError](err); ok {
		// Only a command that changes no documents was uncertain.
		return fault.Errorf(fault.Unavailable, "strict database %q has no majority: nothing was written (%v)", name, uncertain.Cause)
	}
	return err
}
