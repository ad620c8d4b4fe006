package cluster

import (
	"cmp"
	"errors"
	"fmt"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/rookerydb/rookery/internal/cluster/raftstore"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/storage"
)

// openState returns the State in the store's latest snapshot. It first bootstraps a single-node
// cluster in an empty store, unless the node has joined a cluster and is still waiting for that
// cluster's snapshot.
func (c *Cluster) openState() (*state.State, error) {
	identity, hasIdentity := c.store.Identity()
	if hasIdentity && !c.store.HasLog() {
		return joiningState(identity, c.options.NodeURL)
	}
	if c.store.IsEmpty() {
		if err := c.store.Save(c.bootstrapBatch(c.options.NodeTag, 0, c.options.NodeURL)); err != nil {
			return nil, err
		}
	}
	snap, err := c.store.Snapshot()
	if err != nil {
		return nil, err
	}
	st, err := state.DecodeState(snap.GetData())
	if err != nil {
		return nil, err
	}
	return st, c.ensureIdentity(st)
}

// joiningState returns the placeholder State of a node that knows only its own identity and the
// cluster that it has joined. Its index is 0, which distinguishes it from the State of a
// single-node cluster (see IsSingleNode).
func joiningState(id raftstore.Identity, url string) (*state.State, error) {
	initial, err := state.New(id.ClusterID, state.Node{
		Tag: id.Tag, URL: url, RaftID: id.RaftID, Role: state.Promotable, Instance: id.Instance,
	})
	if err != nil {
		return nil, err
	}
	initial.Recoveries = id.Recoveries
	return initial.WithIndex(0), nil
}

// bootstrapBatch returns the initial contents of the log for a new cluster whose only node is this
// one. A raftID of 0 means the ID that is derived from the tag; a node that has been removed from a
// cluster passes a new random one instead. If the tag is invalid, saving the batch fails with the
// error of state.New.
func (c *Cluster) bootstrapBatch(tag string, raftID uint64, url string) raftstore.Batch {
	c.randMu.Lock()
	defer c.randMu.Unlock()
	id := raftstore.Identity{Tag: tag, RaftID: cmp.Or(raftID, state.RaftID(tag)), Instance: state.NewGUID(c.rand)}
	initial, err := state.New(state.NewGUID(c.rand), state.Node{Tag: tag, URL: url, RaftID: raftID})
	if err != nil {
		return raftstore.Batch{InTx: func(*storage.WriteTx) error { return err }}
	}
	if raftID != 0 {
		// Setting LastTag raises the snapshot's format version, so older servers refuse the
		// snapshot instead of ignoring the Raft ID in it.
		initial.LastTag = tag
	}
	return raftstore.Batch{
		Identity: &id,
		Snapshot: &raftpb.Snapshot{
			Data: state.AppendState(nil, initial),
			Metadata: &raftpb.SnapshotMetadata{
				Index: new(initial.Index), Term: new(uint64(1)), ConfState: &raftpb.ConfState{Voters: []uint64{id.RaftID}},
			},
		},
		HardState: &raftpb.HardState{Term: new(uint64(1)), Vote: new(uint64(0)), Commit: new(initial.Index)},
	}
}

// ensureIdentity makes sure that the store contains this node's identity, including its GUID
// (Identity.Instance). Older versions wrote identities without that GUID, and single-node clusters
// without any identity; in the latter case, this node is the only node in st.
func (c *Cluster) ensureIdentity(st *state.State) error {
	id, ok := c.store.Identity()
	if ok && id.Instance != "" {
		return nil
	}
	if !ok {
		if len(st.Nodes) != 1 {
			return &state.DecodeError{What: "identity of this node", Cause: errors.New("it is missing, and the cluster has several nodes")}
		}
		id.Tag = st.Nodes[0].Tag
		id.RaftID = state.RaftID(id.Tag)
	}
	c.randMu.Lock()
	id.Instance = state.NewGUID(c.rand)
	c.randMu.Unlock()
	if err := c.store.Save(raftstore.Batch{Identity: &id}); err != nil {
		return fmt.Errorf("write identity: %w", err)
	}
	return nil
}
