package backuptest_test

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
)

func TestFill_CreatesEveryKindOfContent(t *testing.T) {
	db, r := backuptest.Open(t, memfs.New(memfs.WithoutCrashTracking()), "shop"), rand.New(rand.NewPCG(1, 1))
	backuptest.AddIndexes(t, db)
	backuptest.Fill(t, db, r)
	before := backuptest.ExactDigest(t, db)
	all := "\n"
	for key := range before {
		all += key + "\n"
	}
	for _, kind := range []string{"document", "revision", "version", "attachment", "counter", "series", "tombstone"} {
		if !strings.Contains(all, "\n"+kind+" ") {
			t.Errorf("the filled database has no %s", kind)
		}
	}
	backuptest.Equal(t, backuptest.ExactDigest(t, db), before)
	if backuptest.Change(t, db, r, 10); backuptest.ExactDigest(t, db).Diff(before) == "" {
		t.Error("the digest is unchanged after Change")
	}
	c := backuptest.Cluster(t, "shop")
	if backuptest.ChangeCluster(t, c, "shop", r, 5); len(backuptest.ClusterDigest(t, c, "shop")) == 0 || len(backuptest.IndexDigest(t, db)) != 2 {
		t.Error("want a nonempty ClusterDigest and two indexes in IndexDigest")
	}
}
