package executor_test

import (
	"errors"
	"testing"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// IDs are completed at any depth of a batch, with identity values from a single Raft command. The
// first attempt generates users/1, Users/2 and orders/1, and fails because users/2 exists. Do then
// repeats the whole batch with the next values, and the test expects those. The ID "free/" needs no
// identity: the database completes it with the etag of the write and the node tag.
func TestDo_CompletesIDs(t *testing.T) {
	n := startNode(t)
	n.put("users/2", `{"by":"hand"}`)
	puts := make([]*database.Put, 4)
	for i, id := range []string{"users|", "Users|", "orders|", "free/"} {
		puts[i] = &database.Put{In: docstore.Put{ID: id, Data: n.parse(`{}`)}}
	}
	inner := &database.Batch{Commands: []database.Command{puts[1], puts[2], puts[3]}}
	n.must(n.Do(t.Context(), n.db, &database.Batch{Commands: []database.Command{puts[0], inner}}))
	for i, want := range []string{"users/3", "Users/4", "orders/2", "free/0000000000000000005-A"} {
		if puts[i].Out.ID != want {
			t.Errorf("put %d has the id %q, want %q", i, puts[i].Out.ID, want)
		}
	}
	n.must(n.ClusterAccess(n.db).Propose(t.Context(), state.PutClientConfiguration{Name: "db1", Configuration: []byte(`{"IdentityPartsSeparator":"-"}`)}))
	put := &database.Put{In: docstore.Put{ID: "users|", Data: n.parse(`{}`)}}
	n.must(n.Do(t.Context(), n.db, put))
	if put.Out.ID != "users-5" {
		t.Errorf("ID with another separator = %q, want users-5", put.Out.ID)
	}
	putIfAbsent := &database.Put{In: docstore.Put{ID: "users/2", Expected: docstore.Missing(), Data: n.parse(`{}`)}}
	if _, conflict := errors.AsType[*docstore.ConflictError](n.Do(t.Context(), n.db, putIfAbsent)); !conflict {
		t.Error("a put with an explicit ID of an existing document did not return a ConflictError")
	}
}

// Import and export use ClusterAccess to read and write the cluster-level state of a database.
func TestClusterAccess_ReadsAndProposes(t *testing.T) {
	n := startNode(t)
	c := n.ClusterAccess(n.db)
	n.must(c.Propose(t.Context(), values.SeedIdentity{Name: "db1", Identity: "users|", Value: 7}))
	n.must(c.Propose(t.Context(), state.PutRecordFields{Name: "db1", Fields: []byte(`{"Expiration":{"Disabled":true}}`)}))
	n.must(c.ViewValues(func(v *values.View) error {
		for identity, err := range v.Identities() {
			if err != nil || identity.Last != 7 {
				t.Errorf("identity = %+v, %v; want the value 7", identity, err)
			}
		}
		return nil
	}))
	record, err := c.Record()
	n.must(err)
	if text := string(record.Field("Expiration")); text != `{"Disabled":true}` {
		t.Errorf("Expiration in the record = %s, want the proposed value", text)
	}
	_, err = n.ProposeValues(t.Context(), "", state.DeleteDatabases{Names: []string{"db1"}})
	n.must(err)
	if _, err := c.Record(); !errors.As(err, new(*state.DatabaseMissingError)) {
		t.Errorf("Record() of a database that is being deleted = %v, want a DatabaseMissingError", err)
	}
}
