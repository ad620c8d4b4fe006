package index_test

import (
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/quarantine"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/query/index"
)

func TestIndex_SkipsDocumentAfterRepeatedCrashes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fs := memfs.New()
		for starts := range 6 {
			registry := quarantine.Open(quarantine.Options{
				FS: fs, Path: "quarantine", Now: time.Now, Logger: slog.New(slog.DiscardHandler), IsAfterCrash: starts > 0,
			})
			var crashed atomic.Pointer[memfs.FS]
			db := openDatabaseOn(t, fs, func(o *index.Options) {
				o.Quarantine = registry
				o.Fanout.Notify = func(_, id string, _ int) {
					if id == "fatal" {
						crashed.CompareAndSwap(nil, fs.AfterCrash(memfs.AllWritten, 0))
					}
				}
			})
			if starts == 0 {
				db.put("Pages", map[string]string{"before": page(0, 10)})
				db.put("Pages", map[string]string{"fatal": page(70, 80)})
				db.put("Pages", map[string]string{"after": page(10, 40)})
			}
			x := db.define("A", linkIndexes()["terms"])
			must(t, x.Wait(t.Context()))
			if crashed.Load() != nil {
				db.close()
				fs = crashed.Load()
				continue
			}

			db.wantLinks(x, 0, 40)
			failures, err := x.Failures()
			if must(t, err); starts != 4 || len(failures) != 1 || failures[0].Document != "fatal" {
				t.Errorf("after %d crashes, failures = %v, want the fatal document after 4", starts, failures)
			}
			db.put("Pages", map[string]string{"fatal": page(40, 80)})
			if db.wantLinks(x, 0, 80); len(registry.List()) > 0 {
				t.Errorf("after a change, %v is still quarantined", registry.List())
			}
			db.close()
			return
		}
		t.Error("the index crashes after each start")
	})
}
