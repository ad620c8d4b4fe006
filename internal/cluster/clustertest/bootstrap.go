package clustertest

import (
	"encoding/json"
	"errors"
	"math/rand/v2"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster/raftstore"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/storage"
)

// Bootstrap writes the initial Raft log of a new cluster to dir, for the node with the given tag.
// The log consists of one snapshot, at index 1 and term 1, which holds the JSON of a cluster state
// with the given nodes and a fixed cluster ID. All nodes are voters, and must be sorted by tag.
func Bootstrap(t testing.TB, fs vfs.FS, dir, tag string, nodes ...state.Node) {
	t.Helper()
	text, err := json.Marshal(map[string]any{
		"Version": 1, "Index": 1, "ClusterID": "11111111-2222-4333-8444-555555555555", "TopologyEtag": 1, "Nodes": nodes,
	})
	if err != nil {
		t.Fatal(err)
	}
	env, err := storage.Open(storage.Options{
		FS: fs, Dir: dir, Now: func() time.Time { return time.Unix(0, 0) }, Rand: rand.New(rand.NewPCG(1, 1)), ManualFlush: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	store, err := raftstore.Open(env)
	if err != nil {
		t.Fatal(errors.Join(err, env.Close()))
	}
	members := &raftpb.ConfState{}
	for _, n := range nodes {
		members.Voters = append(members.Voters, state.RaftID(n.Tag))
	}
	err = store.Save(raftstore.Batch{
		Identity: &raftstore.Identity{Tag: tag, RaftID: state.RaftID(tag)},
		Snapshot: &raftpb.Snapshot{
			Data: text, Metadata: &raftpb.SnapshotMetadata{Index: new(uint64(1)), Term: new(uint64(1)), ConfState: members},
		},
		HardState: &raftpb.HardState{Term: new(uint64(1)), Vote: new(uint64(0)), Commit: new(uint64(1))},
	})
	if err := errors.Join(err, env.Close()); err != nil {
		t.Fatal(err)
	}
}
