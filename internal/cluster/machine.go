package cluster

import (
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/planted"
)

// stateMachine applies the Raft log to the State and to the value store. The Raft loop owns it.
type machine struct {
	rows    *values.Rows
	state   *state.State
	publish func(s *state.State, term uint64)
	done    *applyStep // result of the last Apply, until it is published
	install *installed // result of the last Install, until it is published
	waiting []*pending // this node's proposals that the log has accepted, in that order
	failed  error      // an error in Publish, which the next Apply returns
	decided func(Decision)
}

// AppliedCommand is a command from the log, with the result of applying it.
type Decision struct {
	ClusterID   string
	Index, Term uint64
	Ticket      uint64 // identifies the proposal, which takes effect once
	Command     state.Command
	Err         error // why the command was rejected; nil if it took effect
}

var _ raft.Machine = (*machine)(nil)

func (m *machine) Apply(entries []raft.Entry) (inLog bool, err error) {
	if m.failed != nil {
		return false, m.failed
	}
	m.install = nil // discard an Install that failed on a full disk
	step := &applyStep{rows: m.rows, state: m.state, tells: m.decided != nil}
	if err := step.run(entries); err != nil {
		return false, err
	}
	m.done = step
	return step.inLog, nil
}

// Publish makes the result of the last Apply or Install visible, and delivers the results to the
// proposers in log order.
func (m *machine) Publish() {
	if m.install != nil {
		m.publishInstalled()
		return
	}
	step := m.done
	m.state, m.done = step.state, nil
	m.publish(step.state, step.term)
	for _, a := range step.answers {
		m.answer(a)
	}
	m.giveUp(step.term)
	for _, d := range step.decisions {
		m.decided(d)
	}
}

// installedSnapshot is the State from another node's snapshot.
type installed struct {
	state *state.State
	term  uint64
}

// Install replaces the State and the value store. The contents of the value store have already
// arrived in chunks.
func (m *machine) Install(tx *storage.WriteTx, snapshot []byte, index, term uint64) error {
	decided, err := state.DecodeState(snapshot)
	if err != nil {
		return err
	}
	m.install = &installed{state: decided.At(index), term: term}
	return m.rows.Install(tx)
}

// publishInstalled publishes the State of an installed snapshot. This node has not seen the entries
// that the snapshot covers, so all pending proposals fail with an *UncertainError.
func (m *machine) publishInstalled() {
	now := m.install
	m.state, m.install = now.state, nil
	if err := m.rows.Installed(now.state.Index); err != nil {
		m.failed = err
	}
	m.publish(now.state, now.term)
	m.dismiss(&UncertainError{Cause: errLostContact})
}

// FailPending fails all pending proposals with an *UncertainError.
func (m *machine) Stall(why error) { m.dismiss(&UncertainError{Cause: why}) }

// failAll fails all pending proposals with err.
func (m *machine) dismiss(err error) {
	for _, p := range m.waiting {
		p.answer <- Result{Err: err}
	}
	m.waiting = nil
}

// Snapshot encodes the State. The value store is not included, because it is durable by itself.
func (m *machine) Snapshot() []byte { return state.AppendState(nil, m.state) }

// Cleanup purges some of the values of deleted databases.
func (m *machine) Tidy() (more bool, err error) {
	if !m.rows.Gone() {
		return false, nil
	}
	err = m.rows.ClearStep()
	return true, err
}

// onAccepted records that the log has accepted p in term, or fails p with err.
func (m *machine) taken(p *pending, term uint64, err error) {
	if err != nil {
		p.answer <- Result{Err: err}
		return
	}
	p.term = term
	m.waiting = append(m.waiting, p)
}

// deliver passes a result to its proposer, if the proposal was made on this node since it started.
// That is the first pending proposal, unless a new leader has superseded earlier ones.
func (m *machine) answer(a answer) {
	i := slices.IndexFunc(m.waiting, func(p *pending) bool { return p.ticket == a.ticket })
	if i < 0 {
		return
	}
	m.waiting[i].answer <- a.result
	m.waiting = slices.Delete(m.waiting, i, i+1)
}

