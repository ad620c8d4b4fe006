package taskconfig_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
)

func TestServerWide_SelectsByNameOnlyWithoutID(t *testing.T) {
	tasks := taskconfig.ServerWideBackups(&state.State{ServerWideBackups: []state.ServerWideBackup{
		{ID: 1, Name: "Daily"},
		{ID: 2, Name: "Weekly"},
	}})
	check := func(ref taskconfig.Ref, want ...uint64) {
		t.Helper()
		var got []uint64
		for _, b := range tasks.List(ref) {
			got = append(got, b.ID)
		}
		if diff := cmp.Diff(got, want); diff != "" {
			t.Errorf("List(%+v) (-got +want):\n%s", ref, diff)
		}
	}
	check(taskconfig.Ref{}, 1, 2)
	check(taskconfig.Ref{Name: "weekly"}, 2)
	check(taskconfig.Ref{ID: 1, Name: "Weekly"}, 1)
	check(taskconfig.Ref{ID: 3, Name: "Weekly"})

	if _, ok := tasks.Find(taskconfig.Ref{}); ok {
		t.Error("Find selected a task for the zero Ref")
	}
	if got, want := taskconfig.UnusedName("daily", tasks.HasName), "daily #2"; got != want {
		t.Errorf("UnusedName = %q, want %q", got, want)
	}
}

// The mentor is the task's preferred node, and only node A has a replica. Every case asks for
// pinning. Without a mentor, the pinning is dropped, so the assignment is unchanged and Reassign
// returns nil.
func TestReassign_RejectsMentorWithoutReplica(t *testing.T) {
	d := &state.Database{Name: "db", Topology: state.Topology{Members: []string{"A"}}}
	check := func(mentor string, want *state.Assignment, wantErr bool) {
		t.Helper()
		got, err := taskconfig.Reassign(d, state.TaskName{}, taskconfig.NewAssignment(mentor, true))
		if !cmp.Equal(got, want) || (err != nil) != wantErr {
			t.Errorf("mentor %q: got %+v, %v; want %+v, error %t", mentor, got, err, want, wantErr)
		}
	}
	check("", nil, false)
	check("a", &state.Assignment{Mentor: "A", Pinned: true}, false)
	check("B", nil, true)
}
