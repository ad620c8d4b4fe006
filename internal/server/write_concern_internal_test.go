package server

import (
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/config"
)

func TestQuorumOf(t *testing.T) {
	t.Parallel()
	f := func(concern string, group state.Topology, want string) {
		t.Helper()
		record := &state.Database{Topology: group, Settings: map[string]string{"Consistency.WriteConcern": concern}}
		q := quorumOf(config.Defaults(), record, "A")
		if got := fmt.Sprint(q.Needed, " of ", q.Tags); got != want || q.Required != (concern == "Majority") {
			t.Errorf("%s with %+v: got %s, want %s", concern, group, got, want)
		}
	}
	a, b, ab, c := []string{"A"}, []string{"B"}, []string{"A", "B"}, []string{"C"}
	f("Majority", state.Topology{Members: a}, "0 of []")
	f("Majority", state.Topology{Members: ab}, "1 of [B]")
	f("Majority", state.Topology{Members: a, Rehabs: []string{"B", "C", "D", "E"}}, "2 of [B C D E]")
	f("Majority", state.Topology{Members: a, Promotables: []string{"B", "C"}}, "1 of [B C]")
	f("Majority", state.Topology{Members: a, Promotables: b, Moves: map[string]string{"A": "B"}}, "0 of [B]")
	f("Majority", state.Topology{
		Members: ab, Rehabs: c, Promotables: []string{"D"}, Replacements: map[string]string{"D": "C"},
	}, "1 of [B D C]")
	f("Local", state.Topology{Members: a, Promotables: b}, "0 of []")
	f("Local", state.Topology{Members: ab, Rehabs: c}, "1 of [B C]")
}
