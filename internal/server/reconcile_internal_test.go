package server

import (
	"testing"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// A database disappears from the node's cluster state without a deletion, and then reappears with
// the same record. Its localReplica has been closed in the meantime, so it needs a new one.
func TestNextReplica_ReopensDroppedDatabase(t *testing.T) {
	t.Parallel()
	record := &state.Database{Name: "db", ID: "id"}
	r := newLocalReplica(record, nil)
	close(r.settled)
	close(r.ended)
	if _, isNew := nextReplica(record, r, nil); isNew {
		t.Fatal("nextReplica created a new replica for an unchanged record")
	}
	var s Server
	next := &replicaMap{}
	s.closeDropped(&replicaMap{byName: map[string]*localReplica{"db": r}}, next)
	s.replicaWork.Wait()
	if _, isNew := nextReplica(record, next.dropped["db"], nil); !isNew {
		t.Error("nextReplica reused a dropped replica, want a new one")
	}
}
