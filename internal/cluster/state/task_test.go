package state_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Only the owner can claim a task, only the holder can save, and only a restart moves the progress
// back.
func TestTasks_AreFencedByTheirTerm(t *testing.T) {
	const id = "kR0AAAAAAAAAAAAAAAAAAA"
	name := state.TaskName{Kind: "Expiration", Name: "Expiration"}
	s, err := state.New("cluster", state.Node{Tag: "A"})
	if err != nil {
		t.Fatal(err)
	}
	s.Nodes = append(s.Nodes, state.Node{Tag: "B"})
	// applyAndWantDone returns the command's log index, which is the new term after a claim or
	// a restart.
	applyAndWantDone := func(want bool, cmd state.Command) uint64 {
		t.Helper()
		var result state.Result
		s, result = state.Apply(s, state.Entry{Index: s.Index + 1, Command: cmd})
		if got := result.Err == nil && (len(result.Outcomes) == 0 || result.Outcomes[0].Done); got != want {
			t.Errorf("%+v: got %+v, want done: %t", cmd, result, want)
		}
		return result.Index
	}
	claim := func(tag string, after uint64) state.Command {
		return state.ClaimTasks{Name: "db", DatabaseID: id, Tag: tag, Claims: []state.TaskClaim{{Task: name, After: after}}}
	}
	save := func(tag string, term, sequence uint64, progress string) state.Command {
		return state.SaveTasks{
			Name: "db", DatabaseID: id, Tag: tag, Saves: []state.TaskSave{{Task: name, Term: term, Sequence: sequence, Progress: []byte(progress)}},
		}
	}
	change := func(c state.ChangeTask) state.Command {
		c.Name, c.DatabaseID, c.Task = "db", id, name
		return c
	}
	wantProgress := func(st *state.State, want string) {
		t.Helper()
		if d, _ := st.Database("db"); string(d.Task(name).Progress) != want {
			t.Errorf("got %+v, want the progress %q", d.Task(name), want)
		}
	}
	applyAndWantDone(true, state.RaiseVersion{To: state.ObserverVersion})
	etag := applyAndWantDone(true, state.CreateDatabase{Name: "db", ReplicationFactor: 2, DatabaseID: id, TopologyID: id, ClusterTransactionID: id})
	applyAndWantDone(false, change(state.ChangeTask{Assign: &state.Assignment{Mentor: "C"}}))  // C has no replica
	applyAndWantDone(false, change(state.ChangeTask{Assign: &state.Assignment{Pinned: true}})) // no preferred node
	applyAndWantDone(true, change(state.ChangeTask{Assign: &state.Assignment{Mentor: "A"}}))
	applyAndWantDone(false, claim("B", 0)) // A is the owner
	firstTerm := applyAndWantDone(true, claim("A", 0))
	applyAndWantDone(false, claim("A", 0)) // the same claim again
	applyAndWantDone(true, save("A", firstTerm, 2, "two"))
	// arrives out of order: it is accepted, but does not change the progress
	applyAndWantDone(true, save("A", firstTerm, 1, "one"))
	applyAndWantDone(false, save("B", firstTerm, 3, "three")) // A is the holder
	earlier := s

	applyAndWantDone(true, change(state.ChangeTask{Assign: &state.Assignment{Mentor: "B"}}))
	secondTerm := applyAndWantDone(true, claim("B", firstTerm))
	applyAndWantDone(false, save("A", firstTerm, 3, "three")) // fenced by B's claim
	wantProgress(s, "two")
	applyAndWantDone(true, save("B", secondTerm, 1, "four"))
	thirdTerm := applyAndWantDone(true, change(state.ChangeTask{Restart: []byte("again"), Paused: new(true)}))
	applyAndWantDone(false, save("B", secondTerm, 2, "five")) // fenced by the restart
	applyAndWantDone(false, claim("B", thirdTerm))            // the task is paused
	applyAndWantDone(true, change(state.ChangeTask{Paused: new(false)}))
	fourthTerm := applyAndWantDone(true, claim("B", thirdTerm))
	applyAndWantDone(false, save("B", secondTerm, 2, "five")) // the same node, but in its previous term
	applyAndWantDone(false, save("B", fourthTerm, 1, string(make([]byte, state.TaskProgressBytesMax+1))))
	applyAndWantDone(false, state.ChangeTask{Name: "db", DatabaseID: "another", Task: name})
	wantProgress(s, "again")
	wantProgress(earlier, "two")

	d, _ := s.Database("db")
	if d.Etag != etag {
		t.Errorf("task commands changed the record's etag from %d to %d", etag, d.Etag)
	}
	applyAndWantDone(true, state.UpdateDatabase{Name: "db"})
	decoded, err := state.DecodeState(state.AppendState(nil, s))
	if err != nil {
		t.Fatal(err)
	}
	decodedDB, _ := decoded.Database("db")
	if diff := cmp.Diff(d.Tasks, decodedDB.Tasks); diff != "" {
		t.Errorf("after a new record and a snapshot (-want +got):\n%s", diff)
	}
}

// Nodes of all builds compute the owner from the key, so it must never change.
func TestTaskName_KeyIsStable(t *testing.T) {
	if got := (state.TaskName{Kind: "Expiration", Name: "Expiration"}).Key(); got != 5573482350376303 {
		t.Errorf("Key() = %d, want 5573482350376303", got)
	}
}
