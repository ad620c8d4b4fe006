package index_test

import (
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

// The result makes the loop repeat its batch, so it must be true only once.
func TestIndex_DropsCompoundsOnlyAfterTooLargeBatch(t *testing.T) {
	tiertest.MediumUnderRace(t)
	synctest.Test(t, func(t *testing.T) {
		const documents = 10_000
		db := openDatabaseOn(t, memfs.New(memfs.WithoutCrashTracking()))
		defer db.close()
		orders := map[string]string{}
		for i := range documents {
			orders[fmt.Sprint("o/", i)] = fmt.Sprintf(`{"N":%d}`, i)
		}
		db.put("Orders", orders)
		x := db.define("A", indexOnN)
		all := inverted.Range{Field: "N", Low: new(parseValue(t, "0"))}
		for range 60 { // The tuner ignores a search that finds it busy.
			synctest.Wait()
			db.countHits(x, all)
		}
		check := func(batchErr error, wantRetry bool, wantCompounds int) {
			t.Helper()
			synctest.Wait()
			retry := x.DropCompoundsAfter(batchErr)
			stats, err := x.DetailedStats()
			must(t, err)
			if retry != wantRetry || len(stats.Compounds) != wantCompounds {
				t.Errorf("after %v: retry = %t with %d compounds, want %t with %d",
					batchErr, retry, len(stats.Compounds), wantRetry, wantCompounds)
			}
		}
		tooLarge := fmt.Errorf("commit: %w", fault.Errorf(fault.TooLarge, "too many pages"))
		check(nil, false, 1)
		check(fault.Errorf(fault.Unavailable, "the disk is full"), false, 1)
		check(tooLarge, true, 0)
		check(tooLarge, false, 0)
		if got := db.countHits(x, all); got != documents {
			t.Errorf("count = %d without the compound, want %d", got, documents)
		}
	})
}
