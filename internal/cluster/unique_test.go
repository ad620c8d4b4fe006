package cluster_test

import (
	"encoding/json"
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

func TestUnique_LogRejectsWritesCheckedAgainstOlderConstraints(t *testing.T) {
	t.Parallel()
	c := openWithDatabase(t, testOptions(memfs.New()))
	propose(t, c, state.PutSettings{Name: "db", Settings: json.RawMessage(`{"Consistency.Mode":"Strict"}`)})
	d, _ := c.State().Database("db")
	proposer := values.StrictProposer{Name: d.Name, DatabaseID: d.ID, Tag: c.Tag(), Generation: d.StrictSince}
	propose(t, c, values.EnterStrictMode{StrictProposer: proposer})
	definition := state.UniqueDefinition{Name: "u", Collection: "Users", Fields: []string{"Email"}}
	id := propose(t, c, state.AddUniqueConstraint{Name: "db", DatabaseID: d.ID, Definition: definition}).Index
	advance := state.AdvanceUniqueConstraint{Name: "db", ID: id, From: state.UniqueBuilding}
	current := propose(t, c, advance).Index

	// The commands of a slower node have no effect.
	propose(t, c, advance)
	propose(t, c, state.DeleteUniqueConstraint{Name: "db", ID: id, IfState: state.UniqueBuilding})
	decoded, err := state.DecodeState(state.AppendState(nil, c.State()))
	if err != nil {
		t.Fatal(err)
	}
	d, _ = decoded.Database("db")
	want := []state.UniqueConstraint{{UniqueDefinition: definition, ID: id, State: state.UniqueValidating}}
	if diff := cmp.Diff(d.UniqueConstraints, want); diff != "" || d.UniqueEtag != current {
		t.Errorf("a snapshot has the etag %d, want %d; constraints (-got +want):\n%s", d.UniqueEtag, current, diff)
	}

	for i, etag := range []uint64{0, id, current} {
		set := values.AppendWriteSet{StrictProposer: proposer, Sequence: int64(i + 1), UniqueEtag: etag}
		if isAccepted := propose(t, c, set).Numbers[0] > 0; isAccepted != (etag == current) {
			t.Errorf("write set with etag %d of %d: accepted = %v", etag, current, isAccepted)
		}
		transaction := values.Transaction{Name: "db", Documents: []values.DocumentWrite{documentWrite("a", 0)}, UniqueEtag: etag}
		_, err := c.Propose(t.Context(), cluster.Proposal{Command: transaction})
		if errors.Is(err, values.ErrConstraintsChanged) == (etag == current) {
			t.Errorf("transaction with etag %d of %d: %v", etag, current, err)
		}
	}
}
