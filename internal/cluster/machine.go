package cluster

import (
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/storage"
)

// stateMachine applies the Raft log to the State and to the value store. The Raft loop owns it.
type stateMachine struct {
	valueStore *values.Store
	state      *state.State
	publish    func(s *state.State, term uint64)
	applied    *applyBatch        // result of the last Apply, until it is published
	installed  *installedSnapshot // result of the last Install, until it is published
	pending    []*pendingProposal // this node's proposals that the log has accepted, in order of acceptance
	publishErr error              // an error in Publish, which the next Apply returns
	onApplied  func(AppliedCommand)
	guarantees *guaranteeHistory

	size       *stateSize
	addedBytes int // of the last Apply or Install, if that has changed the State
}

// AppliedCommand is a command from the log, with the result of applying it.
type AppliedCommand struct {
	ClusterID   string
	Index, Term uint64
	Ticket      uint64 // Proposal.Ticket; no two log entries have the same nonzero ticket
	Command     state.Command
	Err         error // why the command was rejected; nil if it took effect
	// Skipped is set for a command on values that the value store had applied before a restart. The
	// replay does not compute its result again, so Err is nil even if the command was rejected.
	Skipped bool
}

var _ raft.StateMachine = (*stateMachine)(nil)

// Apply applies entries, but keeps the result invisible until Publish. logOnly reports that the
// entries have changed the State, which is durable only through the log.
func (m *stateMachine) Apply(entries []raft.Entry) (logOnly bool, err error) {
	if m.publishErr != nil {
		return false, m.publishErr
	}
	m.installed = nil // discard an Install that failed on a full disk
	batch := &applyBatch{valueStore: m.valueStore, state: m.state, collectCommands: m.onApplied != nil}
	if err := batch.run(entries); err != nil {
		return false, err
	}
	m.applied = batch
	for i := 0; batch.logOnly && i < len(entries); i++ {
		m.addedBytes += len(entries[i].Data)
	}
	return batch.logOnly, nil
}

// Publish makes the result of the last Apply or Install visible, and delivers the results to the
// proposers in log order.
func (m *stateMachine) Publish() {
	if m.installed != nil {
		m.publishInstalled()
		return
	}
	batch := m.applied
	m.state, m.applied = batch.state, nil
	m.guarantees.add(batch.guaranteeStates)
	m.publishState(batch.term)
	for _, result := range batch.results {
		m.deliver(result)
	}
	m.failSuperseded(batch.term)
	for _, command := range batch.commands {
		m.onApplied(command)
	}
}

func (m *stateMachine) publishState(term uint64) {
	m.publish(m.state, term)
	m.size.addedBytes.Add(int64(m.addedBytes))
	m.addedBytes = 0
}

// installedSnapshot is the State from another node's snapshot.
type installedSnapshot struct {
	state *state.State
	term  uint64
}

// Install replaces the State and the value store with another node's. snapshot holds only the
// State. The contents of the value store have arrived before it, in chunks (see
// snapshot_transfer.go).
func (m *stateMachine) Install(tx *storage.WriteTx, snapshot []byte, index, term uint64) error {
	st, err := state.DecodeState(snapshot)
	if err != nil {
		return err
	}
	m.addedBytes += len(snapshot)
	m.installed = &installedSnapshot{state: st.WithIndex(index), term: term}
	return m.valueStore.Install(tx)
}

// publishInstalled publishes the State of an installed snapshot. This node has not seen the entries
// that the snapshot covers, so all pending proposals fail with an *UncertainError.
func (m *stateMachine) publishInstalled() {
	snap := m.installed
	m.state, m.installed = snap.state, nil
	if err := m.valueStore.Reload(snap.state.Index); err != nil {
		m.publishErr = err
	}
	m.publishState(snap.term)
	m.failAll(&UncertainError{Cause: errLostContact})
}

// FailPending fails all pending proposals with an *UncertainError.
func (m *stateMachine) FailPending(cause error) { m.failAll(&UncertainError{Cause: cause}) }

// failAll fails all pending proposals with err.
func (m *stateMachine) failAll(err error) {
	for _, p := range m.pending {
		p.result <- Result{Err: err}
	}
	m.pending = nil
}

// Snapshot encodes the State. The value store is not included, because it is durable by itself.
func (m *stateMachine) Snapshot() []byte { return state.AppendState(nil, m.state) }

// Cleanup purges some of the values of deleted databases.
func (m *stateMachine) Cleanup() (more bool, err error) {
	if !m.valueStore.HasDroppedDatabases() {
		return false, nil
	}
	err = m.valueStore.PurgeStep()
	return true, err
}

// onAccepted records that the log has accepted p in term, or fails p with err.
func (m *stateMachine) onAccepted(p *pendingProposal, term uint64, err error) {
	if err != nil {
		p.result <- Result{Err: err}
		return
	}
	p.term = term
	m.pending = append(m.pending, p)
}

// deliver passes a result to its proposer, if the proposal was made on this node since it started.
// The matching proposal is usually the first pending one. It is a later one if a new leader has
// overwritten the entries of earlier proposals.
func (m *stateMachine) deliver(applied ticketResult) {
	i := slices.IndexFunc(m.pending, func(p *pendingProposal) bool { return p.ticket == applied.ticket })
	if i < 0 {
		return
	}
	m.pending[i].result <- applied.result
	m.pending = slices.Delete(m.pending, i, i+1)
}

