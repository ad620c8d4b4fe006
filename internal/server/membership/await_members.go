package membership

import (
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
)

// CountOtherMembers returns how many nodes besides this one are members or rehabs of a database
// group. Any error comes from replica.Source.Await.
func (s *Service) CountOtherMembers(ctx context.Context, name string) (int, error) {
	rep, err := s.replicas.Await(ctx, name)
	if err != nil {
		return 0, err
	}
	return len(slices.DeleteFunc(replica.ConfirmingNodes(&rep.LatestRecord().Topology), func(tag string) bool { return tag == s.cluster.Tag() })), nil
}

// AwaitMembers waits until this replica and n other members or rehabs have durably stored the
// writes up to position, a change vector entry that names a replica and one of its etags. If ctx
// ends first, confirmed is the number of other replicas that have stored the writes.
//
// The zero position means all writes to this replica before the call. If position has a DatabaseID
// other than localWriterID, the ID under which this replica itself writes, AwaitMembers first waits
// until this replica has those writes.
func (s *Service) AwaitMembers(ctx context.Context, name string, position changevector.Entry, n int) (confirmed int, err error) {
	rep, err := s.replicas.Await(ctx, name)
	if err != nil {
		return 0, err
	}
	switch _, localWriterID := rep.DB.Store().LastWriter(); position.DatabaseID {
	case localWriterID:
	case "":
		err = rep.DB.View(func(tx *storage.ReadTx) (err error) { position.Etag, err = rep.DB.Store().LastEtag(tx); return err })
		position.Tag, position.DatabaseID = rep.DB.Store().LastWriter()
	default:
		err = rep.DB.AwaitKnown(ctx, changevector.Vector{position})
	}
	if err != nil {
		return 0, err
	}
	return rep.Links.Await(ctx, position, n, func(tag string) bool {
		return slices.Contains(replica.ConfirmingNodes(&rep.LatestRecord().Topology), tag)
	})
}
