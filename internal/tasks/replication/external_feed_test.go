package replication_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// A subscription or ETL task at the destination moves between replicas. It receives each external
// change once, including old versions that arrive after the paths are widened.
func TestExchange_FeedsTasksOfTheDestination(t *testing.T) {
	withWorld(t, func(w *world) {
		t, hub, sink := w.t, w.add(1), w.add(2)
		position := ""
		deliver := func(owner int, want ...string) {
			t.Helper()
			c := sink.replicas[owner]
			cursor, err := feed.Open(c.db, feed.Source{}, position, c.set)
			must(t, err)
			defer cursor.Close()
			var got []string
			var etags []int64
			must(t, c.db.View(func(tx *storage.ReadTx) error {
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
				t.Errorf("node %s has delivered %q, want %q", c.tag, got, want)
			}
			d, _ := c.document(t, "docs/199")
			done, _ := changevector.Parse(feed.ChangeVector(position))
			if v, _ := changevector.Parse(d.ChangeVector); !docstore.Contains(done, v) {
				t.Errorf("the change vector of the position is %s, want it to contain %s", done, v)
			}
		}
		hub.replicas[0].put(t, "old/1", `{}`)
		var docs []string
		for i := range 200 {
			docs = append(docs, fmt.Sprint("docs/", i))
		}
		hub.replicas[0].putBatch(t, "docs", len(docs), 1)
		l := w.sink(sink, hub, "docs/*").connect(0, 0)
		settle()
		deliver(1, docs...)
		deliver(0)
		l.serverSession.Send = flow(t)
		l.connect(1, 0)
		settle()
		deliver(0, "old/1")
		deliver(1)
	})
}
