package replication_test

import (
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// The receiver recognizes a revision that it already has by a prefix search for the text of its
// version (see changevector.Vector.Version). A cluster-wide transaction writes several documents,
// and the text of the first one's version is a prefix of the text of the others' versions, so that
// search also finds revisions of other documents. Sending the revisions twice must still not
// duplicate any.
func TestExchange_DoesNotDuplicateRevisions(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, x, y := env.t, env.addGroup(1, keepRevisions), env.addGroup(1)
		body := mustParse(t, `{"@metadata":{"@collection":"Docs"}}`)
		x.applyClusterTx(0, 7, database.ClusterTxWrite{ID: "docs/1", Data: body}, database.ClusterTxWrite{ID: "docs/2", Data: body})
		x.replicas[0].put(t, "docs/1", `{"n":2,"@metadata":{"@collection":"Docs"}}`)
		for range 2 {
			env.addReplication(x, y).connect(0, 0) // each new task sends everything
			settle()
		}
		env.wantSame("", true, x, y)
	})
}

// Every received revision is looked up before it is stored, and usually it is not found. That
// lookup must not decode every revision of the document. The link only serves to mark the database
// as taking part in external replication.
func TestExchange_LookupOfMissingRevisionIsCheap(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		const revisions = 300
		t, x := env.t, env.addGroup(1, keepRevisions)
		x.addLink(replication.Link{Name: "hub", IsHub: true})
		a := x.replicas[0]
		for i := range revisions {
			a.put(t, "docs/1", fmt.Sprintf(`{"n":%d}`, i))
		}
		must(t, a.db.View(func(tx *storage.ReadTx) (err error) {
			if n := testing.AllocsPerRun(1, func() {
				_, _, err = a.db.Store().ChangeFeed().RevisionStep(tx, "docs/1", 0, "A:9999-"+a.db.ID(), revision.AllTypes)
			}); n >= revisions {
				t.Errorf("a lookup among %d revisions took %v allocations, want fewer than one per revision", revisions, n)
			}
			return err
		}))
	})
}
