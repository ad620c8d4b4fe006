package cluster

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/storage"
)

// Proposers get their results in log order, so that a simulation of a whole cluster is
// reproducible.
func TestMachine_DeliversResultsInLogOrder(t *testing.T) {
	t.Parallel()
	env, err := storage.Open(storage.Options{FS: memfs.New(), Dir: "System", Now: time.Now, Rand: rand.New(rand.NewPCG(1, 1)), ManualFlush: true})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = env.Close() }()
	valueStore, err := values.Open(env)
	if err != nil {
		t.Fatal(err)
	}
	initial, err := state.New("c", state.Node{Tag: "A"})
	if err != nil {
		t.Fatal(err)
	}
	m := &stateMachine{valueStore: valueStore, state: initial, publish: func(*state.State, uint64) {}, guarantees: &guaranteeHistory{}}
	m.size = new(stateSize)
	const proposals = 50
	results := make(chan Result, proposals)
	entries := make([]raft.Entry, proposals)
	for i := range entries {
		ticket := uint64(i*7919%1009 + 1) // tickets are distinct, and not in ascending order
		data, err := AppendProposal(nil, Proposal{Command: state.SetNodeURL{Tag: "A"}, Ticket: ticket})
		if err != nil {
			t.Fatal(err)
		}
		m.onAccepted(&pendingProposal{ticket: ticket, result: results}, 1, nil)
		entries[i] = raft.Entry{Index: uint64(i + 2), Term: 1, Data: data}
	}
	if _, err := m.Apply(entries); err != nil {
		t.Fatal(err)
	}
	m.Publish()
	for _, e := range entries {
		if got := <-results; got.Index != e.Index {
			t.Fatalf("got the result of entry %d, want entry %d", got.Index, e.Index)
		}
	}
	if len(m.pending) > 0 {
		t.Errorf("%d proposals are still pending after their results were delivered", len(m.pending))
	}
}

// A membership change that a client retries has already taken effect, so the State ignores the
// second entry. Raft must not apply that entry either: each attempt to add a node draws a new Raft
// ID, so Raft would have a member that the State lacks.
func TestMachine_RejectsRetriedConfChange(t *testing.T) {
	t.Parallel()
	initial, err := state.New("c", state.Node{Tag: "A"})
	if err != nil {
		t.Fatal(err)
	}
	batch := &applyBatch{state: initial}
	for i := range 2 {
		data, err := AppendProposal(nil, Proposal{RequestID: "r", Command: state.AddNode{Address: "b", Instance: "b", RaftID: uint64(100 + i)}})
		if err != nil {
			t.Fatal(err)
		}
		e := raft.Entry{Index: uint64(2 + i), Term: 1, Data: data, IsConfChange: true}
		if err := batch.apply(&e); err != nil {
			t.Fatal(err)
		}
		if want := i > 0; e.Rejected != want {
			t.Errorf("attempt %d: Rejected = %v, want %v", i+1, e.Rejected, want)
		}
	}
}