// failSuperseded fails the pending proposals from before term, which is the term of the last
// applied entry. Terms never decrease along the log, so these proposals can never be committed.
func (m *machine) giveUp(term uint64) {
	m.waiting = slices.DeleteFunc(m.waiting, func(p *pending) bool {
		if p.term >= term {
			return false
		}
		p.answer <- Result{Err: &raft.NoLeaderError{Overtaken: true}}
		return true
	})
}

// ticketResult is the result of the proposal with a ticket.
type answer struct {
	ticket uint64
	result Result
}

// applyBatch applies a batch of entries. It builds a new State, which the state machine adopts only
// if the whole batch succeeds. It changes the value store in one transaction, which begins with the
// first entry that needs it.
type applyStep struct {
	rows    *values.Rows // nil: compute only the State
	state   *state.State
	term    uint64 // term of the last entry
	inLog   bool   // a command has changed the State, so it is durable only in the log
	answers []answer
	writer  *values.Writer // nil until an entry changes the value store

	tells     bool // whether to collect commands for Options.OnApplied
	decisions []Decision
}

// run applies entries and commits the changes to the value store. After an error, nothing has
// changed.
func (a *applyStep) run(entries []raft.Entry) error {
	for i := range entries {
		if err := a.apply(&entries[i]); err != nil {
			if a.writer != nil {
				a.writer.Rollback()
			}
			return fmt.Errorf("apply entry %d: %w", entries[i].Index, err)
		}
	}
	if a.writer == nil {
		return nil
	}
	return a.rows.Commit(a.writer)
}

// apply applies e and records its result under its ticket. An error means that e cannot be decoded,
// or that storage has failed.
func (a *applyStep) apply(e *raft.Entry) error {
	var p Proposal
	if len(e.Data) > 0 {
		var err error
		if p, err = DecodeProposal(e.Data); err != nil {
			return err
		}
	}
	a.term = e.Term
	result, err := a.decide(state.Entry{
		Index: e.Index, Term: e.Term, Command: p.Command, RequestID: p.RequestID, At: p.At, SealedFor: p.SealedFor,
	})
	// A retried request returns the result of the first attempt and has no effect. Its
	// configuration change must be rejected too, or Raft's membership would diverge from the State.
	e.Refused = e.Members && (result.Err != nil || result.Index != e.Index)
	if a.tells && p.Command != nil {
		a.decisions = append(a.decisions, Decision{ClusterID: a.state.ClusterID, Index: e.Index, Term: e.Term, Ticket: p.Ticket, Command: p.Command, Err: result.Err})
	}
	if p.Ticket != 0 {
		a.answers = append(a.answers, answer{ticket: p.Ticket, result: result})
	}
	return err
}

// applyCommand applies e to the State or to the value store. The value store records its own
// applied index, so each entry changes it only once, even when the log is replayed.
func (a *applyStep) decide(e state.Entry) (Result, error) {
	before, toRows := a.state, a.rows != nil && e.Index > a.rows.Applied() || planted.Is(planted.ApplyTwice)
	if cmd, ok := e.Command.(values.Command); ok {
		a.state = before.At(e.Index)
		if !toRows {
			return Result{Index: e.Index}, nil
		}
		if err := a.needWriter(); err != nil {
			return Result{}, err
		}
		done, err := a.writer.Run(before, cmd, e)
		return Result{Index: done.Index, Outcome: done.Outcome, Err: done.Err}, err
	}
	next, done := state.Apply(before, e)
	a.state, a.inLog = next, a.inLog || e.Command != nil
	result := Result{Index: done.Index, Outcomes: done.Outcomes, Err: done.Err}
	if !toRows {
		return result, nil
	}
	for _, o := range done.Outcomes {
		if err := a.markGone(e.Index, before, next, o.Name); err != nil {
			return Result{}, err
		}
	}
	return result, nil
}

// markDropped schedules the values of the named database for removal, if the database is in before
// but not in next.
func (a *applyStep) markGone(index uint64, before, next *state.State, name string) error {
	id, was := before.DatabaseID(name)
	if _, is := next.DatabaseID(name); !was || is {
		return nil
	}
	if err := a.needWriter(); err != nil {
		return err
	}
	return a.writer.MarkGone(index, id)
}

func (a *applyStep) needWriter() (err error) {
	if a.writer == nil {
		a.writer, err = a.rows.Begin()
	}
	return err
}
