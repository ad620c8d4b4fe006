package index_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/base/vfs/slowfs"
	"github.com/rookerydb/rookery/internal/query/index"
)

func TestIndex_CommitsLessOftenOnSlowDisk(t *testing.T) {
	const ms, writes = time.Millisecond, 40
	for _, test := range []struct {
		name     string
		syncTime time.Duration
		priority string
		paced    bool
	}{
		{"fast disk", 2 * ms, "Normal", false},
		{"slow disk", 20 * ms, "Normal", true},
		{"very slow disk", 80 * ms, "Normal", true},
		{"high priority", 20 * ms, "High", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			db := openDatabaseOn(t, memfs.New(), func(o *index.Options) {
				o.FS = slowfs.New(o.FS, func() slowfs.Speed { return slowfs.Speed{SyncTime: test.syncTime} })
				o.Now = time.Now
			})
			defer db.close()
			const definition = `{"A":{"Name":"A","Priority":%q,"Maps":["from o in docs.Orders select new { o.N }"]}}`
			must(t, db.indexes.ApplyDefinitions(fmt.Appendf(nil, definition, test.priority), nil))
			x, err := db.indexes.Index("A")
			must(t, err)
			// Only a batch with a delete has to wait for the disk.
			put := func(n int) {
				db.put("Orders", map[string]string{fmt.Sprint("orders/", n): `{"N":1}`, fmt.Sprint("orders/", n-1): ""})
			}

			for n := range writes {
				<-time.After(100 * ms)
				put(n)
			}
			lastWrite := time.Now()
			<-time.After(time.Second + 2*test.syncTime)
			activity := x.Activity()
			if activity.CaughtUpAt.Before(lastWrite) {
				t.Errorf("%s: the index is stale after the longest delay", test.name)
			}
			if got := activity.Committed; test.paced && got > writes/2 || !test.paced && got < writes {
				t.Errorf("%s: %d commits for %d writes, want paced = %v", test.name, got, writes, test.paced)
			}

			// A waiting caller pays for one commit, and at most for a new journal file.
			for n := range 3 {
				start := time.Now()
				put(writes + n)
				must(t, x.Wait(t.Context()))
				if got, want := time.Since(start), 3*test.syncTime; got > want {
					t.Errorf("%s: Wait took %v, want at most %v", test.name, got, want)
				}
			}
		})
	}
}

func TestIndex_PostponesCommitsUntilQueried(t *testing.T) {
	const indexes, writes = 10, 250
	synctest.Test(t, func(t *testing.T) {
		db := openDatabaseOn(t, memfs.New(), func(o *index.Options) { o.Now = time.Now })
		defer db.close()
		var definitions []string
		for i := range indexes {
			definitions = append(definitions, fmt.Sprintf(`"A%d":{"Name":"A%[1]d","Maps":["from o in docs.C%[1]d select new { o.N }"]}`, i))
		}
		must(t, db.indexes.ApplyDefinitions([]byte("{"+strings.Join(definitions, ",")+"}"), nil))
		x, err := db.indexes.Index("A0")
		must(t, err)
		for n := range writes {
			<-time.After(7 * time.Millisecond)
			db.put("C0", map[string]string{fmt.Sprint("c/", n): `{"N":1}`})
		}
		synctest.Wait()
		if got := x.Activity().Committed; got > writes/5 {
			t.Errorf("%d commits for %d writes", got, writes)
		}
		snapshot, err := x.OpenSnapshot()
		must(t, err)
		defer snapshot.Close()
		if got := snapshot.Reader.RowCount(); got != writes {
			t.Errorf("a query sees %d of %d writes", got, writes)
		}
	})
}
