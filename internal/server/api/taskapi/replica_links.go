package taskapi

import "github.com/rookerydb/rookery/internal/server/api/web"

// getReplication returns the status of the replication links on which this node's replica of a
// database sends changes to each other replica in its group, the receiver.
//
// For each link, ConfirmedEtag is the etag up to which the receiver needs no more of this replica's
// writes. Pending, PendingBytes and LagInMs describe the changes after that etag.
// TombstonesHeldBack counts the tombstones that are retained for a disconnected receiver. Overdue
// means that the receiver has been offline for so long that no tombstones are retained for it any
// more.
func (h *handler) getReplication(r *web.Request) error {
	links, err := h.server.Replication(r.HTTP.Context(), r.DBName)
	if err != nil {
		return err
	}
	r.Str(`{"Links":[`)
	for i, link := range links {
		r.Comma(i)
		r.Str(`{"Node":`)
		r.Quote(link.Tag)
		r.Str(`,"Connected":`)
		r.Bool(link.Connected)
		r.IntField(`,"ConfirmedEtag":`, link.AcknowledgedEtag)
		r.IntField(`,"Pending":`, link.Lag.Items)
		r.IntField(`,"PendingBytes":`, link.Lag.Bytes)
		r.IntField(`,"LagInMs":`, link.Lag.Duration.Milliseconds())
		r.IntField(`,"TombstonesHeldBack":`, link.HeldTombstones)
		r.Str(`,"Overdue":`)
		r.Bool(link.OverTombstoneLimit)
		r.Str(`,"Error":`)
		if link.Err == nil {
			r.Str(`null}`)
			continue
		}
		r.Quote(link.Err.Error())
		r.Str(`}`)
	}
	r.Str(`]}`)
	return nil
}
