package replication_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// A subscription or ETL task at the destination moves between replicas. It receives each external
// change once, including old versions that arrive after the paths are widened.
//
// wantDelivered acts as that task: it reads the change feed on sink.replicas[owner], from where the
// previous call stopped. It also checks that the new position covers docs/199, the last of the
// documents that arrive first.
func TestExchange_ReceivedChangesReachFeedConsumersOnce(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, hub, sink := env.t, env.addGroup(1), env.addGroup(2)
		position := ""
		wantDelivered := func(owner int, want ...string) {
			t.Helper()
			replica := sink.replicas[owner]
			cursor, err := feed.Open(replica.db, feed.Source{}, position, replica.set)
			must(t, err)
			defer cursor.Close()
			var got []string
			var etags []int64
			must(t, replica.db.View(func(tx *storage.ReadTx) error {
				for row, err := range cursor.Read(tx) {
					if err != nil {
						return err
					}
					got, etags = append(got, row.ID), append(etags, row.Etag)
				}
				return nil
			}))
			cursor.Done(etags...)
			position, err = cursor.Position()
			if must(t, err); !slices.Equal(got, want) {
				t.Errorf("node %s has delivered %q, want %q", replica.tag, got, want)
			}
			doc, _ := replica.document(t, "docs/199")
			positionVector, _ := changevector.Parse(feed.ChangeVector(position))
			if v, _ := changevector.Parse(doc.ChangeVector); !changevector.ContainsLocalWrites(positionVector, v) {
				t.Errorf("the change vector of the position is %s, want it to contain %s", positionVector, v)
			}
		}
		hub.replicas[0].put(t, "old/1", `{}`)
		var docs []string
		for i := range 200 {
			docs = append(docs, fmt.Sprint("docs/", i))
		}
		hub.replicas[0].putBatch(t, "docs", len(docs), 1)
		task := env.addSink(sink, hub, "docs/*").connect(0, 0)
		settle()
		wantDelivered(1, docs...)
		wantDelivered(0)
		task.serverSession.Send = newFlow(t)
		task.connect(1, 0)
		settle()
		wantDelivered(0, "old/1")
		wantDelivered(1)
	})
}
