package replication

import (
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
)

// Lag describes the changes of this replica that another database lacks.
type Behind struct {
	Items int64         // number of changes
	Bytes int64         // their approximate size
	For   time.Duration // age of the oldest; too low by up to the interval between calls of Measure
}

// backlog samples the database's last etag over time, to estimate the size and age of the changes
// after any etag.
type backlog struct{ marks []mark }

// backlogSample records the database's write position at one time. The first sample of a backlog
// represents the empty database, and is never removed.
type mark struct {
	at    time.Time
	etag  int64 // the last etag
	bytes int64 // total bytes written
}

// backlogSamplesMax allows one sample per second for ten minutes. Beyond that, older samples are
// thinned out.
const marksMax = 600

// pageBytes is the page size of package storage.
const pageBytes = 8 << 10

// add appends a sample if something was written since the last one.
func (b *backlog) note(now time.Time, etag, bytes int64) {
	if etag <= b.marks[len(b.marks)-1].etag {
		return
	}
	b.marks = append(b.marks, mark{now, etag, bytes})
	if len(b.marks) <= marksMax {
		return
	}
	kept := b.marks[:1]
	for i, m := range b.marks[1:] {
		if i > marksMax/2 || i%2 == 0 { // the writes of a dropped sample are attributed to the next one
			kept = append(kept, m)
		}
	}
	b.marks = kept
}

// trim drops the samples that are not needed for etags from upto on.
func (b *backlog) forget(upto int64) {
	i, _ := slices.BinarySearchFunc(b.marks, upto, compareMark)
	if i = min(i, len(b.marks)-1); i > 2 {
		b.marks = slices.Delete(b.marks, 1, i-1)
	}
}

// lagAfter returns the lag of a replica that has all changes up to etag.
func (b *backlog) after(etag int64, now time.Time) Behind {
	i, _ := slices.BinarySearchFunc(b.marks, etag+1, compareMark)
	if i == 0 || i == len(b.marks) {
		return Behind{}
	}
	before, next, newest := b.marks[i-1], b.marks[i], b.marks[len(b.marks)-1]
	share := float64(etag-before.etag) / float64(next.etag-before.etag)
	had := before.bytes + int64(share*float64(next.bytes-before.bytes))
	return Behind{Items: newest.etag - etag, Bytes: max(0, newest.bytes-had), For: max(0, now.Sub(next.at))}
}

// lagLocked returns the lag after an etag. The difference of etags counts the changes, unless an
// epoch began in between; then documents and tombstones are counted instead.
func (s *Set) behindLocked(etag int64) Behind {
	behind := s.backlog.after(etag, s.o.Now())
	if behind.Items >= epochGapMin {
		behind.Items = 1 // fallback if the database is closing
		_ = s.o.DB.View(func(tx *storage.ReadTx) error {
			count, err := s.o.DB.Store().CountSteps(tx, "", true, false, etag, 0)
			behind.Items = max(1, count)
			return err
		})
	}
	return behind
}

// isRelaying reports whether a link relays the changes of other replicas within relayLagMax.
func (b *backlog) isRelaying(l *LinkState, now time.Time) bool {
	return l.Connected && !l.Standby && !l.Feeding && b.after(l.Relayed, now).For < relayLagMax
}

func compareMark(m mark, etag int64) int { return int(min(1, max(-1, m.etag-etag))) }

// Measure samples the database's write position, from which States computes the lag of other
// replicas. Call it about once per second.
func (s *Set) Measure() error {
	db := s.o.DB
	last, err := lastEtagOf(db)
	if err != nil {
		return err
	}
	confirmed := s.outside.slowest(last)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.backlog.marks == nil {
		before := db.Batches().Bytes
		if last > 0 { // estimate the writes before this node started by the size of the database
			before -= int64(db.StorageStats().UsedPages) * pageBytes
		}
		s.backlog.marks = []mark{{at: s.o.Now(), bytes: before}}
	}
	if newest := s.backlog.marks[len(s.backlog.marks)-1]; last > newest.etag {
		s.backlog.note(s.o.Now(), last, db.Batches().Bytes)
	}
	for _, l := range s.links {
		if l.leaves {
			continue
		}
		l.mu.Lock()
		confirmed = min(confirmed, l.state.Confirmed, l.state.Relayed)
		l.mu.Unlock()
	}
	s.backlog.forget(confirmed)
	return nil
}
