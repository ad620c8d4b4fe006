package index_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/query/index"
)

func TestOpenSnapshot_ReportsRemovalOfIndexThatClosesMeanwhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// OpenSnapshot reads the clock after it has checked that the index is open.
		var onNextClockRead atomic.Pointer[func()]
		db := openDatabaseOn(t, memfs.New(), func(o *index.Options) {
			o.Now = func() time.Time {
				if f := onNextClockRead.Swap(nil); f != nil {
					(*f)()
				}
				return time.Now()
			}
		})
		defer db.close()
		const definition = `{"A":{"Name":"A","Maps":["from o in docs.Orders select new { o.N }"]}}`
		must(t, db.indexes.ApplyDefinitions([]byte(definition), nil))
		x, err := db.indexes.Index("A")
		must(t, err)
		must(t, x.Wait(t.Context()))
		synctest.Wait()

		closeIndexes := db.indexes.Close
		onNextClockRead.Store(&closeIndexes)
		_, err = x.OpenSnapshot()
		if _, ok := errors.AsType[*index.RemovedError](err); !ok {
			t.Errorf("got the error %v, want a RemovedError", err)
		}
	})
}
