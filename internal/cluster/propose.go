package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/base/trace"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/storage"
)

// Propose appends p's command to the Raft log, and returns its result once this node has applied
// it. It sets p.At and p.Ticket, and generates any IDs that a CreateDatabase command lacks. If the
// state machine rejects the command, Propose returns that error unwrapped.
//
// The command is forwarded to the current leader. While there is no leader, or while leadership is
// changing, Propose waits and retries, as long as a retry cannot apply the command twice (see
// proposeWithRetry).
//
// An *UncertainError means that the command may still take effect. If the caller repeats it with
// the same RequestID, it takes effect only once. After any other error, the command has had no
// effect and never will. Such errors include the error of ctx, *storage.DiskFullError, an error of
// kind fault.TooLarge, *ClosedError, *FailedError, and *raft.NoLeaderError if there was no leader
// until ctx ended. A node that is partitioned from the majority does not wait for the deadline of
// ctx, and wraps the error in a *NoMajorityError.
//
// An excluded node (see exclusion.go) rejects every command other than SetNodeURL with an
// *ExcludedError. It cannot rely on the command failing by itself: nodes that were left out of a
// recovery may still form a majority among themselves, but whatever they commit is discarded when
// they rejoin.
func (c *Cluster) Propose(ctx context.Context, p Proposal) (Result, error) {
	if c.options.Intercept != nil {
		return c.options.Intercept(ctx, c, p, c.checkAndPropose)
	}
	return c.checkAndPropose(ctx, p)
}

// ProposeFunc commits a proposal, as Cluster.Propose does.
type ProposeFunc func(context.Context, Proposal) (Result, error)

// An Interceptor can refuse or change a proposal of this node. It calls propose to commit it.
type Interceptor func(ctx context.Context, c *Cluster, p Proposal, propose ProposeFunc) (Result, error)

// checkAndPropose is Propose without the Interceptor.
func (c *Cluster) checkAndPropose(ctx context.Context, p Proposal) (Result, error) {
	if _, isSetNodeURL := p.Command.(state.SetNodeURL); !isSetNodeURL {
		if err := c.ExclusionError(); err != nil {
			return Result{}, err
		}
	}
	ctx, stop := c.withMajorityCheck(ctx)
	defer stop()
	if err := c.ensureVersionFor(ctx, p.Command); err != nil {
		return Result{}, err
	}
	span := trace.FromContext(ctx).Child("raft")
	span.SetString(trace.OperationKey, p.Command.Type())
	start := c.now()
	result, err := c.proposeWithRetry(ctx, p)
	if err == nil {
		c.proposalDurations.Observe(c.now().Sub(start))
	}
	span.End(err)
	return result, wrapNoMajority(ctx, err)
}

// proposeWithRetry calls proposeOnce until it succeeds, ctx ends, or a retry would be unsafe.
//
// An attempt that found no leader had no effect, and can always be retried. An uncertain attempt is
// retried only in a multi-node cluster, and only if p has a RequestID to deduplicate it. After an
// uncertain attempt, a later attempt that fails to reach the log must not hide the uncertainty, so
// the earlier error is returned.
func (c *Cluster) proposeWithRetry(ctx context.Context, p Proposal) (Result, error) {
	var lastErr error // error of an earlier attempt; an uncertain one takes precedence
	for {
		result, err := c.proposeOnce(ctx, p)
		_, wasUncertain := errors.AsType[*UncertainError](lastErr)
		if _, withdrawn := errors.AsType[*withdrawnError](err); withdrawn && lastErr != nil || wasUncertain && isNotAppended(err) {
			return result, lastErr
		}
		_, noLeader := errors.AsType[*raft.NoLeaderError](err)
		_, uncertain := errors.AsType[*UncertainError](err)
		if !noLeader && (!uncertain || p.RequestID == "" && !mutation.Is(mutation.RepeatUncertain) || c.IsSingleNode()) ||
			c.waitBeforeRetry(ctx) != nil {
			if wasUncertain && noLeader {
				err = lastErr // only this attempt is known to have had no effect; an earlier one may still commit
			}
			return result, err
		}
		if !wasUncertain || uncertain {
			lastErr = err
		}
	}
}

// isNotAppended reports whether err is, or wraps, a failure of this node to append to the log: its
// disk is full, or its Raft loop is closed or has failed. Such an error says nothing about earlier
// attempts.
func isNotAppended(err error) bool {
	_, full := errors.AsType[*storage.DiskFullError](err)
	_, closed := errors.AsType[*ClosedError](err)
	_, failed := errors.AsType[*FailedError](err)
	return full || closed || failed
}

