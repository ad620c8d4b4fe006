package replication_test

import (
	"log/slog"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/database"
)

func TestExchange_KeepsProgressAfterCompaction(t *testing.T) {
	tiertest.SkipUnderRace(t)
	withWorld(t, func(w *world) {
		t, x, y := w.t, w.add(1), w.add(1)
		a, l := x.replicas[0], w.replicate(x, y).connect(0, 0)
		a.put(t, "docs/1", `{}`)
		settle()
		l.disconnect()
		x.stop(a)
		_, err := database.Compact(t.Context(), database.Options{
			Name: "db", Dir: "db", FS: a.fs, NodeTag: a.tag, DatabaseID: replicaID(x.base), Now: time.Now,
			Rand: rand.New(rand.NewPCG(1, 1)), Logger: slog.New(slog.DiscardHandler),
		}, func(database.CompactionProgress) {})
		x.start(a)
		must(t, err)
		if settle(); l.status(0).Acknowledged == 0 {
			t.Errorf("status after compaction = %+v, want Acknowledged > 0", l.status(0))
		}
	})
}
