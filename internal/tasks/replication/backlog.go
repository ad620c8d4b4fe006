package replication

import (
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
)

// Behind is what another copy lacks of this one.
type Behind struct {
	Items int64         // changes
	Bytes int64         // their size, about
	For   time.Duration // since the first of them was written, up to the time between two calls of Measure less
}

// backlog remembers how far the database was at some times, to tell how much and how old everything after an etag is.
type backlog struct{ marks []mark }

// mark says how far the database was. The first one of a backlog is that of the empty database, and stays.
type mark struct {
	at    time.Time
	etag  int64 // the newest
	bytes int64 // written up to there
}

// marksMax bounds the marks: enough for ten minutes by the second. Beyond that, older ones are further apart.
const marksMax = 600

// pageBytes is the size of the pages that storage counts.
const pageBytes = 8 << 10

// note adds a mark if something was written since the last one.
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
		if i > marksMax/2 || i%2 == 0 { // what goes counts as written with the next mark that stays
			kept = append(kept, m)
		}
	}
	b.marks = kept
}

// forget drops marks that nobody needs who has everything up to an etag.
func (b *backlog) forget(upto int64) {
	i, _ := slices.BinarySearchFunc(b.marks, upto, compareMark)
	if i = min(i, len(b.marks)-1); i > 2 {
		b.marks = slices.Delete(b.marks, 1, i-1)
	}
}

// after says what there is after an etag.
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

// behindLocked returns the backlog after an etag. Etags count the changes unless an epoch has begun
// in between; then the documents and tombstones are counted instead.
func (s *Set) behindLocked(etag int64) Behind {
	behind := s.backlog.after(etag, s.o.Now())
	if behind.Items >= epochGapMin {
		behind.Items = 1 // The database may be closing.
		_ = s.o.DB.View(func(tx *storage.ReadTx) error {
			count, err := s.o.DB.Store().CountSteps(tx, "", true, false, etag, 0)
			behind.Items = max(1, count)
			return err
		})
	}
	return behind
}

// isRelaying reports whether a link passes on the changes of other replicas within relayLagMax.
func (b *backlog) isRelaying(l *LinkState, now time.Time) bool {
	return l.Connected && !l.Standby && !l.Feeding && b.after(l.Relayed, now).For < relayLagMax
}

func compareMark(m mark, etag int64) int { return int(min(1, max(-1, m.etag-etag))) }

// Measure notes how far the database is: States compares the other copies with that. Call it each second or so.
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
		if last > 0 { // what was written before this node started has about the size of the database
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