// withdrawnError reports a proposal that the log never accepted, because the proposer stopped
// waiting first, usually when its ctx ended. The proposal has had no effect.
type withdrawnError struct{ error }

func (e *withdrawnError) Unwrap() error { return e.error }

// proposeOnce makes one attempt of Propose.
func (c *Cluster) proposeOnce(ctx context.Context, p Proposal) (Result, error) {
	pp, err := c.prepare(ctx, p)
	if err != nil {
		return Result{}, err
	}
	defer pp.sealer.Close()
	reservation, err := reserveProposal(ctx, p.Command, len(pp.data))
	if err != nil {
		return Result{}, &withdrawnError{fmt.Errorf("propose %s: %w", p.Command.Type(), err)}
	}
	defer reservation.Release()
	if err := c.checkStateSize(p.Command, len(pp.data)); err != nil {
		return Result{}, &withdrawnError{err}
	}
	result, err := c.submit(ctx, p, pp)
	if err != nil || pp.sealer == nil {
		return result, cmp.Or(err, result.Err)
	}
	decrypted := values.Result{Outcome: result.Outcome, Err: result.Err}
	if err := pp.sealer.OpenResult(&decrypted, p.Command); err != nil {
		return Result{}, fmt.Errorf("read the outcome of %s: %w", p.Command.Type(), err)
	}
	result.Outcome, result.Err = decrypted.Outcome, decrypted.Err
	return result, result.Err
}

// reserveProposal reserves the memory of a large command from the proposer's account, since the Raft
// loop cannot wait. A write set comes from a database's writer, which must not wait either.
func reserveProposal(ctx context.Context, cmd state.Command, dataBytes int) (memory.Reservation, error) {
	if _, isWriteSet := cmd.(values.AppendWriteSet); isWriteSet || dataBytes < reservedProposalBytesMin {
		return memory.Reservation{}, nil
	}
	account := memory.FromContext(ctx)
	reservation := account.NewReservation()
	err := reservation.Grow(ctx, max(min(proposalCopies*int64(dataBytes), account.BytesMax())-account.HeldBytes(), 0))
	return reservation, err
}

// submit sends pp to the Raft loop and waits for its result. An error means that there is no
// result; a rejection is in Result.Err.
func (c *Cluster) submit(ctx context.Context, p Proposal, pp *pendingProposal) (Result, error) {
	newWithdrawnError := func() error { return &withdrawnError{fmt.Errorf("propose %s: %w", p.Command.Type(), ctx.Err())} }
	if ctx.Err() != nil {
		return Result{}, newWithdrawnError()
	}
	proposal := &raft.Proposal{
		Data: pp.data, FreesSpace: freesSpace(p.Command), Claim: pp.claim,
		OnAccepted: func(term uint64, err error) { c.machine.onAccepted(pp, term, err) },
	}
	select {
	case c.proposals <- proposal:
	case <-c.done:
		return Result{}, c.stoppedError()
	case <-ctx.Done():
		return Result{}, newWithdrawnError()
	}
	return c.awaitResult(ctx, p, pp)
}

// freesSpace reports whether cmd is a step in deleting a database, and so eventually frees disk
// space. When the disk is full, such a command may use the space that is reserved in the log's data
// file (see reservedBytesMax).
func freesSpace(cmd state.Command) bool {
	switch cmd.(type) {
	case state.DeleteDatabases, state.ConfirmDeletion, state.AbandonRestore:
		return true
	}
	return false
}

// awaitResult waits for the result of a proposal that was sent to the Raft loop.
func (c *Cluster) awaitResult(ctx context.Context, p Proposal, pp *pendingProposal) (Result, error) {
	var err error
	select {
	case result := <-pp.result:
		return withCommandType(result, p), nil
	case <-c.done:
		err = c.stoppedError()
	case <-ctx.Done():
		err = ctx.Err()
	}
	return abandonProposal(p, pp, err)
}

// abandonProposal is called when the proposer stops waiting because of err. It withdraws the
// proposal if the log has not accepted it yet. Otherwise it returns the result if one has arrived,
// or else an *UncertainError.
func abandonProposal(p Proposal, pp *pendingProposal, err error) (Result, error) {
	if pp.claim() {
		// The proposer has withdrawn the proposal, so the log will skip it.
		return Result{}, &withdrawnError{fmt.Errorf("propose %s: %w", p.Command.Type(), err)}
	}
	select {
	case result := <-pp.result:
		return withCommandType(result, p), nil
	default:
		return Result{}, &UncertainError{Command: p.Command.Type(), Cause: err}
	}
}

