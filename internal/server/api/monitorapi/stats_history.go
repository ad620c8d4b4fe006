package monitorapi

import (
	"time"

	"github.com/rookerydb/rookery/internal/server/api/web"
)

// getDatabaseHistory returns the samples of a database's activity from the last few minutes: its
// last etag, the number of documents indexed and its size on disk.
func (h *handler) getDatabaseHistory(r *web.Request) error {
	type sample struct {
		Time                    time.Time
		LastEtag, Indexed, Size int64
	}
	results := []sample{}
	for _, s := range h.monitor.ActivityHistory(r.DBName) {
		results = append(results, sample{s.At, s.LastEtag, s.Indexed, s.DiskBytes})
	}
	return r.JSON(struct{ Results []sample }{results})
}
