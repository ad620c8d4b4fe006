package cluster_test

import (
	"errors"
	"log/slog"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/clustertest"
	"github.com/rookerydb/rookery/internal/cluster/raftstore"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/storage"
)

// deleteIdentity removes the stored identity, so that the log looks like one from an older version.
// It returns the removed identity as JSON.
func deleteIdentity(t *testing.T, disk *memfs.FS) (deleted string) {
	t.Helper()
	o := testOptions(disk)
	env, err := storage.Open(storage.Options{FS: disk, Dir: o.Dir, Now: o.Now, Rand: rand.New(rand.NewPCG(1, 1)), ManualFlush: true})
	if err != nil {
		t.Fatal(err)
	}
	err = env.Update(func(tx *storage.WriteTx) error {
		tree, err := tx.WriteTree("raft.state")
		if err != nil {
			return err
		}
		text, _, err := tree.View().Get([]byte("identity"))
		deleted = string(text)
		if err != nil {
			return err
		}
		_, err = tree.Delete([]byte("identity"))
		return err
	})
	if err := errors.Join(err, env.Close()); err != nil {
		t.Fatal(err)
	}
	return deleted
}

// A single-node cluster that was written before identities were stored keeps its tag, and the Raft
// ID that derives from the tag: state.RaftID("BC") is 55. The second round checks the identity that
// Open has stored again after the first.
func TestOpen_AddsIdentityToOldData(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	disk := memfs.New()
	o := testOptions(disk)
	o.NodeTag = "BC"
	c := mustOpen(t, o)
	propose(t, c, state.CreateDatabase{Name: "db"})
	const wantPrefix = `{"Tag":"BC","RaftID":55,"Instance":"`
	for range 2 {
		if err := c.Close(); err != nil {
			t.Fatal(err)
		}
		if got := deleteIdentity(t, disk); !strings.HasPrefix(got, wantPrefix) {
			t.Errorf("identity %s, want one that begins with %s", got, wantPrefix)
		}
		c = mustOpen(t, testOptions(disk))
		if c.Tag() != "BC" {
			t.Errorf("tag %q, want BC", c.Tag())
		}
		mustDatabase(t, c, "db")
		propose(t, c, state.SetDisabled{Names: []string{"db"}})
	}
}

// A node that has joined a cluster may vote in an election and restart before it receives the log.
// It then has an identity and a vote, but no snapshot. It must open as a node of that cluster, with
// a State at index 0.
func TestOpen_JoinedNodeWithoutLog(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	disk := memfs.New()
	env, err := storage.Open(storage.Options{FS: disk, Dir: "System", Logger: slog.New(slog.DiscardHandler), Now: time.Now, Rand: rand.New(rand.NewPCG(1, 1))})
	if err != nil {
		t.Fatal(err)
	}
	store, err := raftstore.Open(env)
	if err != nil {
		t.Fatal(err)
	}
	identity := raftstore.Identity{Tag: "D", RaftID: 7, ClusterID: state.NewGUID(rand.New(rand.NewPCG(1, 2))), Instance: "i"}
	if err := store.Save(raftstore.Batch{
		Identity: &identity, HardState: &raftpb.HardState{Term: new(uint64(3)), Vote: new(uint64(1)), Commit: new(uint64(0))},
	}); err != nil {
		t.Fatal(err)
	}
	if err := env.Close(); err != nil {
		t.Fatal(err)
	}
	if c := mustOpen(t, testOptions(disk)); c.Tag() != "D" || c.State().ClusterID != identity.ClusterID || c.State().Index != 0 {
		t.Errorf("opened as node %s of cluster %s, at index %d; want node D of the joined cluster at index 0", c.Tag(), c.State().ClusterID, c.State().Index)
	}
}

// In a multi-node cluster, a missing identity cannot be derived.
func TestOpen_RefusesSeveralNodesWithoutIdentity(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	disk := memfs.New()
	clustertest.Bootstrap(t, disk, "System", "B", state.Node{Tag: "A"}, state.Node{Tag: "B"})
	deleteIdentity(t, disk)
	if _, err := cluster.Open(testOptions(disk)); fault.Of(err) != fault.Corrupt {
		t.Errorf("Open = %v, want an error of kind Corrupt", err)
	}
}