// withCommandType adds p's command type to an *UncertainError from the state machine, which does
// not know the type. It does not use errors.As, because an *UncertainError that is wrapped inside a
// command's error must stay as it is.
func withCommandType(r Result, p Proposal) Result {
	if uncertain, ok := r.Err.(*UncertainError); ok { //nolint:errorlint // the machine's own, not one that a command wraps
		r.Err = &UncertainError{Command: p.Command.Type(), Cause: uncertain.Cause}
	}
	return r
}

// claim reports whether this is its first call. The log calls it to accept the proposal and the
// proposer calls it to withdraw the proposal, so exactly one of the two happens.
func (p *pendingProposal) claim() bool { return p.claimed.CompareAndSwap(false, true) }

// stoppedError returns the error for a call after the Raft loop has exited. c.done must be closed.
func (c *Cluster) stoppedError() error {
	if c.loopErr != nil {
		return &FailedError{Cause: c.loopErr}
	}
	return &ClosedError{}
}

// CheckRequestID rejects a request ID that is too long to be stored.
func CheckRequestID(id string) error {
	if len(id) > requestIDBytesMax {
		return &state.InvalidCommandError{Field: "raft-request-id", Reason: fmt.Sprintf("is longer than %d bytes", requestIDBytesMax)}
	}
	return nil
}

// prepare rejects commands that are invalid in every State, adds the time and random values to p,
// and seals and encodes it.
func (c *Cluster) prepare(ctx context.Context, p Proposal) (*pendingProposal, error) {
	if err := CheckRequestID(p.RequestID); err != nil {
		return nil, err
	}
	if cmd, ok := p.Command.(state.CreateDatabase); ok {
		if err := state.ValidateName(cmd.Name); err != nil {
			return nil, err
		}
		p.Command = c.withRandomIDs(cmd)
	}
	if cmd, ok := p.Command.(values.Command); ok {
		if err := values.Check(cmd); err != nil {
			return nil, err
		}
	}
	p.At, p.Ticket = c.now().UTC(), c.randomNonzero()
	sealer, err := c.seal(ctx, &p)
	if err != nil {
		return nil, err
	}
	data, err := AppendProposal(nil, p)
	if err == nil {
		err = c.checkCommandSize(p.Command, len(data))
	}
	if err != nil {
		sealer.Close()
		return nil, err
	}
	return &pendingProposal{ticket: p.Ticket, data: data, result: make(chan Result, 1), sealer: sealer}, nil
}

// checkCommandSize applies the configured limit to cmd, whose encoding has n bytes. The planned
// versions of a transaction count only toward the limit of the transport.
func (c *Cluster) checkCommandSize(cmd state.Command, n int) error {
	counted := n
	if transaction, ok := cmd.(values.Transaction); ok {
		counted -= transaction.PlannedBytes()
	}
	switch {
	case counted > c.commandBytesMax:
		return fault.Errorf(fault.TooLarge,
			"the command has %d bytes, the limit is %d (Cluster.MaxSizeOfSingleRaftCommandInMb)",
			counted, c.commandBytesMax)
	case n > encodedCommandBytesMax:
		return fault.Errorf(fault.TooLarge,
			"the command has %d bytes with the versions of its documents, the limit is %d", n, encodedCommandBytesMax)
	}
	return nil
}

// seal encrypts the names and values in p if its command is for an encrypted database. It returns a
// nil Sealer if there was nothing to seal.
func (c *Cluster) seal(ctx context.Context, p *Proposal) (*values.Sealer, error) {
	cmd, ok := p.Command.(values.Command)
	if !ok {
		return nil, nil
	}
	db, err := c.State().Find(values.DatabaseName(cmd))
	// This node may not have applied the creation of the database yet. Catch up with the leader to
	// learn whether the database exists and is encrypted.
	if err != nil && len(c.State().Nodes) > 1 {
		if err := c.Barrier(ctx); err != nil {
			return nil, err
		}
		db, err = c.State().Find(values.DatabaseName(cmd))
	}
	if err != nil {
		return nil, err
	}
	if !db.Encrypted {
		return nil, nil
	}
	sealed, sealer, err := c.encryption.Seal(db, cmd)
	p.Command, p.SealedFor = sealed, db.ID
	return sealer, err
}
