package monitorapi

import "github.com/rookerydb/rookery/internal/server/api/web"

// getChangeFeed lists the consumers of a database's change feed, with their positions and the
// number of tombstones that each keeps from being purged.
func (h *handler) getChangeFeed(r *web.Request) error {
	consumers, err := r.DB.Consumers()
	if err != nil {
		return err
	}
	r.Str(`{"Consumers":[`)
	for i, c := range consumers {
		r.Comma(i)
		r.Str(`{"Name":`)
		r.Quote(c.Name)
		r.IntField(`,"Position":`, c.Position)
		r.IntField(`,"TombstonesHeldBack":`, c.RetainedMarkers)
		r.Str(`,"Status":`)
		r.Quote(c.Status)
		r.Str(`}`)
	}
	r.Str(`]}`)
	return nil
}
