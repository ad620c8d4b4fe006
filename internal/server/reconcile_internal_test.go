package server

import (
	"testing"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// A database disappears from the node's cluster state without a deletion, and then reappears with
// the same record.
func TestNextReplica_ReopensForgottenDatabase(t *testing.T) {
	t.Parallel()
	record := &state.Database{Name: "db", ID: "id"}
	u := newLocalReplica(record, nil)
	close(u.settled)
	close(u.ended)
	if _, isNew := nextReplica(record, u, nil); isNew {
		t.Fatal("the same record opens the database again")
	}
	var s Server
	next := &replicaMap{}
	s.forget(&replicaMap{units: map[string]*localReplica{"db": u}}, next)
	s.units.Wait()
	if _, isNew := nextReplica(record, next.forgotten["db"], nil); !isNew {
		t.Error("callers get the database that was closed")
	}
}
