package sampler

import (
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
)

// idleDetector detects that a database is healthy and has nothing to do. It costs a small part of
// reading the database's sources, and takes no lock that is held during I/O.
type idleDetector struct {
	// The fields hold the values that the previous check has read.
	record   *state.Database
	queries  uint64 // the total number of queries
	ioEvents uint64 // the sequence number of the last disk operation on the documents
}

// check reports whether the database has had no writes for some seconds, no queries and no change
// of its record since the previous check, and no problem of storage, an index or a link.
func (d *idleDetector) check(r *replica.Replica) bool {
	previous := *d
	d.record = r.LatestRecord()
	d.queries, _ = r.Queries.Totals()
	d.ioEvents = r.DB.Env().IO().Last()
	if *d != previous || !isIdle(r.DB.Env()) || r.DB.WritesQueued() > 0 || r.DB.LastRefusal() != nil {
		return false
	}
	for _, x := range r.DB.Indexes().All() {
		if _, _, env := x.Environment(); env == nil || !isIdle(env) || x.Status() != "Running" {
			return false
		}
	}
	return r.Links.AllConnected()
}

// isIdle reports whether env is suspended and healthy. Even a suspended environment may write the
// state of its backups.
func isIdle(env *storage.Env) bool {
	return env.Suspended() && env.Failed() == nil && len(env.IO().Running()) == 0
}
