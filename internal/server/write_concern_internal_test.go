package server

import (
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/config"
)

// The quorum is computed for node A. "1 of [B C]" means that one of the nodes B and C must confirm
// a write, in addition to A itself. In the case with Moves, B takes over the replica of A, and in
// the case with Replacements, D replaces C. Neither B nor D then enlarges the group.
func TestWriteQuorum_DependsOnConcernAndTopology(t *testing.T) {
	t.Parallel()
	wantQuorum := func(concern string, group state.Topology, want string) {
		t.Helper()
		record := &state.Database{Topology: group, Settings: map[string]string{"Consistency.WriteConcern": concern}}
		q := writeQuorum(config.Defaults(), record, "A")
		if got := fmt.Sprint(q.AcksNeeded, " of ", q.Tags); got != want || q.WaitForMajority != (concern == "Majority") {
			t.Errorf("%s with %+v: got %s, want %s, with Required set only for Majority", concern, group, got, want)
		}
	}
	a, b, ab, c := []string{"A"}, []string{"B"}, []string{"A", "B"}, []string{"C"}
	wantQuorum("Majority", state.Topology{Members: a}, "0 of []")
	wantQuorum("Majority", state.Topology{Members: ab}, "1 of [B]")
	wantQuorum("Majority", state.Topology{Members: a, Rehabs: []string{"B", "C", "D", "E"}}, "2 of [B C D E]")
	wantQuorum("Majority", state.Topology{Members: a, Promotables: []string{"B", "C"}}, "1 of [B C]")
	wantQuorum("Majority", state.Topology{Members: a, Promotables: b, Moves: map[string]string{"A": "B"}}, "0 of [B]")
	wantQuorum("Majority", state.Topology{
		Members: ab, Rehabs: c, Promotables: []string{"D"}, Replacements: map[string]string{"D": "C"},
	}, "1 of [B D C]")
	wantQuorum("Local", state.Topology{Members: a, Promotables: b}, "0 of []")
	wantQuorum("Local", state.Topology{Members: ab, Rehabs: c}, "1 of [B C]")
}
