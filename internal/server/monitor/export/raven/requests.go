package raven

import (
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/database"
)

// requestCounters counts the requests to one database.
type requestCounters struct{ count, microseconds atomic.Int64 }

// CountRequest records a completed request to a database, if the database is being measured. It
// neither locks nor allocates.
func (e *Exporter) CountRequest(db *database.DB, startedAt time.Time) {
	if found, ok := e.requests.Load(db); ok {
		c := found.(*requestCounters)
		c.count.Add(1)
		c.microseconds.Add(time.Since(startedAt).Microseconds())
	}
}

// readRequests adds the counters of a database. Its first call for that database starts them.
func (e *Exporter) readRequests(r recorder, db *database.DB) {
	found, _ := e.requests.LoadOrStore(db, new(requestCounters))
	c := found.(*requestCounters)
	r.addInt(statRequests, c.count.Load())
	r.addFloat(statRequestSeconds, float64(c.microseconds.Load())/1e6)
}

// deleteClosedCounters deletes the counters of closed databases.
func (e *Exporter) deleteClosedCounters() {
	for db := range e.requests.Range {
		select {
		case <-db.(*database.DB).Closing():
			e.requests.Delete(db)
		default:
		}
	}
}
