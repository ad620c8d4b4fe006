package raft

import "github.com/rookerydb/rookery/internal/storage"

// StateMachine applies committed entries. Its methods are called on the goroutine that owns the
// Log.
type StateMachine interface {
	// Apply applies entries in order, atomically. After an error nothing has changed, and after a
	// *storage.DiskFullError the same entries are passed again. The effects must not be visible
	// before Publish.
	//
	// logOnly reports whether some of the effects are kept only in memory, so that after a restart
	// they must be replayed from the log. The Log then ensures that it still knows after a restart
	// that these entries are committed.
	Apply(entries []Entry) (logOnly bool, err error)
	// Install replaces the whole state with another member's snapshot, within the transaction that
	// makes the snapshot durable. After an error nothing has changed, and the same snapshot may be
	// passed again. The new state must not be visible before Publish.
	Install(tx *storage.WriteTx, snapshot []byte, index, term uint64) error
	// Publish makes the effects of the last Apply or Install visible, and delivers the results to
	// waiting proposers.
	Publish()
	// FailPending releases the proposers that wait for accepted entries. Those entries may be
	// committed already or later; cause says why they cannot be applied now.
	FailPending(cause error)
	// Snapshot encodes the state after all applied entries. It may omit state that is durable
	// elsewhere.
	Snapshot() []byte
	// Cleanup does a small amount of background work, and reports whether more remains.
	Cleanup() (more bool, err error)
}

// Entry is a committed log entry.
type Entry struct {
	Index, Term  uint64
	Data         []byte // as proposed; empty in a leader's first entry
	IsConfChange bool   // the entry changes the cluster's configuration
	// Rejected is set by Apply to cancel the configuration change.
	Rejected bool
}

// Proposal is a request to append an entry to the log.
type Proposal struct {
	Data []byte
	// FreesSpace reports that applying the entry will free disk space. On a full disk, the entry
	// may then be saved in the space that the storage engine reserves for deletions (see
	// Log.mayUseReserve).
	FreesSpace bool
	// Claim, if not nil, is called on the goroutine that owns the Log, before the log accepts the
	// entry. If it returns false, the proposal is dropped and OnAccepted is not called. A proposer
	// uses it to withdraw a proposal that is still queued.
	Claim func() bool
	// OnAccepted is called once, on the goroutine that owns the Log. If err is nil, the entry was
	// accepted in the given term, and is durable here or on its way to other nodes. Otherwise err
	// says why the entry will never be committed. An accepted entry is lost if an entry of a later
	// term is committed before it.
	OnAccepted func(term uint64, err error)
}
