package replication

import (
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
)

// Lag describes the changes of this replica that another database lacks.
type Lag struct {
	Items int64 // number of changes
	Bytes int64 // their approximate size
	// age of the oldest change; underestimated by up to the interval between two samples
	Duration time.Duration
}

// backlog holds samples of the database's last etag and bytes written, taken over time. It holds no
// changes itself. Given the last etag that another database has received, the samples estimate the
// size and age of the changes that it lacks.
type backlog struct {
	samples     []backlogSample
	initialEtag int64 // the last etag when sampling began; the samples cannot date changes up to it
}

// backlogSample records how much had been written to the database at one time. The first sample of
// a backlog represents the empty database, with etag 0, and is never removed.
type backlogSample struct {
	at   time.Time
	etag int64 // the last etag
	// bytes written since the database was opened; negative in the first sample if the database
	// already held data when it was opened
	bytes int64
}

// backlogSamplesMax allows one sample per second for ten minutes. Beyond that, older samples are
// thinned out.
const backlogSamplesMax = 600

// pageBytes is the page size of package storage.
const pageBytes = 8 << 10

// add appends a sample if something was written since the last one.
func (b *backlog) add(now time.Time, etag, bytes int64) {
	if etag <= b.samples[len(b.samples)-1].etag {
		return
	}
	b.samples = append(b.samples, backlogSample{now, etag, bytes})
	if len(b.samples) <= backlogSamplesMax {
		return
	}
	kept := b.samples[:1]
	for i, sample := range b.samples[1:] {
		if i > backlogSamplesMax/2 || i%2 == 0 { // the writes of a dropped sample are attributed to the next one
			kept = append(kept, sample)
		}
	}
	b.samples = kept
}

// trim drops the samples that are not needed to compute the lag after the given etag or any later
// one. It keeps the first sample, and the last one before that etag, from which lagAfter
// interpolates.
func (b *backlog) trim(upto int64) {
	i, _ := slices.BinarySearchFunc(b.samples, upto, compareSample)
	if i = min(i, len(b.samples)-1); i > 2 {
		b.samples = slices.Delete(b.samples, 1, i-1)
	}
}

// lagAfter returns the lag of a replica that has all changes up to etag. It estimates the bytes by
// linear interpolation between the two samples around etag, and takes the time of the later of
// these samples as the time of the oldest missing change.
func (b *backlog) lagAfter(etag int64, now time.Time) Lag {
	i, _ := slices.BinarySearchFunc(b.samples, etag+1, compareSample)
	if i == 0 || i == len(b.samples) {
		return Lag{}
	}
	prev, next, newest := b.samples[i-1], b.samples[i], b.samples[len(b.samples)-1]
	share := float64(etag-prev.etag) / float64(next.etag-prev.etag)
	sentBytes := prev.bytes + int64(share*float64(next.bytes-prev.bytes))
	return Lag{Items: newest.etag - etag, Bytes: max(0, newest.bytes-sentBytes), Duration: max(0, now.Sub(next.at))}
}

// lagAfterLocked returns the lag of a replica that has all changes up to etag. The difference of
// etags counts the changes, unless an epoch began in between, which skips many etags; then
// documents and tombstones are counted instead.
func (s *Set) lagAfterLocked(etag int64) Lag {
	lag := s.backlog.lagAfter(etag, s.opts.Now())
	if lag.Items >= epochGapMin {
		lag.Items = 1 // fallback if the database is closing
		_ = s.opts.DB.View(func(tx *storage.ReadTx) error {
			count, err := s.opts.DB.Store().ChangeFeed().CountChanges(tx, "", true, false, etag, 0)
			lag.Items = max(1, count)
			return err
		})
	}
	return lag
}

// LagAge returns the age of the oldest change after etag, given the lag at that etag. Lag.Duration
// counts only from when the database was opened, which gives a replica time to catch up after a
// restart. LagAge dates earlier changes by the first document or tombstone among them.
func (s *Set) LagAge(etag int64, lag Lag) time.Duration {
	s.mu.Lock()
	initialEtag := s.backlog.initialEtag
	s.mu.Unlock()
	age := lag.Duration
	if lag.Items == 0 || etag >= initialEtag {
		return age
	}
	_ = s.opts.DB.View(func(tx *storage.ReadTx) error { // on failure, age remains a lower bound
		tx.SkipLargeRowChecks()
		for step, err := range s.opts.DB.Store().ChangeFeed().Steps(tx, "", true, etag) {
			if err == nil && !step.Time().IsZero() {
				age = max(age, s.opts.Now().Sub(step.Time()))
			}
			return err
		}
		return nil
	})
	return age
}

// isRelaying reports whether a link is connected, sends as a regular source rather than as a mentor
// or on standby, and is less than relayLagMax behind in relaying the changes of other replicas.
func (b *backlog) isRelaying(l *LinkState, now time.Time) bool {
	return l.Connected && !l.Standby && !l.Feeding && b.lagAfter(l.RelayedEtag, now).Duration < relayLagMax
}

func compareSample(sample backlogSample, etag int64) int {
	return int(min(1, max(-1, sample.etag-etag)))
}

// SampleBacklog samples the database's last etag and the bytes written to it, from which States and
// Peers compute the lag of other databases. Call it about once per second.
func (s *Set) SampleBacklog() error {
	db := s.opts.DB
	last, err := readLastEtag(db)
	if err != nil {
		return err
	}
	acknowledged := s.external.minPosition(last)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.backlog.samples == nil {
		initialBytes := db.BatchTotals().Bytes
		// The byte counter starts at zero when the database is opened. To account for earlier
		// writes, subtract the size of the used pages from the count of the first sample.
		if last > 0 {
			initialBytes -= int64(db.StorageStats().UsedPages) * pageBytes
		}
		s.backlog.samples = []backlogSample{{at: s.opts.Now(), bytes: initialBytes}}
		s.backlog.initialEtag = last
	}
	if newest := s.backlog.samples[len(s.backlog.samples)-1]; last > newest.etag {
		s.backlog.add(s.opts.Now(), last, db.BatchTotals().Bytes)
	}
	for _, l := range s.links {
		if l.isLeaving {
			continue
		}
		l.mu.Lock()
		acknowledged = min(acknowledged, l.state.AcknowledgedEtag, l.state.RelayedEtag)
		l.mu.Unlock()
	}
	s.backlog.trim(acknowledged)
	return nil
}