// failSuperseded fails the pending proposals that were accepted in a term lower than appliedTerm,
// the term of the last applied entry. Terms never decrease along the log, so these proposals can
// never be committed.
func (m *stateMachine) failSuperseded(appliedTerm uint64) {
	m.pending = slices.DeleteFunc(m.pending, func(p *pendingProposal) bool {
		if p.term >= appliedTerm {
			return false
		}
		p.result <- Result{Err: &raft.NoLeaderError{Superseded: true}}
		return true
	})
}

// ticketResult pairs the result of a proposal with the proposal's ticket.
type ticketResult struct {
	ticket uint64
	result Result
}

// applyBatch applies a batch of entries. It builds a new State, which the state machine adopts only
// if the whole batch succeeds. It changes the value store in one transaction, which begins with the
// first entry that needs it.
type applyBatch struct {
	valueStore *values.Store // nil to compute only the State, and skip the commands on values
	state      *state.State
	term       uint64 // term of the last entry
	logOnly    bool   // a command has changed the State, and only the log makes that change durable
	results    []ticketResult
	writer     *values.Writer // nil until an entry changes the value store

	collectCommands bool // whether to fill commands, for Options.OnApplied
	commands        []AppliedCommand

	guaranteeStates []*state.State // see guaranteeHistory
}

// run applies entries and commits the changes to the value store. After an error, nothing has
// changed.
func (b *applyBatch) run(entries []raft.Entry) error {
	for i := range entries {
		if err := b.apply(&entries[i]); err != nil {
			if b.writer != nil {
				b.writer.Rollback()
			}
			return fmt.Errorf("apply entry %d: %w", entries[i].Index, err)
		}
	}
	if b.writer == nil {
		return nil
	}
	return b.valueStore.Commit(b.writer)
}

// apply applies e and records its result under its ticket. An error means that e cannot be decoded,
// or that storage has failed.
func (b *applyBatch) apply(e *raft.Entry) error {
	var p Proposal
	if len(e.Data) > 0 {
		var err error
		if p, err = DecodeProposal(e.Data); err != nil {
			return err
		}
	}
	b.term = e.Term
	result, err := b.applyCommand(state.Entry{
		Index: e.Index, Term: e.Term, Command: p.Command, RequestID: p.RequestID, At: p.At, SealedFor: p.SealedFor,
	})
	// A retried request returns the result of the first attempt and has no effect. Its
	// configuration change must be rejected too, or Raft's membership would diverge from the State.
	e.Rejected = e.IsConfChange && (result.Err != nil || result.Index != e.Index)
	if b.collectCommands && p.Command != nil {
		_, isValueCommand := p.Command.(values.Command)
		b.commands = append(b.commands, AppliedCommand{
			ClusterID: b.state.ClusterID, Index: e.Index, Term: e.Term, Ticket: p.Ticket, Command: p.Command, Err: result.Err,
			Skipped: isValueCommand && !b.updatesValues(e.Index),
		})
	}
	if p.Ticket != 0 {
		b.results = append(b.results, ticketResult{ticket: p.Ticket, result: result})
	}
	return err
}

// updatesValues reports whether the entry at index may change the value store. The store records
// its own applied index, so each entry changes it only once, even when the log is replayed.
func (b *applyBatch) updatesValues(index uint64) bool {
	return b.valueStore != nil && index > b.valueStore.AppliedIndex() || mutation.Is(mutation.ApplyTwice)
}

// applyCommand applies e to the State or to the value store.
func (b *applyBatch) applyCommand(e state.Entry) (Result, error) {
	before := b.state
	if cmd, ok := e.Command.(values.Command); ok {
		if values.IsStrictCommand(cmd) {
			b.state = before.WithProgress(e.Index)
		} else {
			b.state = before.WithIndex(e.Index)
		}
		if !b.updatesValues(e.Index) {
			return Result{Index: e.Index}, nil
		}
		if err := b.ensureWriter(); err != nil {
			return Result{}, err
		}
		res, err := b.writer.Apply(before, cmd, e)
		return Result{Index: res.Index, Outcome: res.Outcome, Err: res.Err}, err
	}
	next, res := state.Apply(before, e)
	b.state, b.logOnly = next, b.logOnly || e.Command != nil
	if changesGuarantees(before, next, res.Outcomes) {
		b.guaranteeStates = append(b.guaranteeStates, before, next)
	}
	result := Result{Index: res.Index, Outcomes: res.Outcomes, Err: res.Err}
	if !b.updatesValues(e.Index) {
		return result, nil
	}
	for _, o := range res.Outcomes {
		if err := b.markDropped(e.Index, before, next, o.Name); err != nil {
			return Result{}, err
		}
	}
	return result, nil
}

// markDropped schedules the values of the named database for removal, if the database exists in
// oldState but not in newState.
func (b *applyBatch) markDropped(index uint64, oldState, newState *state.State, name string) error {
	id, existed := oldState.DatabaseID(name)
	if _, exists := newState.DatabaseID(name); !existed || exists {
		return nil
	}
	if err := b.ensureWriter(); err != nil {
		return err
	}
	return b.writer.MarkDatabaseDropped(index, id)
}

// ensureWriter begins the transaction of the value store, unless it has begun already.
func (b *applyBatch) ensureWriter() (err error) {
	if b.writer == nil {
		b.writer, err = b.valueStore.Begin()
	}
	return err
}
