package database

import (
	"errors"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/storage/iometrics"
)

// BatchRun describes one batch: the commands of one committer's turn. They shared one transaction,
// or a few if some of them failed.
type BatchRun struct {
	Start    time.Time     // UTC
	Duration time.Duration // until the batch was durable, not counting the time in the queue
	Commands int
	Refused  int // the commands that failed and changed nothing
	Bytes    int // the size of the documents that the commands carried
}

// BatchStats holds the totals of all batches since the database was opened.
type BatchStats struct {
	Count, Commands, Refused uint64
	Bytes                    int64
	Time, Longest            time.Duration
	Largest                  int // the highest number of commands in one batch
	Histogram                iometrics.Histogram
	Recent                   []BatchRun // the most recent batches, oldest first
}

// batchLog collects the statistics of batches.
type batchLog struct {
	now func() time.Time

	mu     sync.Mutex // guards the fields below; never held while a batch runs
	stats  BatchStats // without Recent
	recent []BatchRun // a ring buffer of batchesKeptMax; the next slot is stats.Count modulo that size
}

// add records a batch that ran from start until now. It must be called before the batch's callers
// are woken.
func (l *batchLog) add(start time.Time, batch []*pending) BatchRun {
	b := BatchRun{Start: start.UTC(), Duration: max(0, l.now().Sub(start))}
	for _, p := range batch {
		if errors.Is(p.err, errOutOfOrder) {
			continue // the command will be resubmitted
		}
		b.Commands++
		b.Bytes += p.cmd.SizeBytes()
		if p.err != nil {
			b.Refused++
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.recent) < batchesKeptMax {
		l.recent = append(l.recent, b)
	} else {
		l.recent[l.stats.Count%batchesKeptMax] = b
	}
	f := &l.stats
	f.Count++
	f.Commands += uint64(b.Commands)
	f.Refused += uint64(b.Refused)
	f.Bytes += int64(b.Bytes)
	f.Time += b.Duration
	f.Longest = max(f.Longest, b.Duration)
	f.Largest = max(f.Largest, b.Commands)
	f.Histogram.Add(b.Duration)
	return b
}

// Batches returns the batch statistics, including the most recent batches.
func (db *DB) Batches() BatchStats {
	l := &db.batchLog
	l.mu.Lock()
	defer l.mu.Unlock()
	b := l.stats
	b.Recent = make([]BatchRun, 0, len(l.recent))
	if len(l.recent) < batchesKeptMax {
		b.Recent = append(b.Recent, l.recent...)
		return b
	}
	oldest := b.Count % batchesKeptMax
	b.Recent = append(append(b.Recent, l.recent[oldest:]...), l.recent[:oldest]...)
	return b
}
