package taskapi

import "github.com/rookerydb/rookery/internal/server/api/web"

// getReplication returns the status of the replication links between this node's replica of a
// database and the other replicas.
func (h *handler) getReplication(r *web.Request) error {
	links, err := h.server.Replication(r.HTTP.Context(), r.DBName)
	if err != nil {
		return err
	}
	r.Str(`{"Links":[`)
	for i, l := range links {
		r.Comma(i)
		r.Str(`{"Node":`)
		r.Quote(l.Tag)
		r.Str(`,"Connected":`)
		r.Bool(l.Connected)
		r.IntField(`,"ConfirmedEtag":`, l.Confirmed)
		r.IntField(`,"Pending":`, l.Behind.Items)
		r.IntField(`,"PendingBytes":`, l.Behind.Bytes)
		r.IntField(`,"LagInMs":`, l.Behind.Duration.Milliseconds())
		r.IntField(`,"TombstonesHeldBack":`, l.HeldBack)
		r.Str(`,"Overdue":`)
		r.Bool(l.Overdue)
		r.Str(`,"Error":`)
		if l.Err == nil {
			r.Str(`null}`)
			continue
		}
		r.Quote(l.Err.Error())
		r.Str(`}`)
	}
	r.Str(`]}`)
	return nil
}
