package database

import (
	"errors"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/measure"
)

// BatchRun describes one batch: the commands of one committer's turn. They shared one transaction,
// or a few if some of them failed.
type BatchRun struct {
	Start    time.Time     // UTC
	Duration time.Duration // until the batch was durable, not counting the time in the queue
	Commands int
	Refused  int // how many of the commands failed, for any reason
	Bytes    int // the size of the documents that the commands carried
}

// BatchStats holds the totals of all batches since the database was opened. Count is the number of
// batches, and Commands, Refused and Bytes are the sums of these fields of BatchRun. Time, Longest
// and Histogram are the sum, the maximum and the distribution of their durations.
type BatchStats struct {
	Count, Commands, Refused uint64
	Bytes                    int64
	Time, Longest            time.Duration
	Largest                  int // the highest number of commands in one batch
	Histogram                measure.Distribution
	Recent                   []BatchRun // the most recent batches, oldest first
}

// batchLog collects the statistics of batches.
type batchLog struct {
	now func() time.Time

	mu     sync.Mutex // guards the fields below; never held while a batch runs
	stats  BatchStats // without Recent
	recent []BatchRun // a ring buffer of recentBatchesMax; the next slot is stats.Count modulo that size
}

// add records a batch that ran from start until now. It must be called before the batch's callers
// are woken.
func (l *batchLog) add(start time.Time, commands []*pendingCommand) BatchRun {
	run := BatchRun{Start: start.UTC(), Duration: max(0, l.now().Sub(start))}
	for _, p := range commands {
		if errors.Is(p.err, errOutOfOrder) {
			continue // the command will be resubmitted
		}
		run.Commands++
		run.Bytes += p.cmd.SizeBytes()
		if p.err != nil {
			run.Refused++
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.recent) < recentBatchesMax {
		l.recent = append(l.recent, run)
	} else {
		l.recent[l.stats.Count%recentBatchesMax] = run
	}
	stats := &l.stats
	stats.Count++
	stats.Commands += uint64(run.Commands)
	stats.Refused += uint64(run.Refused)
	stats.Bytes += int64(run.Bytes)
	stats.Time += run.Duration
	stats.Longest = max(stats.Longest, run.Duration)
	stats.Largest = max(stats.Largest, run.Commands)
	stats.Histogram.Observe(run.Duration)
	return run
}

// BatchStats returns the batch statistics, including the most recent batches.
func (db *DB) BatchStats() BatchStats {
	l := &db.batchLog
	l.mu.Lock()
	defer l.mu.Unlock()
	stats := l.stats
	stats.Recent = make([]BatchRun, 0, len(l.recent))
	if len(l.recent) < recentBatchesMax {
		stats.Recent = append(stats.Recent, l.recent...)
		return stats
	}
	oldest := stats.Count % recentBatchesMax
	stats.Recent = append(append(stats.Recent, l.recent[oldest:]...), l.recent[:oldest]...)
	return stats
}

// BatchTotals is like BatchStats, but leaves out the recent batches, and does not allocate.
func (db *DB) BatchTotals() BatchStats {
	db.batchLog.mu.Lock()
	defer db.batchLog.mu.Unlock()
	return db.batchLog.stats
}
