package replication_test

import (
	"log/slog"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/database"
)

func TestExchange_KeepsProgressAfterCompaction(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, x, y := env.t, env.addGroup(1), env.addGroup(1)
		a, task := x.replicas[0], env.addReplication(x, y).connect(0, 0)
		a.put(t, "docs/1", `{}`)
		settle()
		task.disconnect()
		x.stop(a)
		_, err := database.Compact(t.Context(), database.Options{
			Name: "db", Dir: "db", FS: a.fs, NodeTag: a.tag, DatabaseID: replicaID(x.idBase), Now: time.Now,
			Rand: rand.New(rand.NewPCG(1, 1)), Logger: slog.New(slog.DiscardHandler),
		}, func(database.CompactionProgress) {})
		x.start(a)
		must(t, err)
		if settle(); task.status(0).AcknowledgedEtag == 0 {
			t.Errorf("status after compaction = %+v, want AcknowledgedEtag > 0", task.status(0))
		}
	})
}
