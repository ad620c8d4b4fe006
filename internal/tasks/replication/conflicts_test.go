package replication_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// A replica that does not have a document yet receives all of its conflicting versions. The test
// creates the conflict on A by adding a version from a made-up node Z.
func TestSet_ReplicatesConflictsToNewReplicas(t *testing.T) {
	withGroup(t, 2, func(g *group) {
		t := g.t
		a, b := g.replicas[0], g.replicas[1]
		g.network.Cut("B")
		a.put(t, "docs/1", `{"v":1,"@metadata":{"@collection":"Docs"}}`)
		other, err := jsondoc.Parse([]byte(`{"v":2}`))
		must(t, err)
		conflict := &database.AddConflict{In: docstore.Version{Document: docstore.Document{
			ID: "docs/1", ChangeVector: "Z:1-AAAAAAAAAAAAAAAAAAAAAA", LastModified: time.Now(), Collection: "Docs", Data: other,
		}}}
		if err := a.db.Do(t.Context(), conflict); err != nil || !conflict.Added {
			t.Fatalf("AddConflict: Added = %v, error %v; want true, nil", conflict.Added, err)
		}
		g.network.Heal("B")
		g.wantSame()
		var versions []string
		err = b.db.View(func(tx *storage.ReadTx) error {
			for v, err := range b.db.Store().Versions(tx, "docs/1") {
				if err != nil {
					return err
				}
				versions = append(versions, string(v.Data.Text()))
			}
			return nil
		})
		if err != nil || len(versions) != 2 || !strings.Contains(versions[0], `"v":1`) || !strings.Contains(versions[1], `"v":2`) {
			t.Errorf("versions on the new replica = %q, %v; want both versions", versions, err)
		}
	})
}
