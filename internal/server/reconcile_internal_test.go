package server

import (
	"testing"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// A node hears only that it has lost a database, and next that it has the same one again.
func TestNextUnit_OpensAForgottenDatabaseAnew(t *testing.T) {
	record := &state.Database{Name: "db", ID: "id"}
	u := newUnit(record, nil)
	close(u.settled)
	close(u.ended)
	if _, isNew := nextUnit(record, u, nil); isNew {
		t.Fatal("the same record opens the database again")
	}
	var s Server
	next := &directory{}
	s.forget(&directory{units: map[string]*unit{"db": u}}, next)
	s.units.Wait()
	if _, isNew := nextUnit(record, next.forgotten["db"], nil); !isNew {
		t.Error("callers get the database that was closed")
	}
}
