package notification

import (
	"fmt"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/internal/server/monitor/withhold"
)

// HintOptions returns the options with which a database reports to this service. c holds the
// settings of that database.
func (s *Service) HintOptions(d *state.Database, c config.Alerts) database.HintOptions {
	db, policy := d.Name, withhold.For(d)
	o := database.HintOptions{ResultsMax: c.ResultsMax}
	o.LargeDocument.AboveBytes = c.DocumentBytesMax
	o.LargeDocument.Notify = func(id, collection string, sizeBytes int) {
		text := fmt.Sprintf("A document of %.1f MiB was written to collection %s of database %s.",
			float64(sizeBytes)/(1<<20), collection, db)
		s.record(alert.LargeDocument, db, policy.Text(id), text)
	}
	o.Fanout.AboveEntries = c.FanoutMax
	o.Fanout.Notify = func(index, id string, entries int) {
		text := fmt.Sprintf("Index %s of database %s made %d entries for one document.", index, db, entries)
		s.record(alert.IndexFanout, db, index+": "+policy.Text(id), text)
	}
	return o
}

// RecordLargeResult raises the hint LargeResult. shape is the text of the query without values.
func (s *Service) RecordLargeResult(db, shape string, results int64) {
	s.record(alert.LargeResult, db, shape, fmt.Sprintf("A query on database %s returned %d results in one response.", db, results))
}

// record copies key, which may point into a large request.
func (s *Service) record(name alert.Name, db, key, text string) {
	s.opts.Hints.Record(name, db, alert.Example{Key: strings.Clone(key), Text: text, At: s.opts.Now()})
}

// recordStalls raises the hint WriteStall for the long stalls that started after since. It returns
// the value of since for the next call.
func (s *Service) recordStalls(db string, stalls []database.Stall, since time.Time) time.Time {
	latest := since
	for _, stall := range stalls {
		if stall.Duration <= stallDurationMin || !stall.Start.After(since) {
			continue
		}
		if stall.Start.After(latest) {
			latest = stall.Start
		}
		text := fmt.Sprintf("Writes to database %s on node %s stalled for %v (%s): %s.",
			db, s.opts.Cluster.Tag(), stall.Duration.Round(100*time.Millisecond), stall.Cause, stallAdvice(stall))
		s.opts.Hints.Record(alert.WriteStall, db, alert.Example{Key: string(stall.Cause), Text: text, At: stall.Start.Add(stall.Duration)})
	}
	return latest
}

func stallAdvice(stall database.Stall) string {
	switch stall.Cause {
	case database.CauseIndex:
		return "index " + stall.Index + " kept the disk busy, so lower its priority or use a faster disk"
	case database.CauseLargeTransaction:
		return fmt.Sprintf("one transaction wrote %d MiB, so send smaller batches", stall.Bytes>>20)
	case database.CauseBackpressure:
		return "writes arrived faster than they could be flushed, so add memory or use a faster disk"
	case database.CauseFileGrowth:
		return "extending the data file was slow, so check the file system"
	case database.CauseGC:
		return "the garbage collector ran, so add memory or processors"
	case database.CauseCPU:
		return "the commands took long or waited for a processor, so send smaller batches or add processors"
	default:
		return "the journal waited for the disk, so move other work off it or use a faster one"
	}
}
