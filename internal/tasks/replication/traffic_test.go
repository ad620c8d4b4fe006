package replication_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/counter"
)

// While all replicas are connected, at most 1% of the changes and bytes that a replica receives are
// duplicates of what it already has.
func TestSet_RarelySendsDuplicates(t *testing.T) {
	tiertest.Medium(t)
	withGroup(t, 3, func(g *group) {
		t := g.t
		for i := range 1800 {
			replica := g.replicas[i%3]
			id := fmt.Sprint("docs/", i%600)
			switch {
			case i%10 == 9:
				err := replica.db.Do(t.Context(), &database.ChangeCounters{
					ID: fmt.Sprint("docs/", i%3), Ops: []counter.Op{{Kind: counter.Increment, Name: "likes", Value: 1}},
				})
				must(t, err)
			case i%10 == 8 && i > 600:
				must(t, replica.db.Do(t.Context(), &database.Delete{ID: id}))
			default:
				replica.put(t, id, fmt.Sprintf(`{"n":%d,"text":"some text that makes it longer"}`, i))
			}
			time.Sleep(7 * time.Millisecond) //nolint:forbidigo // virtual time
		}
		g.wantSame()
		for _, replica := range g.replicas {
			got := replica.set.Traffic()
			if got.Changes < 900 || got.RepeatedChanges*100 > got.Changes || got.RepeatedBytes*100 > got.Bytes {
				t.Errorf("traffic of node %s = %+v, want at least 900 changes, of which at most 1 in 100 is repeated", replica.tag, got)
			}
		}
	})
}
