package feed

import (
	"iter"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Scanner reads the new rows of a Source once on behalf of many cursors, so that its caller can
// build a Shortlist for each of them. It has no position and opens no rows. It is not safe for
// concurrent use.
type Scanner struct {
	db     *database.DB
	source Source
	parser parser
	upTo   int64  // rows up to this etag were visited
	known  vector // the replica's known vector at the last Scan; never modified in place

	hasBacklog bool // the last Scan stopped before the end of its snapshot
}

// NewScanner returns a Scanner for the rows after the given etag. The source must not have
// revisions, counters or time series.
func NewScanner(db *database.DB, source Source, after int64) *Scanner {
	return &Scanner{db: db, source: source, upTo: after}
}

// Scan calls visit for up to rowsMax further rows of a new snapshot, in etag order. It also
// stops once the documents add up to scannerBytesMax. The Row is valid only during the call. more
// reports that Scan stopped before the end of the snapshot. Scan does not wait for the memory of a
// large document, but returns backpressure.ErrNoRoom.
//
// A Shortlist may omit a row only if isOptional is set. A cursor keeps no record of an omitted row,
// and relies on the next cut to cover it. So a row is not optional if the replica's known vector
// lacks its version, because the position may then have to list it.
func (s *Scanner) Scan(rowsMax int, visit func(row *Row, isOptional bool)) (more bool, err error) {
	err = s.db.View(func(tx *storage.ReadTx) error { return s.scan(tx, rowsMax, visit) })
	return s.hasBacklog, err
}

func (s *Scanner) scan(tx storage.Tx, rowsMax int, visit func(*Row, bool)) error {
	store := s.db.Store()
	last, err := store.LastEtag(tx)
	if s.hasBacklog = false; err != nil || last <= s.upTo {
		return err
	}
	if s.known, err = knownVector(tx, store); err != nil {
		return err
	}
	account := s.db.Memory().Open(memory.Holder{Kind: memory.Job, Database: s.db.Name(), Name: "subscriptions"})
	defer account.Close()
	body := backpressure.NewPeak(account)
	bodyTx := &docstore.MeteredTx{Tx: tx, Reserve: body.TryRaise}
	var row Row
	visited, visitedBytes := 0, 0
	pins := storage.NewScanPins(tx)
	for step, err := range s.source.steps(tx, store, s.upTo) {
		if err != nil {
			return err
		}
		if s.source.includes(step) {
			v, err := stepVersion(step.doc, &s.parser)
			if err != nil {
				return err
			}
			if err := s.source.decode(bodyTx, store, step, &row, nil); err != nil {
				return err
			}
			visitedBytes += len(row.Data)
			visit(&row, v.local || changevector.ContainsLocalWrites(s.known, v.vector))
		}
		s.upTo = step.etag
		if visited++; visited == rowsMax || visitedBytes >= scannerBytesMax || pins.Full() {
			s.hasBacklog = true
			return nil
		}
	}
	s.upTo = last
	return nil
}

// Shortlist returns a Shortlist for the rows that the Scanner has visited after the given etag.
// etags are the rows among them that the consumer may want, in ascending order.
func (s *Scanner) Shortlist(after int64, etags []int64) Shortlist {
	return Shortlist{after: after, upTo: s.upTo, etags: etags, hasBacklog: s.hasBacklog, known: s.known}
}

// Shortlist names the only rows within a range of etags that a consumer may want. The zero value
// has an empty range, and so excludes nothing.
type Shortlist struct {
	after, upTo int64
	etags       []int64
	hasBacklog  bool // the Scanner has a backlog, which the cursor must not read by itself
	known       vector
}

// ReadShortlist is like Read, but passes over the rows that list excludes without reading them.
// They count as handled. tx must have begun after list was made: an older snapshot may have rows
// that were replaced before the Scanner could visit them.
//
// If the Scanner had a backlog, ReadShortlist ends where the Scanner did, and CaughtUp reports
// false.
func (c *Cursor) ReadShortlist(tx storage.Tx, list Shortlist) iter.Seq2[*Row, error] {
	return func(yield func(*Row, error) bool) {
		if err := c.read(tx, list, yield); err != nil {
			yield(nil, err)
		}
	}
}

// shortlistSteps yields the steps after the etag from that list does not exclude. At an excluded
// etag, it moves the cursor to the next listed etag, and seeks there. rewinds is as in openRow.
func (c *Cursor) shortlistSteps(tx storage.Tx, list Shortlist, from int64, rewinds int) iter.Seq2[*step, error] {
	return func(yield func(*step, error) bool) {
		for seek := true; seek; {
			seek = false
			for step, err := range c.source.steps(tx, c.db.Store(), from) {
				if err == nil && list.hasBacklog && step.etag > list.upTo {
					return
				}
				if err == nil {
					from, seek = list.excludedUpTo(step.etag)
				}
				if !seek {
					if !yield(step, err) || err != nil {
						return
					}
					from, seek = list.excludedUpTo(step.etag + 1) // saves reading the next row
				}
				if seek {
					c.skipTo(from, rewinds)
					break
				}
			}
		}
	}
}

// excludedUpTo reports whether l excludes the row with the given etag and, if so, returns the etag
// up to which it excludes all further rows. The etags of successive calls must ascend.
func (l *Shortlist) excludedUpTo(etag int64) (upTo int64, isExcluded bool) {
	if etag <= l.after || etag > l.upTo {
		return 0, false
	}
	for len(l.etags) > 0 && l.etags[0] < etag {
		l.etags = l.etags[1:]
	}
	if len(l.etags) == 0 {
		return l.upTo, true
	}
	return l.etags[0] - 1, l.etags[0] > etag
}

// skipTo moves the read position to etag, past rows that the consumer does not want, and makes the
// next call of Position scan for a cut that covers them. rewinds is as in openRow.
func (c *Cursor) skipTo(etag int64, rewinds int) {
	c.advance(etag, rewinds, false)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.needsScan, c.rescanned, c.hasSkipped = true, false, true
}

// TakeSkipped reports whether ReadShortlist has passed over any rows since the last call, so that
// Position may have advanced although no row was closed.
func (c *Cursor) TakeSkipped() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	hasSkipped := c.hasSkipped
	c.hasSkipped = false
	return hasSkipped
}

// mergeShortlistVector merges the Scanner's known vector into the limiter, which has not seen the
// change vectors of the excluded rows. Without it, the limiter would treat an old entry in the
// vector of a later row as new, and lower the cut needlessly.
func (c *Cursor) mergeShortlistVector(list Shortlist) {
	if len(list.known) == 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.limiter.merged = mergeInPlace(c.limiter.merged, list.known)
}
