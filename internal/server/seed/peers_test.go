package seed_test

import (
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/seed"
)

func TestPeers_Conflict(t *testing.T) {
	f := func(self, other seed.Status, wantConflict, wantExcluded bool) {
		t.Helper()
		self.State, other.State = seed.Member, seed.Member
		var peers seed.Peers
		now := time.Unix(0, 0)
		peers.Record(other, now)
		if got := peers.Conflict(self, now); (got.Reason != "") != wantConflict || got.Excludes != wantExcluded {
			t.Errorf("got %+v, want conflict %t and exclusion %t", got, wantConflict, wantExcluded)
		}
		if got := peers.Conflict(self, now.Add(time.Hour)); (got.Reason != "") != wantExcluded {
			t.Errorf("an hour later: got %+v, want only an exclusion to last", got)
		}
		peers.Record(seed.Status{State: seed.Empty}, now)
		if got := peers.Conflict(self, now); got.Reason != "" {
			t.Errorf("after the peer was emptied: got %+v, want no conflict", got)
		}
	}
	large := seed.Status{ClusterID: "a", Nodes: 3}
	recovered := seed.Status{ClusterID: "a", Nodes: 1, HasDatabases: true, Recoveries: []string{"r"}}
	small := seed.Status{ClusterID: "b", Nodes: 1, HasDatabases: true}
	unused := seed.Status{ClusterID: "c", Nodes: 1}
	f(large, large, false, false)
	f(large, small, true, false)
	f(small, large, true, true)
	f(small, unused, true, false)
	f(unused, small, true, true)
	f(small, recovered, true, true)
	f(large, recovered, true, true)
	f(recovered, large, false, false)
}
