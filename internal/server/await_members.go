package server

import (
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/storage"
)

// confirming returns the nodes of a group that count for those who wait for replicas. Rehabs do: else a majority would shrink with each node that fails, down to one.
func confirming(t *state.Topology) []string { return slices.Concat(t.Members, t.Rehabs) }

// OtherMembers returns how many nodes besides this one are members or rehabs of a database group. Errors are those of Database.
func (s *Server) OtherMembers(ctx context.Context, name string) (int, error) {
	u, err := s.settled(ctx, name)
	if err != nil {
		return 0, err
	}
	return len(slices.DeleteFunc(confirming(&u.latest.Load().Topology), func(tag string) bool { return tag == s.NodeTag() })), nil
}

// AwaitMembers returns when n other members or rehabs of a database group have, durably, the writes up to a position, and this one has them, too. The zero position stands for
// all that was written to this node's replica before the call. When ctx ends before that, have says how many they are.
func (s *Server) AwaitMembers(ctx context.Context, name string, at changevector.Entry, n int) (have int, err error) {
	u, err := s.settled(ctx, name)
	if err != nil {
		return 0, err
	}
	if u.err != nil {
		return 0, u.err
	}
	switch _, id := u.db.Store().Owner(); at.DatabaseID {
	case id:
	case "":
		err = u.db.View(func(tx *storage.ReadTx) (err error) { at.Etag, err = u.db.Store().LastEtag(tx); return err })
		at.Tag, at.DatabaseID = u.db.Store().Owner()
	default:
		err = u.db.AwaitKnown(ctx, changevector.Vector{at})
	}
	if err != nil {
		return 0, err
	}
	return u.links.Await(ctx, at, n, func(tag string) bool { return slices.Contains(confirming(&u.latest.Load().Topology), tag) })
}
